/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/vms_task.h"

#include "resource/controller/task/fill.h"
#include "tests/sim/vms_call.h"
#include "tests/sim/vms_local.h"

#include <stdio.h>
#include <string.h>

static const struct sim_task *const kinds[] = {
#define X(name) &sim_task_##name,
    SIM_TASKS(X)
#undef X
};

static bool happens(struct sim *s, unsigned permille, const char *what)
{
	return prng_chance(sim_stream(s, STREAM_TASKS), permille) && !vms_of(s)->healed &&
	       sim_inject(s, what);
}

static ProtobufCBinaryData pack(const ProtobufCMessage *m)
{
	uint8_t *bytes = hv_xcalloc(1, protobuf_c_message_get_packed_size(m) + 1);

	return (ProtobufCBinaryData){protobuf_c_message_pack(m, bytes), bytes};
}

/* ---- administrators */

void sim_task_begin(struct sim *s, struct host *h, int k, const char *kind,
		    const ProtobufCMessage *data)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = vms_of(s)->name[k];
	task.kind = (char *)kind;
	task.data = pack(data);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	admin_ask(s, h, &cmd, 0);
	free(task.data.data);
}

static void cancel(struct sim *s, struct host *h, const struct vm *vm)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__OpCancel op = HV__OP_CANCEL__INIT;

	op.op = vm->task->op;
	cmd.body_case = HV__COMMAND__BODY_OP_CANCEL;
	cmd.op_cancel = &op;
	admin_ask(s, h, &cmd, 0);
}

/* A VM whose disks fill is stopped, started, or restored again. */
static void disturb_fill(struct sim *s, struct host *h, const struct vm *vm, int k)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__VmStop stop = HV__VM_STOP__INIT;

	if (prng_chance(sim_stream(s, STREAM_TASKS), 250)) {
		sim_task_replace.ask(s, h, vm, k);
		return;
	}
	start.name = stop.name = vms_of(s)->name[k];
	if (vm->intent == INTENT_STARTED) {
		cmd.body_case = HV__COMMAND__BODY_VM_STOP;
		cmd.vm_stop = &stop;
	} else {
		cmd.body_case = HV__COMMAND__BODY_VM_START;
		cmd.vm_start = &start;
	}
	admin_ask(s, h, &cmd, 0);
}

/* Restores are rare, so that backups find most VMs without a task. */
static void ask_restore(struct sim *s)
{
	struct host *h = s->options->backups ? admin_host(s) : NULL;
	int k = h ? (int)prng_range(sim_stream(s, STREAM_TASKS), 0, vms_of(s)->max_vms - 1) : 0;
	const struct vm *vm = h ? cluster_vm(h->proc.mind->c, vms_of(s)->uuid[k]) : NULL;

	if (vm && vm_fills(vm) && happens(s, 800, "command during a fill"))
		disturb_fill(s, h, vm, k);
	else if (vm && vm->task && happens(s, 100, "task cancel"))
		cancel(s, h, vm);
	else if (vm && !s->options->snapshots && happens(s, 100, "restore in place"))
		sim_task_replace.ask(s, h, vm, k);
	else if (vm && !s->options->snapshots && happens(s, 60, "restore of many VMs"))
		sim_restore_list_ask(s, h);
}

void vms_task_ask(struct sim *s)
{
	struct prng *r = sim_stream(s, STREAM_TASKS);
	struct host *h = s->options->tasks ? admin_host(s) : NULL;
	int k = (int)prng_range(r, 0, vms_of(s)->max_vms - 1);
	const struct sim_task *kind =
	    kinds[s->options->snapshots ? 0 : prng_range(r, 1, ARRAY_SIZE(kinds) - 2)];
	const struct vm *vm = h ? cluster_vm(h->proc.mind->c, vms_of(s)->uuid[k]) : NULL;

	if (vm && vm->task && happens(s, 100, "task cancel"))
		cancel(s, h, vm);
	else if (vm && s->options->clones && happens(s, 500, "clone or template"))
		sim_task_clone.ask(s, h, vm, k);
	else if (vm && s->options->snapshots && !s->options->ceph && !s->options->local &&
		 vm->snapshots.n_items && happens(s, 80, "move with snapshots"))
		sim_task_move.ask(s, h, vm, k);
	else if (vm && kind == &sim_task_move && happens(s, 150, "storage drain"))
		sim_storage_drain_ask(s, h, vm, prng_chance(r, 300));
	else if (vm && happens(s, 400, "task"))
		kind->ask(s, h, vm, k);
	ask_restore(s);
	local_ask_stopped(s);
}

