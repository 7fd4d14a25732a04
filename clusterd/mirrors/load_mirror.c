/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/load_mirror.h"

#include "proto/message.h"
#include "resource/controller/load_report.h"
#include "resource/state/vm_load.h"

#include <stdio.h>
#include <sys/param.h>

#define TOLERANCE_PERCENT 20
#define TOLERANCE_MIN_CPU (LOAD_CPU / 10)
#define TOLERANCE_MIN_MIB 128
#define OTHER_TOLERANCE_PERCENT 3 /* of the host's memory */

struct vm_series {
	char uuid[HV_UUID_LEN + 1]; /* first: the key */
	struct load_series cpu, mib;
	uint64_t seen_us;
};

/* ---- one figure */

static void add_sample(struct load_series *s, uint64_t value)
{
	s->sum += value;
	s->samples++;
}

static void close_slice(struct load_series *s)
{
	if (!s->samples)
		return;
	memmove(s->slices + 1, s->slices, sizeof(s->slices) - sizeof(s->slices[0]));
	s->slices[0] = (uint32_t)(s->sum / s->samples);
	s->count = MIN(s->count + 1, LOAD_SLICES);
	s->sum = s->samples = 0;
}

struct summary {
	int64_t least, most, mean;
};

static struct summary summary_of(const struct load_series *s, size_t count)
{
	struct summary sum = {.least = INT64_MAX};

	for (size_t i = 0; i < count; i++) {
		sum.least = MIN(sum.least, s->slices[i]);
		sum.most = MAX(sum.most, s->slices[i]);
		sum.mean += s->slices[i];
	}
	sum.mean /= (int64_t)count;
	return sum;
}

/* Unlike the range, this hardly grows by one step to a new level. */
static int64_t noise_of(const struct load_series *s)
{
	int64_t sum = 0;

	for (size_t i = 1; i < s->count; i++)
		sum += llabs((int64_t)s->slices[i] - s->slices[i - 1]);
	return sum / (s->count - 1);
}

/* The figure that the state should have, if it has `told`. */
static uint32_t figure_of(const struct load_series *s, int64_t told, int64_t tolerance_min)
{
	int64_t tolerance = MAX(told * TOLERANCE_PERCENT / 100, tolerance_min);
	struct summary window, all;

	if (s->count < LOAD_WINDOW)
		return (uint32_t)told;
	window = summary_of(s, LOAD_WINDOW);
	if (MAX(window.least - told, told - window.most) > tolerance + 2 * noise_of(s))
		return (uint32_t)summary_of(s, LOAD_WINDOW - 1)
		    .mean; /* the change began in the oldest */
	all = summary_of(s, s->count);
	/* The last test keeps an old level from coming back while it is still in the mean. */
	if (s->count == LOAD_SLICES &&
	    llabs(all.mean - told) > tolerance + (all.most - all.least) / 3 &&
	    llabs(window.mean - all.mean) < llabs(window.mean - told))
		return (uint32_t)all.mean;
	return (uint32_t)told;
}

/* ---- samples */

static int cmp_uuid(const void *a, const void *b)
{
	return strcmp(a, b);
}

static struct vm_series *series_get(struct load_mirror *m, const char *uuid)
{
	struct vm_series *s = set_find(&m->vms, uuid);

	if (s)
		return s;
	s = hv_xcalloc(1, sizeof(*s));
	snprintf(s->uuid, sizeof(s->uuid), "%s", uuid);
	set_add(&m->vms, s);
	return s;
}

/* A guest with dynamic memory returns its caches when the host needs them; others never do. */
static uint64_t memory_of(const struct vm *vm, const Hv__HvVmLoad *sample)
{
	if (vm_memory_is_dynamic(vm) && sample->used_mib)
		return MIN(sample->used_mib, vm->mem_mib);
	return sample->resident_mib ? MIN(sample->resident_mib, vm->mem_mib) : vm->mem_mib;
}

static void close_slices(struct load_mirror *m, uint64_t now_us)
{
	for (size_t i = m->vms.count; i-- > 0;) {
		struct vm_series *s = m->vms.items[i];

		close_slice(&s->cpu);
		close_slice(&s->mib);
		if (s->seen_us <= m->slice_us) {
			set_remove(&m->vms, s);
			free(s);
		}
	}
	close_slice(&m->other_mib);
	m->slice_us = now_us;
	m->compare = true;
}

