/* SPDX-License-Identifier: GPL-2.0-or-later */
/* new_vm.h - shared by the commands that add a VM. Failures are reported before they return. */
#ifndef HV_CLI_VM_NEW_VM_H
#define HV_CLI_VM_NEW_VM_H

#include "cli/query.h"
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"

#define NEW_VM_MEMORY_MIN_MIB 16
#define NEW_VM_VCPUS_MAX 255 /* more need an IOMMU in the guest */

struct new_vm {
	const char *kind;     /* of the task */
	const char *done;     /* "cloned" */
	const char *original; /* of a clone */
	bool start;
	bool tests_replica;
	const char *start_on; /* in a dry run: a start on this host follows; may be NULL */
};
/*
 * Completes `spec`, a message on the heap, from --folder, --net and --network-config. Has this host
 * plan the VM, asks all hosts whether they can run it, and begins the task.
 */
enum hv_rc new_vm_begin(struct cli *cli, const struct new_vm *vm, Hv__VmSpec *spec);
/* The parts of new_vm_begin() before and after the plan. `from` names the source, or is "". */
enum hv_rc new_vm_complete(struct cli *cli, Hv__VmSpec *spec);
enum hv_rc new_vm_carry_out(struct cli *cli, const struct new_vm *vm, const char *from,
			    const Hv__VmPlan *plan, const struct host_replies *planned);
/* For a dry run: holds the commands that new_vm_carry_out() would send. */
enum hv_rc new_vm_hold(struct cli *cli, const struct new_vm *vm, const char *from,
		       const Hv__VmPlan *plan, const struct host_replies *planned);
/* Tries the held commands, and prints the plan's XML. */
enum hv_rc new_vm_show_plan(struct cli *cli, const Hv__VmPlan *plan,
			    const struct host_replies *planned, bool tells_obstacles);
/* With --force an obstacle is only a warning. `files` are still to be made, on `maker`; both may be NULL. */
enum hv_rc new_vm_check_hosts(struct cli *cli, const char *xml, const Hv__VmFiles *files,
			      const char *maker);
/* Warns of what hosts lack for a VM whose files are not in their place yet. With `must_start` it is refused if all do. */
enum hv_rc new_vm_check_lacks(struct cli *cli, const char *name, const char *xml, bool must_start);
/* Sets a message's field to the absolute path of an existing file, folder or STORAGE:NAME. NULL is skipped. */
enum hv_rc new_vm_path(struct cli *cli, const char *path, char **field);
/* The same, and an image on Ceph becomes "rbd:POOL/IMAGE". */
enum hv_rc new_vm_image(struct cli *cli, const char *path, char **field);
/* Replaces spec->macs[i] with that of --mac, if it gives one. */
void new_vm_take_mac(const struct cli *cli, Hv__VmSpec *spec, size_t i);
/* NULL: the point has no such attribute. */
const char *new_vm_attribute(const Hv__BackupSource *point, const char *key);
/* *ret is malloc'ed, and stays NULL for an empty setting. */
enum hv_rc new_vm_setting(struct cli *cli, const char *key, char **ret);
/* Sets a message's field to a file's text, in UTF-8 and with LF. NULL is skipped. */
enum hv_rc new_vm_text(struct cli *cli, const char *path, char **field);

/* create.c: sets memory and vCPUs from the options, or else to the usual values. Needs spec->os. */
enum hv_rc new_vm_resources(struct cli *cli, const char *usual_memory, unsigned usual_vcpus,
			    Hv__VmSpec *spec);
/* Sets the folder or the pool from --storage. */
enum hv_rc new_vm_storage(struct cli *cli, Hv__VmSpec *spec);
enum hv_rc new_vm_cluster_cpu(struct cli *cli, Hv__VmSpec *spec);
enum hv_rc new_vm_name(struct cli *cli, const char *name, Hv__VmSpec *spec);
enum hv_rc new_vm_disk_sizes(struct cli *cli, Hv__VmSpec *spec);
/* Reads an option's size, and rounds it up to whole MiB. */
enum hv_rc new_vm_mib(struct cli *cli, const char *option, const char *text, unsigned least,
		      uint64_t *ret);

/* place.c: can a VM's disks be made there? */
bool new_vm_fits_storage(const Hv__StorageItem *s);
void new_vm_set_storage(Hv__VmSpec *spec, const Hv__StorageItem *s);
bool new_vm_take_only_storage(struct cli *cli, Hv__VmSpec *spec);
/* For a clone of the VM in the first argument. */
struct project_choice;
enum hv_rc new_vm_clone_project(struct cli *cli, Hv__VmSpec *spec, struct project_choice *choice);
enum hv_rc new_vm_clone_storage(struct cli *cli, Hv__VmSpec *spec);

/* cloud_init.c: sets the user data from --cloud-init, or from --user, --ssh-key and --password-file. */
enum hv_rc cloud_init_read(struct cli *cli, Hv__VmSpec *spec);
bool cloud_init_is_given(const struct options *o);
/* The same for the user data that `spec` has: what is not given stays. */
enum hv_rc cloud_init_change(struct cli *cli, Hv__VmSpec *spec);
/* Sets the network configuration from --network-config. */
enum hv_rc cloud_init_read_network(struct cli *cli, Hv__VmSpec *spec);
/* cloud_network.c: sets it, and the MAC addresses, from --ip, --gateway, --dns and --dns-search. */
enum hv_rc cloud_network_read(struct cli *cli, Hv__VmSpec *spec);

#endif
