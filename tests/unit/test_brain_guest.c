/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Guests that hang, panic or are stopped by I/O errors: BEFORE / EVENT / AFTER. */
#include "resource/controller/vm/guest_plan.h"

#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define BEAT_UNKNOWN HV__GUEST_HEARTBEAT__HEARTBEAT_UNKNOWN
#define BEAT_NEVER HV__GUEST_HEARTBEAT__HEARTBEAT_NEVER
#define BEAT_OK HV__GUEST_HEARTBEAT__HEARTBEAT_OK
#define BEAT_LOST HV__GUEST_HEARTBEAT__HEARTBEAT_LOST
#define WELL HV__GUEST_TROUBLE__TROUBLE_NONE
#define PANICKED HV__GUEST_TROUBLE__TROUBLE_PANICKED
#define BITTEN HV__GUEST_TROUBLE__TROUBLE_WATCHDOG
#define NO_SPACE HV__GUEST_TROUBLE__TROUBLE_NO_SPACE
#define IO_ERROR HV__GUEST_TROUBLE__TROUBLE_IO_ERROR

static void seen(struct world *w, hv_node_id node, const char *name, Hv__GuestSeen g)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__GuestHealth body = HV__GUEST_HEALTH__INIT;

	g.uuid = (char *)uuid_of(name);
	body.node = node;
	body.guest = &g;
	ev.body_case = HV__EVENT__BODY_GUEST_HEALTH;
	ev.guest_health = &body;
	step(w, &ev, node);
}

/* host1 says it of web1. */
static void beat(struct world *w, Hv__GuestHeartbeat heartbeat, bool idle)
{
	Hv__GuestSeen g = HV__GUEST_SEEN__INIT;

	g.heartbeat = heartbeat;
	g.idle = idle;
	seen(w, 1, "web1", g);
}

static void trouble(struct world *w, Hv__GuestTrouble t, bool storage_back)
{
	Hv__GuestSeen g = HV__GUEST_SEEN__INIT;

	g.trouble = t;
	g.storage_back = storage_back;
	g.text = t == NO_SPACE ? "vda: no space left" : "";
	seen(w, 1, "web1", g);
}

static void answer(struct world *w, enum hv_rc rc, Hv__Observed now, const char *evidence)
{
	const struct operation *o = vm_op(w, "web1");
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;

	cr_assert(o && o->kind == OP_VM_RESET);
	r.op = o->id;
	r.attempt = o->attempt;
	r.node = o->node;
	r.rc = rc;
	r.text = rc == HV_REFUSED ? "it answers again" : "";
	r.observed = now;
	r.evidence = (char *)evidence;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
}

/* The host resets it, and it is up again: `after_s` later its agent answers. */
static void is_reset(struct world *w, unsigned after_s)
{
	answer(w, HV_OK, RUNNING, "/var/lib/hvcluster/evidence/web1");
	tick(w, after_s * 1000ULL);
	beat(w, BEAT_OK, false);
}

/* web1 runs on host1 with a heartbeat of 30 s, and has for long; its agent answers. */
static struct world *opted_in(void)
{
	struct world *w = world_new(3);

	running_vm(w, "web1", 1);
	vm_set(w, "web1", "heartbeat_s", "30");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	tick(w, 200000);
	beat(w, BEAT_OK, false);
	return w;
}

static bool resetting(struct world *w)
{
	const struct operation *o = vm_op(w, "web1");

	return o && o->kind == OP_VM_RESET;
}

