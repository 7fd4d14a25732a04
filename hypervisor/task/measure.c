/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/task/measure.h"

#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/query/query.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "proto/change.pb-c.h"
#include "proto/new_files.h"
#include "proto/volume_name.h"
#include "storage/program.h"

#define MEASURE_US (20 * HV_US_PER_S) /* for each disk */

struct gauge {
	virConnectPtr v;
	virDomainPtr domain;		/* runs on these disks; or NULL */
	const Hv__VmChange *change;	/* its new disk does not exist yet */
	const Hv__VmFiles *files;	/* nor do these */
	const Hv__SnapshotTask *revert; /* its images are not rolled back yet */
	struct job *job;		/* of a step; or NULL */
	uint64_t until_us;
};

/* ---- one disk. A size of 0 is not known. */

static bool succeeds(const struct gauge *g, struct program *p)
{
	uint64_t now = mono_us();

	return now < g->until_us && program_wait(p, (uint32_t)((g->until_us - now) / 1000) + 1) &&
	       !program_error(p);
}

/* The storage's own snapshot that the volume is about to be rolled back to; or NULL. */
static const char *coming_snapshot(const struct gauge *g, const char *name)
{
	const char *snapshot = NULL;

	for (size_t i = 0; g->revert && i < g->revert->n_disks; i++) {
		const char *rest = text_after(g->revert->disks[i]->overlay, name);

		if (rest && *rest == '@')
			snapshot = rest + 1;
	}
	return snapshot;
}

static uint64_t mib_of(const struct gauge *g, xmlNodePtr disk)
{
	_cleanup_free_ char *name = disk_path(disk);
	const struct disk_verbs *kind = host_disk_verbs(disk);
	_cleanup_program_ struct program *p = NULL;
	virDomainBlockInfo info = {0};

	if (g->change && strcmp(name, g->change->new_file) == 0)
		return disk_mib_of(g->change->new_bytes);
	for (size_t i = 0; g->files && i < g->files->n_files; i++) {
		_cleanup_free_ char *planned = new_file_name(g->files, g->files->files[i]);

		if (strcmp(name, planned) == 0)
			return new_file_disk_mib(g->files->files[i]);
	}
	if (kind->start_measure(g->v, disk, coming_snapshot(g, name), &p))
		return disk_mib_of(p && succeeds(g, p) ? kind->measured_bytes(program_output(p))
						       : 0);
	return g->domain && virDomainGetBlockInfo(g->domain, device_key(disk), &info, 0) == 0
		   ? disk_mib_of(info.capacity)
		   : 0;
}

/*
 * After a disk has timed out the others get no time: they would each wait for the same storage. The
 * disks of a query share their time, because its client does not wait longer; it warns of the rest.
 */
static void allow_time(struct gauge *g)
{
	uint64_t now = mono_us();

	if (g->until_us && (now >= g->until_us || !g->job))
		return;
	g->until_us = now + MEASURE_US;
	/* A step that has done its work must not time out over its measurement. */
	if (g->job && g->job->deadline_us < g->until_us + JOB_STUCK_US)
		g->job->deadline_us = g->until_us + JOB_STUCK_US;
}

static void add_up(struct gauge g, const char *xml, Hv__DiskTotal *total)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	total->complete = doc != NULL;
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		uint64_t mib;

		if (!disk_is_written(disk))
			continue;
		allow_time(&g);
		pool_disk_resolve(disk);
		mib = mib_of(&g, disk);
		total->mib += mib;
		total->complete &= mib != 0;
	}
}

/* ---- the data of snapshots */

/* `name` is a path, or "PLACE/VOLUME[@SNAPSHOT]". */
static bool data_mib_of(struct gauge *g, const char *name, uint64_t *ret)
{
	_cleanup_free_ char *place = NULL, *volume = NULL;
	_cleanup_message_ Hv__RbdImage *way = NULL;
	_cleanup_program_ struct program *p = NULL;
	uint64_t bytes = 0;
	char *snapshot;

	allow_time(g);
	if (mono_us() >= g->until_us || !strchr(name, '/'))
		return false;
	if (*name == '/') {
		if (!file_call(FILE_USED_BYTES, name, &bytes))
			return false;
		*ret = disk_mib_of(bytes);
		return true;
	}
	place = volume_name_place(name);
	way = host_way_to_storage(place);
	if (!way)
		return false;
	snapshot = volume = hv_xstrdup(strchr(name, '/') + 1);
	message_set(&way->name, strsep(&snapshot, "@"));
	message_set(&way->snapshot, snapshot ? snapshot : "");
	p = host_calls_at(name)->start_by_way(VOLUME_DATA, way);
	if (!succeeds(g, p))
		return false;
	*ret = disk_mib_of(strtoull(program_output(p), NULL, 10));
	return true;
}

static void add_snapshot_files(struct gauge g, char **files, size_t count, Hv__DiskTotal *total)
{
	for (size_t i = 0; i < count; i++) {
		_cleanup_message_ Hv__VolumeData *data = MESSAGE_NEW(volume_data);

		message_set(&data->path, files[i]);
		if (text_ends(files[i], ".domain.xml") || data_mib_of(&g, files[i], &data->mib))
			MESSAGE_APPEND(total, snapshot_files, steal_ptr(data));
	}
}

