/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host1's part of its own shutdown: with the cluster, and without it. */
#include "clusterd/maintenance/going_down.h"
#include "clusterd/mirrors/intake.h"
#include "tests/unit/site_world.h"

#include <stdio.h>
#include <string.h>

static struct world *w;
static struct going_down *g;
static bool has_db = true, has_web = true, sees = true, current = true, updating, departing;
static char stopped[64];
static unsigned power_offs, overs, cancels;
static uint64_t now_us = HV_US_PER_S;
static Hv__NodeShutdown said;

static uint64_t propose(void *user, const Hv__Event *ev)
{
	said = *ev->command->node_shutdown;
	return 1;
}

static bool pending(void *user, uint64_t mark)
{
	return false;
}

static void stop(void *user, const struct vm *v, hv_op_id job, uint32_t timeout_s)
{
	size_t len = strlen(stopped);

	snprintf(stopped + len, sizeof(stopped) - len, "%s:%u ", v->name, timeout_s);
}

static bool has_vm(void *user, const char *uuid)
{
	return strcmp(uuid, uuid_of("db")) == 0 ? has_db : has_web;
}

static bool sees_vms(void *user)
{
	return sees;
}

static bool updates(void *user)
{
	return updating;
}

static bool departs(void *user, const struct vm *v)
{
	return departing && strcmp(v->name, "db") == 0;
}

static void cancel(void *user, const struct vm *v)
{
	cancels++;
}

static void power_off(void *user)
{
	power_offs++;
}

static void over(void *user)
{
	overs++;
}

static void make(const char *boot_id)
{
	static const struct going_down_ops ops = {propose,   pending, stop,    has_vm,	sees_vms,
						  power_off, over,    updates, departs, cancel};

	w = w ? w : site_world(3, 1, 1);
	g = going_down_new(1, w->incarnation[1], boot_id ? boot_id : node(w, 1)->boot_id, &ops,
			   NULL);
}

static void done(void)
{
	going_down_free(g);
	world_free(w);
}

TestSuite(going_down, .fini = done);

/* The cluster gets what was proposed. */
static void look_after_s(unsigned seconds)
{
	Hv__Command cmd = HV__COMMAND__INIT;

	now_us += seconds * HV_US_PER_S;
	going_down_look(g, w->c, current, now_us);
	cmd.body_case = HV__COMMAND__BODY_NODE_SHUTDOWN;
	cmd.node_shutdown = &said;
	if (said.node)
		command(w, &cmd);
	said.node = NULL;
}

Test(going_down, with_a_quorum_the_cluster_empties_the_host)
{
	make(NULL);
	going_down_begin(g, NODE_REBOOTS);
	look_after_s(0);
	cr_assert(node(w, 1)->going && node(w, 1)->leaving == NODE_REBOOTS);
	look_after_s(100);
	cr_assert_eq(overs, 0);
	all_succeed(w);
	has_db = has_web = false;
	look_after_s(0);
	look_after_s(1);
	cr_assert(overs == 1 && !power_offs && !*stopped);
}

Test(going_down, the_last_host_stops_its_guests_in_order_at_once)
{
	make(NULL);
	vm_set(w, "db", "stop_timeout_s", "600");
	current = false;
	look_after_s(0);
	going_down_begin(g, NODE_SHUTS_DOWN);
	look_after_s(10);
	look_after_s(170);
	cr_assert_str_eq(stopped, "web:180 ");
	has_web = false;
	look_after_s(1);
	look_after_s(599);
	cr_assert_str_eq(stopped, "web:180 db:600 ");
	cr_assert_eq(overs, 0);
	has_db = false;
	look_after_s(1);
	cr_assert_eq(overs, 1);
}

Test(going_down, a_new_epoch_stops_no_guest)
{
	make(NULL);
	going_down_begin(g, NODE_SHUTS_DOWN);
	look_after_s(0);
	current = false;
	look_after_s(100);
	look_after_s(2);
	cr_assert_str_eq(stopped, "");
	look_after_s(1);
	cr_assert_str_eq(stopped, "web:180 ");
}

Test(going_down, an_order_is_followed_after_the_quorum_is_lost)
{
	make(NULL);
	site_shutdown(w, false);
	look_after_s(0);
	current = false;
	look_after_s(1);
	look_after_s(3);
	cr_assert(*stopped && !power_offs);
	has_db = has_web = false;
	look_after_s(1);
	look_after_s(1);
	cr_assert(power_offs == 1 && !overs);
	going_down_begin(g, NODE_SHUTS_DOWN);
	look_after_s(1);
	cr_assert_eq(overs, 1);
}

Test(going_down, an_order_for_an_earlier_boot_is_not_followed)
{
	make("a later boot");
	has_db = has_web = false;
	site_shutdown(w, false);
	look_after_s(0);
	look_after_s(3600);
	cr_assert_eq(power_offs, 0);
}

