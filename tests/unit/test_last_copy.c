/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm stop` of a VM with two originals, whose QEMU may have the last copy of one. */
#include "clusterd/requests/prepare_reboot.h"
#include "clusterd/requests/verdict.h"
#include "proto/start_faults.h"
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

static void says(hv_node_id host, const char *obstacle, uint64_t faults)
{
	Hv__VmFitness verdict = HV__VM_FITNESS__INIT, *list[] = {&verdict};
	Hv__FitnessSeen seen = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	verdict.uuid = (char *)uuid_of("shop");
	verdict.definition = vm_definition(vm(w, "shop"));
	verdict.obstacle = (char *)obstacle;
	verdict.faults = START_FAULT_ANY | faults;
	seen.vms = list;
	seen.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &seen;
	step(w, &ev, host);
}

/* Both hosts give this verdict. */
static bool stop_is_refused(const char *obstacle, uint64_t faults)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__VmStop stop = HV__VM_STOP__INIT;

	for (hv_node_id id = 1; obstacle && id <= 2; id++)
		says(id, obstacle, faults);
	stop.name = "shop";
	if (prepare_vm_stop(w->c, &stop, &plan) == HV_OK)
		return false;
	cr_assert(strstr(plan.text, "/old/vdb"), "%s", plan.text);
	return true;
}

Test(last_copy, the_codes_decide_whatever_the_sentence_has_room_for)
{
	begin(HV_LEVEL);
	cr_assert(!stop_is_refused(BOTH, START_FAULT_CHANGED));
	cr_assert(stop_is_refused(BOTH, START_FAULT_CHANGED | start_fault_original(1)));
	cr_assert(verdict_has_changed_original(vm(w, "shop"), node(w, 1)));
	cr_assert(stop_is_refused("bridge br7 does not exist, and fi", start_fault_original(1)));
	cr_assert(!verdict_has_changed_original(vm(w, "shop"), node(w, 1)));
}

Test(last_copy, each_original_needs_only_one_host_that_reads_it)
{
	begin(HV_LEVEL);
	says(1, "no", start_fault_original(0));
	says(2, "no", start_fault_original(1));
	cr_assert(!stop_is_refused(NULL, 0));
}

Test(last_copy, a_sentence_of_the_former_release_is_read_for_each_file)
{
	begin(gate_level(GATE_START_FAULTS) - 1);
	cr_assert(!stop_is_refused(CHANGED, start_fault_original(1)));
	cr_assert(!stop_is_refused("file /old/vdb2 does not exist", 0));
	cr_assert(stop_is_refused(BOTH, 0));
}