/* ---- steps */

static struct sim_step *step_of(struct sim *s, hv_node_id host, int k)
{
	struct vms_world *w = vms_of(s);

	if (!w->steps)
		w->steps = hv_xcalloc((size_t)SIM_HOSTS * VMS, sizeof(*w->steps));
	return &w->steps[(host - 1) * VMS + (unsigned)k];
}

static void step_clear(struct sim_step *step)
{
	content_unref(step->xml);
	content_unref(step->data);
	free(step->result.data.data);
	if (step->result.definition)
		free(step->definition.xml);
}

void vms_task_free(struct sim *s)
{
	for (size_t i = 0; vms_of(s)->steps && i < (size_t)SIM_HOSTS * VMS; i++)
		step_clear(&vms_of(s)->steps[i]);
	free(vms_of(s)->steps);
	free(vms_of(s)->images);
}

void vms_task_sent(struct mind *m, const struct operation *op, int k)
{
	const struct vm *vm = op->kind == OP_TASK_STEP ? cluster_vm(m->c, op->vm) : NULL;
	struct sim_step *step = vm ? step_of(m->s, m->h->id, k) : NULL;

	if (op->kind == OP_VM_START && k >= 0)
		vms_fill_start_sent(m, k);
	if (!vm)
		return;
	step_clear(step);
	*step = (struct sim_step){.s = m->s,
				  .h = m->h,
				  .k = k,
				  .op = op->id,
				  .task = vm->task->op,
				  .target = vm->task->target,
				  .live = vm->task->live,
				  .want_paused = vm->want_paused,
				  .xml = content_ref(vm->xml),
				  .data = vm->task->data ? content_ref(vm->task->data) : NULL,
				  .disks = vms_devices_of(vm),
				  .result = HV__STEP_RESULT__INIT,
				  .definition = HV__STEP_DEFINITION__INIT};
	snprintf(step->name, sizeof(step->name), "%s",
		 vm->task->flags & STEP_AFTER_FILL ? FILL_STEP : vm->task->step);
}

bool sim_step_is(const struct sim_step *step, const char *name)
{
	return strcmp(step->name, name) == 0;
}

void *sim_step_data(const struct sim_step *step, const ProtobufCMessageDescriptor *type)
{
	return protobuf_c_message_unpack(type, NULL, step->data ? step->data->len : 0,
					 step->data ? step->data->data : NULL);
}

void sim_step_set_data(struct sim_step *step, const ProtobufCMessage *data)
{
	free(step->result.data.data);
	step->result.data = pack(data);
}

void sim_step_set_disks(struct sim_step *step, unsigned disks)
{
	if (step->result.definition)
		free(step->definition.xml);
	step->definition.xml = hv_xasprintf("%u", disks);
	step->result.definition = &step->definition;
}

Hv__StepResult *vms_task_result(struct mind *m, const struct operation *op)
{
	const struct vm *vm = cluster_vm(m->c, op->vm);
	struct sim_step *step = step_of(m->s, m->h->id, vms_find(m->s, op->vm));

	step->definition.mem_mib = vm->mem_mib;
	step->definition.vcpus = vm->vcpus;
	step->definition.pages = vm->pages;
	step->definition.page_kib = vm->page_kib;
	step->definition.storage = vm->storage;
	step->definition.n_storage = vm->n_storage;
	vms_quota_measure(vm, &step->result);
	return &step->result;
}

