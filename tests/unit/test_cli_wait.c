/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands that change something, and waiting for what follows, against a server of our own. */
#include "base/frame_io.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "tests/unit/cli_check.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

TestSuite(cli_wait, .timeout = 30);

/* ---------------------------------------------------------------- commands and --wait */

static enum server_act drains(const Hv__ControlRequest *request, unsigned n,
			      Hv__ControlResponse *ret)
{
	if (n == 1) {
		cr_assert_eq(request->command->body_case, HV__COMMAND__BODY_NODE_DRAIN);
		cr_assert_str_eq(request->command->node_drain->node, "host2");
		return accept_op(ret, 4096);
	}
	cr_assert_eq(request->body_case, HV__CONTROL_REQUEST__BODY_OP);
	cr_assert_eq(request->op->id, 4096);
	return give_op(ret, n < 5 ? (n - 2) * 4 : 10, 10, HV_OK, "");
}

Test(cli_wait, a_command_without_wait_says_how_to_follow_it)
{
	struct run *r = runs(drains, "hvcluster host drain host2", 0);

	cr_assert_str_eq(r->out, "host host2: will be drained (operation 4096)\n"
				 "  follow it: hvcluster op show 4096 --wait\n");
}

Test(cli_wait, wait_shows_each_step_and_what_holds_it)
{
	struct run *r = runs(drains, "hvcluster host drain host2 --wait", 0);

	must_have(r->out, "host host2: 0 of 10, held by vm db1: no host can hold it\n"
			  "host host2: 4 of 10, held by vm db1: no host can hold it\n"
			  "host host2: 8 of 10, held by vm db1: no host can hold it\n"
			  "host host2: drained, 10 of 10, in ");
	cr_assert_eq(r->connections, 1);
}

Test(cli_wait, wait_as_json_is_one_document)
{
	json_t *s = json(runs(drains, "hvcluster host drain host2 --wait --json", 0));

	cr_assert_eq(json_integer_value(json_object_get(s, "op")), 4096);
	cr_assert_eq(json_integer_value(json_object_get(s, "index")), 17);
	cr_assert_eq(json_integer_value(json_object_get(json_object_get(s, "operation"), "done")),
		     10);
	json_decref(s);
	s = json(runs(drains, "hvcluster host drain host2 --json", 0));
	cr_assert_eq(json_integer_value(json_object_get(s, "index")), 17);
	cr_assert(json_is_null(json_object_get(s, "operation")));
	json_decref(s);
}

static const char *boot_after_fence;

/* The fence is called off, because the host is back: at first joining, then online. */
static enum server_act comes_back_early(const Hv__ControlRequest *request, unsigned n,
					Hv__ControlResponse *ret)
{
	static Hv__NodeShowResponse show = HV__NODE_SHOW_RESPONSE__INIT;
	static Hv__NodeInfo host = HV__NODE_INFO__INIT;

	if (request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND)
		return accept_op(ret, 4096);
	if (request->body_case == HV__CONTROL_REQUEST__BODY_OP)
		return give_op(ret, 1, 1, HV_CANCELLED, "");
	host.state = S(n == 2 ? "fencing" : n == 4 ? "joining" : "online");
	host.boot_id = S(n <= 4 ? "first" : boot_after_fence);
	show.node = &host;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_NODE_SHOW;
	ret->node_show = &show;
	return SERVER_ANSWER;
}

Test(cli_wait, a_host_that_is_back_early_counts_as_fenced_only_in_another_boot)
{
	const char *line = "hvcluster fence host host2 --yes --wait";

	boot_after_fence = "second";
	must_have(runs(comes_back_early, line, 0)->out, "host host2: fenced: it was reset");
	boot_after_fence = "first";
	must_have(runs(comes_back_early, line, hv_rc_exit_status(HV_CANCELLED))->err, "not fenced");
}

static enum server_act drains_never(const Hv__ControlRequest *request, unsigned n,
				    Hv__ControlResponse *ret)
{
	return n == 1 ? accept_op(ret, 4096) : give_op(ret, 1, 10, HV_OK, "");
}

Test(cli_wait, wait_ends_at_its_timeout_and_says_what_holds_the_operation)
{
	struct run *r = runs(drains_never, "hvcluster host drain host2 --wait --timeout 1", 6);

	must_have(r->err,
		  "hvcluster: host host2: not drained after 1 s (1 of 10); the operation goes on\n"
		  "  held by vm db1: no host can hold it\n"
		  "  try: hvcluster op show 4096 --wait\n");
}

static enum server_act interrupts(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	if (n == 2)
		server_interrupt();
	return drains_never(request, n, ret);
}