Test(guest, silent_and_idle_is_reset_with_its_evidence_told)
{
	struct world *w = opted_in();
	const struct vm *v;

	beat(w, BEAT_LOST, true);
	cr_assert(resetting(w));
	cr_assert_eq(op_reset_if(vm_op(w, "web1")), RESET_LOST);
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert(journal_has(w, "vm web1", "heartbeat ok", "heartbeat lost"));
	answer(w, HV_OK, RUNNING, "/evidence/web1");
	v = vm(w, "web1");
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert(!resetting(w));
	cr_assert_str_eq(v->guest.evidence, "/evidence/web1");
	cr_assert_eq(v->guest.n_resets, 1);
	cr_assert(!v->guest.answered, "it boots");
	cr_assert_eq(v->epoch, 1, "it is the same run of the same owner");
	cr_assert(journal_has(w, "vm web1", "resetting", "running"));
	world_free(w);
}

Test(guest, an_agent_that_dies_in_a_guest_that_works_resets_nothing)
{
	struct world *w = opted_in();

	beat(w, BEAT_LOST, false);
	tick(w, 600000);
	cr_assert(!resetting(w));
	beat(w, BEAT_OK, false);
	cr_assert(journal_has(w, "vm web1", "heartbeat lost", "heartbeat ok"));
	world_free(w);
}

Test(guest, who_is_not_opted_in_or_has_never_answered_is_left_alone)
{
	struct world *w = opted_in();

	vm_set(w, "web1", "heartbeat_s", "0");
	beat(w, BEAT_LOST, true);
	cr_assert(!resetting(w));
	vm_set(w, "web1", "heartbeat_s", "30");
	cr_assert(resetting(w), "now it is");
	answer(w, HV_OK, RUNNING, "");
	tick(w, 600000);
	beat(w, BEAT_NEVER, false);
	tick(w, 600000);
	cr_assert(!resetting(w));
	beat(w, BEAT_UNKNOWN, false);
	tick(w, 600000);
	cr_assert(!resetting(w));
	world_free(w);
}

Test(guest, what_has_just_been_started_or_moved_is_not_judged)
{
	struct world *w = world_new(3);

	running_vm(w, "web1", 1);
	vm_set(w, "web1", "heartbeat_s", "30");
	beat(w, BEAT_LOST, true);
	tick(w, 119000);
	cr_assert(!resetting(w));
	tick(w, 1000);
	cr_assert(resetting(w));
	is_reset(w, 1);
	beat(w, BEAT_LOST, true);
	tick(w, 118000);
	cr_assert(!resetting(w), "nor what was just reset");
	vm_migrate(w, "web1", "host2");
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert_eq(vm(w, "web1")->guest.heartbeat, BEAT_UNKNOWN, "host1 said it");
	beat(w, BEAT_LOST, true);
	tick(w, 600000);
	cr_assert(!resetting(w), "host1 has nothing to say of it any more");
	world_free(w);
}

Test(guest, a_host_that_cannot_tell_loses_no_heartbeat)
{
	struct world *w = opted_in();

	health(w, 1, false);
	beat(w, BEAT_LOST, true);
	tick(w, 600000);
	cr_assert(!resetting(w));
	health(w, 1, true);
	cr_assert(resetting(w), "it says so, and can be asked");
	answer(w, HV_REFUSED, RUNNING, "");
	health(w, 1, false);
	cr_assert_eq(vm(w, "web1")->guest.heartbeat, BEAT_UNKNOWN);
	health(w, 1, true);
	tick(w, 600000);
	cr_assert(!resetting(w), "what was said before is over");
	world_free(w);
}

Test(guest, refused_is_not_counted_and_tried_again_later)
{
	struct world *w = opted_in();

	beat(w, BEAT_LOST, true);
	answer(w, HV_REFUSED, RUNNING, "");
	cr_assert_eq(vm(w, "web1")->guest.n_resets, 0);
	cr_assert(!resetting(w));
	cr_assert(journal_has(w, "vm web1", "resetting", "not reset"));
	tick(w, 600000);
	cr_assert(resetting(w));
	world_free(w);
}

