/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists entries, and deletes them: on request, after their time, for room, and with their base. */
#include "hypervisor/vm_trash/vm_trash.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/size.h"
#include "proto/storage_kind.h"

#include <inttypes.h>
#include <poll.h>
#include <sys/param.h>

#define LAG_MS 20000		/* until a storage's figures show a deletion */
#define TAKE_OVER_MS 60000	/* then any host finishes a deletion */
#define WRITE_RATE (2 * HV_MIB) /* in a millisecond, by all guests together */
#define STAY_MS 5000		/* for a shorter pause the program stays */
#define PAUSE_MAX_MS 60000
#define SHOWN_MAX 5000

/* ---- deleting */

bool trash_drop(const Hv__TrashJob *job, Hv__TrashPart *part)
{
	if (!trash_mark(part, TRASH_STATE(GONE), entry_now_ms(job)))
		return false;
	trash_clear(part);
	trash_forget(part);
	return true;
}

static int clear_in_child(void *part)
{
	trash_clear(part);
	return 0;
}

/* Deletes in a child process, so that a part that fails does not stop the others. */
static bool try_to_clear(Hv__TrashPart *part)
{
	progress_beat();
	fflush(stdout);
	return child_run(&(struct child_spec){
		   .function = clear_in_child, .user = part, .flags = CHILD_TIED}) == 0;
}

/*
 * The mark ends the entry, and tells other hosts for a while that room is on its way. False: its room is
 * still taken.
 */
static bool evict(const Hv__TrashJob *job, Hv__TrashPart *part, bool early, const char *why)
{
	bool had_data = part->state != TRASH_STATE(PREPARED);

	if (!trash_mark(part, TRASH_STATE(GONE), entry_now_ms(job)))
		return true; /* another host has taken it */
	if (had_data)
		entry_tell(job, part, "deleted", early, why);
	return try_to_clear(part);
}

/*
 * All hosts choose the same parts, and count those that another has taken. Only when the room has
 * shrunk further do they stop waiting for a deletion to show.
 */
static bool free_room(const Hv__TrashJob *job, const char *place, struct space s)
{
	uint64_t wanted = room_for_trash(s), room = s.free_bytes;
	_cleanup_message_ Hv__TrashParts *all = room < wanted ? trash_list(place) : NULL;
	_cleanup_free_ char *why = hv_xasprintf("the storage has only %s free", HV_SIZE_TEXT(room));
	bool urgent = room < wanted - wanted / 4;
	uint64_t lag_ms = urgent ? trash_traits_at(place).lag_min_ms : LAG_MS;

	for (size_t i = 0; all && lag_ms && i < all->n_parts; i++)
		if (all->parts[i]->state == TRASH_STATE(GONE) &&
		    entry_now_ms(job) < all->parts[i]->since_ms + lag_ms)
			room += all->parts[i]->bytes;
	for (size_t i = 0; all && room < wanted && i < all->n_parts; i++) {
		if (all->parts[i]->state != TRASH_STATE(KEPT))
			continue;
		/* On a storage that deletes nothing, further marks would only cost entries. */
		if (!evict(job, all->parts[i], true, why))
			break;
		room += all->parts[i]->bytes;
	}
	return room >= wanted;
}

bool trash_make_room(const Hv__TrashJob *job, const char *place)
{
	return free_room(job, place, trash_space(place));
}

/*
 * A base that this host has not changed itself may only be out of its sight, or have a new date. Then the
 * entry stays. But a migration takes the snapshots away from under a reverted state, and has no step.
 */
static bool is_lost(const Hv__TrashJob *job, const Hv__TrashPart *part, const char *base)
{
	if (texts_have(job->names, job->n_names, base) ||
	    texts_have(job->prepared, job->n_prepared, base))
		return true;
	return ((entry_is(part, TRASH_REVERTED) && !job->order) ||
		!trash_traits_at(base).may_hide) &&
	       strcmp(part->items[entry_item(part, base)]->place, part->place) == 0 &&
	       !trash_name_exists(base, false);
}

