/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses each VM's record, and puts its definition in the place of the saved one. */
#include "cli/recover/plan.h"

#include "cli/config_backup/backup_file.h"
#include "proto/redact.h"
#include "proto/trash_kind.h"

/* ---- the choice */

static const struct found_state *picked_of(const struct recovery *r, const struct inventory_vm *vm)
{
	hv_assert(!vm || vm->states);
	for (size_t i = 0; vm && i < vm->n_states; i++)
		if (recovery_is_picked(r, &vm->states[i]))
			return &vm->states[i];
	return NULL;
}

/* A cluster that has recovered the saved one comes after it. */
static bool is_later_record(const struct recovery *r, const struct found_state *a,
			    const struct found_state *b)
{
	if (strcmp(a->cluster_id, b->cluster_id) != 0)
		return strcmp(a->cluster_id, r->cluster_id) == 0;
	return a->index > b->index;
}

static const struct found_state *newest_record(const struct recovery *r,
					       const struct inventory_vm *vm)
{
	const struct found_state *best = NULL;

	for (size_t i = 0; vm && i < vm->n_states; i++) {
		const struct found_state *s = &vm->states[i];

		if (s->kind == STATE_DISKS && recovery_is_of_lost(r, s) &&
		    (!best || is_later_record(r, s, best)))
			best = s;
	}
	return best;
}

/* The latest record of any role. */
static const struct found_state *remnant_of(const struct recovery *r, const struct inventory_vm *vm)
{
	for (size_t i = 0; vm && i < vm->n_states; i++)
		if (vm->states[i].found && recovery_is_of_lost(r, &vm->states[i]))
			return &vm->states[i];
	return NULL;
}

/* A record that is older than the configuration adds nothing: it is written only on a change. */
static bool is_after_configuration(const struct recovery *r, const struct found_state *record)
{
	const struct found_state saved = state_of_saved(r->source->backup);

	return !*r->source->configuration || state_order(record, &saved) >= STATE_NEWER;
}

static bool tells_of_removal(const struct recovery *r, const struct found_state *s)
{
	if (s->entry)
		return strcmp(s->entry->kind, TRASH_VM) == 0;
	return s->found && s->found->record->role == RECORD_ROLE(REMOVED) &&
	       (recovery_is_of_lost(r, s) || strcmp(s->cluster_id, r->own_id) == 0);
}

/* In the cluster that has made the backup, `recover` is asked for what was removed. */
static const struct found_state *removal_of(const struct recovery *r, const struct recovered_vm *vm,
					    const struct found_state *record)
{
	const struct found_state saved = state_of_saved(r->source->backup);
	const Hv__BackupPoint *p = vm->stored ? vm->stored->newest : NULL;

	if (strcmp(r->backup->cluster_id, r->own_id) == 0 || cluster_vm(r->now.c, vm->uuid))
		return NULL;
	for (size_t i = 0; vm->known && i < vm->known->n_states; i++) {
		const struct found_state *s = &vm->known->states[i];

		if (tells_of_removal(r, s) && (!p || point_wall_ms(p) <= s->wall_ms) &&
		    (!record || state_order(s, record) == STATE_NEWER) &&
		    (!vm->saved || state_order(s, &saved) >= STATE_NEWER))
			return s;
	}
	return NULL;
}

/* ---- the definition */

/* A record has stars for secrets. They come from the saved text if that is the same otherwise. */
static bool take_secrets(char **text, const char *saved)
{
	_cleanup_free_ char *starred = hv_xstrdup(saved);

	redact_xml(starred, strlen(starred), NULL);
	if (strcmp(starred, *text) != 0)
		return false;
	message_set(text, saved);
	return true;
}

