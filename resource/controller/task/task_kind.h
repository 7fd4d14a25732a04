/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * task_kind.h - the kinds of VM tasks: a table of steps and optional hooks for each.
 *
 * PURE. Names of kinds and steps are stored and sent to hypervisord, so they never change.
 * doc/internals/recipes.md says how to add a kind.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_TASK_KIND_H
#define HV_RESOURCE_CONTROLLER_TASK_TASK_KIND_H

#include "proto/snapshot.pb-c.h"
#include "resource/controller/answer.h"

/* clang-format off */
/*
 * A row NAME stands for `const struct task_kind task_NAME`, in a file of its own. The second column has
 * the effects on the task's VM (effects.c); a new VM has no conflicts.
 */
#define TASK_KINDS(X) \
	X(create, 0) \
	X(clone, 0) \
	X(template, of_template(data)) \
	X(import, 0) \
	X(restore, 0) \
	X(untrash, 0) \
	X(replace, of_replace(data)) \
	X(fill, DOES(CHANGE_DISKS)) \
	X(abandon, DOES(ABANDON)) \
	X(export, DOES(EXPORT)) \
	X(rename, DOES(REDEFINE)) \
	X(delete, DOES(DELETE)) \
	X(discard, DOES(DISCARD)) \
	X(change, of_change(data)) \
	X(resize, DOES(GROW)) \
	X(move, DOES(MOVE_DISKS)) \
	X(carry, DOES(CARRY)) \
	X(snapshot, of_snapshot(data)) \
	/* end of the list */
/* clang-format on */

#define TASK_END "end"		 /* in place of a step's name; NULL means the same */
#define STEP_LONG_S OP_UNTIMED_S /* timeout of a step that copies disks */

struct task_step {
	const char *name;	  /* of the job in hypervisor/task/step_list.h */
	uint32_t flags;		  /* STEP_* (resource/state/vm_task.h) */
	const char *next;	  /* after success */
	const char *on_error;	  /* the step's own name: repeated after a pause, and no failure */
	const char *on_interrupt; /* after QEMU or the step's host died; NULL: this step again */
	uint32_t timeout_s;	  /* without progress; 0: two minutes */
	bool optional;		  /* its failure is not the task's */
};

/*
 * A hook that returns a step gets the table's choice as `next`; vm->task->step is still the old
 * step. Hooks may change the VM's replicated fields.
 */
struct task_kind {
	const char *name;
	uint32_t flags;				/* TASK_* */
	const ProtobufCMessageDescriptor *data; /* NULL: the kind has no data */
	const struct task_step *steps;		/* the task begins with the first */
	size_t n_steps;
	bool asks_need; /* its host looks for other users of files, in the storages that it has */
	bool supersedes_fill; /* fill.h */
	/* Refuses or accepts, and changes nothing. `vm` is NULL with TASK_CREATES. */
	struct answer (*admit)(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			       const void *data);
	const char *(*begin)(struct cluster *c, struct vm *vm, const char *next);
	/* A step has ended with `rc`. Its definition and data are in the state already. */
	const char *(*result)(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next);
	/* QEMU or the step's host has died. Nothing, a part or all of the step was done. */
	const char *(*interrupted)(struct cluster *c, struct vm *vm, const char *next);
	/* Why the host must not get the present step, on the heap. NULL: it may. */
	char *(*wrong_host)(const struct cluster *c, const struct vm *vm, const struct node *n);
};

#define X(name, effects) extern const struct task_kind task_##name;
TASK_KINDS(X)
#undef X

/* NULL: not known. */
const struct task_kind *task_kind_find(const char *name);
const struct task_step *task_step_find(const struct task_kind *kind, const char *name);

/* ---- for hooks (task_data.c) */

/* The task's data, unpacked. Never NULL. */
void *task_data(const struct vm *vm, const ProtobufCMessageDescriptor *type);
void task_data_freep(void *message);
#define _cleanup_task_data_ _cleanup_(task_data_freep)
void task_set_data(struct vm *vm, const ProtobufCMessage *data);
/* Sets the task's outcome, unless a step has failed before. The steps go on. */
void task_fail(struct vm *vm, enum hv_rc rc, const char *text);
/* The refusal of work on the VM's local disks away from their host. On the heap. */
char *task_disks_apart(const struct cluster *c, const struct vm *vm);
/* A `wrong_host`: a file of the same name as a local disk is another disk on another host. */
char *task_lacks_disk(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Refuses a new definition with more memory than any node has. */
struct answer task_need_memory(const struct cluster *c, const struct vm *vm, uint64_t mem_mib);
/* Adds to the text that is shown when the task has succeeded. A later step's text replaces it. */
void task_note(struct vm *vm, const char *fmt, ...) _printf_(2, 3);
/* The VM's attributes, for the check of a new definition. On the heap (proto/message.h). */
Hv__VmAttributes *task_attributes(const struct vm *vm);
void task_set_intent(struct cluster *c, struct vm *vm, enum vm_intent intent);
/* Replaces the VM's definition. A VM that runs keeps its present size until it ends. */
void task_set_definition(struct cluster *c, struct vm *vm, const Hv__StepDefinition *d);
static inline bool task_at(const struct vm *vm, const char *step)
{
	return strcmp(vm->task->step, step) == 0;
}
/* Has `vm stop` called off the start that the task would make? */
static inline bool task_start_called_off(const struct vm *vm)
{
	return (vm->task->flags & TASK_OVERRULED) && vm->intent == INTENT_STOPPED;
}
static inline bool task_ends(const char *next)
{
	return !next || strcmp(next, TASK_END) == 0;
}

#endif
