/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Codes decide from level 20 on, and the words of older hosts below it. */
#include "tests/unit/backup_world.h"

#include "clusterd/requests/setup_condition.h"
#include "clusterd/views/view_items.h"
#include "proto/phrases.h"
#include "resource/forecast/remedy.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/state/level.h"
#include "resource/state/setup.h"
#include "tests/unit/longest.h"

#define FORMER (gate_level(GATE_CODES) - 1)

TestSuite(codes, .fini = free_world);

static void begin(uint32_t level)
{
	w = world_of_level(3, level);
	running_vm(w, "web1", 1);
	target_add("nas", "/srv/backup", PASSWORD, 0);
}

Test(phrases, words_count_only_without_codes)
{
	const char *two = "file /a " PHRASE_CHANGED ", and file /b " PHRASE_MISSING;
	const uint32_t both = CODE_CHANGED | CODE_MISSING;

	cr_assert_eq(codes_among(0, UINT32_MAX, two), both);
	cr_assert_eq(codes_among(0, CODE_MISSING, two), CODE_MISSING);
	cr_assert_eq(codes_among(CODE_KNOWN, both, two), 0);
	cr_assert_eq(codes_among(CODE_KNOWN | CODE_CPU | both, both, ""), both);
	cr_assert_eq(codes_among(0, UINT32_MAX, NULL), 0);
}

