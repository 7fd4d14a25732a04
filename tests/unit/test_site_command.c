/* SPDX-License-Identifier: GPL-2.0-or-later */
/* 'hvcluster shutdown' and 'startup': the question, the warnings and the wait. */
#include "clusterd/requests/command.h"
#include "tests/unit/site_world.h"
#include "tests/unit/world_server.h"

static struct world *w;

static void setup(void)
{
	w = serve(site_world(3, 1, 2));
}

static void teardown(void)
{
	world_free(w);
}

TestSuite(site_command, .init = setup, .fini = teardown);

/* As clusterd answers. Jobs succeed from the third request on. */
static enum server_act cluster(const Hv__ControlRequest *request, unsigned n,
			       Hv__ControlResponse *ret)
{
	static struct command_plan plan;
	Hv__Command cmd = HV__COMMAND__INIT;

	if (n > 2)
		all_succeed(w);
	if (request->body_case != HV__CONTROL_REQUEST__BODY_COMMAND)
		return answer_from_world(request, n, ret);
	command_plan_done(&plan);
	command_prepare(w->c, request->command, &plan);
	cmd.body_case = request->command->body_case;
	cmd.site_shutdown = request->command->site_shutdown;
	command(w, &cmd);
	accept_op(ret, 0);
	ret->command->warning = plan.warning ? plan.warning : S("");
	return SERVER_ANSWER;
}

static void warns(const char *verb, const char *text)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s --json", verb);
	struct run *r = runs(cluster, line, 0);
	json_auto_t *answer = json(r);

	must_have(r->err, text);
	must_have(text_at(answer, "warning"), text);
}

static void cannot_start(hv_node_id id, const char *name)
{
	Hv__VmFitness seen = HV__VM_FITNESS__INIT, *list[] = {&seen};
	Hv__FitnessSeen body = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	seen.uuid = S(uuid_of(name));
	seen.definition = vm_definition(vm(w, name));
	seen.obstacle = S("no firmware");
	body.vms = list;
	body.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &body;
	step(w, &ev, id);
}

Test(site_command, a_script_needs_yes)
{
	must_have(runs(cluster, "hvcluster shutdown", 2)->err, "--yes");
	runs(cluster, "hvcluster shutdown --json", 2);
	must_lack(runs(cluster, "hvcluster shutdown --yes", 0)->err, "warning");
}

Test(site_command, a_lock_that_is_broken_is_named)
{
	vm_lock(w, "db", "backup");
	warns("shutdown --yes", "VM db loses its lock (backup)");
}

Test(site_command, a_vm_that_no_host_can_start_is_named)
{
	cannot_start(1, "web");
	cannot_start(2, "web");
	must_lack(runs(cluster, "hvcluster shutdown --yes", 0)->err, "warning");
	cannot_start(3, "web");
	warns("shutdown --yes", "no host can start VM web again (host2: no firmware)");
}

Test(site_command, an_update_that_is_waited_for_is_named)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Roll roll = HV__ROLL__INIT;

	cmd.body_case = HV__COMMAND__BODY_ROLL;
	cmd.roll = &roll;
	command(w, &cmd);
	while (!running(w, OP_ROLL_UPDATE, 0)) {
		const struct operation *check = running(w, OP_ROLL_CHECK, 0);
		Hv__OpResult r = HV__OP_RESULT__INIT;
		Hv__Event ev = HV__EVENT__INIT;

		if (!check) {
			cr_assert(vm(w, "db")->op);
			result(w, "db", HV_OK,
			       vm_op(w, "db")->kind == OP_VM_MIGRATE ? ABSENT : RUNNING);
			continue;
		}
		r.op = check->id;
		r.attempt = check->attempt;
		r.node = check->node;
		ev.body_case = HV__EVENT__BODY_OP_RESULT;
		ev.op_result = &r;
		step(w, &ev, r.node);
	}
	warns("shutdown --yes",
	      "host1 stays on until its update program has ended, 10 minutes at most");
	site_shutdown(w, false); /* stops the roll; the command is repeated on every host */
	warns("shutdown --yes", "host1 stays on");
}

Test(site_command, startup_says_when_it_starts_nothing)
{
	warns("startup", "is up already");
	site_shutdown(w, true);
	all_succeed(w);
	disarm(w, false);
	warns("startup --wait", "no VM starts before 'hvcluster arm'");
}

Test(site_command, startup_waits_for_the_vms)
{
	site_shutdown(w, true);
	all_succeed(w);
	must_have(runs(cluster, "hvcluster startup --wait", 0)->out, "2 VMs run");
}

Test(site_command, startup_fails_if_a_vm_stays_down)
{
	site_shutdown(w, true);
	all_succeed(w);
	for (hv_node_id id = 1; id <= 3; id++)
		cannot_start(id, "web");
	must_have(runs(cluster, "hvcluster startup --wait", 1)->err, "1 VM could not start");
}
