/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a VM stopped whose data may not be its newest, and names each state that may be newer. */
#include "cli/recover/plan.h"

#include "base/xml_text.h"
#include "proto/point_facts.h"
#include "proto/storage_kind.h"

#define OR_OLDER_OF "; or, with the older disks, hvcluster vm start "
#define OR_OLDER OR_OLDER_OF "@"

/* Also if an earlier run has restored it. */
static bool has_disks_of_point(const struct recovered_vm *vm)
{
	return (vm->action == RECOVER_RESTORE || vm->action == RECOVER_PRESENT) && vm->stored &&
	       vm->stored->point;
}

static bool keeps_file_beside(const struct recovered_vm *vm, const Hv__VmRecord *record,
			      const char **ret_file)
{
	for (size_t i = 0; i < record->n_beside; i++) {
		const Hv__Remnant *f = remains_disk(&vm->remains, record->beside[i]);

		*ret_file = record->beside[i];
		if (f && f->state == REMNANT(PRESENT))
			return true;
	}
	return false;
}

/* Each host of a local storage has files of its own under these paths. */
static bool is_on_its_host(const struct recovered_vm *vm, const struct found_state *s)
{
	return !s->host || !vm->tied_to || strcmp(s->host, vm->tied_to) == 0;
}

/* The index of a superseded record is from before the VM left its disks. */
static bool was_left_later(const struct recovery *r, const struct recovered_vm *vm,
			   const struct found_state *s)
{
	const struct found_state saved = state_of_saved(r->source->backup);
	const struct found_state *basis = vm->definition == DEFINED_BY_RECORD ? vm->record : &saved;
	const char *file;

	hv_assert(basis);
	if (is_on_its_host(vm, s) && keeps_file_beside(vm, s->found->record, &file))
		return true;
	return vm->action == RECOVER_KEEP && vm->definition != DEFINED_BY_POINT &&
	       strcmp(s->cluster_id, basis->cluster_id) == 0 && s->index > basis->index;
}

static void doubt_left_disks(struct recovery *r, struct recovered_vm *vm, const Hv__FoundRecord *f)
{
	const char *site = f->record->ties->replica_site;

	if (*site)
		recovered_distrust(
		    r, vm, "if that site runs it: hvcluster vm remove @" OR_OLDER,
		    "it has left the disks beside %s, perhaps for site %s, which may run it",
		    f->file, site);
	else
		recovered_distrust(
		    r, vm, "add that storage, hvcluster vm remove @, then " AGAIN OR_OLDER,
		    "it has left the disks beside %s for another storage or site, and "
		    "its record there was not found",
		    f->file);
}

/* Its storage was rolled back, or it is what a failover has left. A later record would show that the disk was chosen since. */
static void doubt_by_date(struct recovery *r, struct recovered_vm *vm, const struct found_state *s)
{
	const Hv__VmRecord *record = s->found->record;

	if (vm->is_behind_point || !s->found->written_ms || !is_on_its_host(vm, s) ||
	    !recovered_point_is_after(vm, s))
		return;
	for (size_t i = 0; i < record->n_beside && !vm->is_behind_point; i++) {
		const Hv__Remnant *f = remains_disk(&vm->remains, record->beside[i]);
		_cleanup_free_ char *key = hv_xasprintf(POINT_WRITTEN "%s", f ? f->target : "");
		const char *then = stored_fact(vm->stored, key);

		vm->is_behind_point = f && then && f->state == REMNANT(PRESENT) &&
				      xml_text_has_value(vm->stored->contents->xml, f->source) &&
				      s->found->written_ms / 1000 < strtoull(then, NULL, 10);
		if (vm->is_behind_point)
			recovered_distrust(
			    r, vm, "hvcluster vm restore @ --replace" OR_OLDER,
			    "its surviving disk %s is older than its restore point %s", f->source,
			    vm->stored->point->id);
	}
}