/* Only these fields are believed. The project and the start have commands of their own. */
static Hv__Command *command_of(const Hv__VmAdd *recorded)
{
	Hv__Command *cmd = recovery_new_command(HV__COMMAND__BODY_VM_ADD);
	Hv__VmAdd *add = cmd->vm_add = MESSAGE_NEW(vm_add);

	add->restored = true;
	message_set(&add->name, recorded->name);
	message_set(&add->uuid, recorded->uuid);
	message_set(&add->xml, recorded->xml);
	message_set(&add->changes, recorded->changes);
	message_set(&add->live_migration, recorded->live_migration);
	add->mem_mib = recorded->mem_mib;
	add->vcpus = recorded->vcpus;
	add->is_template = recorded->is_template;
	add->template_id = recorded->template_id;
	if (recorded->snapshots.len)
		add->snapshots = (ProtobufCBinaryData){
		    recorded->snapshots.len,
		    hv_xmemdup(recorded->snapshots.data, recorded->snapshots.len)};
	for (size_t i = 0; i < recorded->n_attributes; i++)
		MESSAGE_APPEND(add, attributes, message_copy(&recorded->attributes[i]->base));
	return cmd;
}

static void take_definition(struct recovery *r, struct recovered_vm *vm)
{
	const Hv__VmRecord *record = vm->record->found->record;
	_cleanup_message_ Hv__Command *cmd = command_of(record->vm);
	Hv__VmAdd *add = cmd->vm_add;

	if (!backup_command_is_valid(cmd)) {
		vm->is_wanted = true;
		recovered_skip(r, vm, "hvcluster vm add FILE, for its disks",
			       "its record %s has no valid definition", vm->record->found->file);
		return;
	}
	vm->lacks_secrets =
	    record->n_left_out && !(vm->saved && take_secrets(&add->xml, vm->saved->xml) &&
				    take_secrets(&add->changes, vm->saved->changes));
	text_set(&vm->name, add->name);
	recovery_put_vm(r, vm->add, steal_ptr(cmd));
	recovered_define(vm, add, DEFINED_BY_RECORD);
}

static void leave_out(struct recovery *r, struct recovered_vm *vm, const struct found_state *why,
		      const char *text)
{
	_cleanup_free_ char *command = state_command(why), *words = state_words(why);

	vm->is_wanted = false;
	recovered_skip(r, vm, command, "%s; see %s", text, words);
}

/* Neither a backup nor a record of the VM itself is left. */
static void name_remains(struct recovery *r, struct recovered_vm *vm)
{
	const struct found_state *s = remnant_of(r, vm->known);
	const Hv__VmRecord *record = s ? s->found->record : NULL;

	if (!s || cluster_vm(r->now.c, vm->uuid))
		return;
	if (s->kind == STATE_COPY && !(record->ties && *record->ties->replica_host)) {
		leave_out(r, vm, s, "is another site's");
		return;
	}
	leave_out(r, vm, s, "its latest disks were not found");
	vm->is_wanted = s->kind == STATE_COPY;
}

static void choose(struct recovery *r, struct recovered_vm *vm)
{
	const struct found_state *picked = picked_of(r, vm->known);
	const struct found_state *record = picked ? picked : newest_record(r, vm->known);
	const struct found_state *removal = picked ? NULL : removal_of(r, vm, record);

	if (removal) {
		leave_out(r, vm, removal, "was removed");
		return;
	}
	if (!record) {
		if (!vm->saved && !vm->stored)
			name_remains(r, vm);
		return;
	}
	if (!picked && !is_after_configuration(r, record)) {
		if (!vm->saved)
			leave_out(r, vm, record,
				  "had left the cluster when the configuration was stored");
		else if (strcmp(record->name, vm->name) != 0)
			recovered_loses(
			    r, vm, "hvcluster vm show @",
			    "its record %s is older than the configuration, and not used",
			    record->found->file);
		vm->record = vm->saved ? record : NULL;
	} else if (record->found->record->unfinished && !picked) {
		leave_out(r, vm, record, "was still being made, so its disks are not whole");
	} else {
		vm->record = record;
		take_definition(r, vm);
	}
}

/* ---- names */