Test(cli_wait, an_interrupt_leaves_a_document_that_names_the_operation)
{
	struct run *r = runs(interrupts, "hvcluster host drain host2 --wait --json", 128 + SIGINT);
	json_t *s = json(r), *error = json_object_get(s, "error");

	cr_assert_eq(json_integer_value(json_object_get(error, "status")), 128 + SIGINT);
	must_have(json_string_value(json_object_get(error, "hint")), "op show 4096");
	json_decref(s);
}

/* A start first asks for the paired sites. */
static bool refuses_sites(const Hv__ControlRequest *request, Hv__ControlResponse *ret)
{
	if (request->body_case != HV__CONTROL_REQUEST__BODY_SITE_LIST)
		return false;
	ret->rc = HV_REFUSED;
	return true;
}

static enum server_act fails(const Hv__ControlRequest *request, unsigned n,
			     Hv__ControlResponse *ret)
{
	if (refuses_sites(request, ret))
		return SERVER_ANSWER;
	return n == 2 ? accept_op(ret, 4096)
		      : give_op(ret, 0, 0, HV_NO_CAPACITY,
				"no host can hold it: it needs 4 TiB of memory");
}

Test(cli_wait, an_operation_that_fails_gives_its_cause_and_its_exit_status)
{
	struct run *r = runs(fails, "hvcluster vm start huge --wait", 9);
	json_t *s;

	must_have(r->err,
		  "hvcluster: vm huge: not started: no host can hold it: it needs 4 TiB of memory\n"
		  "  try: hvcluster vm explain huge\n");
	s = json(runs(fails, "hvcluster vm start huge --wait --json", 9));
	cr_assert_str_eq(text_at(json_object_get(s, "error"), "code"), "NO_CAPACITY");
	json_decref(s);
}

static enum server_act dies_twice(const Hv__ControlRequest *request, unsigned n,
				  Hv__ControlResponse *ret)
{
	if (n == 1)
		return accept_op(ret, 4096);
	if (n == 2 || n == 4)
		return SERVER_DIE;
	if (n == 5) { /* back, but not yet a member again */
		ret->rc = HV_NOT_FOUND;
		ret->stale = true;
		return SERVER_ANSWER;
	}
	return give_op(ret, n < 7 ? 1 : 10, 10, HV_OK, "");
}

Test(cli_wait, wait_goes_on_when_clusterd_comes_back)
{
	struct run *r = runs(dies_twice, "hvcluster host drain host2 --wait", 0);

	must_have(r->err, "note: clusterd does not answer; waiting for it to come back");
	must_have(r->out, "host host2: drained, 10 of 10");
	cr_assert_eq(r->connections, 3);
}

static enum server_act dies_at_once(const Hv__ControlRequest *request, unsigned n,
				    Hv__ControlResponse *ret)
{
	return refuses_sites(request, ret) ? SERVER_ANSWER : SERVER_DIE;
}

Test(cli_wait, a_command_whose_answer_was_lost_may_have_been_accepted)
{
	struct run *r = runs(dies_at_once, "hvcluster vm start web1 --wait", 5);

	must_have(
	    r->err,
	    "the request may or may not have been accepted\n  try: hvcluster vm explain web1\n");
	cr_assert_eq(r->requests, 2, "a command is not sent twice");
	r = runs(dies_at_once, "hvcluster status", 5);
	must_have(r->err, "clusterd ended before it answered\n  try: the same command again\n");
}

/* The archived records of an operation that the state lacks: on host1, which is asked, and host2. */
enum archive { LACKS_IT, HAS_IT, IS_AWAY };
static enum archive archives[2];

static void reply_from(int fd, size_t host)
{
	_cleanup_message_ Hv__ActionLines *found = MESSAGE_NEW(action_lines);
	_cleanup_message_ Hv__QueryReply *reply = MESSAGE_NEW(query_reply);
	Hv__OpInfo op = HV__OP_INFO__INIT;

	op.id = 4096;
	op.ended = true;
	op.rc = HV_NO_CAPACITY;
	op.text = S("no host had room");
	if (archives[host] == HAS_IT) {
		MESSAGE_APPEND(found, ops, MESSAGE_NEW(ended_op));
		found->ops[0]->info = message_pack(&op.base);
	}
	reply->node = hv_xasprintf("host%zu", host + 1);
	reply->rc = archives[host] == IS_AWAY ? HV_NODE_LOST : HV_OK;
	reply->body = message_pack(&found->base);
	cr_assert(frame_send(fd, &reply->base, 1000));
}

static enum server_act forgotten(const Hv__ControlRequest *request, unsigned n,
				 Hv__ControlResponse *ret)
{
	static char *nodes[] = {S("host1"), S("host2")};
	static Hv__QueryResponse body = HV__QUERY_RESPONSE__INIT;
	int ends[2];

	if (request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND)
		return accept_op(ret, 4096);
	if (request->body_case != HV__CONTROL_REQUEST__BODY_QUERY) {
		ret->rc = HV_NOT_FOUND;
		return SERVER_ANSWER;
	}
	cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	body.nodes = nodes;
	body.n_nodes = request->query->all ? 2 : 1;
	for (size_t i = 0; i < body.n_nodes; i++)
		reply_from(ends[1], i);
	close(ends[1]);
	server_attach(ends[0]);
	ret->body_case = HV__CONTROL_RESPONSE__BODY_QUERY;
	ret->query = &body;
	return SERVER_ANSWER;
}

