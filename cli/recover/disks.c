/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides for each disk of a VM whether it is kept, restored or lost. A point takes the place only of a
 * disk that is known to be missing. In any doubt the VM is only defined.
 */
#include "cli/recover/plan.h"

#include "base/text.h"
#include "cli/config_backup/restore_local.h"
#include "cli/output/format.h"
#include "proto/damaged_disk.h"
#include "proto/storage_kind.h"
#include "proto/tags.h"

#define REPLACE "hvcluster vm restore @ --replace"
#define FIND_STORAGE "mount its storage or add --storage NAME, then " AGAIN

#define GIVE_UP(r, vm, ...) ((vm)->action = RECOVER_DEFINE, recovered_loses(r, vm, __VA_ARGS__))

static bool is_disk(const Hv__Remnant *f)
{
	return f->kind == REMNANT_KIND(DISK) || f->kind == REMNANT_KIND(SHARED_DISK);
}

/* ---- each file */

static bool is_reached(const struct recovery *r, const struct remains *found, size_t file)
{
	for (size_t host = 0; host < found->hosts.count; host++) {
		const Hv__Remnant *f = remains_on(found, host, file);

		if (f && f->state == REMNANT(MISSING) &&
		    !recovery_excludes(r, f->place, found->hosts.at[host].node))
			return true;
	}
	return false;
}

/* Each host of a local storage has its own folder. NULL: all that answer have looked into theirs. */
static const char *unsearched_host(const struct recovery *r, const struct remains *found,
				   size_t file)
{
	for (size_t host = 0; host < found->hosts.count; host++) {
		const Hv__Remnant *f = remains_on(found, host, file);
		const char *name = found->hosts.at[host].node;

		if (f && recovery_is_local(r, f->place) && recovery_is_for(r, f->place, name) &&
		    (f->state == REMNANT(UNKNOWN) || recovery_excludes(r, f->place, name)))
			return name;
	}
	return NULL;
}

static Hv__Remnant__State state_of(struct recovery *r, const struct recovered_vm *vm, size_t file)
{
	const Hv__Remnant *f = vm->remains.files[file];

	if (recovery_loses_disks(r))
		return f->kind == REMNANT_KIND(BOOT_FILE) && text_starts(f->source, "/usr/")
			   ? REMNANT(PRESENT)
			   : REMNANT(MISSING);
	if (f->state > REMNANT(MISSING))
		return f->state;
	if (recovery_will_mount(r, f->source)) {
		r->awaits_mount = true;
		return json_object_get(r->unmounted, vm->uuid) ? REMNANT(PRESENT)
							       : REMNANT(MISSING);
	}
	return is_reached(r, &vm->remains, file) ? REMNANT(MISSING) : REMNANT(UNKNOWN);
}

static void sort_disk(struct recovery *r, struct recovered_vm *vm, size_t file)
{
	const Hv__Remnant *f = vm->remains.files[file];
	const char *why = *f->text ? f->text : "no host can use its storage";
	bool is_stored = stored_vm_disk(vm->stored, f->target);
	Hv__Remnant__State state = state_of(r, vm, file);
	const char *host = recovery_loses_disks(r) ? NULL : unsearched_host(r, &vm->remains, file);
	_cleanup_free_ char *doubt = NULL;

	if (state == REMNANT(MISSING) && host) {
		state = REMNANT(UNKNOWN);
		why = doubt = hv_xasprintf("%s may have it, and cannot read %s", host, f->source);
	}
	if (state > REMNANT(MISSING) && vm->goes_back && is_stored) {
		MESSAGE_APPEND(vm->found, disks, hv_xstrdup(f->target));
	} else if (state == REMNANT(PRESENT)) {
		if (is_stored || f->kind == REMNANT_KIND(DISK))
			MESSAGE_APPEND(vm->found, kept_disks, hv_xstrdup(f->target));
	} else if (state == REMNANT(DAMAGED)) {
		GIVE_UP(r, vm, REPLACE, "disk %s has survived, and is left as it is, but %s",
			f->target, why);
	} else if (vm->remains.silent && recovery_is_local(r, f->place) &&
		   !recovery_loses_disks(r)) {
		GIVE_UP(r, vm, AGAIN, "%s may have disk %s, and does not answer",
			vm->remains.silent->node, f->target);
	} else if (state == REMNANT(UNKNOWN) && !is_stored) {
		recovered_loses(r, vm, "hvcluster disk list @",
				"disk %s is in no restore point, and is not found: %s", f->target,
				why);
		recovered_hold(r, vm, NULL, "it may lack disk %s", f->target);
	} else if (state == REMNANT(UNKNOWN) && !recovery_spare_place(r)) {
		GIVE_UP(r, vm, FIND_STORAGE, "disk %s is not restored: %s", f->target, why);
	} else if (is_stored) {
		MESSAGE_APPEND(vm->found, disks, hv_xstrdup(f->target));
		vm->to_spare |= state == REMNANT(UNKNOWN);
	} else {
		MESSAGE_APPEND(vm->found, lost_disks, hv_xstrdup(f->target));
	}
}

