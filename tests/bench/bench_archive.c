/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A year of the archive: every slot of every range is full, each VM is backed up every night, and
 * somebody acts on it once a week. Only two minutes of each step are written, which fills a point as
 * all would.
 */
#include "base/duration.h"
#include "base/file.h"
#include "base/size.h"
#include "hypervisor/archive/action_table.h"
#include "hypervisor/archive/load_table.h"
#include "hypervisor/archive/writer.h"
#include "proto/message.h"
#include "tests/bench/bench.h"

#define NOW_S UINT64_C(1800000000)
#define READS 201

static uint64_t random_below(uint64_t limit)
{
	static uint64_t state = 1;

	state = state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (state >> 33) % limit;
}

static char *uuid_of(unsigned vm)
{
	return hv_xasprintf("%08x-4b1d-4c3a-9e7f-5a5a%08x", vm * 40503U, vm * 2654435761U);
}

static bool write_batch(struct archive_writer *w, struct archive_batch *batch)
{
	_cleanup_free_ char *problem = archive_write(w, batch, false).problem;

	archive_batch_done(batch);
	if (problem)
		fprintf(stderr, "archive: %s\n", problem);
	return !problem;
}

static Hv__LoadMinute *minute_of(unsigned vms, uint64_t at_s)
{
	static const uint64_t most[] = {16000,	 65536,	  65536,   65536, 1 << 28,
					1 << 28, 1 << 27, 1 << 27, 16};
	Hv__LoadMinute *minute = MESSAGE_NEW(load_minute);

	minute->minute = at_s / 60;
	for (unsigned vm = 0; vm < vms; vm++) {
		_cleanup_free_ char *uuid = uuid_of(vm);
		Hv__LoadSample *sample = MESSAGE_NEW(load_sample);

		sample->subject = load_subject_of_vm(uuid);
		sample->n_means = ARRAY_SIZE(most);
		sample->means = hv_xcalloc(ARRAY_SIZE(most), sizeof(*sample->means));
		for (size_t i = 0; i < ARRAY_SIZE(most); i++)
			sample->means[i] = 1 + random_below(most[i]);
		MESSAGE_APPEND(minute, samples, sample);
	}
	return minute;
}

static bool fill_load(struct archive_writer *w, unsigned vms)
{
	struct archive_batch batch = {0};

	for (int range = RANGE_YEAR; range >= RANGE_HOUR; range--) {
		const struct range_info *r = range_info(range),
					*finer = range_info(range - !!range);
		uint64_t end_s = NOW_S - (range ? (uint64_t)finer->step_s * finer->steps : 0);

		for (uint64_t at_s = NOW_S - (uint64_t)r->step_s * r->steps; at_s < end_s;
		     at_s += r->step_s) {
			MESSAGE_APPEND(&batch, minutes, minute_of(vms, at_s));
			MESSAGE_APPEND(&batch, minutes, minute_of(vms, at_s + (range ? 60 : 0)));
			if (!write_batch(w, &batch))
				return false;
		}
	}
	return true;
}

static Hv__ActionLine *line_of(unsigned vm, unsigned day, bool backup)
{
	Hv__ActionLine *l = MESSAGE_NEW(action_line);

	l->wall_ms = (NOW_S - (365 - day) * (uint64_t)DAY_S + vm) * 1000 + backup;
	l->id = l->op = ((uint64_t)day * 10000 + vm) * 4096 + backup;
	l->uuid = uuid_of(vm);
	l->vm = hv_xasprintf("customer-web-%04u", vm);
	l->took_ms = random_below(600000);
	message_set(&l->node, "rack1-host07");
	message_set(&l->result, "done");
	message_set(&l->user, backup ? ACTOR_CLUSTER : "alice as root@rack1-host01");
	message_set(&l->action, backup ? "vm backup" : "vm snapshot");
	message_set(&l->details, backup ? "backup to nas (job nightly)" : "take snapshot patchday");
	message_set(&l->text, backup ? "point 5f3a9c1e: read 1.2 GiB, stored 310 MiB" : "");
	return l;
}

