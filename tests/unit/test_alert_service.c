/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Real alert programs in a folder, called from a real main loop for a brain of one node. */
#include "tests/unit/brain_world.h"

#include "base/child.h"
#include "clusterd/alerts/alert_service.h"
#include "resource/state/alert.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char folder[] = "/tmp/hv-alerts-XXXXXX";
static const struct nodelist list = {
    .self = 1, .cluster = "lab", .n_nodes = 1, .nodes = {{.id = 1, .name = "host1"}}};
static struct world *w;
static qb_loop_t *loop;
static struct alert_service *service;
static const char *why_inactive;
static unsigned proposals;

static uint64_t propose(void *user, const Hv__Event *ev, bool fence)
{
	Hv__Event copy = *ev;

	step(w, &copy, 1);
	return ++proposals;
}

static bool pending(void *user, uint64_t mark)
{
	return false;
}

static void wake(void *user)
{
}

static const char *inactive(void *user)
{
	return why_inactive;
}

static const struct cluster *state(void *user)
{
	return w->c;
}

static void stop_loop(void *user)
{
	qb_loop_stop(loop);
}

static void turn(void)
{
	qb_loop_timer_handle timer;

	alert_service_reconcile(service, w->c, w->now_us);
	qb_loop_timer_add(loop, QB_LOOP_LOW, 20 * HV_US_PER_MS * 1000, NULL, stop_loop, &timer);
	qb_loop_run(loop);
}

static void start(uint32_t timeout_ms)
{
	static const struct alert_service_ops ops = {propose, pending, wake, inactive, state};

	service = alert_service_new(
	    loop,
	    &(struct alert_service_config){folder, &list, timeout_ms, 1, "libexec/hypervisord"},
	    &ops, NULL);
	turn();
}

static void setup(void)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
	w = world_with_web1(1, 1);
	loop = qb_loop_create();
}

static void teardown(void)
{
	alert_service_free(service);
	qb_loop_destroy(loop);
	world_free(w);
	child_run(&(struct child_spec){.argv = (const char *const[]){"rm", "-r", folder, NULL}});
}

TestSuite(alert_service, .init = setup, .fini = teardown, .timeout = 120);

static void script(const char *name, const char *body)
{
	FILE *f = fopen(name, "w");
	int closed;

	cr_assert(f);
	fprintf(f, "#!/bin/sh\n%s\n", body);
	closed = fclose(f);
	cr_assert(closed == 0 && chmod(name, 0700) == 0);
}

static const char *file_text(const char *name)
{
	static char text[4096];
	FILE *f = fopen(name, "r");

	if (!f)
		return "";
	text[fread(text, 1, sizeof(text) - 1, f)] = '\0';
	fclose(f);
	return text;
}

static const char *problem_of(const char *name)
{
	while (!cluster_alert_program(w->c, name)->problem)
		turn();
	return cluster_alert_program(w->c, name)->problem;
}

Test(alert_service, a_program_gets_each_alert_in_order_while_another_hangs)
{
	script("hang", "sleep 100");
	script("log", "echo $HVCLUSTER_ID $HVCLUSTER_VM $HVCLUSTER_TO >>$0.env; cat >$0.json");
	start(100000);
	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	all_succeed(w);
	while (cluster_alert_program(w->c, "log")->delivered < 2)
		turn();
	cr_assert_str_eq(file_text("log.env"), "1 web1 down\n2 web1 up\n");
	cr_assert(strstr(file_text("log.json"), "\"kind\":\"vm\",\"object\":\"vm web1\""));
	cr_assert_eq(proposals, 3, "one for the programs, one for each call");
}

Test(alert_service, a_program_that_hangs_is_killed_and_reported)
{
	script("hang", "sleep 100");
	start(1000);
	alert_test(w);
	cr_assert_str_eq(problem_of("hang"), "on host1: killed after 1 s");
}

Test(alert_service, failures_are_reported_with_the_programs_words)
{
	script("fail", "printf 'no\\nroute' >&2; exit 3");
	script("flood", "exec yes");
	cr_assert_eq(symlink("missing", "broken"), 0);
	start(100000);
	alert_test(w);
	cr_assert_str_eq(problem_of("fail"), "on host1: exit status 3: no route");
	cr_assert(strstr(problem_of("flood"), "ended by signal 13: y y"));
	cr_assert(strstr(problem_of("broken"), "No such file"));
}

Test(alert_service, a_folder_without_programs_causes_no_log_entry)
{
	const char *const names[] = {"mail.conf", "mail~", ".mail", "mail.dpkg-old", "README"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		script(names[i], "true");
	cr_assert_eq(chmod("README", 0600), 0);
	start(1000);
	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	turn();
	cr_assert_eq(proposals, 0);
}

Test(alert_service, a_host_without_quorum_alerts_by_itself)
{
	script("log", "echo \"$HVCLUSTER_ID $HVCLUSTER_TEXT\" >>$0.env");
	why_inactive = "no\nquorum \xff";
	start(100000);
	while (!*file_text("log.env"))
		turn();
	cr_assert_str_eq(file_text("log.env"), "0 [lab] host host1 inactive: no quorum ?\n");
}
