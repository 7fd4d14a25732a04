/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/inventory/newer.h"

#include "base/text.h"
#include "cli/output/format.h"
#include "proto/trash_kind.h"

static bool is_one_disk(const struct found_state *s)
{
	return s->entry && strcmp(s->entry->kind, TRASH_DISK) == 0 && s->entry->n_disks;
}

bool state_is_removed_disk(const struct found_state *s, const char *target)
{
	return is_one_disk(s) && strcmp(s->entry->disks[0], target) == 0;
}

static bool has_disks(const struct inventory_vm *vm)
{
	for (size_t i = 0; i < vm->n_states; i++)
		if (vm->states[i].kind == STATE_DISKS ||
		    (vm->states[i].found &&
		     vm->states[i].found->record->role == RECORD_ROLE(REMOVED)))
			return true;
	return false;
}

/*
 * The VM's later states lack a disk that was removed. A saved configuration gets the disks as they lie on
 * the storage, which are newer than any point; only records can tell that those are gone.
 */
static bool competes(const struct inventory_vm *vm, const struct found_state *s,
		     const struct found_state *taken)
{
	if (is_one_disk(taken))
		return state_is_removed_disk(s, taken->entry->disks[0]);
	if (taken->kind == STATE_SAVED && s->point)
		return *taken->cluster_id && !has_disks(vm);
	return true;
}

void newer_tell_all(struct cli *cli, const struct found_state *taken, size_t count,
		    const struct newer_saved *from)
{
	_cleanup_free_ const char **uuids = hv_xcalloc(count + 1, sizeof(*uuids));
	_cleanup_inventory_ struct inventory all = {.words = uuids, .n_words = count};

	if (!count)
		return;
	for (size_t i = 0; i < count; i++)
		uuids[i] = taken[i].uuid;
	all.storages = from ? from->storages : NULL;
	all.n_storages = from ? from->n_storages : 0;
	if (count == 1 && is_one_disk(taken))
		all.skips = ~(unsigned)INVENTORY_TRASH;
	inventory_read(cli, &all);
	for (const struct found_state *t = taken; t < taken + count; t++) {
		const struct inventory_vm *vm = inventory_find(&all, t->uuid);

		for (const struct found_state *s = NULL; (s = inventory_next_newer(vm, t, s));) {
			if (!competes(vm, s, t))
				continue;
			inventory_tell(cli, s, t);
			if (from)
				from->told(from->user, s);
		}
	}
	inventory_tell_unread(cli, &all);
}

/* The disks that the lost cluster's VM wrote to have survived, and are newer. */
static bool is_outlived(const struct inventory_vm *vm, const struct found_state *copy)
{
	for (const struct found_state *s = vm->states; s < vm->states + vm->n_states; s++)
		if (s->kind == STATE_DISKS && strcmp(s->cluster_id, copy->cluster_id) == 0)
			return true;
	return false;
}

static enum hv_rc refuse_replica(struct cli *cli, const struct found_state *copy)
{
	_cleanup_free_ char *words = state_words(copy), *command = state_command(copy);
	_cleanup_free_ char *folder = path_parent(copy->found->file);
	_cleanup_free_ char *shown = format_clean(folder, false);
	_cleanup_free_ char *hint = hv_xasprintf(
	    "save it (%s), then delete %s there" OR_ELSE "choose another host", command, shown);

	return cli_fail(cli, HV_REFUSED, hint,
			"%s may have the newest data of VM " SUBJECT
			", which a new replica would replace: %s",
			copy->host, copy->present, words);
}

enum hv_rc newer_guard_replica(struct cli *cli, const char *vm, const char *host)
{
	_cleanup_inventory_ struct inventory all = {
	    .words = &vm, .n_words = 1, .skips = ~(unsigned)INVENTORY_RECORDS, .with_taken = true};

	inventory_read(cli, &all);
	for (const struct inventory_vm *v = all.vms; v < all.vms + all.n_vms; v++)
		for (const struct found_state *s = v->states; s < v->states + v->n_states; s++)
			if (s->kind == STATE_COPY && !s->is_in_use && s->host && s->present &&
			    strcmp(s->host, host) == 0 && strcmp(s->present, vm) == 0 &&
			    !is_outlived(v, s))
				return refuse_replica(cli, s);
	return HV_OK;
}
