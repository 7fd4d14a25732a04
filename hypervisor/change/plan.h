/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan.h - turns a request to change a VM into its new definition. Reads nothing but XML.
 *
 * All commands end in the same task, which compares the two definitions and applies the difference
 * to the running VM (apply.h).
 */
#ifndef HV_HYPERVISOR_CHANGE_PLAN_H
#define HV_HYPERVISOR_CHANGE_PLAN_H

#include "hypervisor/xml/tree.h"
#include "proto/change.pb-c.h"
#include "proto/wording.h"

/* Completes `change`, whose fields are on the heap. On failure *ret_why is malloc'ed, and *ret_worded may be, too. */
enum hv_rc change_plan(Hv__VmChange *change, const char *xml, bool running, char **ret_why,
		       char **ret_worded);
/* Was the change made from this definition? */
bool change_is_current(const Hv__VmChange *change, const char *xml);
#define CHANGE_STALE "the VM's definition has changed meanwhile"
/* A warning if the new definition has other Secure Boot with the same NVRAM, else NULL. Malloc'ed. */
char *change_firmware_warning(const char *old_xml, const char *xml);
/* NULL: the request does not have the key. */
const char *change_setting(const Hv__VmChange *change, const char *key);

/* The values of proto/resource_keys.h. Memory is in MiB; 0 is "default" or "unlimited". */
struct resources {
	uint64_t memory, max_memory, vcpus, max_vcpus, cpu_weight, cpu_limit, io_weight;
};
struct resources resources_of(xmlDocPtr doc);
#define CPU_PERIOD_US 100000 /* libvirt's default */

/* ---- for plan_*.c. A function that returns false has set the verdict. */

struct plan {
	Hv__VmChange *change;
	const char *vm;
	bool running;
	xmlDocPtr doc; /* becomes the new definition */
	struct verdict verdict;
};
#define plan_refuse(p, ...) domain_doc_refuse(&(p)->verdict, __VA_ARGS__)

bool plan_size(struct plan *p, const char *text, uint64_t *ret_bytes);
/* *value stays if the request lacks the key. The word `zero`, if any, stands for 0. */
bool plan_number(struct plan *p, const char *key, int64_t min, int64_t max, const char *zero,
		 uint64_t *value);
bool plan_rate(struct plan *p, const char *key, uint64_t *value); /* bytes a second */
/* `words` are separated by spaces. */
bool plan_word(struct plan *p, const char *key, const char *words, const char **value);
void plan_note(struct plan *p, const char *fmt, ...) _printf_(2, 3);
xmlNodePtr plan_add_device(struct plan *p, const char *name);
uint32_t plan_random24(void);

bool plan_resources(struct plan *p);
bool plan_hardware(struct plan *p);
/* Refuses an edit by which the guest loses its UEFI settings or TPM, unless the request accepts that. */
bool plan_check_firmware(struct plan *p, xmlDocPtr old);
bool plan_enrol(struct plan *p);
/* An empty CD drive. NULL: refused. */
xmlNodePtr plan_new_drive(struct plan *p);
bool plan_disk_add(struct plan *p);
bool plan_disk_attach(struct plan *p);
bool plan_disk_remove(struct plan *p);
bool plan_disk_set(struct plan *p);
bool plan_media_insert(struct plan *p);
bool plan_media_eject(struct plan *p);
#define MAC_FAULT "'%.64s' is not a unicast MAC address such as 52:54:00:12:34:56"
bool mac_is_unicast(const char *mac);
void plan_give_mac(xmlNodePtr nic); /* a random one */
bool plan_nic_add(struct plan *p);
bool plan_nic_remove(struct plan *p);
bool plan_nic_set(struct plan *p);
/* Gives new interfaces a MAC address, by which the running VM's are found. */
bool plan_nic_addresses(struct plan *p, xmlDocPtr old);
/* Refuses keys of the request that are not among `keys`. */
bool plan_keys(struct plan *p, const char *keys);

#endif