Test(guest, three_resets_within_an_hour_then_it_is_left_as_it_is)
{
	struct world *w = opted_in();

	for (unsigned i = 0; i < 3; i++) {
		beat(w, BEAT_LOST, true);
		cr_assert(resetting(w), "reset %u", i + 1);
		is_reset(w, 300);
	}
	beat(w, BEAT_LOST, true);
	cr_assert(!resetting(w));
	cr_assert(vm(w, "web1")->guest.held);
	cr_assert_eq(vm(w, "web1")->reason.code, REASON_GUEST_HELD);
	cr_assert(journal_has(w, "vm web1", "running", "not reset"));
	tick(w, 7200000);
	cr_assert(!resetting(w), "also when the hour is over");
	vm_reset(w, "web1");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert(resetting(w));
	is_reset(w, 300);
	cr_assert_eq(op(w, w->op)->state, OP_DONE);
	beat(w, BEAT_LOST, true);
	cr_assert(resetting(w), "it has all its resets again");
	world_free(w);
}

Test(guest, an_hour_later_there_are_resets_again)
{
	struct world *w = opted_in();

	for (unsigned i = 0; i < 5; i++) {
		beat(w, BEAT_LOST, true);
		cr_assert(resetting(w), "reset %u", i + 1);
		is_reset(w, 1201);
	}
	world_free(w);
}

Test(guest, hands_off_means_hands_off)
{
	struct world *w = opted_in();

	vm_lock(w, "web1", "backup");
	beat(w, BEAT_LOST, true);
	cr_assert(!resetting(w));
	vm_lock(w, "web1", "");
	cr_assert(resetting(w));
	is_reset(w, 300);
	vm_set(w, "web1", "managed", "off");
	beat(w, BEAT_LOST, true);
	cr_assert(!resetting(w));
	beat(w, BEAT_OK, false);
	vm_set(w, "web1", "managed", "on");
	disarm(w, false);
	beat(w, BEAT_LOST, true);
	tick(w, 600000);
	cr_assert(!resetting(w));
	arm(w);
	cr_assert(resetting(w));
	world_free(w);
}

Test(guest, a_panic_is_shown_or_reset_as_asked)
{
	struct world *w = opted_in();
	char **lines;
	size_t n;

	observed(w, 1, "web1", PAUSED, HV__CAUSE__CAUSE_CRASHED);
	trouble(w, PANICKED, false);
	assert_vm(w, "web1", VM_PAUSED, 1);
	cr_assert_eq(vm(w, "web1")->reason.code, REASON_GUEST_PANICKED);
	cr_assert(!resetting(w));
	lines = brain_explain_vm(w->c, vm(w, "web1"), &n);
	cr_assert(n >= 2 && strstr(lines[1], "guest panicked; left as it is"), "%s", lines[1]);
	for (size_t i = 0; i < n; i++)
		free(lines[i]);
	free(lines);
	vm_set(w, "web1", "guest_panic", "reset");
	cr_assert(resetting(w));
	cr_assert_eq(op_reset_if(vm_op(w, "web1")), RESET_PANICKED);
	answer(w, HV_OK, RUNNING, "/evidence/web1");
	assert_vm(w, "web1", VM_RUNNING, 1);
	world_free(w);
}

Test(guest, a_watchdog_that_fired_is_as_a_panic)
{
	struct world *w = opted_in();

	vm_set(w, "web1", "guest_watchdog", "reset");
	observed(w, 1, "web1", PAUSED, HV__CAUSE__CAUSE_WATCHDOG);
	trouble(w, BITTEN, false);
	cr_assert_eq(op_reset_if(vm_op(w, "web1")), RESET_WATCHDOG);
	answer(w, HV_HYPERVISOR, PAUSED, "");
	assert_vm(w, "web1", VM_PAUSED, 1);
	cr_assert(!resetting(w));
	tick(w, 60000);
	cr_assert(resetting(w), "it failed, and is tried again");
	answer(w, HV_HYPERVISOR, ABSENT, "");
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING, "it ended: started afresh");
	world_free(w);
}

