/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which events raise alerts, which host sends them, and what follows from a call's result. */
#include "tests/unit/roll_world.h"

#include "resource/controller/alerts/alert_delivery.h"
#include "proto/change.pb-c.h"

#include <criterion/criterion.h>
#include <stdio.h>

/* The first `count` of mail and webhook. */
static void install(struct world *w, hv_node_id id, size_t count)
{
	char *names[] = {(char *)"mail", (char *)"webhook"};
	Hv__Event ev = HV__EVENT__INIT;
	Hv__AlertPrograms programs = HV__ALERT_PROGRAMS__INIT;

	programs.names = names;
	programs.n_names = count;
	ev.body_case = HV__EVENT__BODY_ALERT_PROGRAMS;
	ev.alert_programs = &programs;
	step(w, &ev, id);
}

static struct world *world_with_programs(unsigned nodes)
{
	struct world *w = world_with_web1(nodes, 1);

	for (hv_node_id id = 1; id <= nodes; id++)
		install(w, id, 2);
	return w;
}

static const struct alert_program *mail(const struct world *w)
{
	return cluster_alert_program(w->c, "mail");
}

/* The result is applied twice, as the log may do. */
static void called(struct world *w, const char *program, const char *problem)
{
	const struct alert_program *p = cluster_alert_program(w->c, program);
	hv_node_id sender = p->sender;
	Hv__Event ev = HV__EVENT__INIT;
	Hv__AlertResult res = HV__ALERT_RESULT__INIT;

	res.program = (char *)program;
	res.id = p->done_id + 1;
	res.index = cluster_alert(w->c, res.id)->index;
	res.tries = p->tries;
	res.problem = (char *)problem;
	ev.body_case = HV__EVENT__BODY_ALERT_RESULT;
	ev.alert_result = &res;
	step(w, &ev, sender);
	step(w, &ev, sender);
}

/* Delivers all that waits for mail. */
static void assert_mails(struct world *w, const char *expected)
{
	char text[1024] = "", *at = text;
	const struct alert *a;

	while ((a = cluster_alert(w->c, mail(w)->done_id + 1))) {
		at += sprintf(at, "%s %s (%s); ", a->object, a->to, a->node);
		called(w, "mail", "");
	}
	cr_assert_str_eq(text, expected, "%s", text);
}

Test(alerts, a_failover_of_the_sender_is_told_by_the_next_host)
{
	struct world *w = world_with_programs(3);

	alert_test(w);
	cr_assert_eq(mail(w)->sender, 1);
	view(w, "23", "", false);
	cr_assert_eq(mail(w)->sender, 2);
	fence_result(w, 1, HV_OK);
	all_succeed(w);
	rebooted(w, 1);
	view(w, "123", "", false);
	report(w, 1, "");

	cr_assert_eq(mail(w)->sender, 2, "a host that returns does not interrupt a call");
	assert_mails(w, "test sent (); node host1 lost (host1); vm web1 down (host1); node host1 "
			"offline (host1); vm web1 up (host2); node host1 online (host1); ");
	world_free(w);
}

Test(alerts, planned_work_raises_none_and_a_crash_two)
{
	struct world *w = world_with_programs(2);

	node_drain(w, "host1");
	all_succeed(w);
	vm_stop(w, "web1", false);
	all_succeed(w);
	vm_start(w, "web1", "host2");
	all_succeed(w);
	assert_mails(w, "");

	observed(w, 2, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	all_succeed(w);
	assert_mails(w, "vm web1 down (host2); vm web1 up (host2); ");
	world_free(w);
}

Test(alerts, fencing_that_keeps_failing_is_told_once_and_behind_a_barrier)
{
	struct world *w = world_with_programs(2);

	view(w, "1", "", true);
	for (int i = 0; i < 5; i++) {
		while (!running(w, OP_FENCE, 0))
			tick_due(w);
		fence_result(w, 2, HV_FAILED);
	}
	cr_assert(cluster_barrier(w->c));
	assert_mails(w, "node host2 lost (host2); node host2 lost (host2); ");
	cr_assert(strstr(cluster_alert(w->c, 2)->cause, "fencing of host host2 failed"));
	world_free(w);
}

Test(alerts, a_failed_call_is_tried_on_each_host_in_turn_then_dropped)
{
	struct world *w = world_with_programs(3);

	alert_test(w);
	for (unsigned i = 0; i < ALERT_TRIES; i++) {
		cr_assert_eq(mail(w)->sender, i % 3 + 1);
		cr_assert_eq(mail(w)->retry_us > w->now_us, i > 0);
		called(w, "mail", "exit status 1");
	}
	cr_assert(mail(w)->dropped == 1 && mail(w)->errors == ALERT_TRIES && !mail(w)->delivered);
	cr_assert_str_eq(mail(w)->problem, "on host3: exit status 1");

	alert_test(w);
	assert_mails(w, "test sent (); ");
	cr_assert_null(mail(w)->problem);
	world_free(w);
}

Test(alerts, the_queue_is_bounded_and_counts_what_it_drops)
{
	struct world *w = world_with_programs(1);

	w->twin = false;
	for (unsigned i = 0; i < HV_MAX_ALERTS + 5; i++)
		alert_test(w);
	cr_assert(w->c->alert_queue.count == HV_MAX_ALERTS && mail(w)->dropped == 5);
	w->twin = true;
	called(w, "mail", "");
	cr_assert_eq(mail(w)->done_id, 6);

	install(w, 1, 0);
	cr_assert(!mail(w) && !w->c->alert_queue.count);
	world_free(w);
}

Test(alerts, alerts_wait_for_the_only_host_that_has_the_program)
{
	struct world *w = world_new(3);

	install(w, 3, 1);
	view(w, "12", "3", false);
	cr_assert_eq(mail(w)->sender, 0);
	view(w, "123", "", false);
	cr_assert_eq(mail(w)->sender, 3);
	assert_mails(w, "node host3 manager-down (host3); ");
	world_free(w);
}

Test(alerts, nothing_is_queued_without_programs_or_before_the_upgrade)
{
	struct world *w = world_with_web1(3, 3), *old = world_of_level(1, 2);

	view(w, "12", "", false);
	alert_test(w);
	cr_assert(w->rc == HV_NOT_FOUND && !cluster_alerts(w->c)->last_id);
	install(old, 1, 1);
	alert_test(old);
	cr_assert(old->rc != HV_OK && !mail(old));
	world_free(w);
	world_free(old);
}

/* ---- receivers */

static enum hv_rc add_receiver(struct world *w, char *name, char *severity)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__AlertAdd add = HV__ALERT_ADD__INIT;

	add.name = name;
	add.kind = "webhook";
	add.min_severity = severity;
	add.server = "chat.invalid";
	add.tls = "implicit";
	add.url = "https://chat.invalid/sesame";
	cmd.body_case = HV__COMMAND__BODY_ALERT_ADD;
	cmd.alert_add = &add;
	command(w, &cmd);
	return w->rc;
}