/* Literally, so that a changed macro fails here. */
Test(phrases, the_words_are_those_of_0_19_0)
{
	static const struct {
		uint32_t codes;
		const char *text;
	} rows[] = {
	    {CODE_MISSING, "bridge br7 does not exist"},
	    {CODE_CHANGED, "file /a has changed since the import"},
	    {CODE_CPU, "the CPU lacks hle"},
	    {CODE_CPU | CODE_BAD_DEFINITION, "libvirt refuses the definition: Unknown CPU model"},
	    {CODE_HOOK_REFUSED, "AppArmor does not let libvirtd run its hook"},
	    {CODE_NO_LOCK_MANAGER, "sanlock does not run: nothing can be started here"},
	    {CODE_EXPIRES, "in 3 days, and migrations then fail"},
	    {CODE_WARNS | CODE_IN_DOUBT, "full; warning: data may be lost"},
	    {CODE_UNCHANGED, "it was so already"},
	    {0, "it was so already, they say"},
	    {CODE_LEFTOVER, "/a is kept (something else needs it)"},
	    {0, "/a is kept"},
	    {CODE_SILENT, "waiting for an answer from target nas"},
	    {CODE_POWER_OFF, "fence_apc status: off: it said status: on"},
	    {CODE_VERIFICATION, "verify the backups on nas: cancelled"},
	    {0, "on host1: verify the backups on nas"},
	    {CODE_NO_ROOM, "are left to running VMs: free some space there"},
	    {CODE_NO_FAILOVER, "no automatic failover: too early"},
	    {CODE_BY_DEVICE, "fence device bmc, run by host1"},
	    {CODE_BY_WATCHDOG, "its watchdog's timeout has passed"},
	    {CODE_OFFLINE, "the host is not online"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		cr_expect_eq(codes_among(0, UINT32_MAX, rows[i].text), rows[i].codes, "%s",
			     rows[i].text);
}

/* ---- results */

static void ends(const struct operation *o, Hv__Observed seen, uint32_t codes, const char *text)
{
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;
	Hv__BackupDraft draft = HV__BACKUP_DRAFT__INIT;
	Hv__BackupPoint point = HV__BACKUP_POINT__INIT;
	Hv__StepResult data = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	draft.tree = "f00d";
	draft.consistency = freeze_fails ? "crash" : "frozen";
	draft.freeze_failed = freeze_fails;
	point.id = "0123abcd";
	point.time_s = result.newest_good_s = now_s();
	result.draft = &draft;
	result.point = &point;
	data.data = message_pack(&result.base);
	r.op = o->id;
	r.attempt = o->attempt;
	r.node = o->node;
	r.observed = seen;
	r.text = (char *)text;
	r.codes = CODE_KNOWN | codes;
	r.step = op_is_backup_step(o->kind) ? &data : NULL;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
	free(data.data.data);
}

static bool start_warns(uint32_t level, uint32_t codes, const char *text)
{
	bool warned;
	hv_op_id request;

	world_free(w);
	begin(level);
	vm_stop(w, "web1", true);
	all_succeed(w);
	vm_start(w, "web1", "");
	request = w->op;
	ends(vm_op(w, "web1"), RUNNING, codes, text);
	warned = journal_has(w, "vm web1", "start", "warning");
	cr_assert_eq(!!codes_among(op(w, request)->codes, CODE_WARNS, op(w, request)->text),
		     warned);
	return warned;
}

Test(codes, a_start_warns_by_its_code, .init = with_target)
{
	cr_assert(start_warns(HV_LEVEL, CODE_WARNS, "drive sda is empty"));
	cr_assert(start_warns(HV_LEVEL, CODE_WARNS, longest_text()));
	cr_assert(!start_warns(HV_LEVEL, 0, "warning: is the name of its file"));
	cr_assert(!start_warns(FORMER, CODE_WARNS, "drive sda is empty"));
	cr_assert(!start_warns(FORMER, 0, "it says warning: so what"));
	cr_assert(start_warns(FORMER, 0, "warning: drive sda is empty"));
}

/* The doubt comes with a failed freeze, whose advice would be to switch the warning off. */
Test(codes, a_disk_in_doubt_is_told_beside_another_warning_that_fills_the_text)
{
	begin(HV_LEVEL);
	freeze_fails = true;
	backup("web1");
	ends(step_of("web1"), UNKNOWN, CODE_WARNS | CODE_IN_DOUBT, longest_text());
	ends(step_of("web1"), UNKNOWN, 0, longest_text());
	cr_assert(journal_has(w, "vm web1", "backup", "disk damaged"));
	cr_assert_eq(record_of("web1")->outcome, BACKUP_WARNING);
	cr_assert_eq(record_of("web1")->codes, CODE_KNOWN);

	backup("web1");
	ends(step_of("web1"), UNKNOWN, CODE_WARNS, "/srv/" PHRASE_IN_DOUBT);
	ends(step_of("web1"), UNKNOWN, 0, "");
	cr_assert_eq(record_of("web1")->codes, CODE_KNOWN | CODE_NOT_FROZEN);
}

Test(codes, below_the_gate_a_doubt_is_read_from_the_words)
{
	begin(FORMER);
	backup("web1");
	ends(step_of("web1"), UNKNOWN, CODE_IN_DOUBT, "other words");
	ends(step_of("web1"), UNKNOWN, CODE_IN_DOUBT, "");
	cr_assert_eq(record_of("web1")->outcome, BACKUP_OK);
	backup("web1");
	ends(step_of("web1"), UNKNOWN, 0, PHRASE_IN_DOUBT);
	ends(step_of("web1"), UNKNOWN, 0, "");
	cr_assert_eq(record_of("web1")->outcome, BACKUP_WARNING);
	cr_assert_eq(record_of("web1")->codes, 0);
}

Test(codes, a_verification_mends_its_own_failure_but_never_a_backups)
{
	begin(HV_LEVEL);
	backup("web1");
	step_succeeds("web1");
	step_succeeds("web1");
	upkeep(VERB(VERIFY), "web1", "", "");
	result_of(w, step_of("web1"), HV_IO, UNKNOWN, longest_text());
	cr_assert_eq(record_of("web1")->outcome, BACKUP_FAILED);
	upkeep(VERB(VERIFY), "web1", "", "");
	step_succeeds("web1");
	cr_assert_eq(record_of("web1")->outcome, BACKUP_OK);

	backup("web1");
	result_of(w, step_of("web1"), HV_IO, UNKNOWN, longest_text());
	upkeep(VERB(VERIFY), "web1", "", "");
	step_ends("web1", HV_IO);
	upkeep(VERB(VERIFY), "web1", "", "");
	step_succeeds("web1");
	cr_assert_eq(record_of("web1")->outcome, BACKUP_FAILED);
}

/* ---- verdicts */

static void says(hv_node_id host, const char *obstacle, uint32_t codes, uint64_t subjects)
{
	Hv__VmFitness verdict = HV__VM_FITNESS__INIT, *list[] = {&verdict};
	Hv__FitnessSeen seen = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	verdict.uuid = (char *)uuid_of("web1");
	verdict.definition = vm_definition(vm(w, "web1"));
	verdict.obstacle = (char *)obstacle;
	verdict.codes = CODE_KNOWN | codes;
	verdict.subjects = subjects;
	seen.vms = list;
	seen.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &seen;
	step(w, &ev, host);
}

static bool moves_to(hv_node_id host)
{
	return fitness_bar(w->c, vm(w, "web1"), node(w, host), true, NULL) == BAR_NONE;
}

Test(codes, a_guest_moves_to_a_host_that_lacks_the_same_in_other_words)
{
	begin(HV_LEVEL);
	says(1, "file /a does not exist", CODE_MISSING, 1);
	says(2, "/a is gone", CODE_MISSING, 1);
	says(3, "file /a does not exist", CODE_MISSING, 1 + 2); /* the second one is cut off */
	cr_assert(moves_to(2) && !moves_to(3));
}

Test(codes, below_the_gate_the_sentences_must_be_equal)
{
	begin(FORMER);
	says(1, "file /a does not exist", CODE_MISSING, 1);
	says(2, "/a is gone", CODE_MISSING, 1);
	says(3, "file /a does not exist", CODE_MISSING, 1 + 2);
	cr_assert(!moves_to(2) && moves_to(3));
}

Test(codes, memory_stays_with_its_vendor_whatever_else_a_host_lacks)
{
	char why[FITNESS_WHY_SIZE];

	begin(HV_LEVEL);
	report_vendors(w, "IAA");
	says(2, filler(HV_OBSTACLE_MAX), CODE_MISSING | CODE_CPU, 1);
	says(3, "file /srv/the CPU /a does not exist", CODE_MISSING, 2);
	cr_assert(vendor_bars(w->c, vm(w, "web1"), node(w, 2), true, why));
	cr_assert(strstr(why, "cpu_model=cluster"), "%s", why);
	cr_assert(vendor_bars(w->c, vm(w, "web1"), node(w, 3), true, why));
	cr_assert(!strstr(why, "cpu_model"), "%s", why);
}

/* ---- reasons */

static bool rewording_changes_the_digest(uint32_t level)
{
	uint64_t since_us;

	world_free(w);
	begin(level);
	says(1, "", 0, 0);
	says(2, "one thing", 0, 1);
	says(3, "one thing", 0, 1);
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	assert_vm(w, "web1", VM_BLOCKED, 0);
	since_us = vm(w, "web1")->reason.since_us;
	says(2, "another thing", 0, 1);
	cr_assert(strstr(vm(w, "web1")->reason.text, "another thing"));
	tick(w, 1); /* the twin is decoded from a snapshot */
	return vm(w, "web1")->reason.since_us != since_us;
}

Test(codes, a_reason_keeps_its_date_when_only_its_text_changes, .init = with_target)
{
	cr_assert(!rewording_changes_the_digest(HV_LEVEL));
	cr_assert(rewording_changes_the_digest(FORMER));
}

/* ---- a host's setup */

static char *conditions_of(Hv__HostSetup *said)
{
	struct node *n = node_get(w->c, 1);
	struct buffer all = {0};
	Hv__Condition it;

	setup_set(w->c, n, said);
	for (struct setup_walk walk = {0}; setup_condition_next(w->c, n, &walk, &it);)
		buffer_join(&all, ",", "%s %s", it.code, it.severity);
	return buffer_take(&all);
}

Test(codes, the_faults_of_a_setup_are_told_apart_by_codes)
{
	Hv__HostSetup said = HV__HOST_SETUP__INIT;
	_cleanup_free_ char *coded = NULL, *plain = NULL, *former = NULL, *worded = NULL;

	begin(HV_LEVEL);
	set(w, "migration_tls", "on");
	said.hook = said.certificate = "something is wrong";
	said.codes = CODE_KNOWN | CODE_HOOK_REFUSED | CODE_EXPIRES;
	coded = conditions_of(&said);
	said.codes = CODE_KNOWN;
	plain = conditions_of(&said);
	said.hook = "AppArmor";
	said.certificate = PHRASE_CERTIFICATE_EXPIRES;
	worded = conditions_of(&said);
	said.codes = 0;
	former = conditions_of(&said);
	cr_assert_str_neq(coded, plain);
	cr_assert_str_eq(worded, plain);
	cr_assert_str_eq(former, coded);
}
