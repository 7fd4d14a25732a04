/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Projects and quotas (option --quotas). Administrators lower quotas below the use, and leave them
 * there, so the checks of L1 see projects above their quotas.
 *
 * Q1: only `project assign` makes a use grow beyond its limit.
 * Q2: a project's use is at least what its VMs have, with the snapshots that are being taken.
 */
#include "tests/sim/vms.h"

#include "resource/controller/access/quota.h"
#include "resource/state/level.h"
#include "resource/state/network.h"

#define DISK_MIB 100ULL

static char *const names[SIM_PROJECTS] = {"red", "blue"};

static uint64_t limit_upto(struct prng *r, uint64_t most)
{
	return prng_chance(r, 500) ? QUOTA_UNLIMITED : prng_range(r, 0, most);
}

static void ask_set(struct sim *s, struct host *h, char *name, const struct vm *vm)
{
	static char *given[] = {"vms",	     "vcpus",	 "memory_mib", "disk_mib",
				"snapshots", "networks", "templates",  "backup_mib"};
	const struct cluster *c = h->proc.mind->c;
	struct prng *r = sim_stream(s, STREAM_QUOTAS);
	Hv__ProjectAmounts quota = HV__PROJECT_AMOUNTS__INIT;
	Hv__ProjectSet set = HV__PROJECT_SET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	char *network = cluster_network_count(c) ? cluster_network_at(c, 0)->name : NULL;
	char *template = vm && vm->is_template ? vm->name : NULL;

	quota.vms = limit_upto(r, 6);
	quota.vcpus = limit_upto(r, 16);
	quota.memory_mib = limit_upto(r, 8 * (uint64_t)vms_of(s)->mem_mib[0]);
	quota.disk_mib = limit_upto(r, 8 * DISK_MIB);
	quota.snapshots = limit_upto(r, 4);
	quota.backup_mib = quota.disk_mib;
	set.name = name;
	set.adds = !cluster_project(c, name);
	set.given = given;
	set.n_given = ARRAY_SIZE(given) - !gate_open(c, GATE_DATA_QUOTAS);
	set.quota = &quota;
	set.networks = &network;
	set.n_networks = network != NULL;
	set.templates = &template;
	set.n_templates = template != NULL;
	cmd.body_case = HV__COMMAND__BODY_PROJECT_SET;
	cmd.project_set = &set;
	admin_ask(s, h, &cmd, 0);
}

static void ask_assign(struct sim *s, struct host *h, char *project, char *vm)
{
	Hv__ProjectAssign assign = HV__PROJECT_ASSIGN__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	assign.project = project;
	assign.vms = &vm;
	assign.n_vms = 1;
	cmd.body_case = HV__COMMAND__BODY_PROJECT_ASSIGN;
	cmd.project_assign = &assign;
	admin_ask(s, h, &cmd, 0);
}

static void ask_remove(struct sim *s, struct host *h, char *name)
{
	Hv__ProjectRemove gone = HV__PROJECT_REMOVE__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	gone.name = name;
	cmd.body_case = HV__COMMAND__BODY_PROJECT_REMOVE;
	cmd.project_remove = &gone;
	admin_ask(s, h, &cmd, 0);
}

void vms_quota_ask(struct sim *s)
{
	struct host *h = s->options->quotas ? admin_host(s) : NULL;
	struct prng *r = sim_stream(s, STREAM_QUOTAS);
	char *name = names[prng_range(r, 0, SIM_PROJECTS - 1)];
	uint64_t k = prng_range(r, 0, vms_of(s)->max_vms - 1), x = prng_range(r, 0, 99);

	if (!h)
		return;
	if ((x < 8 || !cluster_project(h->proc.mind->c, name)) && sim_inject(s, "project set"))
		ask_set(s, h, name, cluster_vm(h->proc.mind->c, vms_of(s)->uuid[k]));
	else if (x >= 8 && x < 28 && sim_inject(s, "project assign"))
		ask_assign(s, h, x < 11 ? "" : name, vms_of(s)->name[k]);
	else if (x >= 97 && sim_inject(s, "project remove"))
		ask_remove(s, h, name);
}

