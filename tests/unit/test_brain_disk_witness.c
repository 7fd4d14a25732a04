/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a storage may be the disk witness, and what the log keeps of it. */
#include "clusterd/fence/lease/binding.h"
#include "clusterd/views/view_disk_witness.h"
#include "clusterd/fence/watchdog/absence.h"
#include "resource/controller/fence/disk_witness.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

static struct world *with_storage(struct world *w, char *kind)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add.name = "nas";
	add.kind = kind;
	add.place = "/srv/nas";
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	return w;
}

static void says_bound(struct world *w, hv_node_id id)
{
	Hv__NodeWatchdog m = HV__NODE_WATCHDOG__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	m.node = id;
	m.incarnation_seen = node(w, id)->incarnation;
	m.generation = cluster_watchdog_generation(w->c);
	m.watchdog_ms = 5000;
	m.lease_ms = 2000;
	m.witness = 7;
	ev.body_case = HV__EVENT__BODY_NODE_WATCHDOG;
	ev.node_watchdog = &m;
	step(w, &ev, id);
}

static void ends_refused(struct world *w, const char *words)
{
	const char *why = disk_witness_obstacle(w->c, "nas");

	cr_assert(why && strstr(why, words), "%s", why ? why : "no obstacle");
	world_free(w);
}

Test(brain_disk_witness, obstacles)
{
	struct world *w = with_storage(world_new(2), "folder");
	Hv__FenceAdd scsi = fence_device("san", 2);

	cr_assert_null(disk_witness_obstacle(w->c, "nas"));
	scsi.agent = "fence_scsi";
	fence_add_with(w, "host2", scsi);
	ends_refused(w, "fence_scsi");
	w = with_storage(world_new(2), "folder");
	set(w, "fence_proof", "seen");
	ends_refused(w, "fence_proof");
	ends_refused(world_new(2), "no such storage");
	ends_refused(with_storage(world_new(2), "local"), "no shared");
	ends_refused(with_storage(world_new(3), "folder"), "exactly two");
}

Test(brain_disk_witness, it_needs_level_19)
{
	for (uint32_t level = 18; level <= 19; level++) {
		struct world *w = with_storage(world_of_level(2, level), "folder");
		Hv__SettingSet setting = HV__SETTING_SET__INIT;
		Hv__Command cmd = HV__COMMAND__INIT;

		setting.key = DISK_WITNESS;
		setting.value = "nas";
		cmd.body_case = HV__COMMAND__BODY_SETTING_SET;
		cmd.setting_set = &setting;
		command(w, &cmd);
		says_bound(w, 2);
		cr_assert_eq(disk_witness_storage(w->c) != NULL, level == 19);
		cr_assert_eq(node(w, 2)->witness, level == 19 ? 7 : 0);
		disarm(w, false);
		cr_assert_eq(node(w, 2)->witness, 0);
		world_free(w);
	}
}

Test(brain_disk_witness, devices_are_tried_again_when_it_does_not_decide)
{
	struct world *w = world_with_web1(2, 2);
	const struct operation *fence;

	says_bound(w, 2);
	view(w, "1", "", true);
	fence_result(w, 2, HV_FAILED);
	fence = op(w, node(w, 2)->fence_op);
	cr_assert(fence->flags & OP_F_WATCHDOG);
	cr_assert(!absence_is_futile(&(struct absence){0}, w->c, fence, 75 * HV_US_PER_S));
	cr_assert(!absence_is_futile(&(struct absence){.won = 7}, w->c, fence, 85 * HV_US_PER_S));
	cr_assert(absence_is_futile(&(struct absence){0}, w->c, fence, 85 * HV_US_PER_S));
	tick(w, 85000);
	fence_result(w, 2, HV_TIMEOUT);
	tick(w, 60000);
	tick(w, 5000);
	cr_assert_str_eq(op(w, node(w, 2)->fence_op)->device, "bmc");
	world_free(w);
}

static void do_round(struct witness *side, struct witness_reply *medium, uint64_t now_us)
{
	struct witness_request request;

	cr_assert(witness_begin(side, now_us, &request));
	if (request.block != WITNESS_NO_WRITE)
		memcpy(medium->records[request.block], request.record, WITNESS_RECORD);
	witness_end(side, medium, now_us);
}

/* Host1 has lost host2, which is bound, and writes for `peer_s`. The worse host lacks its uplink. */
static bool wins(bool bound, bool better, uint64_t peer_s)
{
	struct world *w = world_with_web1(2, 2);
	struct witness peer = {.id = 7, .self = 2, .peer = 1, .flags = WITNESS_READY};
	struct lease_orders orders = {.self = 1, .uplink_lost = !better};
	struct binding_now now = {
	    .epoch = 2, .id = 7, .current = true, .two_node = true, .ready = true};
	struct witness_reply medium = {0};
	struct binding b = {0};

	peer.flags |= better ? WITNESS_UPLINK_LOST : 0;
	says_bound(w, 2);
	if (bound)
		says_bound(w, 1);
	view(w, "1", "", true);
	now.c = w->c;
	for (uint64_t s = 1; s <= 600; s++) {
		now.now_us = s * HV_US_PER_S;
		if (s <= peer_s)
			do_round(&peer, &medium, now.now_us);
		binding_look(&b, &now, &orders);
		do_round(&b.witness, &medium, now.now_us);
	}
	world_free(w);
	return binding_won(&b) != 0;
}

Test(brain_disk_witness, an_unbound_host_wins_no_tie_as_the_worse_one)
{
	cr_assert_not(wins(false, false, 600));
	cr_assert(wins(false, true, 600));
	cr_assert(wins(true, false, 600), "the better host could have marked a bound one");
	cr_assert(wins(false, false, 10), "a peer whose count stands is no tie");
}

Test(brain_disk_witness, a_tie_is_told_while_the_peer_lives)
{
	struct world *w = world_with_web1(2, 2);
	_cleanup_free_ char *text = NULL;
	struct view v = {.self = 1};

	says_bound(w, 2);
	view(w, "1", "", true);
	v.c = w->c;
	v.now_us = node(w, 2)->away_us + 20500 * HV_US_PER_MS;
	cr_assert_null(view_disk_witness_tie(&v));
	node_set_add(&v.seen.heard, 2);
	text = view_disk_witness_tie(&v);
	cr_assert(text && strstr(text, "host2 is cut off, but alive") &&
		  strstr(text, "about 40 s"));
	world_free(w);
}

Test(brain_disk_witness, the_survivor_is_not_told_to_get_one)
{
	struct world *w = with_storage(world_new(2), "folder");
	_cleanup_free_ char *text = NULL;
	struct node alone;

	set(w, DISK_WITNESS, "nas");
	says_bound(w, 1);
	view(w, "1", "", true);
	alone = *node(w, 1);
	alone.both_go_on = true;
	text = view_watchdog_text(&(struct view){.c = w->c}, &alone);
	cr_assert_str_eq(text, "watchdog 5 s; the disk witness is on standby until host2 is back");
	world_free(w);
}
