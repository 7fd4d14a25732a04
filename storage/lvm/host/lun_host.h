/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lun_host.h - the guests of a shared LUN, in hypervisord (doc/internals/lun.md).
 *
 * A job *pins* the devices that QEMU is about to open, and its end unpins them. All paths here are those of
 * files. Functions without a comment are described in hypervisor/storage/host.h.
 */
#ifndef HV_STORAGE_LVM_HOST_LUN_HOST_H
#define HV_STORAGE_LVM_HOST_LUN_HOST_H

#include "hypervisor/conn.h"
#include "hypervisor/storage/host_verbs.h"
#include "storage/lvm/call.h"

#define LUN_PIN_S 60
#define LUN_PATIENCE_MS 30000
#define LUN_BRIEF_MS 3000 /* for a call that nothing depends on */

/* A *layer* is a <disk>, a <backingStore>, a <mirror> or an <nvram>. */
#define LAYERS_EACH(layer, top)                                                                    \
	for (xmlNodePtr layer = (top); layer; layer = tree_child(layer, "backingStore"))

/* ---- open.c */
const char *lun_layer_file(xmlNodePtr layer);
bool lun_layer_is_qcow2(xmlNodePtr layer);
/* QEMU's node; `part` is "format" or "storage". Malloc'ed. */
char *lun_layer_node(xmlNodePtr layer, const char *part);
/* Calls the server of call->path. Never NULL; the caller frees. */
Hv__LunReply *lun_call_for(const struct opening *o, Hv__LunCall *call);
Hv__LunReply *lun_use(const struct opening *o, const char *file, bool qcow2, bool writes);
void lun_open_disks(struct opening *o, xmlNodePtr top);

/* ---- nvram.c. Makes the missing NVRAM of a domain, as libvirt would. Returns why not, or NULL. */
char *lun_nvram_make(virConnectPtr v, xmlDocPtr domain);

/* ---- jobs.c */
void lun_job_ended(const struct job *j, struct conn *c);
bool lun_prepare_writes(struct job *j, const struct coming_writes *w);
bool lun_name_bases(virDomainPtr d, const char *disk);
bool lun_prepare_departure(const struct job *j, virDomainPtr d);

/* ---- growth.c */
struct growth {
	const char *disk; /* NULL: all */
	unsigned ahead;	  /* so many times the usual room, beside that */
	unsigned limit_ms;
	/* The result: */
	unsigned volumes; /* that may grow */
	bool unarmed;	  /* a threshold is not set, so no event will come */
	bool full;
	bool
	    starved; /* half of the room beyond a threshold is used up, and another host holds the volume */
	enum hv_rc rc; /* of a volume that cannot grow */
	char why[HV_TEXT_MAX];
};
/* Lets the volumes that QEMU writes to grow, if they are due, and sets their thresholds. */
void lun_grow(virDomainPtr d, struct growth *g);
/* One file, without asking libvirt. */
void lun_grow_file(const char *uuid, const char *file, uint64_t used_bytes);
enum disk_room lun_disk_room(virDomainPtr d, const char *disk);

/* ---- watch.c. Any thread; only lun_unpin() blocks. */
/* The VM has this file. A job that pins it is about to change QEMU's disks, so the looks are frequent. */
void lun_watch(const char *uuid, const char *file, bool pins);
bool lun_is_watched(const char *uuid);
void lun_unpin(const char *uuid, unsigned limit_ms);
/* A migration begins. Returns its growth.ahead, which rises with each one that the guest has starved. */
unsigned lun_departure_begins(const char *uuid);
void lun_listen(virConnectPtr events);
void lun_libvirt_up(struct conn *c);
void lun_vm_changed(const char *uuid);
char *lun_departure_obstacle(const char *uuid);

#endif