static void sort_other(struct recovery *r, struct recovered_vm *vm, size_t file)
{
	const Hv__Remnant *f = vm->remains.files[file];

	if (f->kind == REMNANT_KIND(LAYER) || !*f->place ||
	    state_of(r, vm, file) == REMNANT(PRESENT))
		return;
	if (f->kind == REMNANT_KIND(MEDIUM)) {
		recovered_loses(r, vm, "hvcluster image add FILE",
				"%s is in no backup, so drive %s is empty", f->source, f->target);
		return;
	}
	recovered_loses(r, vm, "put the file back, then hvcluster vm start @",
			"boots from %s, which is in no backup", f->source);
	vm->held = true;
}

/* ---- the VM */

static void name_lost_disks(struct recovery *r, struct recovered_vm *vm)
{
	_cleanup_free_ char *lost = names_joined(vm->found->lost_disks, vm->found->n_lost_disks);
	bool if_lost = recovery_loses_disks(r);

	if (!*lost)
		return;
	if (!vm->stored || !vm->stored->contents)
		GIVE_UP(r, vm,
			if_lost		     ? "hvcluster vm backup @"
			: vm->stored	     ? REPLACE " --salvage"
			: !r->source->target ? "hvcluster recover TARGET"
					     : REPLACE " --target TARGET",
			"is left without %s: %s", lost,
			vm->stored	    ? vm->stored->fault
			: r->source->target ? "this target has no restore point of it"
					    : "it is not on its storage");
	else if (!vm->found->n_disks && !if_lost)
		GIVE_UP(r, vm, "hvcluster disk remove @ DISK",
			"is left without %s, which its restore point lacks", lost);
	else
		recovered_loses(
		    r, vm,
		    if_lost ? "hvcluster vm set @ backup_skip=none, and hvcluster vm backup @"
			    : "hvcluster disk add @ SIZE",
		    "comes back without %s, which its restore point lacks", lost);
}

/* Only a managed VM can have a task. */
static void manage(struct recovery *r, struct recovered_vm *vm)
{
	for (size_t i = 0; i < vm->add->n_attributes; i++) {
		Hv__KeyValue *kv = vm->add->attributes[i];

		if (strcmp(kv->key, "managed") != 0 || strcmp(kv->value, "on") == 0)
			continue;
		message_set(&kv->value, "on");
		recovered_loses(r, vm, "hvcluster vm set @ managed=off",
				"comes back as a managed VM");
	}
}