Test(going_down, an_order_in_a_stored_state_is_not_followed)
{
	make(NULL);
	site_shutdown(w, false);
	current = false;
	look_after_s(0);
	look_after_s(3600);
	cr_assert(!power_offs && !*stopped);
}

Test(going_down, an_order_can_be_called_off)
{
	make(NULL);
	site_shutdown(w, false);
	look_after_s(0);
	site_startup(w);
	look_after_s(1);
	current = false;
	look_after_s(1);
	look_after_s(3600);
	cr_assert(!power_offs && !*stopped);
}

Test(going_down, a_cluster_that_makes_no_progress_is_not_waited_for_for_ever)
{
	make(NULL);
	going_down_begin(g, NODE_SHUTS_DOWN);
	look_after_s(0);
	look_after_s(1);
	look_after_s(239);
	cr_assert_str_eq(stopped, "");
	look_after_s(1);
	look_after_s(210);
	cr_assert_str_eq(stopped, "web:180 db:180 ", "web has outlived its job");
	look_after_s(210);
	cr_assert_eq(overs, 1);
}

static void advance_for_minutes(enum op_kind kind, unsigned minutes)
{
	look_after_s(0);
	look_after_s(0);
	cr_assert(running(w, kind, 0));
	while (minutes--) {
		look_after_s(60);
		going_down_advanced(g, w->c, running(w, kind, 0)->id, now_us);
	}
}

Test(going_down, a_migration_that_advances_is_waited_for_as_long_as_systemd_allows)
{
	make(NULL);
	set(w, "node_shutdown", "migrate");
	going_down_begin(g, NODE_REBOOTS);
	advance_for_minutes(OP_VM_MIGRATE, 19);
	cr_assert_str_eq(stopped, "");
	look_after_s(60);
	cr_assert_str_eq(stopped, "web:180 ");
}

Test(going_down, a_migration_that_stops_advancing_is_a_stall)
{
	make(NULL);
	set(w, "node_shutdown", "migrate");
	going_down_begin(g, NODE_REBOOTS);
	advance_for_minutes(OP_VM_MIGRATE, 10);
	look_after_s(239);
	cr_assert_str_eq(stopped, "");
	look_after_s(1);
	cr_assert_str_eq(stopped, "web:180 ");
}

Test(going_down, progress_does_not_prolong_the_shutdown_of_a_site)
{
	make(NULL);
	site_shutdown(w, false);
	advance_for_minutes(OP_VM_STOP, 4);
	cr_assert_str_eq(stopped, "web:180 ");
}

Test(going_down, a_host_that_is_apart_keeps_its_lease_while_its_guests_may_stop)
{
	w = site_world(3, 3, 3);
	make(NULL);
	has_db = has_web = false;
	set(w, "stop_timeout_s", "300");
	w->heard = "3";
	view(w, "12", "", false);
	site_shutdown(w, false);
	for (unsigned minute = 0; minute < 10; minute++) {
		look_after_s(60);
		tick(w, 60000);
	}
	cr_assert(node_is_spared(node(w, 3)));
	cr_assert_eq(power_offs, 0);
	tick(w, 31000);
	look_after_s(31);
	cr_assert_eq(power_offs, 1);
}

Test(going_down, a_libvirt_that_does_not_answer_is_not_waited_for_for_ever)
{
	make(NULL);
	current = sees = false;
	look_after_s(0);
	going_down_begin(g, NODE_SHUTS_DOWN);
	look_after_s(10);
	cr_assert_eq(overs, 0);
	look_after_s(30);
	cr_assert(overs == 1 && !*stopped);
}

Test(going_down, a_disarmed_cluster_of_level_6_is_not_waited_for)
{
	w = world_of_level(3, 6);
	running_vm(w, "db", 1);
	disarm(w, false);
	make(NULL);
	going_down_begin(g, NODE_SHUTS_DOWN);
	look_after_s(0);
	cr_assert_not(said.now);
	cr_assert_str_eq(stopped, "db:180 ");
}

Test(going_down, a_locked_vm_ends_with_its_host_at_level_6)
{
	w = world_of_level(3, 6);
	running_vm(w, "db", 1);
	vm_lock(w, "db", "backup");
	make(NULL);
	going_down_begin(g, NODE_REBOOTS);
	look_after_s(0);
	look_after_s(1);
	cr_assert(overs == 1 && !*stopped);
	rebooted(w, 1);
	view(w, "123", "", false);
	report(w, 1, "");
	all_succeed(w);
	cr_assert(!vm(w, "db")->lock && vm(w, "db")->state == VM_RUNNING);
}

