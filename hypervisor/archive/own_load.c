/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/archive/own_load.h"

#include "hypervisor/host/health.h"
#include "hypervisor/query/query.h"
#include "hypervisor/stats/table.h"
#include "proto/archive.h"

#include <string.h>

#define PART_SAMPLES 256 /* of at most 450 bytes, within HV_EVENT_MAX */

struct report {
	Hv__LoadMinute *part;
	uint64_t minute;
	void (*take)(const Hv__LoadMinute *part);
};

static void flush(struct report *r)
{
	_cleanup_message_ Hv__LoadMinute *part = steal_ptr(r->part);

	if (part)
		r->take(part);
}

/* Takes `subject`. Returns the sample's means, which are valid until the next call. */
static uint64_t *add_sample(struct report *r, char *subject)
{
	Hv__LoadSample *sample = MESSAGE_NEW(load_sample);

	if (r->part && r->part->n_samples == PART_SAMPLES)
		flush(r);
	if (!r->part) {
		r->part = MESSAGE_NEW(load_minute);
		r->part->minute = r->minute;
	}
	sample->subject = subject;
	sample->n_means = LOAD_FIGURE_COUNT;
	sample->means = hv_xcalloc(LOAD_FIGURE_COUNT, sizeof(*sample->means));
	MESSAGE_APPEND(r->part, samples, sample);
	return sample->means;
}

/* FIGURE_UNKNOWN + 1 is 0, as the message wants it. */
static void add_figures(struct report *r, char *subject, struct figures *f, uint32_t cpus)
{
	uint64_t *means = add_sample(r, subject);

#define X(name, ...) means[LOAD_##name] = series_take_mean(&f->series[FIGURE_##name]) + 1;
	FIGURE_LIST(X)
#undef X
	means[LOAD_CPUS] = cpus ? cpus + 1 : 0;
}

static bool is_local(const Hv__LoadWanted *wanted, const char *place)
{
	for (size_t i = 0; i < wanted->n_local_places; i++)
		if (strcmp(wanted->local_places[i], place) == 0)
			return true;
	return false;
}

static void add_storages(struct report *r, const Hv__LoadWanted *wanted)
{
	_cleanup_message_ Hv__HostSpace *space = MESSAGE_NEW(host_space);

	query_storage_space(NULL, NULL, space);
	for (size_t i = 0; i < space->n_storages; i++) {
		const Hv__StorageSpace *s = space->storages[i];
		const char *host = is_local(wanted, s->place) ? wanted->node : NULL;
		uint64_t *means;

		if (!s->size_bytes)
			continue;
		means = add_sample(r, load_subject_of_storage(s->place, host));
		means[LOAD_SIZE] = (s->size_bytes >> 20) + 1;
		means[LOAD_FREE] = (s->free_bytes >> 20) + 1;
	}
}

void own_load_report(const Hv__LoadWanted *wanted, void (*take)(const Hv__LoadMinute *part))
{
	struct report r = {.minute = wanted->minute, .take = take};
	struct stats_table *t = stats_table();

	add_figures(&r, load_subject_of_host(wanted->node), &t->host, health_cpus());
	/* A VM that has left or stopped in this minute still has its part of it. */
	for (size_t i = 0; i < t->count; i++) {
		struct stats_vm *vm = t->vms[i];

		if (vm->figures.series[FIGURE_MEMORY].untaken_ms)
			add_figures(&r, load_subject_of_vm(vm->uuid), &vm->figures, vm->vcpus);
	}
	add_storages(&r, wanted);
	flush(&r);
}
