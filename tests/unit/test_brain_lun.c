/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lock, holds and sizes of a shared LUN: BEFORE / EVENT / AFTER. */
#include "resource/state/lun.h"

#include "proto/lun_place.h"
#include "proto/message.h"
#include "resource/controller/replica/replica.h"
#include "resource/forecast/rehearsal.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define SAN LUN_PLACES "san"
#define WWID "36001405aa"
#define IS(result, name) cr_assert_eq(result, HV__LUN_ANSWER__RESULT__##name)
#define ASK(id, name, ...)                                                                         \
	ask(id, (Hv__LunRequest){.verb = HV__LUN_REQUEST__VERB__##name, __VA_ARGS__})
#define HOLD(id, n, how, size, ...)                                                                \
	ASK(id, HOLD, .volume = n, .mode = HV__LUN_MODE__LUN_##how, .bytes = size, __VA_ARGS__)
#define COMMAND(BODY, member, m)                                                                   \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = m;                                                                    \
		command(w, &cmd);                                                                  \
	} while (0)

static struct world *w;
static bool full_size;

static Hv__LunAnswer__Result ask(hv_node_id id, Hv__LunRequest req)
{
	_cleanup_free_ char *boot = hv_xasprintf("boot-%u", w->boots[id]);
	Hv__LunAsked asked = HV__LUN_ASKED__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	req.base.descriptor = &hv__lun_request__descriptor;
	req.storage = "san";
	req.arriving_vm = req.arriving_vm ? (char *)uuid_of(req.arriving_vm) : "";
	req.number = req.number ? req.number : w->index;
	asked.lun = &req;
	asked.boot_id = boot;
	ev.body_case = HV__EVENT__BODY_LUN_ASKED;
	ev.lun_asked = &asked;
	step(w, &ev, id);
	cr_assert_eq(w->out.items[0].kind, ACTION_REPLY);
	w->rc = w->out.items[0].rc;
	return w->rc == HV_OK ? w->out.items[0].lun_result : _HV__LUN_ANSWER__RESULT_IS_INT_SIZE;
}

static enum hv_rc add(char *name, char *kind, char *source)
{
	_cleanup_free_ char *place = hv_xasprintf(LUN_PLACES "%s", name);
	Hv__StorageAdd m = HV__STORAGE_ADD__INIT;

	m.name = name;
	m.kind = kind;
	m.place = place;
	m.source = source;
	m.full_size = full_size;
	COMMAND(STORAGE_ADD, storage_add, &m);
	return w->rc;
}

static enum hv_rc remove_by_force(void)
{
	Hv__StorageRemove m = HV__STORAGE_REMOVE__INIT;

	m.name = "san";
	m.force = true;
	COMMAND(STORAGE_REMOVE, storage_remove, &m);
	return w->rc;
}

/* web1 runs on host3, and has volume 1. */
static void web1_on_the_lun(void)
{
	Hv__VmAdd m = HV__VM_ADD__INIT;
	char *place = SAN;

	m.name = "web1";
	m.uuid = (char *)uuid_of("web1");
	m.xml = "<domain/>";
	m.mem_mib = 256;
	m.vcpus = 1;
	m.storage = &place;
	m.n_storage = 1;
	COMMAND(VM_ADD, vm_add, &m);
	vm_start(w, "web1", "host3");
	IS(HOLD(3, 1, WRITE, 10), GRANTED);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 3);
}

static void paths(const char *hosts, bool work)
{
	Hv__StorageSeen seen = HV__STORAGE_SEEN__INIT, *list = &seen;
	Hv__HostHealth m = HV__HOST_HEALTH__INIT;

	seen.path = SAN;
	seen.hangs = seen.lasts = m.hypervisor_ok = m.storage_told = true;
	m.bad_storage = &list;
	m.n_bad_storage = !work;
	for (; *hosts; hosts++) {
		Hv__Event ev = HV__EVENT__INIT;

		m.node = (hv_node_id)(*hosts - '0');
		ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
		ev.host_health = &m;
		step(w, &ev, m.node);
	}
}

static const struct lun *san(void)
{
	return cluster_lun(w->c, "san");
}

static void begin(void)
{
	w = world_new(3);
	cr_assert_eq(add("san", "lvm", WWID), HV_OK);
	tick(w, 6000);
}

static void end(void)
{
	world_free(w);
}

TestSuite(lun, .init = begin, .fini = end);

/* ---- the storage */

Test(lun, a_former_level_has_none)
{
	world_free(w);
	w = world_of_level(3, 18);
	cr_assert_neq(add("san", "lvm", WWID), HV_OK);
	ASK(1, LOCK);
	cr_assert(w->rc == HV_NOT_FOUND && !san());
}

Test(lun, wwids_are_checked)
{
	char *bad[] = {"", "/dev/sdb", "36 1", "-x", "..", "a,", ",a", "a,b,a"};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		cr_assert_eq(add("two", "lvm", bad[i]), HV_BAD_INPUT, "%s", bad[i]);
	cr_assert_eq(add("two", "lvm", "eui.1," WWID), HV_EXISTS);
	cr_assert_eq(add("two", "lvm", "eui.1,uuid.a-b," WWID "0"), HV_OK);
	cr_assert_eq(add("san", "lvm", "eui.2," WWID), HV_EXISTS);
	cr_assert_eq(add("san", "folder", ""), HV_EXISTS);
}

Test(lun, it_gets_a_further_lun_while_in_use)
{
	web1_on_the_lun();
	ASK(1, LOCK);
	full_size = true;
	cr_assert_eq(add("san", "lvm", WWID ",eui.1"), HV_OK);
	cr_assert(cluster_storage_by_name(w->c, "san")->full_size);
	cr_assert(san()->holder == 1 && lun_count_holds(san(), 3) == 1);
}

Test(lun, claims_prevent_its_removal_and_the_cluster_keeps_its_identity)
{
	_cleanup_message_ Hv__LunAnswer *first = lun_describe(w->c, san(), 1, "", 0), *again = NULL,
					*other = NULL;

	ASK(1, LOCK);
	cr_assert_eq(remove_by_force(), HV_BUSY);
	ASK(1, UNLOCK);
	HOLD(2, 1, READ, 10);
	cr_assert(remove_by_force() == HV_BUSY && strstr(w->text, "host2"));
	ASK(2, SYNC);
	cr_assert(remove_by_force() == HV_OK && !san());
	add("san", "lvm", WWID);
	again = lun_describe(w->c, san(), 1, "", 0);
	cr_assert_str_eq(first->cluster, again->cluster);

	world_free(w);
	w = world_of_level(3, 19); /* there the first LUN brings it */
	w->now_us++;
	add("san", "lvm", WWID);
	other = lun_describe(w->c, san(), 1, "", 0);
	cr_assert_str_neq(first->cluster, other->cluster);
}

Test(lun, it_keeps_no_backups_and_no_copies)
{
	Hv__BackupTargetAdd m = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;

	target.name = "near";
	target.location = SAN "/backups";
	target.password = "secret";
	target.writer = "0123456789abcdef";
	m.target = &target;
	COMMAND(BACKUP_TARGET_ADD, backup_target_add, &m);
	cr_assert(strstr(w->text, "cannot keep backups"), "%s", w->text);
	cr_assert_not(replica_fits_storage(w->c, cluster_storage_by_name(w->c, "san")));
}

/* ---- requests */

Test(lun, the_lock_goes_to_growth_first_and_then_in_order)
{
	IS(ASK(1, LOCK), GRANTED);
	IS(ASK(3, LOCK), QUEUED);
	IS(ASK(2, LOCK, .for_growth = true), QUEUED);
	ASK(1, UNLOCK, .serial = 7);
	cr_assert(san()->holder == 2 && san()->serial == 7);
	IS(ASK(2, LOCK), GRANTED);
	ASK(1, UNLOCK, .serial = 9);
	IS(ASK(1, LOCK), QUEUED);
	IS(ASK(3, LOCK), QUEUED);
	ASK(2, UNLOCK, .serial = 3);
	cr_assert(san()->holder == 3 && san()->serial == 7);
}

Test(lun, requests_leave_no_trace_and_work_while_disarmed)
{
	uint64_t lines, stamp, inventory;

	node_drain(w, "host1");
	disarm(w, false);
	lines = cluster_journal_next(w->c);
	stamp = cluster_forecast_stamp(w->c);
	inventory = cluster_inventory(w->c);
	IS(ASK(1, LOCK), GRANTED);
	IS(HOLD(1, 1, WRITE, 10), GRANTED);
	cr_assert(lines == cluster_journal_next(w->c) && stamp == cluster_forecast_stamp(w->c) &&
		  inventory == cluster_inventory(w->c));
}

Test(lun, a_late_request_changes_nothing_and_a_new_boot_counts_again)
{
	ASK(1, LOCK, .number = 5);
	IS(ASK(1, UNLOCK, .number = 4), OVERTAKEN);
	cr_assert_eq(san()->holder, 1);
	rebooted(w, 1);
	view(w, "123", "", false);
	IS(HOLD(1, 1, READ, 10, .number = 1), GRANTED);
	report(w, 1, "");
	cr_assert(!san()->holder && lun_count_holds(san(), 1) == 1);
}

Test(lun, one_writer_or_many_readers_and_nobody_is_short)
{
	IS(HOLD(1, 9, NONE, 10), GRANTED);
	cr_assert_null(lun_volume(san(), 9));
	IS(HOLD(1, 1, WRITE, 10), GRANTED);
	IS(HOLD(1, 1, WRITE, 20), GRANTED);
	IS(HOLD(2, 1, READ, 20), HELD);
	IS(HOLD(1, 1, READ, 0), GRANTED);
	IS(HOLD(2, 1, READ, 10), SHORT);
	IS(HOLD(2, 1, READ, 30, .may_be_old = true), GRANTED);
	IS(HOLD(1, 1, WRITE, 30), HELD);
	cr_assert_eq(lun_volume(san(), 1)->bytes, 20);
	IS(ASK(3, FORGET, .volume = 1), HELD);
}

Test(lun, a_writer_that_becomes_a_reader_also_raises_the_size)
{
	HOLD(1, 1, WRITE, 10);
	IS(HOLD(1, 1, READ, 20), GRANTED);
	cr_assert_eq(lun_volume(san(), 1)->bytes, 20);
}

Test(lun, sync_only_lowers_and_reset_needs_the_lock_and_no_holds)
{
	Hv__LunHold kept = HV__LUN_HOLD__INIT, *list = &kept;

	HOLD(1, 1, READ, 10);
	HOLD(1, 2, WRITE, 10);
	ASK(1, LOCK);
	kept.volume = 1;
	kept.mode = HV__LUN_MODE__LUN_WRITE;
	ASK(1, SYNC, .holds = &list, .n_holds = 1, .keeps_lock = true);
	cr_assert_eq(lun_mode(lun_volume(san(), 1), 1), HV__LUN_MODE__LUN_READ);
	IS(ASK(1, FORGET, .volume = 2), GRANTED);
	IS(ASK(1, RESET), HELD);
	HOLD(1, 1, NONE, 0);
	IS(ASK(2, RESET), HELD);
	IS(ASK(1, RESET, .serial = 4), GRANTED);
	cr_assert(!san()->n_volumes && san()->serial == 4);
}

/* Returns whether web1's start looks for overlays. */
static bool waits_through_a_repair(void)
{
	web1_on_the_lun();
	vm_stop(w, "web1", true);
	all_succeed(w);
	HOLD(3, 1, NONE, 0);
	ASK(1, LOCK);
	IS(ASK(1, RESET), GRANTED);
	cr_assert(!vm(w, "web1")->find_overlays, "it can still be backed up");
	paths("123", false);
	vm_start(w, "web1", "");
	cr_assert(!vm(w, "web1")->node);
	IS(ASK(1, RESET), GRANTED);
	return vm(w, "web1")->find_overlays;
}

Test(lun, a_vm_that_waits_for_a_repair_looks_for_overlays)
{
	cr_assert(waits_through_a_repair());
}

Test(lun, a_repair_raises_no_doubt_at_a_former_level)
{
	world_free(w);
	w = world_of_level(3, 19);
	cr_assert_eq(add("san", "lvm", WWID), HV_OK);
	tick(w, 6000);
	cr_assert(!waits_through_a_repair());
}

Test(lun, records_are_bounded)
{
	for (uint64_t number = 1; number <= LUN_MAX_RECORDS; number++)
		lun_volume_make(cluster_lun(w->c, "san"), number);
	w->twin = false;
	IS(HOLD(1, LUN_MAX_RECORDS + 1, READ, 10), TOO_MANY);
	IS(HOLD(1, 1, READ, 10), GRANTED);
}

Test(lun, only_the_target_of_a_migration_shares_a_volume_which_then_keeps_its_size)
{
	web1_on_the_lun();
	IS(HOLD(2, 1, WRITE, 10, .arriving_vm = "web1"), HELD);
	vm_migrate(w, "web1", "host2");
	IS(HOLD(1, 1, WRITE, 10, .arriving_vm = "web1"), HELD);
	IS(HOLD(2, 1, WRITE, 10), HELD);
	IS(HOLD(2, 1, WRITE, 10, .arriving_vm = "web1"), GRANTED);
	IS(HOLD(3, 1, WRITE, 20), GRANTED);
	all_succeed(w);
	IS(HOLD(2, 1, WRITE, 20), GRANTED);
	cr_assert_eq(lun_volume(san(), 1)->bytes, 10);
	HOLD(3, 1, NONE, 0);
	HOLD(2, 1, WRITE, 20);
	cr_assert_eq(lun_volume(san(), 1)->bytes, 20);
}

Test(lun, a_sole_writer_shrinks_a_volume_and_no_old_size_raises_it_again)
{
	HOLD(1, 1, READ, 10);
	IS(ASK(1, SHRINK, .volume = 1, .bytes = 4), HELD);
	IS(ASK(1, SHRINK, .volume = 2, .bytes = 4), HELD);
	HOLD(1, 1, WRITE, 10);
	HOLD(1, 1, WRITE, 10);
	IS(ASK(1, SHRINK, .volume = 1, .bytes = 4), GRANTED);
	HOLD(1, 1, READ, 10, .may_be_old = true);
	HOLD(2, 1, READ, 10, .may_be_old = true);
	cr_assert(lun_volume(san(), 1)->bytes == 4 && lun_volume(san(), 1)->write_holds == 1);
	HOLD(2, 1, READ, 6);
	cr_assert_eq(lun_volume(san(), 1)->bytes, 6, "readers get what was written in the folder");
}

Test(lun, at_level_19_nothing_shrinks_and_a_drain_waits_for_no_hold)
{
	world_free(w);
	w = world_of_level(3, 19);
	add("san", "lvm", WWID);
	HOLD(1, 1, WRITE, 10, .may_be_old = true);
	IS(ASK(1, SHRINK, .volume = 1, .bytes = 4), HELD);
	cr_assert(lun_volume(san(), 1)->bytes == 10 && !lun_volume(san(), 1)->write_holds);
	node_drain(w, "host1");
	cr_assert_eq(cluster_node(w->c, 1)->admin, NODE_MAINTENANCE);
}

Test(lun, a_drain_is_done_when_the_host_holds_nothing)
{
	HOLD(1, 1, READ, 10);
	node_drain(w, "host1");
	cr_assert_eq(cluster_node(w->c, 1)->admin, NODE_DRAINING);
	HOLD(1, 1, NONE, 0);
	cr_assert_eq(cluster_node(w->c, 1)->admin, NODE_MAINTENANCE);
}

/* ---- hosts that go */

Test(lun, the_proof_frees_in_the_step_that_starts_the_failover)
{
	web1_on_the_lun();
	ASK(3, LOCK);
	ASK(1, LOCK);
	view(w, "12", "", false);
	tick(w, 3600000);
	cr_assert(san()->holder == 3 && lun_count_holds(san(), 3));
	fence_result(w, 3, HV_OK);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	cr_assert(san()->holder == 1 && !lun_count_holds(san(), 3));
	HOLD(3, 1, WRITE, 10);
	cr_assert_eq(w->rc, HV_NO_QUORUM);
}

Test(lun, an_announced_shutdown_is_no_proof)
{
	HOLD(3, 1, READ, 10);
	node_shutdown(w, "host3", false);
	view(w, "12", "", false);
	cr_assert_neq(node(w, 3)->state, NODE_OFFLINE);
	fence_confirm(w, "host3");
	cr_assert_eq(lun_count_holds(san(), 3), 0);
}

Test(lun, a_lost_waiter_is_passed_over_and_not_fenced)
{
	ASK(1, LOCK);
	ASK(3, LOCK);
	view(w, "12", "", false);
	assert_node(w, 3, NODE_OFFLINE);
	ASK(1, UNLOCK);
	cr_assert_eq(san()->holder, 0);
	view(w, "123", "", false);
	report(w, 3, "");
	cr_assert_eq(san()->holder, 3);
}

Test(lun, a_host_without_paths_is_fenced_as_for_any_storage_that_hangs)
{
	web1_on_the_lun();
	paths("123", false);
	set(w, "storage_loss", "fence");
	tick(w, 600000);
	paths("12", true);
	assert_node(w, 3, NODE_ONLINE);
	tick(w, 76000);
	fence_result(w, 3, HV_OK);
	IS(HOLD(vm(w, "web1")->node, 1, WRITE, 10), GRANTED);
}

/* ---- a holder that blocks growth */

static void host3_blocks(void)
{
	ASK(3, LOCK);
	ASK(1, LOCK, .for_growth = true);
}

Test(lun, a_blocker_is_emptied_and_then_fenced)
{
	web1_on_the_lun();
	host3_blocks();
	tick(w, 59000);
	assert_vm(w, "web1", VM_RUNNING, 3);
	tick_due(w);
	cr_assert(journal_has(w, "node host3", "online", "blocks growth"));
	tick(w, 60000);
	assert_vm(w, "web1", VM_MIGRATING, 3);
	result(w, "web1", HV_OK, ABSENT);
	assert_node(w, 3, NODE_FENCING);
	cr_assert_eq(san()->holder, 3);
	fence_result(w, 3, HV_OK);
	cr_assert(san()->holder == 1 && !node(w, 3)->blocks_growth);
}

Test(lun, a_blocker_with_only_a_watchdog_resets_itself)
{
	fence_remove(w, "host3", "bmc");
	host3_blocks();
	tick(w, 91000);
	cr_assert_not(san()->holder_resets);
	watchdog(w, 3, true);
	tick(w, 30000);
	cr_assert(san()->holder_resets && san()->holder == 3);
	view(w, "12", "", false);
	cr_assert(!san()->holder_resets && san()->holder == 3);
}

Test(lun, a_blocker_that_yields_or_blocks_no_growth_is_left_alone)
{
	host3_blocks();
	tick(w, 61000);
	cr_assert(node(w, 3)->blocks_growth);
	ASK(3, UNLOCK);
	cr_assert_not(node(w, 3)->blocks_growth);
	ASK(2, LOCK);
	tick(w, 3600000);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
}

Test(lun, an_outage_of_the_array_does_not_count)
{
	web1_on_the_lun();
	host3_blocks();
	paths("3", false);
	tick(w, 70000);
	paths("12", false);
	tick(w, 3600000);
	paths("1", true);
	tick(w, 89000);
	assert_vm(w, "web1", VM_RUNNING, 3);
	tick(w, 2000);
	assert_node(w, 3, NODE_FENCING);
}

Test(lun, a_blocker_that_the_quorum_needs_is_spared)
{
	view(w, "13", "", false);
	host3_blocks();
	tick(w, 100000);
	cr_assert(journal_has(w, "node host3", "online", "not fenced"));
	assert_node(w, 3, NODE_ONLINE);
}

Test(lun, a_blocker_that_is_apart_is_given_up)
{
	set(w, "apart_grace_s", "600");
	host3_blocks();
	w->heard = "3";
	view(w, "12", "", false);
	tick(w, 89000);
	cr_assert(node_is_spared(node(w, 3)));
	tick(w, 2000);
	assert_node(w, 3, NODE_FENCING);
}

Test(lun, a_forecast_takes_the_lock_as_given_back)
{
	struct rehearsal r;
	struct image *state;

	host3_blocks();
	state = brain_encode(w->c);
	rehearsal_begin(&r, state, w->now_us);
	cr_assert(!cluster_lun(r.c, "san")->blocked_us && !node_has_work(cluster_node(r.c, 3)));
	cluster_free(rehearsal_end(&r));
	image_unref(state);
}
