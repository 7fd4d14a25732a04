/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which needs hypervisord probes when, and the verdicts that follow. */
#include "clusterd/mirrors/uplink_mirror.h"
#include "hypervisor/compat/fitness_table.h"
#include "proto/code_list.h"
#include "proto/message.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static struct fitness_table *t;
static uint64_t now_us;
static const char *missing, *hangs; /* values that begin so */
static size_t probed, begun;
static uint64_t given; /* `seen` of the latest file that was probed */
static Hv__HvVerdict *news[10000];

static void setup(void)
{
	t = fitness_table_new();
	now_us = 1000 * HV_US_PER_S;
	missing = hangs = "-";
}

static void teardown(void)
{
	fitness_table_free(t);
}

TestSuite(fitness_table, .init = setup, .fini = teardown);

/* `folder` NULL: the VM is gone. */
static void define(unsigned number, const char *folder)
{
	_cleanup_free_ char *disk = hv_xasprintf("%s/%u.hvm/a.qcow2", folder ? folder : "", number);
	struct fitness_vm vm = {.verdict = MESSAGE_NEW(hv_verdict), .gone = !folder};

	vm.verdict->uuid = hv_xasprintf("00000000-0000-4000-8000-%012u", number);
	vm.verdict->serial = number;
	needs_add(&vm.needs, NEED_BRIDGE, "br7");
	needs_add(&vm.needs, NEED_FILE, disk);
	needs_add(&vm.needs, NEED_DEFINITION, vm.verdict->uuid);
	fitness_table_set(t, &vm, ++now_us);
	needs_done(&vm.needs);
}

static void answer(struct fitness_probe *p)
{
	bool hung = false;

	for (struct need *n = p->needs.at; n < p->needs.at + p->needs.count; n++) {
		hung |= strncmp(n->value, hangs, strlen(hangs)) == 0;
		n->answered = !hung;
		if (strncmp(n->value, missing, strlen(missing)) == 0)
			n->obstacle = hv_xasprintf("no %s", n->value);
		n->codes = n->obstacle && strstr(n->value, "changed") ? CODE_CHANGED : 0;
		if (n->kind == NEED_FILE)
			given = n->seen++;
		probed++;
	}
	fitness_table_probed(t, p, now_us);
}

/* Answers all probes that are due after so long. Returns the number of new verdicts. */
static size_t after(uint64_t us)
{
	struct fitness_probe *probes[FITNESS_LANES];

	now_us += us + 1;
	probed = begun = 0;
	for (size_t count; (count = fitness_table_due(t, now_us, true, probes)); begun += count)
		for (size_t i = 0; i < count; i++)
			answer(probes[i]);
	return fitness_table_news(t, news, ARRAY_SIZE(news));
}

Test(fitness_table, a_verdict_is_told_when_it_is_new_or_changes)
{
	define(1, "/srv");
	cr_assert_eq(fitness_table_news(t, news, 1), 0, "nothing has been probed yet");
	cr_assert(after(0) == 1 && !*news[0]->obstacle);
	cr_assert(after(FITNESS_MET_US) == 0 && probed == 2, "libvirt is asked once");
	missing = "br7";
	cr_assert_eq(after(FITNESS_MET_US), 1);
	cr_assert_str_eq(news[0]->obstacle, "no br7");
	missing = "-";
	cr_assert(after(FITNESS_UNMET_US) == 1 && !*news[0]->obstacle);
	define(1, NULL);
	cr_assert(after(FITNESS_MET_US) == 0 && probed == 0);
}

Test(fitness_table, a_probe_gets_what_the_former_has_seen_unless_that_has_just_ended)
{
	define(1, "/srv");
	after(0);
	after(FITNESS_MET_US);
	cr_assert_eq(given, 1);
	after(2 * FITNESS_MET_US - now_us % FITNESS_MET_US - HV_US_PER_S);
	cr_assert_eq(given, 2);
	after(HV_US_PER_S);
	cr_assert_eq(given, 0);
}

Test(fitness_table, a_lost_link_is_told_before_other_hosts_send_their_vms)
{
	define(1, "/srv");
	cr_assert_eq(after(0), 1);
	missing = "br7";
	cr_assert_eq(after(UPLINK_PATIENCE_US / 2), 1);
}

