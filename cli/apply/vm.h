/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm.h - the section `vms`, for its files. Refusals are reported.
 *
 * A present VM has these further keys (kind.h):
 *
 *   .active         a host has it, so some changes wait for a restart, and others are refused
 *   .unproven       its disks existed before it was added, and it has not run here since
 *   .has_run        it has run in this cluster
 *   .never_started  it has not, and nobody has stopped it
 *   .origin         its note (origin.h), with .digests; .marked: it has the mark
 *   .awaits         the operation of a short task, after which the VM may be another
 *   .provisional    its disks are still being made
 *   .drives         the targets of its CD drives
 *   .needs          its rules that order starts, each as a VM and the one that it needs
 *   .role           as in VmInfo
 *   .snapshots      it has some; .host_copy: it has a copy on a host
 *   .not_removed    as why_not_removed of VmShowResponse; .not_deleted likewise
 *   .new            it does not exist yet, or has just been made
 *
 * A present disk has .layers: its files in snapshots, one of which an older export names.
 */
#ifndef HV_CLI_APPLY_VM_H
#define HV_CLI_APPLY_VM_H

#include "cli/apply/compare.h"

/* ---- vm_fields.c */
const struct config_field *vm_fields(void);
extern const struct config_field disk_fields[], nic_fields[];

/* ---- vm_present.c */
/* *ret stays NULL if there is no such VM. Without `sizes` its disks lack size and storage. */
enum hv_rc vm_fetch(struct present *p, const char *name, bool sizes, json_t **ret);
/* Has each VM's UUID by its name. */
enum hv_rc vm_list_names(struct present *p, json_t **ret);
/* The same without copies of other sites, and templates that the caller may only clone. */
enum hv_rc vm_list_own(struct present *p, json_t **ret);
/* Has a VM one of these tags? Also true if the cluster does not say. */
bool vm_tags_are_used(struct present *p, const json_t *tags);
/* Before many VMs are fetched with sizes: one query in place of one for each. */
void vm_expect(struct present *p, size_t count);
enum hv_rc vm_fetch_section(struct present *p, const char *name, json_t *into);

/* ---- vm_new.c */
/* Adds the step that makes the VM. `source` is the VM of its key `template`. *ret: the forecast. */
enum hv_rc vm_plan_new(struct plan *plan, json_t *want, const json_t *source, json_t **ret);
/* Does the file describe disks that exist already? */
bool vm_names_files(const json_t *want);

/* ---- vm_defaults.c */
/* The name of the VM whose values are the defaults; or "". */
const char *vm_defaults_source(const json_t *want, const json_t *have);
/* Gives `have` and its devices their .default. `source` is NULL if there is no such VM. */
void vm_defaults(const json_t *want, json_t *have, const json_t *source);

/* ---- vm_change.c: all steps of a VM but its start and stop. `have->.active` is as after its stop. */
enum hv_rc vm_plan_changes(struct plan *plan, json_t *want, json_t *have);
/* For what only a stopped VM can do: refuses if the VM is active. */
enum hv_rc vm_need_stopped(struct plan *plan, const json_t *have, const char *what);
/* ---- vm_disk_match.c */
/* Is the definition's `path` what the file calls `wanted`: a path, STORAGE:NAME or NAME? */
bool vm_file_is(const char *path, const char *wanted);
/* Has a snapshot made this file for that disk? */
bool vm_file_is_overlay(const char *path, const char *target);
/* Refuses if an entry of `wanted` may mean another disk than the present one of its name. */
enum hv_rc vm_check_disk_names(struct plan *plan, json_t *wanted, json_t *present);
/* The steps from `first` on change the present disk. Refuses or asks if the entry names another volume. */
enum hv_rc vm_check_volume(struct plan *plan, size_t first, const char *target, const json_t *entry,
			   const json_t *disk);
/* Has the entry another xml or file than the VM, for a cause other than a snapshot, a move or a restore? */
bool vm_entry_is_outdated(const json_t *want, const json_t *have);
/* Refuses to delete the disks that `wanted` lacks (NULL: all) if the file gives one to another VM. */
enum hv_rc vm_check_deletions(struct plan *plan, const json_t *wanted, json_t *present);
/* ---- vm_disks.c, vm_nics.c */
/* Are the devices under this key named as kept, because the entry has no list of them? */
bool vm_misses_list(const struct plan *plan, const json_t *want, const json_t *have,
		    const char *key);
enum hv_rc vm_plan_disks(struct plan *plan, json_t *want, const json_t *have);
enum hv_rc vm_plan_media(struct plan *plan, const json_t *want, const json_t *have);
enum hv_rc vm_plan_nics(struct plan *plan, const json_t *want, const json_t *have);

/* ---- vms.c */
/* NULL: the file has no such VM. */
const json_t *vm_in_file(const struct plan *plan, const char *name);
/* Adds the VM plan->name to plan->held if it belongs there, also without a section `vms`. */
enum hv_rc vm_note_if_held(struct plan *plan);
/* After step i has made a VM: plans its further steps from what it really is. */
enum hv_rc vm_plan_again(struct plan *plan, size_t i);

#endif