enum hv_rc query_disk_total(struct query *q, const Hv__DiskTotalQuery *request,
			    Hv__DiskTotal *reply)
{
	virConnectPtr v = query_libvirt(q);
	uint64_t until_us = mono_us() + MEASURE_US;
	_cleanup_domain_ virDomainPtr domain =
	    v && *q->head->uuid ? virDomainLookupByUUIDString(v, q->head->uuid) : NULL;

	if (!v)
		return HV_HYPERVISOR_DOWN;
	add_up((struct gauge){.v = v, .domain = domain},
	       *request->xml ? request->xml : q->head->xml, reply);
	add_snapshot_files((struct gauge){.until_us = until_us}, q->head->snapshot_files,
			   q->head->n_snapshot_files, reply);
	return HV_OK;
}

/* ---- steps */

static void add_up_in(struct step *s, struct gauge g, const char *xml, Hv__DiskTotal *total)
{
	g.job = s->job;
	g.v = s->v;
	g.domain = s->domain;
	add_up(g, xml, total);
}

static uint64_t tell_present(struct step *s)
{
	Hv__StepResult *r = step_result(s);

	message_freep(&r->disks);
	r->disks = MESSAGE_NEW(disk_total);
	add_up_in(s, (struct gauge){0}, r->definition ? r->definition->xml : s->xml, r->disks);
	return r->disks->mib;
}

static Hv__ProjectAmounts *wanted(struct step *s)
{
	Hv__StepResult *r = step_result(s);

	if (!r->wanted)
		r->wanted = MESSAGE_NEW(project_amounts);
	return r->wanted;
}

static void tell_wanted(struct step *s, struct gauge g, const char *xml)
{
	Hv__DiskTotal total = HV__DISK_TOTAL__INIT;
	struct domain_info info;

	add_up_in(s, g, xml, &total);
	wanted(s)->disk_mib = total.mib;
	if (domain_xml_parse(xml, strlen(xml), &info, NULL) != HV_OK)
		return;
	wanted(s)->vcpus = info.current_vcpus;
	wanted(s)->memory_mib = info.mem_mib;
}

void measure_revert(struct step *s, const Hv__SnapshotTask *d, const char *xml)
{
	if (s->task->measures)
		tell_wanted(s, (struct gauge){.revert = d}, xml);
}

void measure_growth(struct step *s, uint64_t from_bytes, uint64_t to_bytes)
{
	if (s->task->measures)
		wanted(s)->disk_mib =
		    tell_present(s) + disk_mib_of(to_bytes) - disk_mib_of(from_bytes);
}

static bool is_at(const struct step *s, const char *step)
{
	return strcmp(s->task->step, step) == 0;
}

static void measure_change(struct step *s)
{
	const Hv__VmChange *change = step_data(s, &hv__vm_change__descriptor);

	if (!text_starts(change->verb, "disk ") && strcmp(change->verb, "vm edit") != 0)
		return;
	tell_present(s);
	if (is_at(s, "change-check"))
		tell_wanted(s, (struct gauge){.change = change}, change->xml);
}

static void measure_replacement(struct step *s)
{
	const Hv__VmFiles *files = step_data(s, &hv__vm_files__descriptor);

	tell_wanted(s, (struct gauge){.files = files}, files->replacement->xml);
}

/* A new snapshot holds the top layers' data. If that size is unknown, the disks count as full. */
static void measure_new_snapshot(struct step *s, const Hv__SnapshotTask *d, uint64_t disks_mib)
{
	struct gauge g = {.job = s->job};
	struct domain_info info;
	uint64_t sum = 0;
	bool known = true;

	for (size_t i = 0; known && i < d->n_disks; i++) {
		uint64_t mib = 0;

		known = d->disks[i]->left_out || data_mib_of(&g, d->disks[i]->image, &mib);
		sum += mib;
	}
	wanted(s)->snapshot_mib = known ? sum : disks_mib;
	if (d->memory && domain_xml_parse(s->xml, strlen(s->xml), &info, NULL) == HV_OK)
		wanted(s)->snapshot_mib += info.mem_mib;
}

static void measure_snapshots(struct step *s)
{
	const Hv__SnapshotTask *d = step_data(s, &hv__snapshot_task__descriptor);
	uint64_t disks_mib = tell_present(s);

	add_snapshot_files((struct gauge){.job = s->job}, s->task->snapshot_files,
			   s->task->n_snapshot_files, step_result(s)->disks);
	if (is_at(s, "snapshot-inspect") && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		measure_new_snapshot(s, d, disks_mib);
}

void measure_after_step(struct step *s)
{
	if (!s->task->measures)
		return;
	/* These may have changed a disk before they failed. */
	if (is_at(s, "change-apply"))
		measure_change(s);
	else if (is_at(s, "resize-grow") || is_at(s, "snapshot-rollback") ||
		 is_at(s, "trash-install"))
		tell_present(s);
	if (s->job->rc != HV_OK)
		return;
	if (is_at(s, "change-check"))
		measure_change(s);
	else if (is_at(s, "replace-check"))
		measure_replacement(s);
	else if (s->task->measures_data &&
		 (is_at(s, "snapshot-inspect") || is_at(s, "snapshot-take") ||
		  is_at(s, "snapshot-remove")))
		measure_snapshots(s);
	else if (is_at(s, "snapshot-inspect") || is_at(s, "snapshot-switch") ||
		 is_at(s, "replace-switch"))
		tell_present(s);
	else if (is_at(s, "files-make") ||
		 (is_at(s, "trash-take") && strcmp(s->task->kind, "untrash") == 0) ||
		 (is_at(s, "backup-restore") && strcmp(s->task->kind, "restore") == 0))
		wanted(s)->disk_mib = tell_present(s);
}
