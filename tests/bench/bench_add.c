/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd's processor time for `vm add` and `vm clone`, among VMs that share an ISO and a base, or a subnet. */
#include "clusterd/firewall/mirror.h"
#include "clusterd/network/dhcp_mirror.h"
#include "clusterd/requests/command.h"
#include "clusterd/requests/need_question.h"
#include "clusterd/requests/query_plan.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "resource/state/level.h"
#include "resource/state/nic_addresses.h"
#include "tests/bench/bench.h"
#include "tests/bench/rack.h"

#include <stdio.h>

#define ROUNDS 31
#define MOST_RATIO 2.0

static uint64_t cpu_ns(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &ts);
	return (uint64_t)ts.tv_sec * 1000000000ULL + (uint64_t)ts.tv_nsec;
}

static Hv__VmAdd *next_vm(const struct rack *r)
{
	Hv__VmAdd *add = MESSAGE_NEW(vm_add);
	size_t i = cluster_vm_count(r->c);

	add->name = hv_xasprintf("vm%zu", i);
	add->xml = hv_xasprintf(
	    "<domain type='kvm'><name>%s</name><memory>32768</memory><devices><disk type='file'>"
	    "<driver type='qcow2'/><source file='/vms/%s.hvm/vda.qcow2'/><target dev='vda'/>"
	    "<backingStore type='file'><format type='qcow2'/><source file='/vms/base.qcow2'/>"
	    "</backingStore></disk><disk type='file' device='cdrom'><source file='/vms/os.iso'/>"
	    "<target dev='sda'/></disk><interface type='bridge'><source bridge='br0'/>"
	    "<mac address='52:54:00:00:%02zx:%02zx'/></interface></devices></domain>",
	    add->name, add->name, i / 256, i % 256);
	return add;
}

static void commit(struct rack *r, Hv__Command *cmd)
{
	size_t before = cluster_vm_count(r->c);
	struct command_plan plan = {0};

	if (command_prepare(r->c, cmd, &plan) != HV_OK) {
		fprintf(stderr, "add: %s\n", plan.text);
		exit(1);
	}
	command_plan_done(&plan);
	rack_command(r, cmd);
	cmd->actor = NULL; /* not malloc'ed */
	hv_assert(cluster_vm_count(r->c) == before + 1 && kept_cache_fill(kept_cache_main(), r->c));
}

/* Up to the input of query-relay. */
static void check_add(const struct rack *r, const Hv__VmAdd *add)
{
	const struct view v = {.c = r->c, .self = 1, .kept = kept_cache_main()};
	_cleanup_message_ Hv__ControlResponse *refusal = MESSAGE_NEW(control_response);
	_cleanup_message_ Hv__QueryRequest *request = MESSAGE_NEW(query_request);
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	Hv__AddCheck check = HV__ADD_CHECK__INIT;

	check.xml = add->xml;
	request->kind = HV_QUERY_ADD_CHECK;
	request->body = message_pack(&check.base);
	hv_assert(query_plan_fill(&v, request, plan, refusal) == HV_OK);
	free(message_pack(&plan->base).data);
}

static void add_vm(struct rack *r)
{
	_cleanup_message_ Hv__Command *cmd = MESSAGE_NEW(command);

	cmd->body_case = HV__COMMAND__BODY_VM_ADD;
	cmd->vm_add = next_vm(r);
	check_add(r, cmd->vm_add);
	commit(r, cmd);
}

static void finish_step(struct rack *r, const struct vm *vm)
{
	const struct operation *op = cluster_op(r->c, vm->task->step_op);
	_cleanup_message_ Hv__NeedQuestion *q = NULL;
	Hv__OpResult result = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	hv_assert(op && need_question(kept_cache_main(), r->c, vm, &q));
	result.op = op->id;
	result.attempt = op->attempt;
	result.node = op->node;
	result.observed = HV__OBSERVED__OBSERVED_ABSENT;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &result;
	rack_step(r, &ev, op->node);
	hv_assert(kept_cache_fill(kept_cache_main(), r->c));
}

static void clone_vm(struct rack *r)
{
	_cleanup_message_ Hv__Command *cmd = MESSAGE_NEW(command);
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	Hv__VmTask *task = cmd->vm_task = MESSAGE_NEW(vm_task);

	cmd->body_case = HV__COMMAND__BODY_VM_TASK;
	task->create = next_vm(r);
	message_set(&task->name, task->create->name);
	message_set(&task->kind, "clone");
	message_set(&task->other, "vm0");
	message_set(&task->node, "host1");
	files->folder = hv_xasprintf("/vms/%s.hvm", task->name);
	MESSAGE_APPEND(task, claims, hv_xasprintf("%s/vda.qcow2", files->folder));
	task->data = message_pack(&files->base);
	commit(r, cmd);
	while (cluster_vm_by_name(r->c, task->name)->task)
		finish_step(r, cluster_vm_by_name(r->c, task->name));
}

