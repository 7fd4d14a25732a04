/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan.h - the plan of `recover`. Making it changes nothing.
 *
 * The stored configuration is fitted to the new hosts, to the VMs' records and to the target's points, and
 * is then planned as by `config restore`. Without a target it begins empty. So each VM is first defined, and
 * then restored in place. The plan follows from the target, the cluster and the files alone, so a repeated
 * command plans what is still missing.
 */
#ifndef HV_CLI_RECOVER_PLAN_H
#define HV_CLI_RECOVER_PLAN_H

#include "base/text.h"
#include "cli/backups/remains.h"
#include "cli/inventory/inventory.h"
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

enum definition_source { UNDEFINED, DEFINED_BY_CONFIGURATION, DEFINED_BY_POINT, DEFINED_BY_RECORD };

struct recovered_vm {
	char *name, *uuid;
	enum recovered action;
	Hv__VmAdd *add;		  /* in the plan's backup; NULL with RECOVER_SKIP */
	struct stored_vm *stored; /* NULL: the target has no point of it */
	bool is_wanted;		  /* it was the cluster's at the end */
	bool is_late;		  /* only its point has its definition */
	bool is_left_out;	  /* by recovered_skip() */
	bool is_template;
	enum definition_source definition;
	const Hv__VmAdd *saved;		  /* as it was stored; may be NULL, as may the next two */
	const struct inventory_vm *known; /* all its states */
	const struct found_state *record; /* counts for it, also if the configuration is later */
	json_t *host_uses;		  /* of that record, which need --trust */
	bool lacks_secrets;		  /* that record has stars for them */
	bool is_outdated;		  /* the cluster has it with other disks than its record */
	bool has_no_overlays;		  /* its disks were searched, and none is left out */
	bool has_merged_overlay;	  /* which would hold its start */
	char *doubt;			  /* about an overlay; may be NULL */
	bool is_in_doubt;		  /* by recovered_distrust() */
	bool is_behind_point;		  /* a surviving disk lacks writes that its point has */
	bool goes_back;			  /* its disks were written after --at */
	struct found_state taken;
	const struct found_state **newer; /* than that */
	size_t n_newer;
	bool is_lost; /* a disk of it is nowhere */
	bool ran;     /* and has not been started here yet */
	bool held;    /* it must not start; a loss says why */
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

/* A cluster whose records were found. The texts belong to the inventory. */
struct recorded_cluster {
	const char *id, *name;
	size_t records;
	bool has_vms, has_saved_vms,
	    is_picked; /* some of them: of a VM; of one that the target has; by --record */
};

/* Begins zeroed, but for the first three. */
struct recovery {
	struct cli *cli;
	struct stored_cluster *source;
	json_t *told; /* the losses that were printed, as a set */
	struct snapshot now;
	struct inventory found;
	struct recorded_cluster *clusters;
	size_t n_clusters;
	char *own_id;
	const char *cluster_id, *cluster_name; /* whose records count; "": not known */
	bool is_ambiguous;		       /* the command line fits several clusters */
	json_t *
	    absent; /* from the place of each storage that VMs wait for to whether it has survived */
	json_t *
	    unmounted; /* from the UUID of each VM that is whole on an export to [its name, the storage's] */
	Hv__Backup *backup;
	struct restore_plan config;
	json_t *hosts;		    /* from each former name to the new one, or to "" */
	json_t *losses;		    /* as in --json */
	Hv__RemainsQuery *storages; /* the `places` and `images` that hosts can look at */
	struct recovered_vm *vms;
	size_t n_vms;
	bool awaits_mount;   /* disks may lie on a storage that hosts mount only when it is added */
	bool searches_later; /* there is such a storage, which may have records */
	bool lacks_room;
	bool was_refused; /* a step that the plan had */
	bool carried_out;
};

static inline bool recovered_starts(const struct recovered_vm *vm)
{
	return vm->ran && !vm->held && vm->action <= RECOVER_PRESENT;
}

/*
 * The plan has looked for its overlays, so the cluster need not, and takes its record over.
 */
static inline bool recovered_is_settled(const struct recovered_vm *vm)
{
	return vm->action == RECOVER_KEEP && vm->has_no_overlays && !vm->is_template &&
	       !vm->is_in_doubt && (!vm->ran || (vm->has_merged_overlay && recovered_starts(vm)));
}

/* Was a time or a configuration asked for? Then no record is taken. */
static inline bool recovery_goes_back(const struct recovery *r)
{
	return r->cli->options.restore_at || r->cli->options.point || r->cli->options.as_of;
}

/* --if-lost with a target. Without one the storages outlive the hosts. */
static inline bool recovery_loses_disks(const struct recovery *r)
{
	return r->cli->options.if_lost && r->source->target;
}

/* ---- plan.c */
/* Replaces a former plan. Reports its failure. */
enum hv_rc recovery_plan(struct recovery *r);
void recovery_done(struct recovery *r);
void recovered_done(struct recovered_vm *vm);
/* Takes the command out of the backup, before that is planned. */
void recovery_drop_command(struct recovery *r, size_t at);
struct recovered_vm *recovery_find(const struct recovery *r, const char *name);

/* ---- losses.c. In a VM's command the word '@' stands for its name. */
void recovery_loses(struct recovery *r, const char *object, const char *command, const char *fmt,
		    ...) _printf_(4, 5);
void recovered_loses(struct recovery *r, const struct recovered_vm *vm, const char *command,
		     const char *fmt, ...) _printf_(4, 5);
/* Keeps a VM that ran from starting. A NULL `command` is the start. */
void recovered_hold(struct recovery *r, struct recovered_vm *vm, const char *command,
		    const char *fmt, ...) _printf_(4, 5);
/* The same for a doubt about its data, which is also said of a VM that did not run. */
void recovered_distrust(struct recovery *r, struct recovered_vm *vm, const char *command,
			const char *fmt, ...) _printf_(4, 5);
/* The cluster does not get the VM. */
void recovered_skip(struct recovery *r, struct recovered_vm *vm, const char *command,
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
/* The place of the storage that has the path, also of one that cannot be used; or NULL. */
const char *recovery_storage_of(const struct recovery *r, const char *path);
/* Names the VMs that only a record on an export knows, while that is no storage yet. */
void recovery_tell_unmounted(const struct recovery *r);
/* Does the command add a storage that hosts can search before that? */
bool recovery_can_search(const struct recovery *r, const Hv__Command *cmd);
/* A folder that is no storage, as one to search. Takes `folder`. */
Hv__StorageAdd *recovery_bare_folder(char *folder);
/* Plans the storages that only its record names. */
void recovered_take_storages(struct recovery *r, struct recovered_vm *vm);

/* ---- search.c */
/* Fills `found` and what follows it. Reports its failure. */
enum hv_rc recovery_search(struct recovery *r);
/* Has the lost cluster written this record? */
bool recovery_is_of_lost(const struct recovery *r, const struct found_state *s);
bool recovery_is_picked(const struct recovery *r, const struct found_state *s);

/* ---- records.c. Between the VMs of the configuration and those that only points know. */
void recovery_take_records(struct recovery *r);

/* ---- ties.c */
/* The command has no body yet. */
Hv__Command *recovery_new_command(Hv__Command__BodyCase kind);
/* Both take `cmd`. The second puts it in the place of `former`, or with NULL after the other VMs. */
void recovery_insert_command(struct recovery *r, size_t at, Hv__Command *cmd);
void recovery_put_vm(struct recovery *r, const Hv__VmAdd *former, Hv__Command *cmd);
/* All other commands get the VMs' last names, and lose the VMs that were removed. */
void recovery_rename_vms(struct recovery *r);
void recovered_take_ties(struct recovery *r, struct recovered_vm *vm);
void recovery_drop_empty_rules(struct recovery *r);
/* `disks` may be NULL. */
void recovered_join_project(struct recovery *r, const struct recovered_vm *vm, const char *project,
			    const Hv__DiskTotal *disks);

/* ---- look.c */
/* Fills `remains`. `present` is its definition in this cluster, or NULL. */
void recovered_look(struct recovery *r, struct recovered_vm *vm, const Hv__VmAdd *present);
/* After that, for a VM that the cluster lacks: leaves it out if its record is not to be trusted. */
void recovered_judge_record(struct recovery *r, struct recovered_vm *vm);
/* Has the same cluster begun its point after it wrote that record? */
bool recovered_point_is_after(const struct recovered_vm *vm, const struct found_state *record);
/* NULL: its point has none. */
const char *recovered_template_id(const struct recovered_vm *vm);

/* ---- doubts.c */
void recovered_doubt(struct recovery *r, struct recovered_vm *vm);
/* For a VM that the cluster has back already: names the lost cluster's disks that it does not use. */
void recovered_name_passed(struct recovery *r, struct recovered_vm *vm);
/* When its action is final. */
void recovered_list_newer(const struct recovery *r, struct recovered_vm *vm);

/* ---- vms.c */
void recovery_list_vms(struct recovery *r);
struct recovered_vm *recovery_add_vm(struct recovery *r, const char *name, const char *uuid);
void recovered_define(struct recovered_vm *vm, Hv__VmAdd *add, enum definition_source source);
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
/* Prints the losses that were not printed yet. */
void recovery_show_losses(const struct recovery *r);
void recovery_tell_newer(const struct recovery *r);
json_t *recovery_json(const struct recovery *r);

/* ---- recover.c. Does the word that the lost cluster is off name one, and this one? Reports if not. */
enum hv_rc recovery_check_word(const struct recovery *r);

/* ---- run.c. Failures are reported. */
/* Waits for a recovery that goes on by itself. */
enum hv_rc recovery_await_earlier(struct cli *cli);
enum hv_rc recovery_run(struct recovery *r);

#endif