static int by_name_and_claim(const void *left, const void *right)
{
	const struct recovered_vm *a = *(struct recovered_vm *const *)left,
				  *b = *(struct recovered_vm *const *)right;
	const uint64_t x = a->definition == DEFINED_BY_RECORD ? a->record->index : 0,
		       y = b->definition == DEFINED_BY_RECORD ? b->record->index : 0;

	return strcmp(a->name, b->name) ? strcmp(a->name, b->name)
	       : x != y			? (x < y) - (x > y)
					: strcmp(a->uuid, b->uuid);
}

/* Of two VMs with one name the earlier one was renamed or removed, and its record does not say which. */
static void part_namesakes(struct recovery *r)
{
	_cleanup_free_ struct recovered_vm **all = hv_xcalloc(r->n_vms + 1, sizeof(*all));
	const struct recovered_vm *holder = NULL;
	size_t count = 0;

	for (size_t i = 0; i < r->n_vms; i++)
		if (r->vms[i].is_wanted)
			all[count++] = &r->vms[i];
	qsort((void *)all, count, sizeof(*all), by_name_and_claim);
	for (size_t i = 0; i < count; i++) {
		struct recovered_vm *vm = all[i];

		if (!holder || strcmp(holder->name, vm->name) != 0) {
			holder = vm;
			continue;
		}
		free(vm->name);
		vm->name = hv_xasprintf("%.54s-%.8s", holder->name, vm->uuid);
		if (vm->add)
			message_set(&vm->add->name, vm->name);
		vm->held = true;
		recovered_loses(
		    r, vm, "hvcluster vm rename @ NAME, or hvcluster vm remove @",
		    "is not started: it was renamed or removed, since a later VM has its "
		    "name %s",
		    holder->name);
	}
}

/* ---- all VMs */

static bool is_of_interest(const struct recovery *r, const struct inventory_vm *vm)
{
	if (r->cli->options.records.count && !r->source->target)
		return picked_of(r, vm);
	if (picked_of(r, vm) || remnant_of(r, vm))
		return true;
	for (size_t i = 0; stored_vm_find(r->source, vm->uuid) && i < vm->n_states; i++)
		if (tells_of_removal(r, &vm->states[i]))
			return true;
	return false;
}

static const char *last_name(const struct inventory_vm *vm)
{
	return hv_name_valid(vm->states[0].name) ? vm->states[0].name : vm->uuid;
}

static void name_later_vms(struct recovery *r, const json_t *listed)
{
	for (const struct inventory_vm *vm = r->found.vms; vm < r->found.vms + r->found.n_vms;
	     vm++) {
		const struct found_state *record = newest_record(r, vm);

		if (record && !json_object_get(listed, vm->uuid) &&
		    !stored_vm_find(r->source, vm->uuid))
			leave_out(r, recovery_add_vm(r, last_name(vm), vm->uuid), record,
				  "is not in the backups that were asked for");
	}
}

void recovery_take_records(struct recovery *r)
{
	json_auto_t *listed = json_object();

	for (size_t i = 0; i < r->n_vms; i++)
		json_object_set_new(listed, r->vms[i].uuid, json_true());
	if (recovery_goes_back(r)) {
		name_later_vms(r, listed);
		return;
	}
	for (size_t i = 0; i < r->n_vms; i++)
		choose(r, &r->vms[i]);
	for (const struct inventory_vm *vm = r->found.vms; vm < r->found.vms + r->found.n_vms;
	     vm++) {
		struct recovered_vm *late;

		if (json_object_get(listed, vm->uuid) || !is_of_interest(r, vm))
			continue;
		late = recovery_add_vm(r, last_name(vm), vm->uuid);
		choose(r, late);
		if (!late->record && !late->is_left_out)
			recovered_done(&r->vms[--r->n_vms]); /* its point has the last word */
	}
	part_namesakes(r);
	recovery_rename_vms(r);
	for (struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++)
		if (vm->definition == DEFINED_BY_RECORD) {
			recovered_take_storages(r, vm);
			recovered_take_ties(r, vm);
		}
}