/* Leaves the deletion to the watch, so that a task need not wait for it. */
static bool drop_if_baseless(const Hv__TrashJob *job, Hv__TrashPart *part)
{
	struct base_fault fault = bases_check(part, job->names, job->n_names);
	_cleanup_free_ char *why = bases_problem(fault);

	if (!why || *fault.entry || !is_lost(job, part, fault.base) ||
	    !trash_mark(part, TRASH_STATE(GONE), entry_now_ms(job) - TAKE_OVER_MS - LAG_MS))
		return false;
	entry_tell(job, part, "deleted", true, why);
	return true;
}

/* ---- the watch */

/* Each question to a storage without folders is a program, so there only tasks look at the bases. */
static void tidy(const Hv__TrashJob *job, Hv__TrashPart *part)
{
	uint64_t now_ms = entry_now_ms(job);

	if (part->state == TRASH_STATE(GONE)) {
		if (now_ms > part->since_ms + TAKE_OVER_MS && try_to_clear(part))
			trash_forget(part);
	} else if (job->expires && now_ms >= entry_expires_ms(part)) {
		evict(job, part, false, "its time is over");
	} else if (part->state == TRASH_STATE(KEPT) && entry_is(part, TRASH_REVERTED) &&
		   storage_at_has(part->place, CAN_FOLDERS)) {
		for (size_t i = 0; i < part->n_items; i++) /* another storage may hang */
			if (strcmp(part->items[i]->place, part->place) != 0)
				return;
		drop_if_baseless(job, part);
	}
}

static uint64_t pause_ms(const char *place, struct space s)
{
	uint64_t spare = s.free_bytes - MIN(s.free_bytes, room_for_trash(s));
	uint64_t least = trash_traits_at(place).pause_min_ms;

	if (!s.bytes)
		return PAUSE_MAX_MS;
	return MIN(MAX(spare / WRITE_RATE, s.trash_bytes ? least : STAY_MS), PAUSE_MAX_MS);
}

/* An empty mount point has no trash folder, and says nothing about the entries. */
static void tidy_all(const Hv__TrashJob *job)
{
	_cleanup_message_ Hv__TrashParts *all = trash_list(job->place);
	_cleanup_free_ char *folder = path_join(job->place, TRASH_FOLDER);
	uint64_t until_ms = 0;

	for (size_t i = 0; i < all->n_parts; i++) {
		Hv__TrashPart *part = all->parts[i];

		until_ms = MAX(until_ms, part->state == TRASH_STATE(GONE) ? part->since_ms
									  : entry_expires_ms(part));
		tidy(job, part);
	}
	if (all->n_parts || *folder != '/' || file_exists(folder))
		entry_watch_until(job, job->place, until_ms);
}

void trash_sweep(const Hv__TrashJob *job)
{
	uint64_t end_ms = mono_ms() + PAUSE_MAX_MS;
	struct space s = trash_space(job->place);

	progress_mute();
	if (!s.read_only) {
		free_room(job, job->place, s);
		tidy_all(job);
	}
	while (!s.read_only && pause_ms(job->place, s) < STAY_MS && mono_ms() < end_ms) {
		poll(NULL, 0, (int)pause_ms(job->place, s));
		s = trash_space(job->place);
		free_room(job, job->place, s);
	}
	printf("%" PRIu64 " %" PRIu64, s.read_only ? PAUSE_MAX_MS : pause_ms(job->place, s),
	       s.trash_bytes);
}

/* ---- requests */

/* A project's trash entries do not go with their VM to another project. */
static bool may_see(const Hv__TrashQuery *q, const Hv__TrashEntry *e)
{
	_cleanup_free_ char *word = hv_xasprintf("%s=%s,", e->uuid, e->project);

	return !*q->uuids || strstr(q->uuids, word);
}

static bool is_asked(const Hv__TrashQuery *q, const Hv__TrashPart *part)
{
	return (part->state == TRASH_STATE(KEPT) || part->state == TRASH_STATE(HELD)) &&
	       (!q->n_ids || texts_have(q->ids, q->n_ids, part->entry->id)) &&
	       (!*q->uuid || strcmp(q->uuid, part->entry->uuid) == 0) &&
	       (!*q->vm || strcmp(q->vm, part->entry->vm) == 0) && may_see(q, part->entry);
}

static void list_bases(const Hv__TrashPart *part, Hv__TrashEntry *e)
{
	texts_set(&e->bases, &e->n_bases, NULL, 0);
	for (size_t i = 0; i < part->n_items; i++) {
		const uint32_t n = part->items[i]->wanted ? part->items[i]->base_item : 0;

		if (n && !part->items[n - 1]->wanted)
			MESSAGE_APPEND(e, bases, hv_xstrdup(part->items[n - 1]->name));
	}
}