Test(guest, no_space_waits_or_goes_on_when_there_is_some)
{
	struct world *w = opted_in();

	set(w, "storage_full", "wait");
	observed(w, 1, "web1", PAUSED, HV__CAUSE__CAUSE_IO_ERROR);
	trouble(w, NO_SPACE, false);
	cr_assert_eq(vm(w, "web1")->reason.code, REASON_GUEST_NO_SPACE);
	trouble(w, NO_SPACE, true);
	assert_vm(w, "web1", VM_PAUSED, 1);
	cr_assert(!vm_op(w, "web1"), "its attribute io_error is 'wait'");
	trouble(w, NO_SPACE, false);
	vm_set(w, "web1", "io_error", "resume");
	cr_assert(!vm_op(w, "web1"), "there is no space yet");
	trouble(w, NO_SPACE, true);
	assert_vm(w, "web1", VM_RESUMING, 1);
	result(w, "web1", HV_OK, RUNNING);
	assert_vm(w, "web1", VM_RUNNING, 1);
	world_free(w);
}

Test(guest, only_a_new_cluster_resumes_unasked_and_only_for_room)
{
	for (int upgraded = 0; upgraded < 2; upgraded++) {
		struct world *w = world_of_level(3, upgraded ? 18 : 19);

		running_vm(w, "web1", 1);
		memset(w->level, 0, sizeof(w->level));
		view(w, "123", "", false);
		tick(w, 25 * 3600000);
		observed(w, 1, "web1", PAUSED, HV__CAUSE__CAUSE_IO_ERROR);
		trouble(w, IO_ERROR, true);
		trouble(w, NO_SPACE, false);
		assert_vm(w, "web1", VM_PAUSED, 1);
		trouble(w, NO_SPACE, true);
		assert_vm(w, "web1", upgraded ? VM_PAUSED : VM_RESUMING, 1);
		set(w, "storage_full", "resume");
		assert_vm(w, "web1", VM_RESUMING, 1);
		world_free(w);
	}
}

Test(guest, resumed_and_stopped_again_it_goes_on_after_a_pause)
{
	struct world *w = opted_in();

	vm_set(w, "web1", "io_error", "resume");
	observed(w, 1, "web1", PAUSED, HV__CAUSE__CAUSE_IO_ERROR);
	trouble(w, IO_ERROR, true);
	assert_vm(w, "web1", VM_RESUMING, 1);
	result(w, "web1", HV_OK, PAUSED);
	assert_vm(w, "web1", VM_PAUSED, 1);
	trouble(w, IO_ERROR, true);
	assert_vm(w, "web1", VM_PAUSED, 1);
	tick(w, 60000);
	assert_vm(w, "web1", VM_RESUMING, 1);
	world_free(w);
}

Test(guest, a_guest_that_is_to_stop_is_not_reset_and_a_reset_is_called_off_for_it)
{
	struct world *w = opted_in();

	beat(w, BEAT_LOST, true);
	cr_assert(resetting(w));
	vm_stop(w, "web1", false);
	cr_assert(vm_op(w, "web1")->cancel);
	answer(w, HV_CANCELLED, RUNNING, "");
	assert_vm(w, "web1", VM_STOPPING, 1);
	all_succeed(w);
	assert_vm(w, "web1", VM_STOPPED, 0);
	world_free(w);
}

Test(guest, its_host_is_lost_in_the_middle_of_a_reset)
{
	struct world *w = opted_in();

	beat(w, BEAT_LOST, true);
	view(w, "23", "", false);
	assert_vm(w, "web1", VM_RECOVERING, 1);
	fence_result(w, 1, HV_OK);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	all_succeed(w);
	cr_assert_eq(vm(w, "web1")->state, VM_RUNNING);
	cr_assert(!vm(w, "web1")->guest.answered, "it is a new life");
	world_free(w);
}