/* Disks that backups leave out never were of the same time as the others. */
static void name_survivors(struct recovery *r, struct recovered_vm *vm)
{
	const char *skipped = restore_attribute(vm->add, "backup_skip");
	_cleanup_buffer_ struct buffer kept = {0};
	bool holds = false;

	for (size_t i = 0; !recovery_loses_disks(r) && i < vm->remains.count; i++) {
		const Hv__Remnant *f = vm->remains.files[i];

		if (f->kind != REMNANT_KIND(DISK) || f->state != REMNANT(PRESENT) ||
		    texts_have(vm->found->disks, vm->found->n_disks, f->target))
			continue;
		buffer_join(&kept, ", ", "%s", f->target);
		holds |= stored_vm_disk(vm->stored, f->target) || !skipped ||
			 !tags_have(skipped, f->target);
	}
	if (!kept.len)
		return;
	buffer_join(&vm->remark, "; ", "keeps %s", kept.data);
	recovered_loses(r, vm,
			holds ? "hvcluster vm start @, or " REPLACE " for all disks"
			      : "hvcluster disk list @",
			"%swhat has survived (%s) is newer than its other disks",
			holds ? "stays stopped, because " : "", kept.data);
	vm->held |= holds;
}

static void name_differences(struct recovery *r, struct recovered_vm *vm, const Hv__VmAdd *latest,
			     size_t snapshots)
{
	const struct stored_vm *s = vm->stored;
	const char *backup = recovery_loses_disks(r) ? "hvcluster vm backup @" : NULL;

	if (snapshots)
		recovered_loses(
		    r, vm, "hvcluster backups list @",
		    "its snapshots are in no backup; older restore points may serve instead");
	if (!*latest->changes && strcmp(latest->xml, s->contents->xml) != 0 && !snapshots)
		recovered_loses(
		    r, vm, backup ? backup : "hvcluster vm show @ --xml",
		    "its hardware goes back to the restore point, and may have changed since");
	if (s->newest->time_s > s->point->time_s &&
	    strcmp(s->newest->writer, s->point->writer) == 0)
		recovered_loses(
		    r, vm, backup ? backup : "hvcluster backups list @",
		    "its newest restore point %s is damaged or in doubt, so an older one is taken",
		    s->newest->id);
	if (is_of_damaged_disk(s->point->consistency))
		recovered_loses(r, vm, "hvcluster backups list @",
				"a disk was damaged when its restore point was made, so check the "
				"guest's data");
	if (vm->goes_back)
		recovered_loses(
		    r, vm, "delete them when they are no longer needed",
		    "its surviving disks, such as %s, may be from after the time that was "
		    "asked for, and are left unused",
		    vm->remains.files[0]->source);
	name_survivors(r, vm);
	manage(r, vm);
}

/* Of several hosts with its files, the one with the newest record. NULL: that does not tell. */
static const char *host_by_record(struct recovery *r, struct recovered_vm *vm)
{
	const struct found_state *own = vm->record;
	bool other_is_older = false;

	for (size_t i = 0; own && own->host && i < vm->known->n_states; i++) {
		const struct found_state *s = &vm->known->states[i];

		if (!s->host || s->kind == STATE_COPY || strcmp(s->host, own->host) == 0 ||
		    strcmp(s->found->file, own->found->file) != 0)
			continue;
		if (s->kind == STATE_DISKS && state_order(own, s) != STATE_NEWER)
			return NULL;
		other_is_older = true;
	}
	if (own && own->host && !other_is_older)
		recovered_distrust(r, vm, NULL,
				   "its record is on %s, but another host has files of it, too, as "
				   "during a migration",
				   own->host);
	return own ? own->host : NULL;
}

