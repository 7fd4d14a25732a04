/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The measurements of `hvcluster check`, on a folder and on loopback. */
#include "setup/check/gather.h"
#include "setup/check/parallel.h"
#include "setup/check/probe.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/stat.h>
#include <unistd.h>

TestSuite(gather, .timeout = 120);

static void count(void *facts, const void *hang)
{
	((Hv__PingFacts *)facts)->sent = 1;
	if (hang)
		pause();
}

Test(gather, a_probe_that_hangs_does_not_hold_the_others)
{
	_cleanup_message_ Hv__PingFacts *late = MESSAGE_NEW(ping_facts),
					*quick = MESSAGE_NEW(ping_facts);
	struct parallel p = {0};

	parallel_start(&p, &late, count, "hang");
	parallel_start(&p, &quick, count, NULL);
	parallel_wait(&p, 5000);
	cr_expect_eq(late->sent, 0);
	cr_expect_eq(quick->sent, 1);
}

static Hv__CheckPlan *plan_of(const char *path)
{
	Hv__CheckPlan *plan = MESSAGE_NEW(check_plan);

	plan->run = 7;
	for (unsigned i = 0; i < 2; i++) {
		MESSAGE_APPEND(plan, nodes, MESSAGE_NEW(check_node));
		plan->nodes[i]->name = hv_xasprintf("host%u", i + 1);
	}
	gather_plan_add(plan, path);
	return plan;
}

static uint32_t markers_seen(Hv__CheckPlan *plan, uint32_t host, Hv__CheckRound round)
{
	_cleanup_message_ Hv__StorageFacts *f = MESSAGE_NEW(storage_facts);

	plan->self = host;
	plan->round = round;
	message_set(&f->path, plan->storage[0]->path);
	probe_storage(f, plan);
	cr_expect_str_eq(f->error, "");
	return f->markers_seen;
}

static char *old_file(const char *dir, const char *name)
{
	char *path = hv_xasprintf("%s/%s", dir, name);
	const struct timespec times[2] = {{0}};

	close(creat(path, 0600));
	cr_assert_eq(utimensat(AT_FDCWD, path, times, 0), 0);
	return path;
}

Test(gather, markers_are_seen_and_only_markers_are_removed)
{
	char dir[] = "/tmp/hv-check-XXXXXX";
	_cleanup_message_ Hv__CheckPlan *plan = plan_of(mkdtemp(dir));
	_cleanup_free_ char *disk = old_file(dir, "web1.img");

	free(old_file(dir, ".hvcluster-check-1-0"));
	markers_seen(plan, 1, HV__CHECK_ROUND__CHECK_ROUND_OWN);
	cr_expect_eq(markers_seen(plan, 0, HV__CHECK_ROUND__CHECK_ROUND_PEERS), 2);
	markers_seen(plan, 1, HV__CHECK_ROUND__CHECK_ROUND_CLEAN);
	cr_expect_eq(unlink(disk), 0);
	cr_expect_eq(rmdir(dir), 0);
}

Test(gather, malformed_plans)
{
	_cleanup_message_ Hv__CheckPlan *plan = plan_of("/srv"), *relative = plan_of("srv");

	cr_expect(gather_plan_valid(plan));
	cr_expect_not(gather_plan_valid(relative));
	plan->self = 2;
	cr_expect_not(gather_plan_valid(plan));
	plan->self = 0;
	message_set(&plan->storage[0]->sample, "../x");
	cr_expect_not(gather_plan_valid(plan));
}

Test(gather, pings_over_ipv6)
{
	_cleanup_message_ Hv__PingFacts *f = MESSAGE_NEW(ping_facts);

	message_set(&f->address, "::1");
	probe_ping(f, NULL);
	if (!f->mtu) {
		message_freep(&f);
		f = NULL;
		cr_skip_test("needs root and IPv6");
		return;
	}
	cr_expect_eq(f->received, f->sent);
	cr_expect_gt(f->large_received, 0);
}
