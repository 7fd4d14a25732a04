/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The brain alone, at three sizes: the usual steps, the loss of a node until the last of its VMs
 * runs, and the snapshot. Nothing but brain_step() is between the two readings of the clock.
 */
#include "tests/bench/bench.h"
#include "tests/bench/rack.h"

#include <stdio.h>

#define USUAL_STEPS 2000
#define LOSSES 9
#define SNAPSHOTS 9

static const struct rack_size sizes[] = {
    {"brain_100_vms_3_nodes", 100, 3, false},
    {"brain_1000_vms_16_nodes", 1000, 16, false},
    {"brain_10000_vms_32_nodes", 10000, 32, false},
    {"brain_20000_vms_32_nodes", 20000, 32, false},
    {"brain_20000_vms_32_nodes_full_ledger", 20000, 32, true},
};

static size_t running(const struct rack *r)
{
	size_t n = 0;

	for (size_t i = 0; i < cluster_vm_count(r->c); i++)
		n += cluster_vm_at(r->c, i)->state == VM_RUNNING;
	return n;
}

static void record(struct rack *r, size_t most)
{
	free(r->ns);
	free(r->instructions);
	r->ns = hv_xcalloc(most, sizeof(*r->ns));
	r->instructions = hv_xcalloc(most, sizeof(*r->instructions));
	r->n = 0;
}

static void emit_steps(const struct rack *r, const char *metric)
{
	bench_emit_spread(r->size->name, metric, "us", 1000, r->ns, r->n);
	if (rack_perf_fd >= 0)
		bench_emit_spread(r->size->name, metric, "instructions", 1, r->instructions, r->n);
}

/* ---- what is measured */

static const struct vm *some_vm(const struct rack *r, size_t k)
{
	return cluster_vm_at(r->c, k * 7919 % r->size->vms);
}

static void measure_usual(struct rack *r)
{
	record(r, USUAL_STEPS);
	for (size_t k = 0; k < USUAL_STEPS; k++)
		rack_tick(r);
	emit_steps(r, "step_tick_idle");

	record(r, USUAL_STEPS);
	for (size_t k = 0; k < USUAL_STEPS; k++)
		rack_observed(r, some_vm(r, k), HV__OBSERVED__OBSERVED_RUNNING,
			      HV__CAUSE__CAUSE_NONE);
	emit_steps(r, "step_vm_observed_as_known");
}

/* A VM crashes and is placed anew; then its start has worked. */
static void measure_crashes(struct rack *r, const char *crash, const char *start)
{
	size_t crashes = r->size->vms < USUAL_STEPS / 4 ? r->size->vms : USUAL_STEPS / 4;
	uint64_t *ends = hv_xcalloc(crashes, sizeof(*ends));
	size_t n_ends = 0;

	record(r, 2 * crashes);
	for (size_t k = 0; k < crashes; k++) {
		const struct vm *vm = some_vm(r, k);
		const struct operation *op;

		r->n = k;
		rack_observed(r, vm, HV__OBSERVED__OBSERVED_ABSENT, HV__CAUSE__CAUSE_CRASHED);
		op = cluster_op(r->c, vm->op);
		if (!op)
			continue;
		r->now_us += HV_US_PER_MS; /* a shorter outage is not recorded */
		rack_result(r, op);
		ends[n_ends++] = r->ns[r->n - 1];
	}
	r->n = crashes;
	emit_steps(r, crash);
	bench_emit_spread(r->size->name, start, "us", 1000, ends, n_ends);
	free(ends);
}

static uint64_t sum(const uint64_t *v, size_t n)
{
	uint64_t total = 0;

	for (size_t i = 0; i < n; i++)
		total += v[i];
	return total;
}

static uint64_t largest(const uint64_t *v, size_t n)
{
	uint64_t max = 0;

	for (size_t i = 0; i < n; i++)
		max = v[i] > max ? v[i] : max;
	return max;
}

/* The node is gone, fenced, and its VMs are started elsewhere: all steps that this takes. */
static bool lose(struct rack *r, hv_node_id node, uint64_t *ret_ns, uint64_t *ret_largest,
		 uint64_t *ret_instructions)
{
	size_t lost = cluster_node_vm_count(r->c, node);

	record(r, 16 + 8 * lost);
	r->away = node;
	rack_view(r);
	rack_all_succeed(r);
	*ret_ns = sum(r->ns, r->n);
	*ret_largest = largest(r->ns, r->n);
	*ret_instructions = sum(r->instructions, r->n);
	return running(r) == r->size->vms && lost > 0;
}