static void doubt_by_state(struct recovery *r, struct recovered_vm *vm, const struct found_state *s)
{
	_cleanup_free_ char *words = state_words(s);
	const char *file = NULL;

	if (!s->found || strcmp(s->cluster_id, r->own_id) == 0)
		return;
	if (!recovery_is_of_lost(r, s)) {
		if (s->kind == STATE_DISKS)
			recovered_distrust(r, vm, NULL,
					   "another cluster, with the id %s, may run it: %s",
					   s->cluster_id, words);
	} else if (recovery_goes_back(r)) {
		if (s->kind == STATE_LEFT && vm->action == RECOVER_KEEP &&
		    keeps_file_beside(vm, s->found->record, &file))
			recovered_distrust(r, vm, NULL, "it has later left %s, or was removed",
					   file);
	} else if (s->kind == STATE_DISKS) {
		doubt_by_date(r, vm, s);
	} else if (s->kind == STATE_COPY) {
		_cleanup_free_ char *copy = state_command(s),
				    *command = hv_xasprintf("%s" OR_OLDER_OF "%s", copy, vm->name);

		if (has_disks_of_point(vm) &&
		    s->found->written_ms > point_wall_ms(vm->stored->point))
			recovered_distrust(r, vm, command, "its restore point is older than %s",
					   words);
	} else if (s->found->record->role == RECORD_ROLE(SUPERSEDED) && was_left_later(r, vm, s)) {
		doubt_left_disks(r, vm, s->found);
	}
}

static bool lies_beside_disk(const struct recovered_vm *vm, const char *file)
{
	_cleanup_free_ char *folder = path_parent(file);

	for (size_t i = 0; i < vm->remains.count; i++)
		if (vm->remains.files[i]->kind == REMNANT_KIND(DISK) &&
		    storage_lies_in(vm->remains.files[i]->source, folder))
			return true;
	return false;
}

/* Beside the disks that are taken, a broken record is as good as none. Elsewhere newer disks may lie. */
static void doubt_by_fault(struct recovery *r, struct recovered_vm *vm, const Hv__FoundRecord *f)
{
	if (f->fault == RECORD_FAULT(LATER))
		recovered_distrust(r, vm, NULL, "a cluster of a later release may run it, says %s",
				   f->file);
	else if (!vm->record && !recovery_goes_back(r) && !lies_beside_disk(vm, f->file) &&
		 (has_disks_of_point(vm) || (f->fault && f->fault != RECORD_FAULT(EMPTY))))
		recovered_distrust(
		    r, vm,
		    f->record ? "put that folder back, hvcluster vm remove @, then " AGAIN OR_OLDER
			      : "hvcluster disk remove @ DISK, and hvcluster disk attach @ FILE "
				"for each of those" OR_OLDER,
		    "the disks beside %s may be newer", f->file);
}

static void doubt_by_record(struct recovery *r, struct recovered_vm *vm)
{
	const Hv__VmRecord *record = vm->record->found->record;

	if (vm->lacks_secrets) {
		_cleanup_free_ char *lacked = names_joined(record->left_out, record->n_left_out);

		recovered_distrust(r, vm, "hvcluster vm edit @, then hvcluster vm start @",
				   "it has stars in the place of %s", lacked);
	}
	if (vm->doubt)
		recovered_distrust(r, vm, "hvcluster vm overlay @ FILE|latest|none", "%s",
				   vm->doubt);
	if (*record->task && vm->definition == DEFINED_BY_RECORD)
		buffer_join(&vm->remark, "; ", "its task '%s' was interrupted", record->task);
}

/* A host or a LUN that has survived, and whose records nobody has read. NULL: there is none. */
static const char *unsearched_survivor(const struct recovery *r, bool only_hosts)
{
	const struct found_records *all = &r->found.records;
	const char *place;
	json_t *has_survived;

	for (size_t i = 0; i < all->n_silent; i++) {
		const struct node *n = all->silent[i].host
					   ? cluster_node_by_name(r->now.c, all->silent[i].host)
					   : NULL;

		if (n && n->state != NODE_ONLINE)
			return n->name;
	}
	json_object_foreach(r->absent, place, has_survived)
	{
		if (!only_hosts && json_is_true(has_survived))
			return place;
	}
	return NULL;
}

/* Without a record it may have moved there. With one, only its replica can lie elsewhere. */
static void doubt_by_search(struct recovery *r, struct recovered_vm *vm)
{
	const Hv__VmRecord *record = vm->record ? vm->record->found->record : NULL;
	const char *where = unsearched_survivor(r, record);

	if (!where || vm->is_in_doubt || !has_disks_of_point(vm) || recovery_goes_back(r) ||
	    r->cli->options.if_lost)
		return;
	if (!record || (vm->action == RECOVER_RESTORE && *record->ties->replica_host))
		recovered_distrust(
		    r, vm, "bring that back, hvcluster vm remove @, then " AGAIN OR_OLDER,
		    "%s was not searched, and may have newer disks than its restore point", where);
}