/* Disks that have survived on a host tie their VM to it. */
static void find_host(struct recovery *r, struct recovered_vm *vm)
{
	struct disk_search search = {.cli = r->cli, .backup = r->backup, .c = r->now.c};
	_cleanup_free_ char *doubt = NULL;
	bool is_local = false, twice = false;
	const char *recorded;

	for (size_t i = 0; i < vm->remains.count; i++) {
		const Hv__Remnant *f = vm->remains.files[i];

		is_local |= f->kind == REMNANT_KIND(DISK) && f->state > REMNANT(MISSING) &&
			    recovery_is_local(r, f->place);
	}
	if (!is_local || r->cli->options.if_lost)
		return;
	if (vm->definition == DEFINED_BY_RECORD)
		search.recorded = vm->record->host ? vm->record->host : vm->former_host;
	doubt = restore_find_disks(&search, vm->add, &twice);
	recorded = twice ? host_by_record(r, vm) : NULL;
	if (recorded)
		message_set(&vm->add->disk_host, recorded);
	if (twice && !recorded) {
		recovered_skip(r, vm, AGAIN, "%s", doubt);
	} else if (*vm->add->disk_host) {
		vm->tied_to = cluster_node_by_name(r->now.c, vm->add->disk_host)->name;
	}
}

/* After an attack the disks that have survived are the bad ones. A template's are never written. */
static void judge_time(struct recovery *r, struct recovered_vm *vm, bool has_layers)
{
	const char *at = r->cli->options.restore_at;
	uint64_t at_ms = r->source->target ? 1000 * r->source->target->as_of_s : 0;
	bool is_later = false;

	if (at)
		format_parse_date(at, &at_ms);
	for (size_t i = 0; at_ms && !vm->is_template && i < vm->remains.count; i++) {
		const Hv__Remnant *f = vm->remains.files[i];

		is_later |= f->kind == REMNANT_KIND(DISK) && f->state > REMNANT(MISSING) &&
			    (!f->written_ms || f->written_ms > at_ms);
	}
	if (!is_later || recovery_loses_disks(r))
		return;
	vm->goes_back = vm->stored && vm->stored->contents && !has_layers;
	if (!vm->goes_back)
		recovered_distrust(
		    r, vm,
		    has_layers ? REPLACE " POINT --delete-snapshots, or hvcluster vm start @"
			       : NULL,
		    "its disks may have been written after the time that was asked for");
}

static void decide(struct recovery *r, struct recovered_vm *vm, const Hv__VmAdd *latest,
		   const struct snapshot_tree *tree)
{
	bool has_layers =
	    !recovery_loses_disks(r) &&
	    (remains_count(&vm->remains, REMNANT_KIND(LAYER), REMNANT(PRESENT)) ||
	     (tree->n_files && remains_count(&vm->remains, REMNANT_KIND(DISK), REMNANT(PRESENT))));

	judge_time(r, vm, has_layers);
	for (size_t i = 0; i < vm->remains.count; i++)
		(is_disk(vm->remains.files[i]) ? sort_disk : sort_other)(r, vm, i);
	name_lost_disks(r, vm);
	/* The missing overlay may have been merged into such a file. */
	if (vm->found->n_disks && has_layers)
		GIVE_UP(r, vm, "hvcluster vm start @, or " REPLACE " --delete-snapshots",
			"disk %s is missing, but files of its snapshots have survived, and may be "
			"newer than its restore point",
			vm->found->disks[0]);
	if (vm->action == RECOVER_RESTORE && vm->found->n_disks)
		name_differences(r, vm, latest, tree->n_items);
	else if (vm->action == RECOVER_RESTORE)
		vm->action = vm->found->n_lost_disks ? RECOVER_DEFINE : RECOVER_KEEP;
	find_host(r, vm);
}

/* A VM that has run here or has got disks here is never replaced. */
static void leave_present(struct recovery *r, struct recovered_vm *vm, const struct vm *now)
{
	vm->action = RECOVER_PRESENT;
	vm->tied_to = vm->host;
	if (now->task)
		recovered_hold(r, vm, NULL, "it is busy: %s", now->task->summary);
	else if (!now->node && !vm->remains.silent &&
		 remains_count(&vm->remains, REMNANT_KIND(DISK), REMNANT(MISSING)))
		GIVE_UP(
		    r, vm, REPLACE,
		    "lacks a disk, and is left as it is, because this cluster has had it in use");
	else if (now->restored)
		recovered_hold(r, vm, NULL, "only some of its disks were restored");
}

