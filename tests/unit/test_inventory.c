/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The order of a VM's states, and which of them are named as newer. */
#include "cli/inventory/inventory.h"
#include "proto/message.h"
#include "proto/trash_kind.h"

#include <criterion/criterion.h>

#define DB "11111111-1111-1111-1111-111111111111"
#define WEB "22222222-2222-2222-2222-222222222222"
#define HOUR(h) (UINT64_C(1700000000000) + (h) * UINT64_C(3600000))

static struct inventory all;

static void end(void)
{
	inventory_done(&all);
}

TestSuite(inventory, .fini = end);

static struct found_state record(Hv__VmRecord__Role role, const char *cluster_id, uint64_t index,
				 unsigned hour)
{
	Hv__FoundRecord *found = inventory_own(&all, MESSAGE_NEW(found_record));

	message_set(&found->uuid, DB);
	message_set(&found->file, "/srv/it's; here/record");
	found->record = MESSAGE_NEW(vm_record);
	found->record->role = role;
	message_set(&found->record->cluster_id, cluster_id);
	message_set(&found->record->cluster, "lab");
	found->record->index = index;
	found->record->wall_ms = HOUR(hour);
	found->record->vm = MESSAGE_NEW(vm_add);
	message_set(&found->record->vm->name, "db");
	return state_of_record(found);
}

static struct found_state point(const char *uuid, const char *name, unsigned hour)
{
	Hv__BackupPoint *p = inventory_own(&all, MESSAGE_NEW(backup_point));

	p->id = hv_xasprintf("%08x", hour);
	message_set(&p->uuid, uuid);
	message_set(&p->vm, name);
	message_set(&p->cluster, "lab");
	message_set(&p->consistency, "stopped");
	p->time_s = HOUR(hour) / 1000;
	return state_of_point(p, "nas");
}

static struct found_state entry(const char *kind, unsigned hour)
{
	Hv__TrashEntry *e = inventory_own(&all, MESSAGE_NEW(trash_entry));

	message_set(&e->id, "0123456789");
	message_set(&e->uuid, DB);
	message_set(&e->vm, "db");
	message_set(&e->kind, kind);
	e->wall_ms = HOUR(hour);
	return state_of_entry(e);
}

static void expect_newer(struct found_state a, struct found_state b)
{
	cr_expect_eq(state_order(&a, &b), STATE_NEWER);
	cr_expect_eq(state_order(&b, &a), STATE_OLDER);
}

static void expect_order(struct found_state a, struct found_state b, enum state_order order)
{
	cr_expect_eq(state_order(&a, &b), order);
	cr_expect_eq(state_order(&b, &a), order);
}

Test(inventory, disks_are_newer_than_their_points_unless_nobody_has_written_since)
{
	struct found_state disks = record(RECORD_ROLE(VM), "a", 5, 1);

	expect_newer(disks, point(DB, "db", 9));
	((Hv__FoundRecord *)disks.found)->written_ms = HOUR(10);
	expect_newer(disks, point(DB, "db", 9));
	expect_order(disks, point(DB, "db", 11), STATE_SAME);
}

Test(inventory, an_index_counts_before_the_clock_and_only_within_its_cluster)
{
	struct found_state here = record(RECORD_ROLE(VM), "a", 9, 3), there = here;

	expect_newer(record(RECORD_ROLE(VM), "a", 9, 1), record(RECORD_ROLE(VM), "a", 5, 2));
	expect_newer(record(RECORD_ROLE(REMOVED), "a", 9, 1), record(RECORD_ROLE(VM), "a", 5, 2));
	expect_order(record(RECORD_ROLE(VM), "a", 9, 3), record(RECORD_ROLE(VM), "b", 5, 2),
		     STATE_UNKNOWN);
	expect_order(here, there, STATE_SAME);
	here.host = "host1";
	there.host = "host2";
	expect_order(here, there, STATE_UNKNOWN);
}

Test(inventory, what_was_discarded_is_as_new_as_its_discarding)
{
	expect_newer(entry(TRASH_VM, 3), point(DB, "db", 2));
	expect_newer(point(DB, "db", 4), entry(TRASH_VM, 3));
	expect_newer(point(DB, "db", 4), record(RECORD_ROLE(REMOVED), "a", 5, 3));
	expect_newer(entry(TRASH_VM, 3), record(RECORD_ROLE(VM), "a", 5, 2));
	expect_newer(record(RECORD_ROLE(VM), "a", 5, 2), entry(TRASH_REVERTED, 3));
}

Test(inventory, a_former_name_finds_all_states_and_only_the_newest_point_is_named)
{
	const struct found_state taken = point(DB, "old", 1), *s;
	const char *word = "old";

	all.words = &word;
	all.n_words = 1;
	inventory_add(&all, taken);
	inventory_add(&all, point(WEB, "web", 7));
	inventory_add(&all, point(DB, "db", 2));
	inventory_add(&all, entry(TRASH_VM, 4));
	inventory_add(&all, point(DB, "db", 3));
	inventory_arrange(&all);
	cr_assert(all.n_vms == 1 && !inventory_find(&all, WEB));
	s = inventory_next_newer(inventory_find(&all, DB), &taken, NULL);
	cr_assert(s && s->entry);
	s = inventory_next_newer(all.vms, &taken, s);
	cr_assert(s && s->wall_ms == HOUR(3));
	cr_expect_null(inventory_next_newer(all.vms, &taken, s));
}

Test(inventory, a_command_is_safe_to_paste)
{
	const struct found_state s = record(RECORD_ROLE(VM), "a", 5, 1);
	_cleanup_free_ char *command = state_command(&s);

	cr_expect_str_eq(command, "hvcluster recover --record '/srv/it'\\''s; here/record'");
}