static void start_on(struct rack *r, const char *vm, hv_node_id node)
{
	Hv__VmStop stop = HV__VM_STOP__INIT;
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	char name[16];

	snprintf(name, sizeof(name), "host%u", node);
	stop.name = start.name = (char *)vm;
	start.node = name;
	cmd.body_case = HV__COMMAND__BODY_VM_STOP;
	cmd.vm_stop = &stop;
	rack_command(r, &cmd);
	rack_all_succeed(r);
	cmd.body_case = HV__COMMAND__BODY_VM_START;
	cmd.vm_start = &start;
	rack_command(r, &cmd);
	rack_all_succeed(r);
}

/* It comes back, empty, and the others lend it what it had, by stop and start. */
static void come_back(struct rack *r, hv_node_id node)
{
	free(steal_ptr(r->ns));
	r->away = 0;
	rack_view(r);
	rack_report(r, node);
	for (size_t k = 0; cluster_node_vm_count(r->c, node) < r->size->vms / r->size->nodes; k++) {
		const struct vm *vm = cluster_vm_at(r->c, k);

		if (vm->node == node)
			continue;
		start_on(r, vm->name, node);
	}
}

static bool measure_losses(struct rack *r)
{
	uint64_t ns[LOSSES], max[LOSSES], ins[LOSSES], steps = 0;

	for (size_t i = 0; i < LOSSES; i++) {
		hv_node_id node = r->size->nodes;

		r->now_us += 24 * 3600000000ULL; /* no brake */
		if (!lose(r, node, &ns[i], &max[i], &ins[i])) {
			fprintf(stderr, "hvbench: %s: VMs did not recover\n", r->size->name);
			return false;
		}
		steps = r->n;
		come_back(r, node);
	}
	bench_emit(r->size->name, "node_lost_steps", (double)steps, "steps", 1);
	bench_emit_spread(r->size->name, "node_lost_until_all_run", "us", 1000, ns, LOSSES);
	bench_emit_spread(r->size->name, "node_lost_largest_step", "us", 1000, max, LOSSES);
	if (rack_perf_fd >= 0)
		bench_emit_spread(r->size->name, "node_lost_until_all_run", "instructions", 1, ins,
				  LOSSES);
	return true;
}

/* The same crashes where one VM of ten is blocked: as large as a node, it is reconsidered whenever
 * memory comes free. */
static void measure_blocked(struct rack *r)
{
	char xml[] = "<domain/>";

	free(steal_ptr(r->ns));
	for (unsigned i = 0; i < r->size->vms / 10; i++)
		rack_vm_add(r, r->size->vms + i, cluster_node_at(r->c, 0)->mem_mib, xml);
	measure_crashes(r, "step_vm_crashed_and_placed_tenth_blocked",
			"step_start_result_tenth_blocked");
}

static bool measure_snapshot(struct rack *r)
{
	uint64_t encode[SNAPSHOTS], decode[SNAPSHOTS];
	size_t len = 0;

	for (size_t i = 0; i < SNAPSHOTS; i++) {
		uint64_t began = bench_now_ns();
		struct image *image = brain_encode(r->c);
		const char *why = "";
		struct cluster *copy;
		bool same;

		encode[i] = bench_now_ns() - began;
		began = bench_now_ns();
		copy = brain_decode(image, &why);
		decode[i] = bench_now_ns() - began;
		same = copy && cluster_digest(copy) == cluster_digest(r->c);
		len = image->record_len;
		image_unref(image);
		cluster_free(copy);
		if (!same) {
			fprintf(stderr, "hvbench: %s: the snapshot is not the state. %s\n",
				r->size->name, why);
			return false;
		}
	}
	bench_emit_spread(r->size->name, "snapshot_encode", "us", 1000, encode, SNAPSHOTS);
	bench_emit_spread(r->size->name, "snapshot_decode", "us", 1000, decode, SNAPSHOTS);
	bench_emit(r->size->name, "snapshot_size", (double)len, "bytes", 1);
	return true;
}

bool bench_brain(void)
{
	bool ok = true;

	rack_perf_open();
	if (rack_perf_fd < 0)
		fprintf(stderr, "hvbench: brain: no instruction counts: this kernel or processor "
				"does not count them\n");
	for (size_t i = 0; i < (bench_short ? 1 : ARRAY_SIZE(sizes)) && ok; i++) {
		struct rack *r = rack_new(&sizes[i]);

		ok = running(r) == sizes[i].vms;
		if (!ok)
			fprintf(stderr, "hvbench: %s: not every VM runs\n", sizes[i].name);
		if (ok) {
			measure_usual(r);
			measure_crashes(r, "step_vm_crashed_and_placed", "step_start_result");
		}
		ok = ok && measure_losses(r) && measure_snapshot(r);
		if (ok && sizes[i].vms < HV_MAX_VMS)
			measure_blocked(r);
		rack_free(r);
	}
	return ok;
}