static bool fill_actions(struct archive_writer *w, unsigned vms)
{
	struct archive_batch batch = {0};

	for (unsigned day = 0; day < 365; day++) {
		Hv__ActionLines *lines = MESSAGE_NEW(action_lines);

		for (unsigned vm = 0; vm < vms; vm++) {
			MESSAGE_APPEND(lines, lines, line_of(vm, day, true));
			if ((vm + day) % 7 == 0)
				MESSAGE_APPEND(lines, lines, line_of(vm, day, false));
		}
		MESSAGE_APPEND(&batch, actions, lines);
		if (!write_batch(w, &batch))
			return false;
	}
	return true;
}

/* As a query does it, with a connection of its own. 0: the answer is not whole. */
static uint64_t read_ns(const char *folder, unsigned vm, bool graph)
{
	_cleanup_free_ char *uuid = uuid_of(vm), *subject = load_subject_of_vm(uuid);
	_cleanup_message_ Hv__LoadPoints *points = MESSAGE_NEW(load_points);
	_cleanup_message_ Hv__ActionLines *lines = MESSAGE_NEW(action_lines);
	Hv__LoadQuery load = HV__LOAD_QUERY__INIT;
	Hv__ActionQuery actions = HV__ACTION_QUERY__INIT;
	uint64_t began_ns = bench_now_ns();
	struct archive_db db;

	load.subject = subject;
	load.range = RANGE_YEAR;
	load.now_s = NOW_S;
	actions.uuid = uuid;
	actions.limit = 50;
	archive_db_open(&db, folder, false);
	if (graph)
		load_table_read(&db, &load, points);
	else
		action_table_read(&db, &actions, lines);
	archive_db_close(&db);
	if (graph ? !points->points[1]->n_samples : lines->n_lines != actions.limit)
		return 0;
	return bench_now_ns() - began_ns;
}

/* The least time, which other work disturbs least; 0: an answer was not whole. */
static uint64_t measure_reads(const char *bench, const char *folder, unsigned vms, bool graph)
{
	uint64_t samples[READS];

	for (size_t i = 0; i < READS; i++)
		samples[i] = read_ns(folder, (unsigned)random_below(vms), graph);
	bench_emit_latency(bench, graph ? "graph_of_a_year" : "actions_of_a_vm", samples, READS);
	return samples[0];
}

static bool measure_minutes(const char *bench, struct archive_writer *w, unsigned vms)
{
	uint64_t began_ns = bench_now_ns();
	struct archive_batch batch = {0};

	for (uint64_t i = 0; i < 30; i++) {
		MESSAGE_APPEND(&batch, minutes, minute_of(vms, NOW_S + i * 60));
		if (!write_batch(w, &batch))
			return false;
	}
	bench_emit(bench, "minute_written", (double)(bench_now_ns() - began_ns) / 30e6, "ms", 30);
	return true;
}

/* Returns the time of a graph; 0: failed. */
static uint64_t measure(unsigned vms)
{
	_cleanup_free_ char *bench = hv_xasprintf("archive_%u_vms", vms);
	_cleanup_free_ char *folder =
	    hv_xasprintf("%s/hvbench-archive-%d", bench_dir, (int)getpid());
	_cleanup_free_ char *file = hv_xasprintf("%s/" ARCHIVE_FILE, folder);
	struct archive_writer *w = archive_writer_new(folder);
	uint64_t graph_ns = 0;
	struct stat st;

	if (fill_load(w, vms) && fill_actions(w, vms) && measure_minutes(bench, w, vms) &&
	    measure_reads(bench, folder, vms, false))
		graph_ns = measure_reads(bench, folder, vms, true);
	archive_writer_free(w);
	if (stat(file, &st) == 0)
		bench_emit(bench, "size", (double)st.st_size / HV_MIB, "MiB", 1);
	unlink(file);
	rmdir(folder);
	return graph_ns;
}

bool bench_archive(void)
{
	unsigned vms = bench_short ? 50 : 1000;
	uint64_t tenth_ns = measure(vms / 10), whole_ns = tenth_ns ? measure(vms) : 0;

	if (whole_ns)
		bench_emit("archive", "graph_over_tenth", (double)whole_ns / (double)tenth_ns,
			   "ratio", READS);
	return whole_ns;
}
