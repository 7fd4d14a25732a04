/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan.h - the plan of `recover`. Making it changes nothing.
 *
 * The stored configuration is fitted to the new hosts and to the target's points, and is then planned as by
 * `config restore`. So each VM is first defined, and then restored in place. The plan follows from the
 * target, the cluster and the files alone, so a repeated command plans what is still missing.
 */
#ifndef HV_CLI_RECOVER_PLAN_H
#define HV_CLI_RECOVER_PLAN_H

#include "base/text.h"
#include "cli/backups/remains.h"
#include "cli/recover/target.h"
#include "cli/config_backup/restore_plan.h"
#include "cli/snapshot.h"
#include "proto/message.h"

#include <jansson.h>

#define IS_COMMAND(cmd, KIND) ((cmd)->body_case == HV__COMMAND__BODY_##KIND)
#define AGAIN "the same command again"

enum recovered {
	RECOVER_RESTORE, /* some or all of its disks come from its point */
	RECOVER_KEEP,	 /* its disks have survived */
	RECOVER_PRESENT, /* the cluster has it back already */
	RECOVER_DEFINE,	 /* it lacks disks, and stays stopped */
	RECOVER_SKIP,
};

struct recovered_vm {
	char *name, *uuid;
	enum recovered action;
	Hv__VmAdd *add;		  /* in the plan's backup; NULL with RECOVER_SKIP */
	struct stored_vm *stored; /* NULL: the target has no point of it */
	bool is_wanted;		  /* it was the cluster's at the end */
	bool is_late;		  /* only its point has its definition */
	bool is_template;
	bool ran;  /* and has not been started here yet */
	bool held; /* it must not start; a loss says why */
	struct remains remains;
	Hv__BackupQuery
	    *found;    /* `disks` are restored, and `kept_disks` and `lost_disks` are not */
	bool to_spare; /* those go to --storage */
	const char *
	    former_host; /* of its local disks, by its new name; may be NULL, as may the next three */
	const char *tied_to; /* has such disks of it */
	const char *host;
	const struct recovered_vm *base; /* the template that its surviving disks wait for */
	size_t turn; /* in the order of the restores and starts, from 1; 0: it needs neither */
	struct buffer remark;
	char *failure;
};

/* Begins zeroed, but for the first two. */
struct recovery {
	struct cli *cli;
	struct stored_cluster *source;
	struct snapshot now;
	Hv__Backup *backup;
	struct restore_plan config;
	json_t *hosts;		    /* from each former name to the new one, or to "" */
	json_t *losses;		    /* as in --json */
	Hv__RemainsQuery *storages; /* the `places` and `images` that hosts can look at */
	struct recovered_vm *vms;
	size_t n_vms;
	bool awaits_mount; /* disks may lie on a storage that hosts mount only when it is added */
	bool lacks_room;
	bool was_refused; /* a step that the plan had */
	bool carried_out;
};

static inline bool recovered_starts(const struct recovered_vm *vm)
{
	return vm->ran && !vm->held && vm->action <= RECOVER_PRESENT;
}

/* ---- plan.c */
/* Replaces a former plan. Reports its failure. */
enum hv_rc recovery_plan(struct recovery *r);
void recovery_done(struct recovery *r);
/* Takes the command out of the backup, before that is planned. */
void recovery_drop_command(struct recovery *r, size_t at);
struct recovered_vm *recovery_find(const struct recovery *r, const char *name);

/* ---- losses.c. In a VM's command each '@' stands for its name. */
void recovery_loses(struct recovery *r, const char *object, const char *command, const char *fmt,
		    ...) _printf_(4, 5);
void recovered_loses(struct recovery *r, const struct recovered_vm *vm, const char *command,
		     const char *fmt, ...) _printf_(4, 5);
/* Keeps a VM that ran from starting. A NULL `command` is the start. */
void recovered_hold(struct recovery *r, struct recovered_vm *vm, const char *command,
		    const char *fmt, ...) _printf_(4, 5);
/* A step of the configuration is not taken. */
void recovery_loses_step(struct recovery *r, const struct restore_step *step, const char *why);
/* Lists the losses: data that is in no backup, or cannot be read. */
void losses_of_backup(struct recovery *r, const Hv__Backup *b);
/* --if-lost: how this cluster differs from its stored configuration. */
void losses_since_backup(struct recovery *r);

/* ---- hosts.c */
/* Gives the backup the new hosts' names. Reports its failure. */
enum hv_rc recovery_rename_hosts(struct recovery *r);

/* ---- storages.c */
void recovery_fit_target(struct recovery *r);
void recovery_find_storages(struct recovery *r);
/* These go by the storages that the cluster will have. NULL: there is no such storage. */
const char *recovery_spare_place(const struct recovery *r);
bool recovery_is_local(const struct recovery *r, const char *place);
bool recovery_is_for(const struct recovery *r, const char *place, const char *host);
bool recovery_excludes(const struct recovery *r, const char *place, const char *host);
bool recovery_will_mount(const struct recovery *r, const char *path);

/* ---- vms.c */
void recovery_list_vms(struct recovery *r);
/* Reads its point, and decides whether it ran. */
void recovered_read(struct recovery *r, struct recovered_vm *vm);

/* ---- disks.c */
/* Asks the hosts for its files, and sets its action. */
void recovered_find_disks(struct recovery *r, struct recovered_vm *vm);
/* Finds the templates of surviving thin clones. */
void recovery_find_bases(struct recovery *r);

/* ---- place.c */
void recovery_place(struct recovery *r);

/* ---- room.c. `taken` is a JSON object, which begins empty. `host` indexes vm->remains.hosts. */
/* Has the host the VM's storages and surviving disks? */
bool room_host_reaches(const struct recovery *r, const struct recovered_vm *vm, size_t host);
/* The place that is too small for the VM's disks; NULL: none is. */
const char *room_lacking(const struct recovery *r, json_t *taken, const struct recovered_vm *vm,
			 size_t host);
void recovery_room_take(const struct recovery *r, json_t *taken, const struct recovered_vm *vm,
			size_t host);
bool room_is_local(const struct recovery *r, const struct recovered_vm *vm);

/* ---- show.c */
void recovery_show(const struct recovery *r);
void recovery_show_losses(const struct recovery *r);
json_t *recovery_json(const struct recovery *r);

/* ---- run.c. Failures are reported. */
/* Waits for a recovery that goes on by itself. */
enum hv_rc recovery_await_earlier(struct cli *cli);
enum hv_rc recovery_run(struct recovery *r);

#endif
