/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd's part in a roll: when the update program is started, and who sees its output. */
#include "base/file.h"
#include "clusterd/host_control.h"
#include "clusterd/maintenance/roll_step.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/state/cluster_priv.h"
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

/* ---- the end */

static void set_version(struct world *w, hv_node_id id, const char *version)
{
	struct node *n = node_get(w->c, id);

	free(n->version);
	n->version = hv_xstrdup(version);
}

static void expect_end(const struct world *w, const char *text, const char *hint)
{
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	Hv__RollRequest request = HV__ROLL_REQUEST__INIT;

	cr_assert_eq(view_roll(&(struct view){.c = w->c}, &request, r), HV_OK);
	cr_expect_str_eq(r->roll->text, text);
	cr_expect(*hint ? strstr(r->roll->hint, hint) != NULL : !*r->roll->hint, "%s",
		  r->roll->hint);
}

Test(roll_step, the_end_names_hosts_with_an_older_release_of_the_same_level)
{
	struct world *w = world_new(3);

	w->c->roll = (struct roll){.state = ROLL_DONE, .n_hosts = 1, .at = 1};
	w->c->roll.hosts[0] =
	    (struct roll_host){.node = 1, .name = hv_xstrdup("host1"), .outcome = ROLL_HOST_DONE};
	for (hv_node_id id = 1; id <= 3; id++)
		set_version(w, id, "1.0.9");
	expect_end(w, "1 of 1 host updated, 0 rebooted", "");
	set_version(w, 1, "1.0.10");
	expect_end(w,
		   "1 of 1 host updated, 0 rebooted; hvcluster 1.0.10 does not run yet on host2 "
		   "(1.0.9), host3 (1.0.9)",
		   "'hvcluster roll host2 host3'");
	set_version(w, 2, "1.1.0");
	set_version(w, 3, "1.1.0");
	expect_end(w,
		   "1 of 1 host updated, 0 rebooted; warning: hvcluster 1.1.0 does not run yet on "
		   "host1 (1.0.10)",
		   "apt-cache policy");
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