static void check_alone(struct sim *s, const struct host *h, int k, const char *what)
{
	const struct vms_world *w = vms_of(s);

	for (size_t i = 0; i < w->n_calls; i++) {
		const struct call *o = &w->calls[i];

		if (o->used && o->kind == OP_TASK_STEP && o->vm == k && o->host != h->id &&
		    !(o->flags & OP_F_READ_ONLY) && o->phase != CALL_ANSWERS &&
		    sim_host(s, o->host)->power && sim_host(s, o->host)->powers == o->powers)
			sim_fail(s, "T1: %s of %s on host %u, while host %u works on a step", what,
				 w->name[k], h->id, o->host);
	}
}

void vms_task_started(struct sim *s, const struct host *h, int k)
{
	check_alone(s, h, k, "start");
}

static void perhaps_crash(struct sim *s, struct host *h, int k)
{
	enum dom state = vms_dom(s, h->id, k)->state;

	if ((state == DOM_RUNNING || state == DOM_PAUSED) && happens(s, 20, "crash-in-step"))
		vms_guest_ends(s, h, k, HV__CAUSE__CAUSE_CRASHED);
}

static enum hv_rc run(struct sim_step *step)
{
	bool fails = happens(step->s, 50, "step-fails");

	sim_trace(step->s, "host %u: step %s of %s", step->h->id, step->name,
		  vms_of(step->s)->name[step->k]);
	if (sim_step_is(step, "carry-send"))
		return local_send_stopped(step, fails);
	if (step->s->options->clones && !strstr(step->name, sim_task_snapshot.prefix) &&
	    !strstr(step->name, sim_task_move.prefix))
		return sim_task_clone.step(step, fails);
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		if (strncmp(step->name, kinds[i]->prefix, strlen(kinds[i]->prefix)) == 0)
			return kinds[i]->step(step, fails);
	return HV_BAD_INPUT;
}

void vms_task_carry_out(struct sim *s, struct host *h, size_t n)
{
	const struct call call = vms_of(s)->calls[n];
	struct sim_step *step = step_of(s, h->id, call.vm);
	bool read_only = call.flags & OP_F_READ_ONLY;
	enum hv_rc rc = HV_REFUSED;

	/* The brain does not wait for these, so `step` may be a later one. */
	if (call.cancelled &&
	    (read_only || step->op != call.op || sim_step_is(step, "files-drop"))) {
		call_done_seen(s, h, n, HV_CANCELLED);
		return;
	}
	if (vms_observed(s, h->id, call.vm) == HV__OBSERVED__OBSERVED_UNKNOWN) {
		call_again(s, n);
		return;
	}
	if (!read_only)
		check_alone(s, h, call.vm, step->name);
	step->cancelled = call.cancelled;
	if (step->live == (vms_dom(s, h->id, call.vm)->state != DOM_ABSENT) &&
	    vms_fill_lasts(step)) {
		call_again(s, n);
		return;
	}
	perhaps_crash(s, h, call.vm);
	if (read_only || step->live == (vms_dom(s, h->id, call.vm)->state != DOM_ABSENT)) {
		rc = run(step);
	} else if (vms_observed(s, h->id, call.vm) == HV__OBSERVED__OBSERVED_UNKNOWN) {
		call_again(
		    s, n); /* a host refuses a step only once it has seen that the VM has ended */
		return;
	}
	perhaps_crash(s, h, call.vm);
	if (happens(s, 50, "step-answer-lost"))
		call_done(s, h, n, HV_TIMEOUT, HV__OBSERVED__OBSERVED_UNKNOWN);
	else
		call_done_seen(s, h, n, rc);
}

const char *vms_task_wrong(struct sim *s, const struct vm *vm, int k, char *buf, size_t size)
{
	const char *wrong = vm->task ? "its task has not ended" : NULL;

	for (size_t i = 0; !wrong && i < ARRAY_SIZE(kinds); i++)
		wrong = kinds[i]->wrong(s, vm, k);
	if (wrong)
		snprintf(buf, size, "%s: %s", vm->name, wrong);
	return wrong;
}