void load_mirror_take(struct load_mirror *m, const struct cluster *c, hv_node_id self,
		      const Hv__HvLoad *load, uint64_t now_us)
{
	const struct node *n = cluster_node(c, self);
	uint64_t slice_us = c->tuning.load_window_us / LOAD_WINDOW, known_mib;
	size_t sampled = 0;

	if (!n)
		return;
	if (!m->vms.cmp) {
		set_init(&m->vms, cmp_uuid);
		m->slice_us = now_us - 1;
	}
	known_mib = (uint64_t)load->available_mib + n->huge_mib;
	for (size_t i = 0; i < load->n_vms; i++) {
		const Hv__HvVmLoad *sample = load->vms[i];
		const struct vm *vm = cluster_vm(c, sample->uuid);
		struct vm_series *s;

		if (!vm || vm->node != self)
			continue;
		s = series_get(m, vm->uuid);
		s->seen_us = now_us;
		add_sample(&s->cpu, MIN(sample->cpu_permille, LOAD_CPU_MAX));
		add_sample(&s->mib, memory_of(vm, sample));
		known_mib += sample->resident_mib ? sample->resident_mib : vm->mem_mib;
		sampled++;
	}
	/* The memory of a VM without a sample would count as another program's. */
	if (load->available_mib && sampled == n->vm_count)
		add_sample(&m->other_mib, n->mem_mib - MIN(known_mib, n->mem_mib));
	if (now_us + slice_us / 20 >= m->slice_us + slice_us) /* samples come a little early, too */
		close_slices(m, now_us);
}

/* ---- reports */

static void add_if_changed(Hv__LoadReport *report, const struct vm *vm, const struct vm_series *s)
{
	uint32_t cpu, mib;
	Hv__VmLoad *load;

	if (s->cpu.count < LOAD_WINDOW)
		return;
	if (vm->load_known) {
		cpu = figure_of(&s->cpu, vm->load_cpu, TOLERANCE_MIN_CPU);
		mib = figure_of(&s->mib, vm->load_mib, TOLERANCE_MIN_MIB);
		if (cpu == vm->load_cpu && mib == vm->load_mib)
			return;
	} else {
		cpu = (uint32_t)summary_of(&s->cpu, LOAD_WINDOW).mean;
		mib = (uint32_t)summary_of(&s->mib, LOAD_WINDOW).mean;
	}
	load = MESSAGE_NEW(vm_load);
	message_set(&load->uuid, vm->uuid);
	load->cpu_permille = cpu;
	load->mem_mib = mib;
	MESSAGE_APPEND(report, vms, load);
}

void load_mirror_reconcile(struct load_mirror *m, const struct cluster *c, hv_node_id self,
			   const struct load_mirror_ops *ops, void *user)
{
	const struct node *n = cluster_node(c, self);
	_cleanup_message_ Hv__LoadReport *report = NULL;
	Hv__Event ev = HV__EVENT__INIT;

	if (!m->compare || c->tuning.placement != PLACE_LOAD || !n || n->state != NODE_ONLINE ||
	    (m->mark && ops->pending(user, m->mark)))
		return;
	m->compare = false;
	report = MESSAGE_NEW(load_report);
	report->other_mib = figure_of(&m->other_mib, n->other_load_mib,
				      (int64_t)n->mem_mib * OTHER_TOLERANCE_PERCENT / 100);
	for (size_t i = 0; i < m->vms.count && report->n_vms < LOAD_REPORT_VMS; i++) {
		const struct vm_series *s = m->vms.items[i];
		const struct vm *vm = cluster_vm(c, s->uuid);

		if (vm && vm->node == self)
			add_if_changed(report, vm, s);
	}
	if (!report->n_vms && report->other_mib == n->other_load_mib)
		return;
	ev.body_case = HV__EVENT__BODY_LOAD_REPORT;
	ev.load_report = report;
	m->mark = ops->propose(user, &ev);
}

void load_mirror_done(struct load_mirror *m)
{
	for (size_t i = 0; i < m->vms.count; i++)
		free(m->vms.items[i]);
	free(m->vms.items);
	*m = (struct load_mirror){0};
}
