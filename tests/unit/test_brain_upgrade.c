/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Levels: when the cluster's rises, whom that waits for, what opens with it. */
#include "tests/unit/brain_world.h"

#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"

#include <criterion/criterion.h>
#include <string.h>

#define HOUR_MS (3600 * 1000)

static void upgrade_finish(struct world *w)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__UpgradeFinish finish = HV__UPGRADE_FINISH__INIT;

	cmd.body_case = HV__COMMAND__BODY_UPGRADE_FINISH;
	cmd.upgrade_finish = &finish;
	command(w, &cmd);
}

/* As the coordinator of a release of level 1 proposed it. */
static void raise_feature(struct world *w, uint32_t level)
{
	Hv__RaiseFeature raise = HV__RAISE_FEATURE__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	raise.level = level;
	ev.body_case = HV__EVENT__BODY_RAISE_FEATURE;
	ev.raise_feature = &raise;
	step(w, &ev, 1);
}

/* Its clusterd is restarted, and speaks that level. */
static void restarted(struct world *w, hv_node_id id, uint32_t level)
{
	w->level[id] = level;
	w->incarnation[id]++;
	w->seq[id] = 0;
	view(w, "123", "", false);
	report(w, id, "");
}

/* Three hosts of the cluster's release, of which `upgraded` ones were restarted as the next. */
static struct world *in_upgrade(unsigned upgraded)
{
	struct world *w = world_new(3);

	for (hv_node_id id = 1; id <= upgraded; id++)
		restarted(w, id, HV_LEVEL + 1);
	return w;
}

Test(brain_upgrade, a_new_cluster_has_the_lowest_level_of_its_first_members)
{
	struct world *w = world_configured(3);

	w->level[1] = w->level[2] = HV_LEVEL + 2;
	w->level[3] = HV_LEVEL + 1;
	view(w, "123", "", false);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL + 1);
	world_free(w);
}

Test(brain_upgrade, of_hosts_of_level_1_nothing_is_raised_but_by_their_own_event)
{
	struct world *w = world_configured(2);

	w->level[1] = w->level[2] = 1;
	view(w, "12", "", false);
	cr_assert_eq(cluster_feature(w->c), 0);
	raise_feature(w, 1);
	cr_assert_eq(cluster_feature(w->c), 1);
	upgrade_finish(w);
	cr_assert_eq(w->rc, HV_REFUSED, "its gate is closed");
	world_free(w);
}

Test(brain_upgrade, an_attribute_waits_for_the_level_that_brings_it)
{
	struct world *w = world_configured(2);

	w->level[1] = w->level[2] = 1;
	view(w, "12", "", false);
	raise_feature(w, 1);
	vm_add(w, "web1", 1024, 0, false);
	vm_set(w, "web1", "guest_shutdown", "stay-off");
	cr_assert_eq(w->rc, HV_REFUSED, "%s", w->text);
	vm_set(w, "web1", "guest_panic", "reset");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	world_free(w);
}

Test(brain_upgrade, a_cluster_of_level_1_rises_when_its_members_are_of_a_later_release)
{
	struct world *w = world_configured(3);

	w->level[1] = w->level[2] = w->level[3] = 1;
	view(w, "123", "", false);
	raise_feature(w, 1);
	/* Host 3 still runs the former release, in a group of its own. */
	w->level[1] = w->level[2] = 2;
	view(w, "12", "3", false);
	cr_assert_eq(cluster_feature(w->c), 2);
	cr_assert(journal_has(w, "cluster", "level 1", "level 2"));
	world_free(w);
}

Test(brain_upgrade, it_waits_for_the_last_host_then_for_a_day)
{
	struct world *w = in_upgrade(2);

	cr_assert_eq(cluster_trial_us(w->c), 0);
	upgrade_finish(w);
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert(strstr(w->text, "host3"), "%s", w->text);
	restarted(w, 3, HV_LEVEL + 1);
	cr_assert_neq(cluster_trial_us(w->c), 0);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL);
	tick(w, 23 * HOUR_MS);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL);
	tick(w, HOUR_MS + 1000);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL + 1);
	cr_assert_eq(cluster_trial_us(w->c), 0);
	world_free(w);
}

Test(brain_upgrade, a_command_finishes_it)
{
	struct world *w = in_upgrade(3);

	upgrade_finish(w);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL + 1);
	upgrade_finish(w);
	cr_assert_eq(w->rc, HV_REFUSED);
	world_free(w);
}

