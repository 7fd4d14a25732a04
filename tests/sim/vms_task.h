/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_task.h - VM tasks in the simulator (option --tasks): a row for each kind.
 *
 * Any step may fail without effect, lose its answer after its effect, or see QEMU die right before
 * or after it. Hosts, daemons and libvirt fail as in every run.
 *
 * T1: no step that writes is at work on one host while the cluster starts the VM, or carries out
 *     another such step, on another host.
 */
#ifndef HV_TESTS_SIM_VMS_TASK_H
#define HV_TESTS_SIM_VMS_TASK_H

#include "tests/sim/vms.h"

/* clang-format off */
/* A row NAME stands for `const struct sim_task sim_task_NAME`, in vms_task_NAME.c. */
#define SIM_TASKS(X) \
	X(snapshot) /* first: only with --snapshots */ \
	X(change) \
	X(move) \
	X(replace) /* last: only with --backups, and takes all other steps */ \
	/* end of the list */
/* clang-format on */

/* A step as hypervisord has got it. */
struct sim_step {
	struct sim *s;
	struct host *h;
	int k;
	hv_op_id op, task;
	hv_node_id target;
	char name[HV_NAME_MAX + 1];
	bool live, want_paused, cancelled;
	struct content *xml, *data; /* `data` may be NULL */
	unsigned disks;		    /* of the definition (vms_devices.c) */
	/* The answer. `result.next` may be set to a static string. */
	Hv__StepResult result;
	Hv__StepDefinition definition;
};

struct sim_task {
	const char *prefix; /* of the names of its steps */
	/* Calls sim_task_begin(), or does nothing. */
	void (*ask)(struct sim *s, struct host *h, const struct vm *vm, int k);
	/* Not called if a live VM has ended. With `fails` the step may fail, as on a full disk. */
	enum hv_rc (*step)(struct sim_step *step, bool fails);
	/* When all is healed and the VM has no task: a static sentence, or NULL. */
	const char *(*wrong)(struct sim *s, const struct vm *vm, int k);
};
#define X(name) extern const struct sim_task sim_task_##name;
SIM_TASKS(X)
#undef X

void sim_task_begin(struct sim *s, struct host *h, int k, const char *kind,
		    const ProtobufCMessage *data);
bool sim_step_is(const struct sim_step *step, const char *name);
/* The caller frees with protobuf_c_message_free_unpacked(). */
void *sim_step_data(const struct sim_step *step, const ProtobufCMessageDescriptor *type);
void sim_step_set_data(struct sim_step *step, const ProtobufCMessage *data);
/* The answer gets a definition with these disks. */
void sim_step_set_disks(struct sim_step *step, unsigned disks);
/* vms_task_clone.c: with --clones, in place of the rows for "files-" steps. */
extern const struct sim_task sim_task_clone;
/* vms_storage_drain.c: drains the VM's first storage, or cancels a drain; and the coordinator's part. */
void sim_storage_drain_ask(struct sim *s, struct host *h, const struct vm *vm, bool cancels);
void mind_storage_drain_look(struct mind *m);
/* vms_restore_list.c: restores some VMs, or cancels that; the coordinator's part; after each entry. */
void sim_restore_list_ask(struct sim *s, struct host *h);
void mind_restore_list_look(struct mind *m);
void vms_restore_list_check(struct mind *m);
/* The name of the VM that this entry's command has started as a restore's step; or NULL. */
const char *vms_restore_list_started(const struct mind *m, const Hv__Command *cmd);
/* vms_task_replace.c: the data of a random task, on the heap. */
Hv__VmFiles *sim_replace_files(struct sim *s, int k);
/* vms_task_replace.c: before and after each entry. */
void vms_replace_look(struct mind *m);
/* Is the step a fill or a restore that is not over yet? */
bool vms_fill_lasts(const struct sim_step *step);
void vms_fill_start_sent(struct mind *m, int k);

#endif