static void show_storage(struct rack *r, hv_node_id node)
{
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *sights = &sight;
	Hv__StorageShown body = HV__STORAGE_SHOWN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	sight.place = (char *)"/vms";
	sight.marker = STORAGE_NO_MARKER + 1;
	body.boot_id = (char *)"boot";
	body.sights = &sights;
	body.n_sights = 1;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &body;
	rack_step(r, &ev, node);
}

/* Returns the median. */
static double measure(struct rack *r, unsigned vms, const char *metric,
		      void (*command)(struct rack *r))
{
	_cleanup_free_ char *bench = hv_xasprintf("add_%u_vms", vms);
	const size_t middle = ROUNDS / 2;
	uint64_t ns[ROUNDS];

	while (cluster_vm_count(r->c) < vms)
		add_vm(r);
	for (size_t i = 0; i < ROUNDS; i++) {
		uint64_t began = cpu_ns();

		command(r);
		ns[i] = cpu_ns() - began;
	}
	bench_emit_spread(bench, metric, "us", 1000, ns, ROUNDS);
	return (double)ns[middle];
}

static const struct rack_size size = {.name = "add", .nodes = 3};

static struct rack *empty_rack(void)
{
	struct rack *r = rack_new(&size);

	r->level = HV_LEVEL;
	rack_view(r);
	hv_assert(cluster_feature(r->c) == HV_LEVEL);
	return r;
}

bool bench_add(void)
{
	struct rack *r = empty_rack();
	double add, clone;

	add_vm(r);
	for (hv_node_id node = 1; node <= size.nodes; node++)
		show_storage(r, node);
	add = measure(r, 300, "add_cpu", add_vm);
	clone = measure(r, 300, "clone_cpu", clone_vm);
	add = measure(r, 3000, "add_cpu", add_vm) / add;
	clone = measure(r, 3000, "clone_cpu", clone_vm) / clone;
	bench_emit("add", "add_3000_to_300", add, "times", ROUNDS);
	bench_emit("add", "clone_3000_to_300", clone, "times", ROUNDS);
	kept_cache_done(kept_cache_main());
	rack_free(r);
	/* A short run shares its machine with other tests. */
	if (bench_short || (add <= MOST_RATIO && clone <= MOST_RATIO))
		return true;
	fprintf(stderr, "add: ten times the VMs cost more than %.0f times as much\n", MOST_RATIO);
	return false;
}

static void add_subnet(struct rack *r)
{
	_cleanup_message_ Hv__Command *cmd = MESSAGE_NEW(command);
	Hv__NetworkAdd *net = cmd->network_add = MESSAGE_NEW(network_add);

	cmd->body_case = HV__COMMAND__BODY_NETWORK_ADD;
	message_set(&net->name, "lan");
	message_set(&net->bridge, "br0");
	net->subnets = MESSAGE_NEW(subnets);
	MESSAGE_APPEND(net->subnets, subnets, hv_xstrdup("10.1.0.0/16"));
	message_set(&net->subnets->dhcp, "on");
	rack_command(r, cmd);
	cmd->actor = NULL;
}

static void pack(void *user _unused_, const Hv__HvRequest *req)
{
	free(message_pack(&req->base).data);
}

static struct firewall_mirror firewall;
static struct dhcp_mirror dhcp;

/* A new address, with the messages for firewall and DHCP that each host's clusterd then makes. */
static void make_messages(struct rack *r)
{
	add_vm(r);
	do
		firewall_mirror_send(&firewall, r->c, kept_cache_main(), pack, NULL);
	while (firewall_mirror_is_busy(&firewall));
	dhcp_mirror_send(&dhcp, r->c, kept_cache_main(), 1, pack, NULL);
}

bool bench_address(void)
{
	struct rack *r = empty_rack();
	double add[2], messages[2];

	add_subnet(r);
	for (size_t i = 0; i < ARRAY_SIZE(add); i++) {
		add[i] = measure(r, i ? 10000 : 100, "address_cpu", add_vm);
		messages[i] = measure(r, i ? 10000 : 100, "messages_cpu", make_messages);
	}
	hv_assert(given_address_count(r->c, "lan") == cluster_vm_count(r->c));
	firewall_mirror_forget(&firewall);
	bench_emit("address", "add_10000_to_100", add[1] / add[0], "times", ROUNDS);
	bench_emit("address", "messages_10000_to_100", messages[1] / messages[0], "times", ROUNDS);
	kept_cache_done(kept_cache_main());
	rack_free(r);
	return true;
}