Test(guest, reset_by_hand_is_refused_where_there_is_nothing_to_reset)
{
	struct world *w = opted_in();

	vm_reset(w, "web2");
	cr_assert_eq(w->rc, HV_NOT_FOUND);
	vm_pause(w, "web1");
	all_succeed(w);
	vm_reset(w, "web1");
	cr_assert_eq(w->rc, HV_REFUSED);
	vm_resume(w, "web1");
	all_succeed(w);
	vm_reset(w, "web1");
	cr_assert_eq(w->rc, HV_OK);
	answer(w, HV_HYPERVISOR, RUNNING, "");
	cr_assert_eq(op(w, w->op)->state, OP_FAILED, "whoever waits is told");
	vm_stop(w, "web1", true);
	all_succeed(w);
	vm_reset(w, "web1");
	cr_assert_eq(w->rc, HV_REFUSED);
	world_free(w);
}

Test(guest, attributes_take_what_makes_sense)
{
	struct world *w = opted_in();
	static const char *const bad[][2] = {
	    {"heartbeat_s", "5"},	{"heartbeat_s", "-1"},	  {"heartbeat_idle_s", "0"},
	    {"guest_panic", "restart"}, {"guest_watchdog", "on"}, {"io_error", "reset"},
	    {"reset_limit", "0"},	{"reset_limit", "11"},	  {"reset_window_s", "1"}};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		vm_set(w, "web1", bad[i][0], bad[i][1]);
		cr_assert_eq(w->rc, HV_BAD_INPUT, "%s=%s", bad[i][0], bad[i][1]);
	}
	vm_set(w, "web1", "reset_limit", "1");
	cr_assert_eq(w->rc, HV_OK);
	world_free(w);
}

/* ---- resets that the guest's own devices do */

/* host1 has seen so many, since it runs there. */
static void own(struct world *w, uint32_t resets)
{
	Hv__GuestSeen g = HV__GUEST_SEEN__INIT;

	g.own_resets = resets;
	g.heartbeat = BEAT_NEVER;
	seen(w, 1, "web1", g);
}

static unsigned own_resets_told(struct world *w)
{
	unsigned count = 0;

	for (uint64_t id = cluster_journal_first(w->c); id < cluster_journal_next(w->c); id++)
		count += strcmp(cluster_journal(w->c, id)->to, "reset by itself") == 0;
	return count;
}

Test(guest, a_reset_by_its_own_device_is_told_once)
{
	struct world *w = opted_in();

	own(w, 1);
	cr_assert_eq(own_resets_told(w), 1);
	vm_pause(w, "web1");
	all_succeed(w);
	vm_resume(w, "web1");
	all_succeed(w);
	own(w, 1);
	cr_assert_eq(own_resets_told(w), 1, "that was told before it was paused");
	own(w, 2);
	cr_assert_eq(own_resets_told(w), 2);
	beat(w, BEAT_OK, false);
	cr_assert_eq(vm(w, "web1")->guest.own_resets, 0, "a new hypervisord counts anew");
	world_free(w);
}

Test(guest, what_its_own_devices_do_takes_nothing_from_its_limit)
{
	struct world *w = opted_in();

	for (uint32_t i = 1; i <= 5; i++)
		own(w, i);
	cr_assert_eq(vm(w, "web1")->guest.n_resets, 0);
	tick(w, 200000);
	beat(w, BEAT_OK, false);
	beat(w, BEAT_LOST, true);
	cr_assert(resetting(w));
	world_free(w);
}

/* ---- a guest that is asked to restart */

static bool rebooting(const struct world *w)
{
	const struct operation *o = vm_op(w, "web1");

	return o && o->kind == OP_VM_REBOOT;
}