Test(going_down, an_update_program_is_waited_for_while_guests_stop)
{
	make(NULL);
	updating = true;
	site_shutdown(w, false);
	look_after_s(0);
	current = false;
	look_after_s(1);
	look_after_s(3);
	cr_assert_str_eq(stopped, "web:180 ");
	has_db = has_web = false;
	look_after_s(500);
	cr_assert_eq(power_offs, 0);
	updating = false;
	look_after_s(1);
	cr_assert_eq(power_offs, 1);
}

Test(going_down, an_update_program_is_not_waited_for_for_ever)
{
	make(NULL);
	updating = true;
	current = has_db = has_web = false;
	look_after_s(0);
	going_down_begin(g, NODE_SHUTS_DOWN);
	look_after_s(10);
	look_after_s(599);
	cr_assert_eq(overs, 0);
	look_after_s(1);
	cr_assert_eq(overs, 1);
}

static void go_down_alone_while_db_departs(void)
{
	departing = true;
	current = has_web = false;
	look_after_s(0);
	going_down_begin(g, NODE_SHUTS_DOWN);
	look_after_s(10);
}

Test(going_down, a_migration_is_cancelled_and_has_ended_before_the_stop)
{
	make(NULL);
	vm_migrate(w, "db", "host2");
	go_down_alone_while_db_departs();
	cr_assert(cancels && !*stopped);
	departing = false;
	look_after_s(1);
	cr_assert_str_eq(stopped, "db:180 ");
}

Test(going_down, a_save_gets_the_stop_timeout_and_then_the_guest_gets_its_own)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmSave save = HV__VM_SAVE__INIT;

	make(NULL);
	save.name = "db";
	cmd.body_case = HV__COMMAND__BODY_VM_SAVE;
	cmd.vm_save = &save;
	command(w, &cmd);
	cr_assert_eq(vm_op(w, "db")->kind, OP_VM_SAVE);
	go_down_alone_while_db_departs();
	look_after_s(179);
	cr_assert_eq(cancels, 0);
	look_after_s(1);
	cr_assert(cancels && !*stopped);
	departing = false;
	look_after_s(1);
	look_after_s(180);
	cr_assert_str_eq(stopped, "db:180 ");
	cr_assert_eq(overs, 0);
}

Test(going_down, a_migration_that_does_not_end_is_not_waited_for_for_ever)
{
	make(NULL);
	vm_migrate(w, "db", "host2");
	go_down_alone_while_db_departs();
	look_after_s(210);
	cr_assert_str_eq(stopped, "db:180 ");
	look_after_s(210);
	cr_assert_eq(overs, 1);
}

/* ---- what the cluster hears of a guest that the host has stopped by itself */

static Hv__Cause reported;

static uint64_t note_cause(void *user, const Hv__Event *ev)
{
	if (ev->body_case == HV__EVENT__BODY_VM_OBSERVED)
		reported = ev->vm_observed->domain->cause;
	return 1;
}

static void db_is(struct intake *in, Hv__Observed observed, Hv__Cause cause)
{
	Hv__DomainSeen seen = HV__DOMAIN_SEEN__INIT;

	seen.uuid = (char *)uuid_of("db");
	seen.observed = observed;
	seen.cause = cause;
	intake_domain(in, &seen);
	intake_reconcile(in, w->c, now_us);
}

Test(going_down, a_guest_that_was_told_to_stop_does_not_stay_off)
{
	static const struct intake_ops ops = {.propose = note_cause, .pending = pending};
	const Hv__Cause own_wish = HV__CAUSE__CAUSE_GUEST_SHUTDOWN;
	struct intake *in = intake_new("boot", &ops, NULL);
	Hv__HvInventory inventory = HV__HV_INVENTORY__INIT;

	w = world_new(1);
	running_vm(w, "db", 1);
	vm_set(w, "db", "guest_shutdown", "stay-off");
	intake_set_self(in, 1, w->incarnation[1]);
	inventory.complete = true;
	intake_inventory(in, &inventory);
	db_is(in, RUNNING, HV__CAUSE__CAUSE_NONE);
	intake_stopping(in, uuid_of("db"));
	db_is(in, ABSENT, own_wish);
	observed(w, 1, "db", ABSENT, reported);
	assert_vm(w, "db", VM_STARTING, 1);
	cr_assert_eq(intake_cause(in, uuid_of("db"), own_wish), HV__CAUSE__CAUSE_DESTROYED,
		     "a probe reads the cause in libvirt's log");

	all_succeed(w);
	db_is(in, RUNNING, HV__CAUSE__CAUSE_NONE);
	db_is(in, ABSENT, own_wish);
	observed(w, 1, "db", ABSENT, reported);
	assert_vm(w, "db", VM_STOPPED, 0);
	intake_free(in);
}
