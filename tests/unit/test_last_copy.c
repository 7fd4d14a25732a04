/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm stop` of a VM with two originals, whose QEMU may have the last copy of one. */
#include "clusterd/requests/originals.h"
#include "clusterd/requests/prepare_reboot.h"
#include "clusterd/requests/task_host.h"
#include "proto/code_list.h"
#include "resource/state/level.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define BASE(name)                                                                                 \
	"<base overlay='/new/" name "' file='/old/" name "' format='raw' original-bytes='512' "    \
	"original-written='7'/>"
#define DISK(name)                                                                                 \
	"<disk type='file' device='disk'><source file='/new/" name "'/><target dev='" name         \
	"'/></disk>"
#define CHANGED "file /old/vda has changed since the import"
#define BOTH CHANGED ", and file /old/vdb does not exist"

static struct world *w;

static void begin(uint32_t level)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	w = world_of_level(2, level);
	add.name = "shop";
	add.uuid = (char *)uuid_of("shop");
	add.xml = "<domain><metadata><h:bases xmlns:h='urn:hvcluster:bases'>" BASE("vda")
	    BASE("vdb") "</h:bases></metadata><devices>" DISK("vda")
		DISK("vdb") "</devices></domain>";
	add.mem_mib = add.vcpus = 1;
	add.started = true;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	all_succeed(w);
}

static void teardown(void)
{
	world_free(w);
}

TestSuite(last_copy, .fini = teardown);

static void says(hv_node_id host, const char *obstacle, uint32_t codes, uint64_t originals)
{
	Hv__VmFitness verdict = HV__VM_FITNESS__INIT, *list[] = {&verdict};
	Hv__FitnessSeen seen = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	verdict.uuid = (char *)uuid_of("shop");
	verdict.definition = vm_definition(vm(w, "shop"));
	verdict.obstacle = (char *)obstacle;
	verdict.codes = CODE_KNOWN | codes;
	verdict.originals = originals;
	seen.vms = list;
	seen.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &seen;
	step(w, &ev, host);
}

/* Both hosts give this verdict. */
static bool stop_is_refused(const char *obstacle, uint32_t codes, uint64_t originals)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__VmStop stop = HV__VM_STOP__INIT;

	for (hv_node_id id = 1; obstacle && id <= 2; id++)
		says(id, obstacle, codes, originals);
	stop.name = "shop";
	if (prepare_vm_stop(w->c, &stop, &plan) == HV_OK)
		return false;
	cr_assert(strstr(plan.text, "/old/vdb"), "%s", plan.text);
	return true;
}

Test(last_copy, the_codes_decide_whatever_the_sentence_has_room_for)
{
	begin(HV_LEVEL);
	cr_assert(!stop_is_refused(BOTH, CODE_CHANGED, 0));
	cr_assert(stop_is_refused(BOTH, CODE_CHANGED, unmet_original(1)));
	cr_assert(vm_verdict_has(vm(w, "shop"), node(w, 1), CODE_CHANGED));
	cr_assert(stop_is_refused("bridge br7 does not exist, and fi", 0, unmet_original(1)));
	cr_assert(!vm_verdict_has(vm(w, "shop"), node(w, 1), CODE_CHANGED));
}

Test(last_copy, each_original_needs_only_one_host_that_reads_it)
{
	begin(HV_LEVEL);
	says(1, "no", 0, unmet_original(0));
	says(2, "no", 0, unmet_original(1));
	cr_assert(!stop_is_refused(NULL, 0, 0));
}

Test(last_copy, a_sentence_of_the_former_release_is_read_for_each_file)
{
	begin(gate_level(GATE_CODES) - 1);
	cr_assert(!stop_is_refused(CHANGED, 0, unmet_original(1)));
	cr_assert(!stop_is_refused("file /old/vdb2 does not exist", 0, 0));
	cr_assert(stop_is_refused(BOTH, 0, 0));
}

/* A sentence that the first file's path fills. */
static char *cut_short(void)
{
	static char text[HV_OBSTACLE_MAX + 1];

	snprintf(text, sizeof(text), "file /%0*d", HV_OBSTACLE_MAX - (int)strlen("file /"), 0);
	return text;
}

static enum hv_rc restart(void)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__VmRestart cmd = HV__VM_RESTART__INIT;

	cmd.name = "shop";
	return prepare_vm_restart(w->c, &cmd, &plan);
}

Test(last_copy, a_lost_original_counts_behind_a_changed_one_with_the_longest_path)
{
	begin(HV_LEVEL);
	cr_assert(stop_is_refused(cut_short(), CODE_CHANGED | CODE_UNUSABLE, unmet_original(1)));
	cr_assert_eq(restart(), HV_REFUSED);
	cr_assert(vm_verdict_has(vm(w, "shop"), node(w, 1), CODE_CHANGED), "it is not moved");
}

static void lose_original(void)
{
	begin(HV_LEVEL);
	cr_assert(stop_is_refused(BOTH, CODE_MISSING, unmet_original(1)));
}

Test(last_copy, a_save_ends_the_qemu_too)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};

	lose_original();
	cr_assert_eq(task_host_check_save(w->c, "shop", &plan), HV_REFUSED);
	cr_assert(strstr(plan.text, "last copy"), "%s", plan.text);
}

Test(last_copy, a_restore_in_place_must_leave_no_disk_on_its_original)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	const char *whole = "<domain><devices>" DISK("vda") DISK("vdb") "</devices></domain>";
	const char *partial = "<domain><metadata><h:bases xmlns:h='urn:hvcluster:bases'>" BASE(
	    "vdb") "</h:bases></metadata><devices>" DISK("vda") DISK("vdb") "</devices></domain>";

	lose_original();
	cr_assert_eq(originals_refuse_replace(w->c, vm(w, "shop"), whole, &plan), HV_OK);
	cr_assert_eq(originals_refuse_replace(w->c, vm(w, "shop"), partial, &plan), HV_REFUSED);
}

static enum hv_rc verdict_on_effect(char *kind, bool asked)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__Effect e = HV__EFFECT__INIT;
	Hv__Effects all = HV__EFFECTS__INIT;

	e.kind = kind;
	e.asked = asked;
	e.vms = (char *[]){"gone", "shop"};
	e.n_vms = 2;
	all.effects = (Hv__Effect *[]){&e};
	all.n_effects = 1;
	return originals_refuse_effects(w->c, &all, &plan);
}

Test(last_copy, no_command_stops_it_as_a_side_effect)
{
	lose_original();
	cr_expect_eq(verdict_on_effect("vm-stops", false), HV_REFUSED);
	cr_expect_eq(verdict_on_effect("vm-restarts", false), HV_REFUSED);
	cr_expect_eq(verdict_on_effect("vm-stops", true), HV_OK);
	cr_expect_eq(verdict_on_effect("vm-moves", false), HV_OK);
	says(2, "", 0, 0);
	cr_expect_eq(verdict_on_effect("vm-stops", false), HV_OK);
}

static enum hv_rc verdict_without_trial(const char *subject)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};

	return originals_refuse_untried(w->c, subject, &plan);
}

Test(last_copy, a_command_whose_trial_has_failed_is_refused_if_it_may_reach_the_vm)
{
	lose_original();
	running_vm(w, "dns", 1);
	running_vm(w, "alone", 1);
	cr_expect_eq(verdict_without_trial("dns"), HV_OK);
	cr_expect_eq(verdict_without_trial(NULL), HV_REFUSED);
	rule_add(w, "order", HV__RULE_KIND__RULE_AFTER, "shop dns", "", true);
	cr_expect_eq(verdict_without_trial("dns"), HV_REFUSED);
	cr_expect_eq(verdict_without_trial("alone"), HV_OK);
	cr_expect_eq(verdict_without_trial("shop"), HV_OK);
}

Test(last_copy, a_missing_disk_forbids_a_restart_behind_another_obstacle)
{
	begin(HV_LEVEL);
	for (hv_node_id id = 1; id <= 2; id++)
		says(id, cut_short(), CODE_CPU | CODE_MISSING, 0);
	cr_assert_eq(restart(), HV_REFUSED);
	for (hv_node_id id = 1; id <= 2; id++)
		says(id, "file /does not exist/a is not readable", CODE_UNUSABLE, 0);
	cr_assert_eq(restart(), HV_OK);
}
