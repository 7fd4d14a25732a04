/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_many.h - the parts of `backups restore`.
 *
 * The command plans each VM as `vm restore` does, begins a few tasks at a time, and starts the VMs
 * itself. Each task leaves the name of the command's *run* with its VM (VmInfo.restore_run). That
 * name begins with a digest of the command line, so a repeated command finds what it has done.
 */
#ifndef HV_CLI_BACKUPS_RESTORE_MANY_H
#define HV_CLI_BACKUPS_RESTORE_MANY_H

#include "cli/backups/restore.h"
#include "cli/capture.h"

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
	struct restore restore;
	enum many_stage stage;
	uint64_t op;
	uint64_t busy_since_ms, retry_ms; /* of mono_ms(); 0: the cluster has not found it busy */
	uint32_t permille;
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
	char *run;
	uint64_t run_wall_ms, at_wall_ms;
	bool may_be_another;  /* the run is too old to tell a repetition from a new wish */
	struct many_vm **vms; /* in the order of their rules, once all are planned */
	size_t n_vms;
};

/* ---- restore_many.c */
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
/* Clears `wants_start` if a paired site may run the VM. */
enum hv_rc many_ask_sites(struct many *m, struct many_vm *vm);
void many_vms_free(struct many *m);

/* ---- restore_many_run.c. Fails, and reports that, only if the cluster can no longer be followed. */
enum hv_rc many_run(struct many *m);

#endif