Test(guest, who_asks_for_a_reboot_follows_the_operation_itself)
{
	struct world *w = world_with_web1(2, 1);
	hv_op_id id;

	vm_set(w, "web1", "stop_timeout_s", "44");
	vm_reboot(w, "web1");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert(rebooting(w));
	id = vm_op(w, "web1")->id;
	cr_assert_eq(w->op, id);
	cr_assert_eq(op(w, id)->node, 1);
	cr_assert_eq(op(w, id)->timeout_s, 44);
	cr_assert(journal_has(w, "vm web1", "running", "rebooting"));
	result(w, "web1", HV_OK, RUNNING);
	cr_assert_eq(op(w, id)->state, OP_DONE);
	assert_vm(w, "web1", VM_RUNNING, 1);
	tick(w, 600000);
	cr_assert_eq(running_count(w, OP_VM_REBOOT), 0, "once");
	world_free(w);
}

Test(guest, one_that_does_not_restart_is_left_as_it_is)
{
	struct world *w = world_with_web1(2, 1);
	hv_op_id id;

	vm_reboot(w, "web1");
	id = vm_op(w, "web1")->id;
	result(w, "web1", HV_TIMEOUT, RUNNING);
	cr_assert_eq(op(w, id)->state, OP_FAILED);
	cr_assert_eq(op(w, id)->rc, HV_TIMEOUT);
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert_null(vm_op(w, "web1"));
	world_free(w);
}

Test(guest, one_that_ends_instead_of_restarting_is_started_again)
{
	struct world *w = world_with_web1(2, 1);

	vm_reboot(w, "web1");
	result(w, "web1", HV_FAILED, ABSENT);
	assert_vm(w, "web1", VM_STARTING, 1);
	world_free(w);
}

Test(guest, a_reboot_is_refused_with_a_reason)
{
	struct world *w = world_with_web1(2, 1);

	vm_reboot(w, "db1");
	cr_assert_eq(w->rc, HV_NOT_FOUND);
	vm_reboot(w, "web1");
	vm_reboot(w, "web1");
	cr_assert(w->rc == HV_BUSY && strstr(w->text, "reboot"), "%s", w->text);
	result(w, "web1", HV_OK, RUNNING);
	vm_migrate(w, "web1", "host2");
	vm_reboot(w, "web1");
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "migrating"), "%s", w->text);
	all_succeed(w);
	vm_pause(w, "web1");
	all_succeed(w);
	vm_reboot(w, "web1");
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "paused"), "%s", w->text);
	vm_resume(w, "web1");
	all_succeed(w);
	vm_lock(w, "web1", "backup");
	vm_reboot(w, "web1");
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "locked"), "%s", w->text);
	vm_lock(w, "web1", "");
	vm_set(w, "web1", "managed", "off");
	vm_reboot(w, "web1");
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "not managed"), "%s", w->text);
	vm_set(w, "web1", "managed", "on");
	vm_stop(w, "web1", false);
	all_succeed(w);
	vm_reboot(w, "web1");
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "stopped"), "%s", w->text);
	cr_assert_eq(running_count(w, OP_VM_REBOOT), 0);
	world_free(w);
}

Test(guest, a_stop_does_not_wait_for_a_reboot)
{
	struct world *w = world_with_web1(2, 1);

	vm_reboot(w, "web1");
	vm_stop(w, "web1", false);
	cr_assert(rebooting(w) && vm_op(w, "web1")->cancel);
	result(w, "web1", HV_CANCELLED, RUNNING);
	cr_assert_eq(vm_op(w, "web1")->kind, OP_VM_STOP);
	world_free(w);
}

Test(guest, a_reboot_ends_with_its_node)
{
	struct world *w = world_with_web1(3, 3);
	hv_op_id id;

	vm_reboot(w, "web1");
	id = vm_op(w, "web1")->id;
	view(w, "12", "", false);
	cr_assert_eq(op(w, id)->rc, HV_NODE_LOST);
	fence_result(w, 3, HV_OK);
	all_succeed(w);
	cr_assert_eq(vm(w, "web1")->state, VM_RUNNING);
	cr_assert_eq(running_count(w, OP_VM_REBOOT), 0);
	world_free(w);
}