static void test_only(struct world *w, char *name)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__AlertTest test = HV__ALERT_TEST__INIT;

	test.name = name;
	cmd.body_case = HV__COMMAND__BODY_ALERT_TEST;
	cmd.alert_test = &test;
	command(w, &cmd);
}

Test(alerts, a_receiver_gets_its_severity_and_its_tests_from_any_host)
{
	struct world *w = world_with_web1(3, 1);

	cr_assert_eq(add_receiver(w, "mail", "error"), HV_OK);
	cr_assert_eq(add_receiver(w, "chat", "notice"), HV_OK);
	test_only(w, "chat");
	test_only(w, "mail");
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	all_succeed(w);
	cr_assert_eq(add_receiver(w, "mail", "warning"), HV_OK, "a change keeps the position");
	cr_assert_eq(mail(w)->sender, 2);
	assert_mails(w, "test sent (); node host1 lost (host1); vm web1 down (host1); ");
	cr_assert(mail(w)->delivered == 3 && !mail(w)->dropped);
	world_free(w);
}

Test(alerts, a_receiver_needs_its_gate_a_free_name_and_room)
{
	struct world *w = world_with_programs(1), *old = world_of_level(1, 17);

	cr_assert_neq(add_receiver(old, "mail", "notice"), HV_OK);
	install(old, 1, 2);
	test_only(old, "webhook");
	assert_mails(old, "test sent (); ");
	cr_assert_eq(add_receiver(w, "mail", "notice"), HV_EXISTS);
	cr_assert_eq(add_receiver(w, "chat", "info"), HV_BAD_INPUT);
	for (char name[] = "a"; *name < 'a' + HV_MAX_ALERT_PROGRAMS - 2; name[0]++)
		cr_assert_eq(add_receiver(w, name, "notice"), HV_OK);
	cr_assert_eq(add_receiver(w, "chat", "notice"), HV_LIMIT);
	world_free(w);
	world_free(old);
}

/* ---- fewer alerts */

static void roll_raises(uint32_t level, const char *expected)
{
	struct world *w = world_of_level(3, level);

	install(w, 2, 1);
	begin_with(w, (Hv__Roll){0});
	up_to_update(w, 1);
	host_says(w, OP_ROLL_UPDATE, HV_OK, "", true);
	host_says(w, OP_ROLL_REBOOT, HV_OK, "", false);
	view(w, "23", "", false);
	tick(w, 600000);
	comes_back(w, 1);
	end_of_turn(w, 1);
	whole_turn(w, 2);
	whole_turn(w, 3);
	assert_mails(w, expected);
	world_free(w);
}

Test(alerts, a_roll_raises_one)
{
	roll_raises(17, "node host1 offline (host1); node host1 online (host1); ");
	roll_raises(18, "roll done (); ");
}

static void refusal_raises(uint32_t level, uint32_t after_ms, const char *expected)
{
	struct world *w = world_of_level(1, level);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	uint8_t data[64];

	running_vm(w, "web1", 1);
	install(w, 1, 1);
	change.new_file = "/srv/new";
	task.name = "web1";
	task.kind = "change";
	task.data = (ProtobufCBinaryData){hv__vm_change__pack(&change, data), data};
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	tick(w, after_ms);
	result_of(w, running(w, OP_TASK_STEP, 0), HV_EXISTS, RUNNING, "the file exists");
	cr_assert(journal_has(w, "vm web1", "change", "not done"));
	assert_mails(w, expected);
	world_free(w);
}

Test(alerts, a_change_that_is_refused_at_once_raises_none)
{
	refusal_raises(17, 1000, "vm web1 not done (host1); ");
	refusal_raises(18, 1000, "");
	refusal_raises(18, 11000, "vm web1 not done (host1); ");
}
