/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lookup.h - finds the targets, VMs and points that a command of backups names. Failures are
 * reported before they return.
 *
 * A target knows a VM by its UUID. The VM may be gone from the cluster or renamed, and its name may
 * be another VM's by now. Beside targets that are written, a view of a date counts only if it is named.
 */
#ifndef HV_CLI_BACKUPS_LOOKUP_H
#define HV_CLI_BACKUPS_LOOKUP_H

#include "cli/query.h"
#include "resource/state/level.h"

/* Begins zeroed. */
struct lookup {
	bool hurries; /* the caller can do without a slow target, once another has what it names */
	bool
	    waits_for_slow; /* with `hurries`: only a target that does not answer at all is left out */
	Hv__ControlResponse *targets, *vms;
	struct found_point {
		const char *target;
		Hv__BackupPoint *point;
	} *points; /* by VM, oldest first */
	size_t n_points;
	bool more;	   /* a target has older points, which did not fit in its answer */
	char **unreadable; /* a sentence for each target or repository that cannot be read */
	size_t n_unreadable;
};
void lookup_done(struct lookup *l);
#define _cleanup_lookup_ _cleanup_(lookup_done)

/* Fails if the gate is closed. A former release's clusterd may still run, and ignore a new option. */
enum hv_rc lookup_gate(struct cli *cli, enum gate gate);

/* Fills `targets`. */
enum hv_rc lookup_targets(struct cli *cli, struct lookup *l);
/* NULL: the cluster has no such target. */
const Hv__BackupTargetInfo *lookup_target_named(const struct lookup *l, const char *name);
/* Without --target, a view of a date counts only while the cluster has nothing but views. */
bool lookup_is_chosen(const struct cli *cli, const struct lookup *l, const Hv__BackupTargetInfo *t);
/* Does the command leave several targets to choose from? Needs `targets`. */
bool lookup_has_choice(const struct cli *cli, const struct lookup *l);
/* Fills `targets`, and gives the one of --target, or else the only one. */
enum hv_rc lookup_target(struct cli *cli, struct lookup *l, const Hv__BackupTargetInfo **ret);
/* The same for a command that may copy: the target of --to or --copy-to is checked, and not chosen. */
enum hv_rc lookup_source(struct cli *cli, struct lookup *l, const Hv__BackupTargetInfo **ret);

/* Fills `vms`. */
enum hv_rc lookup_vms(struct cli *cli, struct lookup *l);
/* The cluster's VM of that name or UUID, or NULL. */
const Hv__VmInfo *lookup_vm(const struct lookup *l, const char *word);
/* The UUID of the VM that had this name when it was removed, or NULL. Needs `targets`. */
const char *lookup_removed(const struct lookup *l, const char *name);

/*
 * Fills all of `l`, with the points of the VM (NULL: of all VMs) in the target of --target, or else
 * in all targets. Fails only if no target can be read.
 */
enum hv_rc lookup_points(struct cli *cli, const char *vm, struct lookup *l);
/*
 * The same, and gives the one point whose id begins with `id` (NULL: the newest undamaged point).
 * Of its copies an undamaged one is taken, and the original first.
 */
enum hv_rc lookup_point(struct cli *cli, const char *vm, const char *id, struct lookup *l,
			const struct found_point **ret);
/* After lookup_points(): the VM that the word means (cli/vm/namesakes.h). NULL: there is no point. */
enum hv_rc lookup_choose_vm(struct cli *cli, const char *word, const struct lookup *l,
			    const char **ret_uuid);
/* Checks a point's id that was typed. */
enum hv_rc lookup_check_id(struct cli *cli, const char *id);

/* Are these one point on two targets? */
bool points_are_copies(const Hv__BackupPoint *a, const Hv__BackupPoint *b);
/* The point's date in milliseconds. */
uint64_t point_wall_ms(const Hv__BackupPoint *p);
/*
 * Highest for the newest point of sound disks, and for an original before its copy. One from the future
 * is of a wrong clock.
 */
uint64_t point_rank(const Hv__BackupPoint *p);
#endif
