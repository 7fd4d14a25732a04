/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_many.h - the parts of `backups restore`.
 *
 * The command plans each VM as `vm restore` does, and hands the list to the cluster
 * (resource/controller/backup/restore_list.h).
 * Each task leaves the name of the command's *run* with its VM (VmInfo.restore_run). That
 * name begins with a digest of the command line, so a repeated command finds what it has done.
 */
#ifndef HV_CLI_BACKUPS_RESTORE_MANY_H
#define HV_CLI_BACKUPS_RESTORE_MANY_H

#include "cli/backups/restore.h"
#include "cli/output/capture.h"

enum many_stage {
	MANY_PLANNED,
	MANY_RESTORING, /* `op` is the task */
	MANY_RESTORED,	/* and may be still to start */
	MANY_STARTING,	/* `op` is the start */
	MANY_OVER,
};

struct many_vm {
	char *name, *uuid;
	char *target, *point; /* NULL: there is none, or none is needed */
	uint64_t point_wall_ms, bytes;
	int32_t priority;
	int64_t rank;
	bool replaces;
	/* These three need GATE_RESTORE_LIST. The texts are borrowed, and may be NULL. */
	const char *host;  /* gets the local disks, and is preferred for the start */
	const char *after; /* the UUID of a VM that must be restored first, as a clone's template */
	bool as_template;  /* it is a template afterwards, and may be one now */
	struct restore restore;
	enum many_stage stage;
	uint64_t op;
	uint64_t busy_since_ms, retry_ms; /* of mono_ms(); 0: the cluster has not found it busy */
	uint32_t permille;
	bool told_wait;
	/* The outcome: */
	bool skipped;		/* --all or --tag does not apply to it */
	bool restored, earlier; /* by an earlier command of this run */
	bool wants_start, runs;
	enum hv_rc rc;
	char **warnings;
	size_t n_warnings, n_told;
	char *remark;	     /* may be NULL */
	struct json_t *json; /* the keys of `vm restore`, and `error` */
};

struct many {
	struct cli *cli;
	struct options typed;
	struct restore_shared shared;
	struct lookup lookup; /* the cluster's VMs */
	Hv__ControlResponse *rules;
	Hv__RestoreListResponse *runs,
	    *listed; /* while planning; the latter of `op`. May be NULL */
	char *run;
	uint64_t run_wall_ms, at_wall_ms;
	uint64_t since_index; /* as in BackupRestore */
	uint64_t op;	      /* the cluster's operation of this run; 0: none is known */
	bool recovery;	      /* set by many_begin_recovery() */
	bool may_be_another;  /* the run is too old to tell a repetition from a new wish */
	struct many_vm **vms; /* in the order of their rules, once all are planned */
	size_t n_vms;
};

/* ---- restore_many.c */
void many_done(struct many *m);
/*
 * Between these two the command line is that of `vm restore` for this VM, and nothing is printed. An
 * error becomes the VM's outcome.
 */
struct many_turn {
	struct capture capture;
	struct out err;
	char *said;
	size_t len;
};
void many_turn_begin(struct many *m, struct many_vm *vm, struct many_turn *t);
void many_turn_end(struct many *m, struct many_vm *vm, struct many_turn *t, enum hv_rc rc);
void many_warn(struct many_vm *vm, const char *text);
/* Ends the work on the VM. With HV_OK the text is only a remark. */
void many_end(struct many_vm *vm, enum hv_rc rc, const char *fmt, ...) _printf_(3, 4);

/* ---- restore_many_plan.c: chooses the VMs and their points, and plans each. Changes nothing. */
enum hv_rc many_plan(struct many *m);
/* Returns the VM of that UUID, if there is one already. */
struct many_vm *many_add(struct many *m, const char *name, const char *uuid);
/* Clears `wants_start` if a paired site may run the VM. */
enum hv_rc many_ask_sites(struct many *m, struct many_vm *vm);
void many_vms_free(struct many *m);

/* ---- restore_many_run.c. These report their failures. */
/*
 * Hands the plan to the cluster, follows the operation to its end, and fills in each VM's outcome.
 * Fails only if the cluster refuses the list, or can no longer be followed. It needs `cli`, `typed`,
 * `shared`, `run` (a valid name) and `vms`, whose order is that of the restores. By its stage a VM
 *
 *   MANY_PLANNED    gets the task that restore_send() makes of `restore`, in place if it `replaces`
 *   MANY_RESTORED   keeps its disks, and is only started
 *   MANY_OVER       is left alone; if it has an `rc`, what depends on it fails, too
 *
 * If the operation of `run` is in progress, the VMs are added to it, and its other VMs are appended
 * to `vms`. So a call without VMs attaches to it.
 */
enum hv_rc many_run(struct many *m);
/*
 * Begins the operation without a list, and sets `op` and `recovery`. All backup jobs, copies and
 * retention rest, and `status` says so, until the list of many_run() is done or `op cancel`. If a
 * recovery is in progress, `run` becomes its name. Needs only `cli` and `run`.
 */
enum hv_rc many_begin_recovery(struct many *m);
/*
 * Changes nothing in the cluster. If a recovery is in progress, sets `op`, `run` and `recovery`.
 * *ret_complete: it has its list, and goes on by itself.
 */
enum hv_rc many_find_recovery(struct many *m, bool *ret_complete);

size_t many_count(const struct many *m, enum many_stage stage);
/* The tasks that share --bandwidth. */
size_t many_parallel(const struct many *m);
/* Prints that the VM is `done` ("restored"), or why not. */
struct await;
void many_tell(struct await *a, const struct many_vm *vm, const char *done);

/* ---- restore_many_list.c. These report their failures. */
/* The runs that the cluster remembers. *ret stays NULL while GATE_RESTORE_LIST is closed. */
enum hv_rc many_ask_runs(struct cli *cli, Hv__RestoreListResponse **ret);
/* The items that have changed after an entry of the log, in the order of their UUIDs. */
enum hv_rc many_ask_items(struct await *a, uint64_t op, uint64_t changed_after,
			  Hv__RestoreListResponse **ret);
/* Sends the VMs to the cluster, and sets `op`. */
enum hv_rc many_send(struct many *m);
/* For a dry run: holds the commands that the cluster would make of the list. */
void many_hold(struct many *m);

/* ---- restore_many_former.c: many_run() while GATE_RESTORE_LIST is closed. */
enum hv_rc many_run_former(struct many *m);

#endif
