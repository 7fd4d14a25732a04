/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd's part in a roll: when the update program is started, and who sees its output. */
#include "base/file.h"
#include "clusterd/host_control.h"
#include "clusterd/maintenance/roll_step.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/state/roll.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static void answer(struct world *w, enum op_kind kind, enum hv_rc rc, const char *output)
{
	const struct operation *o = running(w, kind, 0);
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;

	r.op = o->id;
	r.attempt = o->attempt;
	r.node = o->node;
	r.rc = rc;
	r.output = (char *)output;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, o->node);
}

/* host1 is drained, and is to run its update program. */
static struct world *world_updating(unsigned hosts)
{
	struct world *w = world_new(hosts);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Roll roll = HV__ROLL__INIT;

	cmd.body_case = HV__COMMAND__BODY_ROLL;
	cmd.roll = &roll;
	command(w, &cmd);
	while (running(w, OP_ROLL_CHECK, 0))
		answer(w, OP_ROLL_CHECK, HV_OK, "");
	cr_assert(running(w, OP_ROLL_UPDATE, 0));
	return w;
}

/* ---- the output */

static bool roll_shows(struct view v, enum role role, const char *text)
{
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	Hv__RollRequest request = HV__ROLL_REQUEST__INIT;

	v.role = role;
	cr_assert_eq(view_roll(&v, &request, r), HV_OK);
	return strcmp(r->roll->hosts[0]->output, text) == 0;
}

static bool op_shows(struct view v, enum role role, const char *text)
{
	_cleanup_message_ Hv__OpInfo *info = NULL;

	v.role = role;
	info = view_op_info(&v, cluster_op(v.c, cluster_roll(v.c)->step_op));
	return strcmp(info->text, text) == 0;
}

Test(roll_step, only_root_sees_the_output_of_an_update_program)
{
	static struct progress progress;
	const char *line = "Get:1 https://repo.example/subscription-key/debian";
	struct world *w = world_updating(2);
	struct view v = {.c = w->c, .progress = &progress};
	const hv_op_id step_op = cluster_roll(w->c)->step_op;

	progress_set(&progress, &(Hv__Gossip){.op = step_op, .text = (char *)line});
	cr_expect(roll_shows(v, ADMIN, line) && op_shows(v, ADMIN, line));
	cr_expect(roll_shows(v, OPERATOR, ""));
	cr_expect(op_shows(v, OPERATOR, ""));

	answer(w, OP_ROLL_UPDATE, HV_FAILED, line);
	v.c = w->c;
	cr_expect(roll_shows(v, ADMIN, line));
	cr_expect(roll_shows(v, OPERATOR, ""));
	world_free(w);
}

/* ---- the start */

struct host {
	qb_loop_t *loop;
	size_t may_lose;
	char verb[16];
};

static void on_wake(void *user)
{
	qb_loop_stop(((struct host *)user)->loop);
}

static void on_progress(void *user, hv_op_id op, const char *text)
{
	struct host *h = user;

	snprintf(h->verb, sizeof(h->verb), "%s", text);
}

static bool keeps_quorum(void *user, const hv_node_id *without, size_t count)
{
	return count <= ((struct host *)user)->may_lose;
}

/* Lets the current host call a host-control that only prints its verb, as the output of a running program. */
static void call_once(struct host *h, const struct world *w)
{
	static const struct roll_step_ops ops = {
	    .wake = on_wake, .progress = on_progress, .keeps_quorum = keeps_quorum};
	char folder[] = "/tmp/test_roll_step.XXXXXX";
	_cleanup_free_ char *program = hv_xasprintf("%s/host-control", mkdtemp(folder));
	const char *script = "#!/bin/sh\necho; echo \"$1\"; exit 11\n";
	struct roll_step *s;

	cr_assert(
	    file_replace(program, script, strlen(script), &(struct file_options){.mode = 0700}));
	host_control_locate(program);
	h->loop = qb_loop_create();
	s = roll_step_new(h->loop, roll_current(cluster_roll(w->c))->node, "boot", NULL, &ops, h);
	roll_step_look(s, w->c, cluster_now_us(w->c));
	qb_loop_run(h->loop);
	roll_step_free(s);
	qb_loop_destroy(h->loop);
	cr_assert(unlink(program) == 0 && rmdir(folder) == 0);
}

Test(roll_step, no_update_begins_when_the_witness_was_lost_during_the_drain)
{
	struct world *w = world_updating(2);
	struct host h = {.may_lose = 0};

	call_once(&h, w);
	cr_expect_str_eq(h.verb, "look");
	h.may_lose = 1;
	call_once(&h, w);
	cr_expect_str_eq(h.verb, "update");
	world_free(w);
}

Test(roll_step, a_skipped_host_whose_update_hangs_has_no_vote)
{
	struct world *w = world_updating(3);
	struct host h = {.may_lose = 1};
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__RollContinue more = HV__ROLL_CONTINUE__INIT;

	answer(w, OP_ROLL_UPDATE, HV_TIMEOUT, "");
	more.skip = true;
	cmd.body_case = HV__COMMAND__BODY_ROLL_CONTINUE;
	cmd.roll_continue = &more;
	command(w, &cmd);
	while (running(w, OP_ROLL_CHECK, 0))
		answer(w, OP_ROLL_CHECK, HV_OK, "");
	call_once(&h, w);
	cr_expect_str_eq(h.verb, "look");
	h.may_lose = 2;
	call_once(&h, w);
	cr_expect_str_eq(h.verb, "update");
	h.may_lose = 1;
	node_resume(w, "host1");
	call_once(&h, w);
	cr_expect_str_eq(h.verb, "update");
	world_free(w);
}

Test(roll_step, the_lock_tells_whether_the_update_program_runs)
{
	char lock[] = "/tmp/hvtest-lock-XXXXXX";
	int fd = mkstemp(lock);

	cr_expect_not(host_control_updates(lock));
	cr_expect_eq(flock(fd, LOCK_EX | LOCK_NB), 0);
	cr_expect(host_control_updates(lock));
	close(fd);
	unlink(lock);
	cr_expect_not(host_control_updates(lock));
}