Test(brain_upgrade, a_host_that_goes_back_ends_the_trial)
{
	struct world *w = in_upgrade(3);

	tick(w, 20 * HOUR_MS);
	restarted(w, 2, HV_LEVEL);
	cr_assert_eq(cluster_trial_us(w->c), 0);
	tick(w, 20 * HOUR_MS);
	restarted(w, 2, HV_LEVEL + 1);
	tick(w, 20 * HOUR_MS);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL, "the day begins again");
	tick(w, 5 * HOUR_MS);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL + 1);
	world_free(w);
}

Test(brain_upgrade, a_host_that_is_off_keeps_its_level_and_the_upgrade_waits)
{
	struct world *w = in_upgrade(2);

	view(w, "12", "", false);
	tick(w, 48 * HOUR_MS);
	upgrade_finish(w);
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL);
	world_free(w);
}

Test(brain_upgrade, behind_a_barrier_nothing_rises)
{
	struct world *w = in_upgrade(3);

	view(w, "1", "", true);
	tick(w, 30 * HOUR_MS);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL);
	fence_result(w, 2, HV_OK);
	fence_result(w, 3, HV_OK);
	tick(w, 10);
	cr_assert_eq(cluster_feature(w->c), HV_LEVEL + 1);
	world_free(w);
}

/* Host 3 was lost to this cluster when the others were upgraded; it runs on, and holds VMs. */
Test(brain_upgrade, a_host_of_the_former_release_keeps_the_cluster_from_being_armed)
{
	struct world *w = world_configured(3);

	w->level[1] = w->level[2] = w->level[3] = 1;
	view(w, "123", "", false);
	raise_feature(w, 1);
	disarm(w, false);
	w->level[1] = w->level[2] = 2;
	view(w, "12", "3", false);
	tick_due(w);
	assert_node(w, 3, NODE_LOST);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	arm(w);
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert(strstr(w->text, "host3"), "%s", w->text);
	cr_assert_eq(cluster_arm(w->c), DISARMED_FREEZE);
	restarted(w, 3, 2);
	arm(w);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	world_free(w);
}

Test(brain_upgrade, the_level_of_a_stored_state_is_read_without_the_rest)
{
	struct world *w = in_upgrade(3);
	struct image *image, cut;

	upgrade_finish(w);
	image = brain_encode(w->c);
	cr_assert_eq(brain_image_level(image), HV_LEVEL + 1);
	for (size_t len = 0; len < 64; len++) {
		cut = (struct image){.record = image->record, .record_len = len};
		cr_assert_leq(brain_image_level(&cut), HV_LEVEL + 1);
	}
	image_unref(image);
	world_free(w);
}

Test(brain_upgrade, gates_open_with_their_level)
{
	struct world *w = world_new(1);

	for (int gate = GATE_NONE + 1; gate < GATE_COUNT; gate++) {
		cr_assert(gate_level((enum gate)gate) > 1 &&
			  gate_level((enum gate)gate) <= HV_LEVEL);
		w->c->feature = gate_level((enum gate)gate) - 1;
		cr_assert_not(gate_open(w->c, (enum gate)gate));
		w->c->feature++;
		cr_assert(gate_open(w->c, (enum gate)gate));
	}
	world_free(w);
}

/* Release 0.17.0 compares these with its own, in the text of a held drain. */
Test(brain_upgrade, below_level_18_the_sentences_of_reasons_are_those_of_0_17_0)
{
	struct cluster *c = cluster_new();
	uint32_t hash = 0;

	c->feature = 17;
	for (uint32_t code = 0; code <= REASON_REPLICA_WAITS; code++) {
		_cleanup_free_ char *text =
		    reason_known(code) ? why_compared(c, (struct why){code, "S", "T", 7}) : NULL;

		for (const char *at = text; at && *at; at++)
			hash = hash * 31 + (unsigned char)*at;
	}
	cr_assert_eq(hash, 0xea914c8d, "a sentence of reason.h has changed, and needs a gate");
	cluster_free(c);
}

static void assert_drain_is_held_by(uint32_t level, const char *text)
{
	struct world *w = world_configured(2);

	w->level[1] = w->level[2] = level;
	view(w, "12", "", false);
	report(w, 1, "");
	report(w, 2, "");
	vm_add(w, "a", 512, 0, true);
	for (int i = 0; i < 5; i++) {
		tick(w, 60000);
		result(w, "a", HV_TIMEOUT, UNKNOWN);
	}
	node_drain(w, "host1");
	cr_assert_eq(node(w, 1)->reason.code, REASON_HELD);
	cr_assert_str_eq(node(w, 1)->reason.text, text);
	world_free(w);
}

Test(brain_upgrade, a_held_drain_says_host_only_from_level_18_on)
{
	assert_drain_is_held_by(17, "vm a: node host1 cannot tell whether this VM runs");
	assert_drain_is_held_by(18, "vm a: host host1 cannot tell whether this VM runs");
}