/* An earlier run has restored it while these disks were out of reach. */
static bool has_passed_by(const struct recovered_vm *vm)
{
	const struct found_state *s = vm->record;

	if (vm->action != RECOVER_PRESENT || !s || s->is_taken || s->is_in_use ||
	    s->found->n_missing || !s->found->record->n_beside)
		return false;
	if (s->host && vm->host && strcmp(s->host, vm->host) != 0)
		return true;
	for (size_t i = 0; i < s->found->record->n_beside; i++)
		if (remains_disk(&vm->remains, s->found->record->beside[i]))
			return false;
	return vm->is_outdated;
}

void recovered_name_passed(struct recovery *r, struct recovered_vm *vm)
{
	_cleanup_free_ char *words = has_passed_by(vm) ? state_words(vm->record) : NULL;

	if (!words)
		return;
	recovered_loses(r, vm, "hvcluster vm stop @, hvcluster vm remove @, then " AGAIN,
			"%shas other disks than the lost cluster used last: %s",
			recovered_starts(vm) ? "is not started: it " : "", words);
	vm->held = vm->is_in_doubt = true;
	MESSAGE_APPEND(vm, newer, vm->record);
}

void recovered_doubt(struct recovery *r, struct recovered_vm *vm)
{
	const bool is_picked = vm->record && recovery_is_picked(r, vm->record);

	for (size_t i = 0; !is_picked && vm->known && i < vm->known->n_states; i++)
		doubt_by_state(r, vm, &vm->known->states[i]);
	for (size_t i = 0; !is_picked && i < r->found.n_faulty; i++)
		if (strcmp(r->found.faulty[i]->uuid, vm->uuid) == 0)
			doubt_by_fault(r, vm, r->found.faulty[i]);
	if (vm->record)
		doubt_by_record(r, vm);
	if (!is_picked)
		doubt_by_search(r, vm);
}

/* ---- newer states */

/* False: it gets no data. */
static bool state_taken(const struct recovery *r, const struct recovered_vm *vm,
			struct found_state *ret)
{
	if (vm->action == RECOVER_RESTORE) {
		*ret = state_of_point(vm->stored->point, "");
	} else if (vm->record) {
		*ret = *vm->record;
	} else {
		*ret = state_of_saved(r->source->backup);
		ret->kind = STATE_DISKS;
	}
	return vm->action <= RECOVER_KEEP;
}

/* A record that the plan has read tells nothing more. */
static bool is_news(const struct recovery *r, const struct recovered_vm *vm,
		    const struct found_state *s)
{
	if (s->kind == STATE_DISKS && vm->record && recovery_is_of_lost(r, s))
		return recovery_is_picked(r, vm->record) && s->index > vm->record->index;
	if (s->point)
		return vm->action <= RECOVER_KEEP && (recovery_goes_back(r) || !vm->record);
	return true;
}

void recovered_list_newer(const struct recovery *r, struct recovered_vm *vm)
{
	const bool has_data = state_taken(r, vm, &vm->taken);

	if (!vm->is_wanted || vm->action == RECOVER_PRESENT)
		return;
	for (const struct found_state *s = NULL;
	     (s = inventory_next_newer(vm->known, has_data ? &vm->taken : NULL, s));)
		if (is_news(r, vm, s))
			MESSAGE_APPEND(vm, newer, s);
	for (size_t i = 0; vm->is_behind_point && i < vm->known->n_states; i++)
		if (vm->known->states[i].point &&
		    strcmp(vm->known->states[i].point->id, vm->stored->point->id) == 0)
			MESSAGE_APPEND(vm, newer, &vm->known->states[i]);
	vm->is_lost =
	    vm->found->n_lost_disks && !vm->n_newer && !r->found.n_unread && !r->searches_later;
	for (size_t i = 0; i < r->found.n_faulty; i++)
		vm->is_lost &= strcmp(r->found.faulty[i]->uuid, vm->uuid) != 0;
}