Test(fitness_table, a_new_definition_gets_no_answer_that_is_older)
{
	struct fitness_probe *probes[FITNESS_LANES];
	size_t count;

	define(1, "/srv");
	count = fitness_table_due(t, ++now_us, true, probes);
	define(1, "/srv");
	for (size_t i = 0; i < count; i++)
		answer(probes[i]);
	cr_assert_eq(fitness_table_news(t, news, 1), 0);
	missing = "br7";
	cr_assert(after(0) == 1 && *news[0]->obstacle);
}

Test(fitness_table, a_storage_that_hangs_holds_up_its_own_vms_only)
{
	struct fitness_probe *probes[FITNESS_LANES];

	define(1, "/nas");
	cr_assert_eq(after(0), 1);
	hangs = "/nas";
	define(2, "/nas");
	define(3, "/srv");
	cr_assert(after(0) == 1 && news[0]->serial == 3);
	cr_assert_eq(after(FITNESS_MET_US), 0, "VM 1 keeps its verdict, and VM 2 gets none");
	now_us += FITNESS_SILENT_US;
	cr_assert_eq(fitness_table_due(t, now_us, false, probes), 1);
	cr_assert(probes[0]->needs.count == 1 && probes[0]->needs.at[0].kind == NEED_BRIDGE);
	answer(probes[0]);
	hangs = "-";
	cr_assert(after(0) == 1 && news[0]->serial == 2);
}

Test(fitness_table, files_that_stay_silent_are_obstacles)
{
	for (unsigned i = 0; i < 50; i++)
		define(i, "/nas");
	cr_assert_eq(after(0), 50);
	hangs = "/nas";
	for (unsigned i = 1; i < FITNESS_MISSES; i++)
		cr_assert_eq(after(FITNESS_MET_US), 0);
	cr_assert(after(FITNESS_MET_US) == 50 && strstr(news[0]->obstacle, "does not answer"));
	hangs = "-";
	cr_assert(after(FITNESS_SILENT_US) == 50 && !*news[0]->obstacle);
	hangs = "/nas";
	cr_assert_eq(after(FITNESS_MET_US), 0, "the former misses do not count");
}

Test(fitness_table, files_that_hang_do_not_hide_the_others_of_their_folder)
{
	define(10, "/srv");
	define(2, "/srv");
	define(11, "/srv");
	hangs = "/srv/1";
	cr_assert_eq(after(0), 0, "the latest VM is probed first");
	cr_assert(after(FITNESS_SILENT_US) == 1 && news[0]->serial == 2 && !*news[0]->obstacle);
	for (unsigned round = 0; round < 10; round++)
		for (size_t i = after(FITNESS_SILENT_US); i-- > 0;)
			cr_assert_neq(news[i]->serial, 2);
}

Test(fitness_table, one_missed_probe_is_no_obstacle_however_long_ago)
{
	struct fitness_probe *probes[FITNESS_LANES];

	define(1, "/nas");
	cr_assert_eq(after(0), 1);
	hangs = "/nas";
	cr_assert_eq(after(FITNESS_MET_US), 0);
	now_us += 3600 * HV_US_PER_S;
	cr_assert_eq(fitness_table_due(t, now_us, false, probes), 1, "only the bridge");
	answer(probes[0]);
	cr_assert_eq(fitness_table_news(t, news, 1), 0);
}

Test(fitness_table, thousands_of_vms_share_a_bridge_and_few_processes)
{
	missing = "br7";
	for (unsigned i = 0; i < 2000; i++)
		define(i, "/srv");
	cr_assert(after(0) == 2000 && probed == 4001);
	cr_assert(after(FITNESS_UNMET_US) == 0 && probed == 1);
	missing = "-";
	cr_assert(after(FITNESS_MET_US) == 2000 && begun < 20);
}

/* ---- servers of network disks */

static void define_remote(unsigned number, const char *servers)
{
	struct fitness_vm vm = {.verdict = MESSAGE_NEW(hv_verdict)};

	vm.verdict->uuid = hv_xasprintf("00000000-0000-4000-8000-%012u", number);
	needs_add(&vm.needs, NEED_SERVERS, servers);
	fitness_table_set(t, &vm, ++now_us);
	needs_done(&vm.needs);
}

