/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Incidents, and failovers that wait to be acknowledged: BEFORE / EVENT / AFTER. */
#include "base/text.h"
#include "clusterd/views/view_failover_note.h"
#include "resource/controller/alerts/incident.h"
#include "resource/state/level.h"
#include "tests/unit/backup_world.h"

#define CALM_MS (INCIDENT_CALM_US / HV_US_PER_MS)

static char details[65536]; /* of the latest message of an incident */

TestSuite(incidents, .fini = free_world);

static void receiver(char *name, bool incidents, char *severity)
{
	Hv__AlertAdd add = HV__ALERT_ADD__INIT;

	add.name = name;
	add.kind = "webhook";
	add.min_severity = severity;
	add.server = "chat.invalid";
	add.tls = "implicit";
	add.incidents = incidents;
	SEND(ALERT_ADD, alert_add, add);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void with_two_vms(unsigned hosts, uint32_t level)
{
	w = world_of_level(hosts, level);
	set(w, "fence_test_interval_s", "0");
	running_vm(w, "web1", 1);
	running_vm(w, "web2", 1);
	receiver("chat", true, "notice");
	receiver("each", false, "notice");
}

/* Delivers all that waits for the receiver. */
static void assert_gets(const char *name, const char *expected)
{
	const struct alert_program *p = cluster_alert_program(w->c, name);
	_cleanup_buffer_ struct buffer got = {0};

	for (const struct alert *a; (a = cluster_alert(w->c, p->done_id + 1));) {
		Hv__AlertResult res = HV__ALERT_RESULT__INIT;
		Hv__Event ev = HV__EVENT__INIT;

		if (a->part == ALERT_INCIDENT)
			snprintf(details, sizeof(details), "%s", a->details);
		buffer_join(&got, " | ", "%s %s", a->part == ALERT_INCIDENT ? a->to : a->object,
			    a->part == ALERT_INCIDENT ? a->cause : a->to);
		res.program = (char *)name;
		res.id = a->id;
		res.index = a->index;
		ev.body_case = HV__EVENT__BODY_ALERT_RESULT;
		ev.alert_result = &res;
		step(w, &ev, p->sender);
	}
	cr_assert_str_eq(got.len ? got.data : "", expected, "%s", got.len ? got.data : "nothing");
}

static void assert_details(const char *part)
{
	cr_assert(strstr(details, part), "%s", details);
}

static void host1_fails(void)
{
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	all_succeed(w);
}

static void host1_returns(void)
{
	rebooted(w, 1);
	view(w, "123", "", false);
	report(w, 1, "");
	all_succeed(w);
}

#define BEGAN "began host1 failed; 2 VMs are down"
#define RESOLVED "resolved host1 failed; 2 VMs are running again"
#define EACH_STEP                                                                                  \
	"node host1 lost | vm web1 down | vm web2 down | node host1 offline | vm web1 up | vm "    \
	"web2 up"

Test(incidents, a_failover_of_the_sender_is_two_messages_and_others_get_each_step)
{
	with_two_vms(3, HV_LEVEL);
	cr_assert_eq(cluster_alert_program(w->c, "chat")->sender, 1);
	host1_fails();
	assert_gets("chat", BEGAN);
	assert_details("Down: web1, web2\n");
	tick_due(w);
	assert_gets("chat", RESOLVED);
	assert_details("Host host1: offline\nRunning again: web1, web2\n");
	assert_details("vm web2 up: running on host");
	assert_gets("each", EACH_STEP);
	cr_assert_eq(incident_deadline_us(w->c), 0);
	host1_returns();
	assert_gets("chat", "node host1 online");
}

Test(incidents, before_the_upgrade_there_are_none)
{
	with_two_vms(3, 18);
	host1_fails();
	tick(w, 2 * CALM_MS);
	assert_gets("chat", EACH_STEP);
	cr_assert_eq(cluster_alerts(w->c)->last_id, 6);
	cr_assert_not(cluster_failover_at(w->c, 0)->unacknowledged);
}

Test(incidents, a_host_that_is_back_soon_is_part_of_the_summary)
{
	with_two_vms(3, HV_LEVEL);
	host1_fails();
	host1_returns();
	tick(w, CALM_MS);
	assert_gets("chat", BEGAN " | resolved host1 failed and is back; 2 VMs are running again");
}

Test(incidents, other_alerts_and_a_failed_fence_do_not_wait)
{
	with_two_vms(3, HV_LEVEL);
	running_vm(w, "db1", 2);
	view(w, "23", "", false);
	observed(w, 2, "db1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	fence_result(w, 1, HV_FAILED);
	assert_gets("chat", BEGAN " | vm db1 down | node host1 lost");
	tick(w, INCIDENT_SUMMARY_US / HV_US_PER_MS);
	assert_gets("chat", "unresolved host1 failed; 2 VMs are still down");
	assert_details("Why they are down:\nweb1, web2: ");
}

Test(incidents, a_vm_without_a_place_is_named_and_so_is_its_return)
{
	with_two_vms(3, HV_LEVEL);
	rule_add(w, "pin", HV__RULE_KIND__RULE_NODES, "web2", "host1", true);
	host1_fails();
	tick(w, CALM_MS);
	assert_gets("chat", BEGAN " | unresolved host1 failed; 1 of 2 VMs is still down");
	assert_details("Still down: web2\n");
	tick(w, 86400000);
	assert_gets("chat", "");
	host1_returns();
	tick(w, CALM_MS);
	assert_gets("chat", "resolved host1 failed and is back; 1 VM is running again");
	cr_assert(!cluster_alerts(w->c)->incident.n_hosts && !vm(w, "web2")->downtime.in_incident);
}

Test(incidents, a_second_host_is_announced_and_shares_the_summary)
{
	with_two_vms(5, HV_LEVEL);
	running_vm(w, "db1", 2);
	view(w, "2345", "", false);
	fence_result(w, 1, HV_OK);
	view(w, "345", "", false);
	fence_result(w, 2, HV_OK);
	all_succeed(w);
	tick(w, CALM_MS);
	assert_gets("chat", BEGAN " | began host1 and host2 failed; 3 VMs are down | resolved "
				  "host1 and host2 failed; 3 VMs are running again");
}

Test(incidents, hosts_that_fail_together_are_one_message)
{
	with_two_vms(5, HV_LEVEL);
	view(w, "345", "", false);
	assert_gets("chat", "began host1 and host2 failed; 2 VMs are down");
}

Test(incidents, skipped_steps_are_summed_up_whatever_the_receiver_has_become)
{
	with_two_vms(3, HV_LEVEL);
	host1_fails();
	assert_gets("chat", BEGAN);
	receiver("chat", false, "error");
	receiver("late", true, "notice");
	tick(w, CALM_MS);
	assert_gets("chat", RESOLVED);
	assert_gets("late", "");
}

Test(incidents, the_last_receiver_may_go_meanwhile)
{
	Hv__AlertRemove gone = HV__ALERT_REMOVE__INIT;

	with_two_vms(3, HV_LEVEL);
	view(w, "23", "", false);
	gone.name = "chat";
	SEND(ALERT_REMOVE, alert_remove, gone);
	gone.name = "each";
	SEND(ALERT_REMOVE, alert_remove, gone);
	tick(w, INCIDENT_SUMMARY_US / HV_US_PER_MS);
	cr_assert(!cluster_alerts(w->c)->incident.n_hosts && !vm(w, "web1")->downtime.in_incident);
}

Test(incidents, a_host_with_150_vms_is_two_messages)
{
	w = world_new(3);
	w->twin = false;
	for (unsigned i = 0; i < 150; i++) {
		char name[16];

		snprintf(name, sizeof(name), "vm%03u", i);
		vm_add(w, name, 32, 0, false);
		vm_start(w, name, "host1");
		all_succeed(w);
	}
	receiver("chat", true, "notice");
	host1_fails();
	w->twin = true;
	tick(w, CALM_MS);
	assert_gets("chat", "began host1 failed; 150 VMs are down | resolved host1 failed; 150 VMs "
			    "are running again");
	assert_details("vm vm149 up");
}

/* ---- acknowledging */

static enum hv_rc acknowledge(uint64_t id)
{
	Hv__FailoverAcknowledge body = HV__FAILOVER_ACKNOWLEDGE__INIT;

	body.id = id;
	SEND(FAILOVER_ACKNOWLEDGE, failover_acknowledge, body);
	return w->rc;
}

static void assert_notes(size_t count, uint32_t earlier, const char *latest)
{
	_cleanup_message_ Hv__StatusResponse *s = MESSAGE_NEW(status_response);

	view_failover_notes(&(struct view){.c = w->c}, s);
	cr_assert_eq(s->n_unacknowledged_failovers, count);
	cr_assert_eq(s->unacknowledged_earlier, earlier);
	if (latest)
		cr_assert_str_eq(s->unacknowledged_failovers[0]->text, latest);
}

Test(incidents, a_failover_is_shown_until_it_is_acknowledged)
{
	with_two_vms(3, HV_LEVEL);
	view(w, "23", "", false);
	assert_notes(1, 0, "2 VMs wait for the host to be fenced");
	fence_result(w, 1, HV_OK);
	all_succeed(w);
	host1_returns();
	assert_notes(1, 0, "2 VMs restarted");
	cr_assert_eq(acknowledge(2), HV_NOT_FOUND);
	cr_assert(acknowledge(1) == HV_OK && !w->no_change);
	assert_notes(0, 0, NULL);
	cr_assert(acknowledge(1) == HV_OK && w->no_change);
}

Test(incidents, failovers_beyond_the_kept_ones_are_counted)
{
	w = world_with_web1(3, 1);
	for (unsigned i = 0; i < HV_MAX_FAILOVERS + 2; i++) {
		view(w, "23", "", false);
		view(w, "123", "", false);
		report(w, 1, "web1=running");
	}
	assert_notes(HV_MAX_FAILOVERS, 2, "not fenced: it came back before it was fenced");
	cr_assert_eq(acknowledge(0), HV_OK);
	assert_notes(0, 0, NULL);
}

Test(incidents, acknowledging_needs_its_gate)
{
	w = world_of_level(3, 18);
	cr_assert_neq(acknowledge(0), HV_OK);
}