void vms_quota_choose(struct sim *s, const struct cluster *c, Hv__Command *cmd)
{
	Hv__VmAdd *add = cmd->body_case == HV__COMMAND__BODY_VM_ADD    ? cmd->vm_add
			 : cmd->body_case == HV__COMMAND__BODY_VM_TASK ? cmd->vm_task->create
								       : NULL;
	uint64_t i = prng_range(sim_stream(s, STREAM_QUOTAS), 0, SIM_PROJECTS);

	if (add && i < SIM_PROJECTS && cluster_project(c, names[i]))
		add->project = names[i];
}

/* A change and a clone each bring a disk whose size only the host finds. The result is packed at once. */
void vms_quota_measure(const struct vm *vm, Hv__StepResult *result)
{
	static Hv__ProjectAmounts wanted = HV__PROJECT_AMOUNTS__INIT;
	static Hv__DiskTotal disks = HV__DISK_TOTAL__INIT;
	const char *step = vm->project && vm->task ? vm->task->step : "";
	bool checks = strcmp(step, "change-check") == 0, makes = strcmp(step, "files-make") == 0;
	bool applies = strcmp(step, "change-apply") == 0 && result->definition;

	disks.complete = true;
	disks.mib = makes ? DISK_MIB : applies ? vm->task->reserved.disk_mib : vm->disk_mib;
	wanted.disk_mib = disks.mib + (checks ? DISK_MIB : 0);
	result->disks = checks || makes || applies ? &disks : NULL;
	result->wanted = checks || makes ? &wanted : NULL;
}

/* ---- checks */

struct quota_uses vms_quota_before(const struct mind *m)
{
	struct quota_uses uses = {0};

	for (size_t i = 0; i < SIM_PROJECTS; i++)
		if (cluster_project(m->c, names[i]))
			uses.of[i] = quota_use(m->c, cluster_project(m->c, names[i]));
	return uses;
}

/* The snapshots that administrators take have numbers as their names. */
static struct project_amounts count_plainly(const struct cluster *c, const char *project)
{
	struct project_amounts sum = {0};

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (!vm->project || strcmp(vm->project, project) != 0)
			continue;
		sum.vms++;
		sum.vcpus += vm->vcpus;
		sum.memory_mib += vm->mem_mib;
		sum.disk_mib += vm->disk_mib;
		if (vm->task && vm->task->bound)
			sum.snapshots += strcmp(vm->task->step, "snapshot-take") == 0;
		for (size_t k = 0; k < vm->snapshots.n_items; k++)
			sum.snapshots += *vm->snapshots.items[k].name <= '9';
	}
	return sum;
}

/* A failed revert or live clone leaves its snapshot, and no quota is worth that data. */
static bool has_leftover(const struct cluster *c, const char *project)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		for (size_t k = 0; vm->project && k < vm->snapshots.n_items; k++)
			if (*vm->snapshots.items[k].name > '9' && strcmp(vm->project, project) == 0)
				return true;
	}
	return false;
}

static void check(struct mind *m, const struct project *p, struct project_amounts before,
		  int command)
{
	const struct project_amounts now = quota_use(m->c, p), plain = count_plainly(m->c, p->name);

	if (command == HV__COMMAND__BODY_PROJECT_ASSIGN)
		before = now;
	if (command != HV__COMMAND__BODY_VM_TASK && has_leftover(m->c, p->name))
		before.snapshots = now.snapshots;
#define X(amount)                                                                                  \
	if (now.amount > before.amount && now.amount > p->quota.amount)                            \
		sim_fail(m->s, "Q1: project %s has grown above its quota of " #amount, p->name);   \
	if (now.amount < plain.amount)                                                             \
		sim_fail(m->s, "Q2: project %s has more " #amount " than it counts", p->name);
	PROJECT_AMOUNTS(X)
#undef X
}

void vms_quota_after(struct mind *m, const Hv__Event *ev, const struct quota_uses *before)
{
	int command = ev->body_case == HV__EVENT__BODY_COMMAND ? (int)ev->command->body_case : 0;

	for (size_t i = 0; i < SIM_PROJECTS; i++)
		if (cluster_project(m->c, names[i]))
			check(m, cluster_project(m->c, names[i]), before->of[i], command);
}
