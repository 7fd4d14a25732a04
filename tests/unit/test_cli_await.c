/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cli_await() and pause_within(), mostly through `roll status --wait` and a server of our own. */
#include "base/clock.h"
#include "cli/await.h"
#include "cli/pause.h"
#include "cli/members/setting_up.h"
#include "tests/unit/cli_check.h"

#include <string.h>

#define FOLLOW "hvcluster roll status --wait"

TestSuite(cli_await, .timeout = 60);

/*
 * A letter for each request; the last one repeats. a, b: steps of the roll. E: its end. S: its end
 * in a stale answer. D: clusterd dies. R: a refusal. W: a wrong body. G: garbage.
 */
static const char *script;

static enum server_act plays(const Hv__ControlRequest *request, unsigned n,
			     Hv__ControlResponse *ret)
{
	static Hv__RollResponse roll = HV__ROLL_RESPONSE__INIT;
	char letter = script[(n < strlen(script) ? n : strlen(script)) - 1];

	if (letter == 'D' || letter == 'G')
		return letter == 'D' ? SERVER_DIE : SERVER_GARBLE;
	if (letter == 'W')
		return accept_op(ret, 0);
	if (letter == 'R') {
		ret->rc = HV_NOT_PERMITTED;
		ret->text = S("not for you");
		return SERVER_ANSWER;
	}
	roll.op = 7;
	roll.state = S(letter == 'E' || letter == 'S' ? "done" : "running");
	roll.text = S(letter == 'a' ? "draining" : "rebooting");
	ret->stale = letter == 'S';
	ret->body_case = HV__CONTROL_RESPONSE__BODY_ROLL;
	ret->roll = &roll;
	return SERVER_ANSWER;
}

static struct run *follows(const char *letters, const char *line, enum hv_rc rc)
{
	script = letters;
	return runs(plays, line, hv_rc_exit_status(rc));
}

Test(cli_await, each_step_is_told_once_and_never_in_json)
{
	const char *steps = "[1/0] draining\n[1/0] rebooting\nRoll ";
	const struct run *r = follows("aaabbE", FOLLOW, HV_OK);

	cr_assert_eq(strncmp(r->out, steps, strlen(steps)), 0, "%s", r->out);
	r = follows("abE", FOLLOW " --json", HV_OK);
	json_decref(json(r));
	cr_assert_str_empty(r->err);
}

Test(cli_await, timeout_ends_it_with_the_callers_sentence)
{
	const struct run *r = follows("a", FOLLOW " --timeout 1", HV_TIMEOUT);

	cr_assert_str_eq(r->err,
			 "hvcluster: the rolling update has not ended after 1 s, and goes on\n"
			 "  try: " FOLLOW "\n");
	cr_assert_geq(r->took_ms, 990);
	cr_assert_leq(r->requests, 7, "it pauses between its looks");
}

Test(cli_await, it_outlives_a_restart_and_believes_no_stale_answer)
{
	const struct run *r = follows("aDSbE", FOLLOW, HV_OK);

	cr_assert_str_eq(r->err, "note: clusterd does not answer; waiting for it to come back\n");
	cr_assert_eq(r->requests, 5);
}

Test(cli_await, a_timeout_without_an_answer_names_the_cause)
{
	must_have(follows("S", FOLLOW " --timeout 1", HV_TIMEOUT)->err,
		  "cannot be followed any more: this host has lost touch with the cluster\n");
}

Test(cli_await, a_bad_answer_ends_it_and_is_reported_once)
{
	cr_assert_str_eq(follows("aR", FOLLOW, HV_NOT_PERMITTED)->err,
			 "hvcluster: not for you\n  try: the same command as root\n");
	must_lack(follows("aW", FOLLOW, HV_PROTOCOL)->err, "the rolling update");
	must_have(follows("aG", FOLLOW, HV_PROTOCOL)->err, "cannot be followed any more");
}

static int counts_late_looks(const char *service, FILE *out)
{
	struct cli cli = {.service = service, .out.file = out, .err.file = out};
	_cleanup_await_ struct await a = {
	    .cli = &cli, .began_ms = 1, .limit_ms = 1, .takes_refusals = true};
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	int looks = 0;

	while (cli_await(&a, &request))
		looks++;
	client_done(&cli.client);
	return a.rc == HV_TIMEOUT && a.answer ? looks : 0;
}

Test(cli_await, it_looks_once_even_if_the_time_is_over_and_keeps_that_answer)
{
	const struct run *r;

	script = "R";
	r = run_in_child(&(struct server){.answer = plays}, counts_late_looks);
	cr_assert_eq(r->status, 1);
	cr_assert_str_empty(r->out);
}

static enum server_act holds_back(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	if (n == 1)
		return accept_op(ret, 4096);
	cr_assert_eq(request->op->wait_ms, n == 2 ? 0 : 1000);
	return give_op(ret, n, 4, HV_OK, "");
}

Test(cli_await, for_an_operation_clusterd_does_the_pausing)
{
	cr_assert_eq(runs(holds_back, "hvcluster host drain host2 --wait", 0)->requests, 4);
}

/* Is away, is not active yet, takes part, and then ends the join. */
static enum server_act joins(const Hv__ControlRequest *request, unsigned n,
			     Hv__ControlResponse *ret)
{
	static Hv__StatusResponse status = HV__STATUS_RESPONSE__INIT;
	static Hv__RingResponse ring = HV__RING_RESPONSE__INIT;
	static Hv__NodeInfo self = HV__NODE_INFO__INIT, *nodes[] = {&self};

	cr_assert_eq(request->body_case == HV__CONTROL_REQUEST__BODY_RING, n > 3);
	if (n > 3) {
		ring.phase = S(n == 4 ? "voting" : "");
		ret->body_case = HV__CONTROL_RESPONSE__BODY_RING;
		ret->ring = &ring;
		return SERVER_ANSWER;
	}
	self.self = self.hypervisor_ok = true;
	self.votes = 1;
	self.state = S("online");
	status.nodes = nodes;
	status.n_nodes = 1;
	status.active = n == 3;
	ret->stale = !status.active;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_STATUS;
	ret->status = &status;
	return n == 1 ? SERVER_DIE : SERVER_ANSWER;
}

static int awaits_setup(const char *service, FILE *out)
{
	struct cli cli = {.service = service, .out.file = out, .err.file = out};
	enum hv_rc rc = setup_await(&cli);

	client_done(&cli.client);
	return hv_rc_exit_status(rc);
}

Test(cli_await, a_clusterd_that_starts_is_awaited_without_a_note)
{
	const struct server server = {.answer = joins, .back_ms = 300};
	const struct run *r = run_in_child(&server, awaits_setup);

	cr_assert_eq(r->status, 0);
	cr_assert_str_empty(r->out);
	cr_assert_eq(r->requests, 5);
}

Test(cli_await, a_pause_ends_at_the_deadline)
{
	const uint64_t deadline_ms = mono_ms() + 50;

	cr_assert_eq(pause_length(100, 0), 100);
	cr_assert_eq(pause_length(100, deadline_ms + 600000), 100);
	cr_assert(pause_within(1, 0));
	pause_within(600000, deadline_ms);
	cr_assert_geq(mono_ms(), deadline_ms);
	cr_assert_not(pause_within(600000, deadline_ms));
}