Test(fitness_table, a_server_is_tried_seldom_and_once_for_all_vms)
{
	define_remote(1, "nas:10809");
	cr_assert(after(0) == 1 && probed == 1);
	define_remote(2, "nas:10809");
	cr_assert(after(FITNESS_MET_US) == 1 && probed == 0);
	cr_assert(after(FITNESS_SERVER_UP_US) == 0 && probed == 1);
}

Test(fitness_table, only_an_outage_that_lasts_is_an_obstacle)
{
	define_remote(1, "nas:10809");
	cr_assert_eq(after(0), 1);
	missing = "nas";
	cr_assert(after(FITNESS_SERVER_UP_US) == 0 && probed == 1);
	cr_assert(after(FITNESS_SERVER_DOWN_US) == 0 && probed == 1);
	missing = "-";
	cr_assert_eq(after(FITNESS_SERVER_DOWN_US), 0);
	missing = "nas";
	cr_assert_eq(after(FITNESS_SERVER_UP_US), 0, "the former outage does not count");
	cr_assert(after(FITNESS_OUTAGE_US) == 1 && *news[0]->obstacle);
	missing = "-";
	cr_assert(after(FITNESS_SERVER_DOWN_US) == 1 && !*news[0]->obstacle);
	missing = "other";
	define_remote(2, "other:3260");
	cr_assert(after(0) == 1 && *news[0]->obstacle, "it was never reached");
}

Test(fitness_table, silent_servers_hold_up_no_other_probe)
{
	struct fitness_probe *probes[FITNESS_LANES];

	for (unsigned i = 0; i < 2 * FITNESS_LANES; i++) {
		_cleanup_free_ char *server = hv_xasprintf("nas%u:10809", i);

		define_remote(i, server);
	}
	cr_assert_gt(fitness_table_due(t, ++now_us, true, probes), 1);
	define(100, "/srv");
	cr_assert(after(0) == 1 && news[0]->serial == 100);
}

static bool is_first(const char *uuid)
{
	return uuid[HV_UUID_LEN - 1] == '1';
}

Test(fitness_table, the_firewall_counts_only_while_a_vm_is_filtered)
{
	for (unsigned number = 1; number <= 2; number++) {
		struct fitness_vm vm = {.verdict = MESSAGE_NEW(hv_verdict)};

		vm.verdict->uuid = hv_xasprintf("00000000-0000-4000-8000-%012u", number);
		needs_add(&vm.needs, NEED_FIREWALL, "rules");
		fitness_table_set(t, &vm, ++now_us);
		needs_done(&vm.needs);
	}
	missing = "rules";
	cr_assert(after(0) == 2 && !*news[0]->obstacle && !*news[1]->obstacle);
	fitness_table_set_filtered(t, is_first);
	cr_assert(after(0) == 1 && is_first(news[0]->uuid));
	cr_assert_str_eq(news[0]->obstacle, "no rules");
}

Test(fitness_table, the_codes_have_all_obstacles_although_the_sentence_is_cut)
{
	_cleanup_free_ char *changed = hv_xasprintf("/old/changed%0400d", 0);
	uint64_t subjects;
	struct fitness_vm vm = {.verdict = MESSAGE_NEW(hv_verdict)};

	message_set(&vm.verdict->uuid, "00000000-0000-4000-8000-000000000001");
	needs_add(&vm.needs, NEED_FILE, changed);
	needs_add(&vm.needs, NEED_FILE, "/old/deleted");
	needs_add(&vm.needs, NEED_FILE, "/sound");
	for (size_t i = 0; i < vm.needs.count; i++)
		vm.needs.at[i].original = unmet_original(i);
	fitness_table_set(t, &vm, ++now_us);
	needs_done(&vm.needs);
	missing = "/old/changed";
	cr_assert(after(0) == 1 && news[0]->codes == (CODE_KNOWN | CODE_CHANGED));
	cr_assert_eq(news[0]->originals, 0);
	subjects = news[0]->subjects;
	missing = "/old/";
	cr_assert(after(FITNESS_MET_US) == 1 && !strstr(news[0]->obstacle, "deleted"));
	cr_assert_eq(news[0]->codes, CODE_KNOWN | CODE_CHANGED);
	cr_assert(news[0]->originals == unmet_original(1) && news[0]->subjects != subjects);
}