/* A record there may have another definition, which a repeated command could not give it. */
static bool waits_for_storage(struct recovery *r, struct recovered_vm *vm)
{
	for (size_t i = 0; i < vm->remains.count; i++) {
		const Hv__Remnant *f = vm->remains.files[i];
		const char *place = is_disk(f) ? recovery_storage_of(r, f->source) : NULL;
		const json_t *is_there = place ? json_object_get(r->absent, place) : NULL;

		if (!is_there || (json_is_false(is_there) && recovery_spare_place(r)))
			continue;
		recovered_skip(r, vm, "what is said for that storage, then " AGAIN,
			       "waits for the storage of disk %s, %s", f->target, place);
		return true;
	}
	return false;
}

void recovered_find_disks(struct recovery *r, struct recovered_vm *vm)
{
	const bool if_lost = r->cli->options.if_lost;
	const struct vm *now = cluster_vm(r->now.c, vm->uuid);
	_cleanup_message_ Hv__Command *present =
	    now && (!if_lost || r->source->target) ? backup_vm(now) : NULL;
	const Hv__VmAdd *latest = present ? present->vm_add : vm->add;
	_cleanup_tree_ struct snapshot_tree tree = {0};

	recovered_look(r, vm, present ? latest : NULL);
	if (!now && waits_for_storage(r, vm))
		return;
	if (!present && vm->record)
		recovered_judge_record(r, vm);
	if (!vm->add)
		return;
	snapshot_tree_decode(latest->snapshots.data, latest->snapshots.len, &tree);
	if (vm->is_outdated && recovery_is_picked(r, vm->record))
		GIVE_UP(r, vm, "hvcluster vm stop @, hvcluster vm remove @, then " AGAIN,
			"is in the cluster with other disks than this record names");
	else if (now && !if_lost &&
		 (!now->restored || now->node || now->downtime.number || now->task ||
		  now->restored_index))
		leave_present(r, vm, now);
	else if (vm->is_outdated)
		GIVE_UP(r, vm, "hvcluster vm remove @, then " AGAIN,
			"was defined before its record was found, which names other disks");
	else if (!vm->remains.answered)
		GIVE_UP(r, vm, AGAIN, "no host can look for its disks: %s",
			vm->remains.silent ? vm->remains.silent->text
					   : "the cluster does not answer");
	else
		decide(r, vm, latest, &tree);
}

/* ---- thin clones */

static struct recovered_vm *restorer_of(const struct recovery *r, const char *path)
{
	for (struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++)
		for (size_t i = 0; vm->is_template && vm->add && i < vm->remains.count; i++)
			if (strcmp(vm->remains.files[i]->source, path) == 0)
				return vm;
	return NULL;
}

static void find_base(struct recovery *r, struct recovered_vm *vm, const Hv__Remnant *f)
{
	struct recovered_vm *base = restorer_of(r, f->lost_base);
	const char *id = base ? recovered_template_id(base) : NULL;

	if (base && base->action == RECOVER_RESTORE &&
	    (!id || strtoull(id, NULL, 10) != base->add->template_id))
		GIVE_UP(
		    r, base, REPLACE " --force, if the restore point is from after 'vm template'",
		    "its restore point is not known to fit the surviving thin clone %s", vm->name);
	if (!base || base->action != RECOVER_RESTORE || base->to_spare) {
		GIVE_UP(r, vm, REPLACE,
			"disk %s has survived, but lies on %s, which does not come back", f->target,
			f->lost_base);
		return;
	}
	vm->base = base;
	if (vm->tied_to)
		base->former_host = vm->tied_to;
}

void recovery_find_bases(struct recovery *r)
{
	for (struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++)
		for (size_t i = 0; vm->action <= RECOVER_KEEP && i < vm->remains.count; i++)
			if (*vm->remains.files[i]->lost_base)
				find_base(r, vm, vm->remains.files[i]);
}