/* Returns the entry's problem, or NULL. */
static char *note_bases(const Hv__TrashPart *part, Hv__TrashEntry *e)
{
	const struct base_fault fault = bases_check(part, NULL, 0);

	message_set(&e->base_entry, fault.entry);
	return bases_problem(fault);
}

Hv__TrashList *trash_show(const Hv__TrashJob *job)
{
	_cleanup_message_ Hv__TrashParts *all = trash_list(job->place);
	Hv__TrashList *list = MESSAGE_NEW(trash_list);

	for (size_t i = all->n_parts; i-- > 0;) {
		const Hv__TrashPart *part = all->parts[i];
		_cleanup_free_ char *problem = NULL;

		if (!is_asked(job->query, part))
			continue;
		if (list->n_entries == SHOWN_MAX) {
			MESSAGE_APPEND(list, unreadable,
				       hv_xasprintf("%s: only the newest %d are listed", job->place,
						    SHOWN_MAX));
			break;
		}
		MESSAGE_APPEND(list, entries, entry_shown(part));
		list_bases(part, list->entries[list->n_entries - 1]);
		if (part->state == TRASH_STATE(HELD))
			problem = hv_xstrdup("it is being restored");
		else if (part->entry->n_places == 1 && storage_at_has(part->place, CAN_FOLDERS))
			problem = note_bases(part, list->entries[list->n_entries - 1]);
		if (problem)
			message_set(&list->entries[list->n_entries - 1]->problem, problem);
	}
	return list;
}

/*
 * With an order, only its VM's volumes have changed. They are bases of other VMs if it is a template, or has
 * come back with `files` and perhaps a new UUID.
 */
static void review(const Hv__TrashJob *job, Hv__TrashList *deleted)
{
	_cleanup_message_ Hv__TrashParts *all = trash_list(job->place);
	bool each = !job->order || job->files || job->order->record->is_template ||
		    storage_at_has(job->place, CAN_FOLDERS);

	for (size_t i = all->n_parts; i-- > 0;) {
		Hv__TrashPart *part = all->parts[i];
		_cleanup_message_ Hv__TrashEntry *shown = entry_shown(part);

		if (part->state == TRASH_STATE(KEPT) &&
		    (each || strcmp(part->entry->uuid, job->order->entry->uuid) == 0) &&
		    drop_if_baseless(job, part) && may_see(job->query, shown))
			MESSAGE_APPEND(deleted, entries, steal_ptr(shown));
	}
}

Hv__TrashList *trash_review(const Hv__TrashJob *job)
{
	Hv__TrashList *deleted = MESSAGE_NEW(trash_list);

	review(job, deleted);
	return deleted;
}

static void review_after(const Hv__TrashJob *job, const Hv__TrashPart *gone, Hv__TrashList *deleted)
{
	_cleanup_message_ Hv__TrashJob *next = message_copy(&job->base);

	for (size_t i = 0; i < gone->n_items; i++)
		if (gone->items[i]->wanted)
			MESSAGE_APPEND(next, prepared, hv_xstrdup(gone->items[i]->name));
	review(next, deleted);
}

/* clusterd has made sure that no task holds the entry. */
Hv__TrashList *trash_empty(const Hv__TrashJob *job)
{
	_cleanup_message_ Hv__TrashPart *part =
	    job->query->n_ids == 1 ? trash_find(job->place, job->query->ids[0]) : NULL;
	Hv__TrashList *deleted = MESSAGE_NEW(trash_list);

	if (!part || !is_asked(job->query, part))
		return deleted;
	if (part->state == TRASH_STATE(HELD) && !job->query->partly)
		fail(HV_BUSY, "entry %s is being restored; if no task does so, add --force",
		     part->entry->id);
	MESSAGE_APPEND(deleted, entries, entry_shown(part));
	if (!trash_drop(job, part))
		fail(HV_TRY_AGAIN, "entry %s has changed meanwhile", part->entry->id);
	if (entry_is(part, TRASH_VM) || entry_is(part, TRASH_REPLACED))
		review_after(job, part, deleted);
	return deleted;
}