Test(cli_wait, an_operation_that_has_left_the_state_is_taken_from_any_archive)
{
	int failed = hv_rc_exit_status(HV_NO_CAPACITY);

	archives[1] = HAS_IT;
	must_have(runs(forgotten, "hvcluster vm start web1 --wait", failed)->err, "had room");
	must_have(runs(forgotten, "hvcluster op show 4096 --json", 0)->out, "had room");
	archives[0] = HAS_IT;
	archives[1] = IS_AWAY;
	must_have(runs(forgotten, "hvcluster op show 4096 --wait", failed)->err, "had room");
}

Test(cli_wait, an_operation_is_not_found_only_if_every_archive_lacks_it)
{
	int later = hv_rc_exit_status(HV_TRY_AGAIN);

	must_have(runs(forgotten, "hvcluster vm start web1 --wait", 3)->err, "no operation 4096");
	must_have(runs(forgotten, "hvcluster op show 4096", 3)->err, "no operation 4096");
	archives[1] = IS_AWAY;
	must_have(runs(forgotten, "hvcluster op show 4096 --json", later)->out, "TRY_AGAIN");
	must_have(runs(forgotten, "hvcluster op show 4096 --wait", later)->err, "archive of host2");
}

static enum server_act adds(const Hv__ControlRequest *request, unsigned n, Hv__ControlResponse *ret)
{
	const Hv__VmAdd *add = request->command->vm_add;

	cr_assert_eq(request->command->body_case, HV__COMMAND__BODY_VM_ADD);
	cr_assert_str_eq(add->xml, "<domain/>");
	cr_assert_str_eq(add->name, "web1");
	cr_assert_eq(add->priority, -3);
	cr_assert_eq(add->stop_timeout_s, 30);
	cr_assert(!add->started);
	accept_op(ret, 0);
	ret->command->object = S("web1");
	return SERVER_ANSWER;
}

Test(cli_wait, vm_add_sends_the_file_and_what_the_options_say)
{
	struct server server = {.answer = adds, .in = "<domain/>"};
	struct run *r = cli_run(
	    &server,
	    "hvcluster vm add - --name web1 --priority -3 --stopped --stop-timeout 30 --wait");

	cr_assert_eq(r->status, 0, "%s", r->err);
	cr_assert_str_eq(r->out, "vm web1: added\n");
}

static enum server_act no_xml(const Hv__ControlRequest *request, unsigned n,
			      Hv__ControlResponse *ret)
{
	ret->rc = HV_BAD_XML;
	ret->text = S("line 3: Opening and ending tag mismatch");
	return SERVER_ANSWER;
}

Test(cli_wait, a_refusal_is_told_in_the_daemons_words)
{
	struct server server = {.answer = no_xml, .in = "<domain>"};
	struct run *r = cli_run(&server, "hvcluster vm add -");

	cr_assert_eq(r->status, 7);
	cr_assert_str_eq(
	    r->err,
	    "hvcluster: line 3: Opening and ending tag mismatch\n  try: hvcluster help vm add\n");
	cr_assert_str_empty(r->out);
}

static enum server_act knows_no_query(const Hv__ControlRequest *request, unsigned n,
				      Hv__ControlResponse *ret)
{
	static Hv__VmShowResponse shown = HV__VM_SHOW_RESPONSE__INIT;
	static Hv__CommandResponse done = HV__COMMAND_RESPONSE__INIT;
	static Hv__VmInfo item = HV__VM_INFO__INIT;

	if (request->body_case == HV__CONTROL_REQUEST__BODY_QUERY) {
		ret->rc = HV_PROTOCOL;
	} else if (request->body_case == HV__CONTROL_REQUEST__BODY_VM_SHOW) {
		shown.vm = &item;
		shown.xml = (char *)"<domain/>";
		ret->body_case = HV__CONTROL_RESPONSE__BODY_VM_SHOW;
		ret->vm_show = &shown;
	} else {
		ret->body_case = HV__CONTROL_RESPONSE__BODY_COMMAND;
		ret->command = &done;
	}
	return SERVER_ANSWER;
}

Test(cli_wait, a_clusterd_of_the_former_release_removes_a_vm)
{
	struct run *r =
	    cli_run(&(struct server){.answer = knows_no_query}, "hvcluster vm remove web1");

	cr_assert_eq(r->status, 0, "%s", r->err);
	must_have(r->out, "removed");
	must_have(r->err, "<domain/>");
}
