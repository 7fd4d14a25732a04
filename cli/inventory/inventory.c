/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/inventory/inventory.h"

#include "base/sorted.h"
#include "base/text.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "proto/message.h"

#include <jansson.h>

void inventory_done(struct inventory *inv)
{
	for (size_t i = 0; i < inv->n_owned; i++)
		message_freep(&inv->owned[i]);
	for (size_t i = 0; i < inv->n_unread; i++)
		free(inv->unread[i]);
	found_records_done(&inv->records);
	free((void *)inv->owned);
	free((void *)inv->unread);
	free((void *)inv->faulty);
	free(inv->states);
	free(inv->vms);
	*inv = (struct inventory){0};
}

void *inventory_own(struct inventory *inv, void *message)
{
	MESSAGE_APPEND(inv, owned, message);
	return message;
}

void inventory_add(struct inventory *inv, struct found_state state)
{
	if (!hv_uuid_valid(state.uuid) || (state.point && state.point->damaged))
		return;
	if (inv->n_states == inv->room) {
		inv->room = inv->room ? 2 * inv->room : 64;
		inv->states = hv_xrealloc(inv->states, inv->room, sizeof(*inv->states));
	}
	inv->states[inv->n_states++] = state;
}

/* ---- by UUID */

static int by_uuid_and_date(const void *left, const void *right)
{
	const struct found_state *a = left, *b = right;
	int order = strcmp(a->uuid, b->uuid);

	order = order ? order : (a->wall_ms < b->wall_ms) - (a->wall_ms > b->wall_ms);
	return order ? order : (a->index < b->index) - (a->index > b->index);
}

static bool is_meant(const json_t *words, const struct inventory_vm *vm)
{
	for (const struct found_state *s = vm->states; s < vm->states + vm->n_states; s++)
		if (json_object_get(words, s->name) ||
		    (s->present && json_object_get(words, s->present)))
			return true;
	return !json_object_size(words) || json_object_get(words, vm->uuid);
}

void inventory_arrange(struct inventory *inv)
{
	json_auto_t *words = json_object();

	for (size_t i = 0; i < inv->n_words; i++)
		json_object_set_new_nocheck(words, inv->words[i], json_true());
	if (inv->n_states)
		qsort(inv->states, inv->n_states, sizeof(*inv->states), by_uuid_and_date);
	inv->vms = hv_xcalloc(inv->n_states + 1, sizeof(*inv->vms));
	for (size_t at = 0; at < inv->n_states;) {
		struct inventory_vm vm = {inv->states[at].uuid, &inv->states[at], 0};

		for (; at < inv->n_states && strcmp(inv->states[at].uuid, vm.uuid) == 0; at++)
			vm.n_states++;
		if (is_meant(words, &vm))
			inv->vms[inv->n_vms++] = vm;
	}
}

const struct inventory_vm *inventory_find(const struct inventory *inv, const char *uuid)
{
	size_t at = LOWER_BOUND(i, inv->n_vms, strcmp(inv->vms[i].uuid, uuid) < 0);

	return at < inv->n_vms && strcmp(inv->vms[at].uuid, uuid) == 0 ? &inv->vms[at] : NULL;
}

bool inventory_vm_was_called(const struct inventory_vm *vm, const char *name)
{
	for (size_t i = 0; i < vm->n_states; i++)
		if (strcmp(vm->states[i].name, name) == 0)
			return true;
	return false;
}

/* ---- newer states */

static const struct found_state *newest_point(const struct inventory_vm *vm)
{
	for (size_t i = 0; i < vm->n_states; i++)
		if (vm->states[i].point)
			return &vm->states[i];
	return NULL;
}

/* A VM has a record in each folder, and several hosts may have read the same. */
static bool is_repeated(const struct inventory_vm *vm, const struct found_state *s)
{
	for (const struct found_state *o = vm->states; s->found && o < s; o++)
		if (o->found && o->kind == s->kind && strcmp(o->cluster_id, s->cluster_id) == 0 &&
		    (s->kind == STATE_DISKS || o->index == s->index))
			return true;
	return false;
}

const struct found_state *inventory_next_newer(const struct inventory_vm *vm,
					       const struct found_state *taken,
					       const struct found_state *after)
{
	const struct found_state *point = vm ? newest_point(vm) : NULL;

	for (size_t i = after ? (size_t)(after - vm->states) + 1 : 0; vm && i < vm->n_states; i++) {
		const struct found_state *s = &vm->states[i];

		if (!s->is_in_use && (!s->point || s == point) && !is_repeated(vm, s) &&
		    (!taken || state_order(s, taken) >= STATE_NEWER))
			return s;
	}
	return NULL;
}

void inventory_tell(struct cli *cli, const struct found_state *s, const struct found_state *taken)
{
	_cleanup_free_ char *words = state_words(s), *command = state_command(s);
	_cleanup_free_ char *name = format_clean(s->present ? s->present : s->name, false);

	/* A record does not say whether a move has copied all of those disks, or a failover only a part. */
	if (taken && taken->kind == STATE_DISKS && s->found &&
	    s->found->record->role == RECORD_ROLE(SUPERSEDED))
		cli_notice(
		    cli, NOTICE_NEWER_STATE,
		    "VM %s also has %s. They lack all that it has written since, and are of use "
		    "only if it left them by a failover or a restore; to go back to them: %s",
		    name, words, command);
	else
		cli_notice(cli, NOTICE_NEWER_STATE,
			   "a newer state of VM %s %s: %s; get it with: %s", name,
			   taken && state_order(s, taken) == STATE_UNKNOWN ? "may exist" : "exists",
			   words, command);
}

size_t inventory_tell_newer(struct cli *cli, const struct inventory_vm *vm,
			    const struct found_state *taken)
{
	size_t count = 0;

	for (const struct found_state *s = NULL; (s = inventory_next_newer(vm, taken, s)); count++)
		inventory_tell(cli, s, taken);
	return count;
}

void inventory_tell_unread(struct cli *cli, const struct inventory *inv)
{
	for (size_t i = 0; i < inv->n_unread; i++)
		cli_notice(cli, NOTICE_NOT_CHECKED, "not searched for newer states: %s",
			   inv->unread[i]);
}
