/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the files of a restore. A repeated run goes on from each disk's checkpoint. */
#include "hypervisor/vm_backup/vm_backup.h"

#include "base/clock.h"
#include "hypervisor/backup/fill.h"
#include "hypervisor/vm_backup/checkpoint.h"
#include "storage/copy.h"
#include "storage/qemu_img.h"

#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECTOR 512
#define CHECKPOINT_MS 10000

atomic_bool restore_has_work;

struct new_disk {
	const Hv__NewFile *file;
	Hv__BasisDisk *stored;
	char *path;
	struct volume to;
	struct checkpoint begun; /* by an earlier run */
	Hv__Salvage *report;	 /* NULL: it is no salvage */
};

struct restoring {
	const Hv__BackupRun *run;
	struct contents point;
	struct new_disk *disks;
	size_t count;
	uint64_t began_us;
};

struct writing {
	struct open_volume to;
	int ended; /* an eventfd */
};

/* Not in the program's watch, which must go on while the storage hangs. */
static void *keep_room(void *data)
{
	struct writing *w = data;

	while (poll(&(struct pollfd){.fd = w->ended, .events = POLLIN}, 1, ROOM_LOOK_MS) <= 0)
		room_keep(&w->to);
	return NULL;
}

static uint64_t slice_us(const struct restoring *r)
{
	return (r->run->slice_ms ? r->run->slice_ms : CHECKPOINT_MS) * HV_US_PER_MS;
}

static void write_segments(const struct restoring *r, const struct new_disk *d, struct nbd *to)
{
	_cleanup_free_ uint8_t *lost = d->report ? hv_xcalloc(d->stored->unread.len + 1, 1) : NULL;
	struct repo *repo = r->point.repo;

	for (size_t next = d->begun.next;;) {
		size_t first = next;

		next = disk_restore(repo, d->stored, to, first, mono_us() + slice_us(r), lost);
		if (d->report) {
			salvage_note(d->report, d->stored, lost, first, next);
			salvage_check(r->point.salvage, d->report);
			d->report->other_targets_bytes += atomic_exchange(&repo->fallback_bytes, 0);
		}
		if (next >= disk_segments(d->stored))
			return;
		nbd_sync(to);
		checkpoint_save(r->run, d->stored, d->to, next, d->report);
		restore_has_work = true;
	}
}

static void write_disk(const struct restoring *r, const struct new_disk *d)
{
	struct writing w = {volume_open(d->to, true), eventfd(0, EFD_CLOEXEC)};
	json_auto_t *node = d->file->raw ? volume_node(d->to) : NULL;
	_cleanup_free_ char *json = node ? json_dumps(node, 0) : NULL;
	_cleanup_free_ char *raw = json ? hv_xasprintf("json:%s", json) : NULL;
	struct server server;
	pthread_t thread;

	server_start_writing(&server, r->run->run_dir, r->run->plan->uuid, d->stored->name,
			     raw ? raw : w.to.address);
	if (w.ended < 0 || pthread_create(&thread, NULL, keep_room, &w) != 0)
		fail(HV_LIMIT, "no thread could be made");
	write_segments(r, d, &server.nbd);
	server_stop(&server, true);
	eventfd_write(w.ended, 1);
	pthread_join(thread, NULL);
	close(w.ended);
	volume_close(&w.to);
	checkpoint_save(r->run, d->stored, d->to, disk_segments(d->stored), d->report);
	restore_has_work |= mono_us() - r->began_us > slice_us(r);
}

static bool is_whole(const struct new_disk *d)
{
	return d->begun.next && d->begun.next >= disk_segments(d->stored);
}

/* Folders of one file system share its room. */
static bool share_room(const Hv__VmFiles *files, const Hv__NewFile *a, const Hv__NewFile *b)
{
	_cleanup_free_ char *pool_a = path_parent(a->image), *pool_b = path_parent(b->image);
	struct stat x, y;

	if (*a->image || *b->image)
		return strcmp(pool_a, pool_b) == 0;
	return stat(new_file_folder(files, a), &x) == 0 &&
	       stat(new_file_folder(files, b), &y) == 0 && x.st_dev == y.st_dev;
}

/* Of this disk and the later ones in its storage: by their sizes, or with `exact` by their data. */
static uint64_t bytes_to_come(const struct restoring *r, const struct new_disk *first, bool exact)
{
	uint64_t sum = 0;

	for (const struct new_disk *d = first; d < r->disks + r->count; d++) {
		uint64_t bytes, taken = d->begun.taken_bytes;

		if (is_whole(d) || !share_room(r->run->plan->files, first->file, d->file))
			continue;
		/* The rest has fitted once, and keep_room() guards the reserve. */
		if (d->begun.next && !taken)
			continue;
		bytes = exact ? disk_data_bytes(r->point.repo, d->stored) : d->file->bytes;
		sum += bytes - MIN(bytes, taken);
	}
	return sum;
}

static void check_room(const struct restoring *r, const struct new_disk *d)
{
	const struct space space = volume_space(d->to.name);
	const enum room_use use = r->run->plan->files->instant ? ROOM_SCRATCH : ROOM_ORDINARY;

	if (!room_fits(space, bytes_to_come(r, d, false), use))
		room_need(d->to.name, space, bytes_to_come(r, d, true), use);
}

/* The last disk's storage may be full, and that must not show after hours of writing. */
static void check_all_room(const struct restoring *r)
{
	const Hv__VmFiles *files = r->run->plan->files;

	for (const struct new_disk *d = r->disks; d < r->disks + r->count; d++) {
		const struct new_disk *first = r->disks;

		while (first < d && (is_whole(first) || !share_room(files, first->file, d->file)))
			first++;
		if (first == d && !is_whole(d))
			check_room(r, d);
	}
}

static void restore_disk(const struct restoring *r, const struct new_disk *d, bool room_is_checked)
{
	const Hv__VmFiles *files = r->run->plan->files;
	_cleanup_free_ char *base = NULL;

	if (!room_is_checked)
		check_room(r, d);
	if (!d->begun.next) {
		checkpoint_begin(d->to);
		volume_create(d->to, (d->stored->bytes + SECTOR - 1) / SECTOR * SECTOR);
	}
	if (!files->instant) {
		write_disk(r, d);
		return;
	}
	base = fill_base(r->run->plan->name, files->backup, d->stored->name);
	finish_program(qemu_img_rebase(d->path, base, "raw", true), d->path);
	path_sync(d->path);
}

static void list_disks(struct restoring *r)
{
	const Hv__VmFiles *files = r->run->plan->files;

	r->disks = hv_xcalloc(files->n_files, sizeof(*r->disks));
	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *name = hv_xstrndup(file->name, strcspn(file->name, "."));
		struct new_disk *d;

		if (file->kind != HV__NEW_FILE__KIND__DISK)
			continue;
		d = &r->disks[r->count++];
		d->file = file;
		d->stored = point_disk(&r->point, name);
		d->path = new_file_path(files, file);
		d->to = volume_of_disk(file, d->path);
		activity.total += file->bytes;
	}
}

/* Everything but the disks is small, and is made again. */
static void resume(struct restoring *r)
{
	const Hv__VmPlan *plan = r->run->plan;
	const char *folder;

	if (*plan->files->pool)
		make_begin(plan);
	for (size_t i = 0; !*plan->files->pool && (folder = new_folder_at(plan->files, i)); i++)
		if (folder_belongs_to(folder, plan->uuid))
			checkpoint_clear_others(folder);
		else
			folder_begin(folder, plan->uuid);
	for (struct new_disk *d = r->disks; d < r->disks + r->count; d++) {
		d->begun = checkpoint_resume(r->run, d->stored, d->to);
		if (r->point.salvage)
			d->report = d->begun.report ? d->begun.report : MESSAGE_NEW(salvage);
		activity.done += MIN(d->stored->bytes, (uint64_t)d->begun.next * SEGMENT_CHUNKS *
							   d->stored->chunk_bytes);
	}
}

static void restore_small(const struct contents *c, const Hv__VmPlan *plan, const Hv__NewFile *file,
			  const char *path, Hv__Salvage *report)
{
	_cleanup_bytes_ struct bytes data = {0};

	/* A VM that never ran may have no NVRAM or TPM state yet. */
	if (firmware_is_file(file) && !dir_find(c->top, file->name))
		return;
	data = point_file(c, file->name);
	if (!data.data) {
		MESSAGE_APPEND(report, lost_files, hv_xstrdup(file->name));
		if (!firmware_is_file(file)) /* the definition names the seed */
			file_put(path, (const uint8_t[SECTOR]){0}, SECTOR, NULL);
		return;
	}
	file_put(path, data.data, data.len, NULL);
	if (file->kind == HV__NEW_FILE__KIND__SEED && !plan->files->keeps_identity)
		seed_renew(path, path, plan);
}

static bool has_checkpoint(const Hv__VmFiles *files)
{
	for (size_t i = 0; i < files->n_files; i++) {
		_cleanup_free_ char *path = new_file_path(files, files->files[i]);

		if (files->files[i]->kind == HV__NEW_FILE__KIND__DISK &&
		    checkpoint_exists(volume_of_disk(files->files[i], path)))
			return true;
	}
	return false;
}

/* A share that is not mounted looks like a location that is no target. */
static struct store *open_limited(const Hv__BackupRun *run)
{
	struct store *s;

	activity.target_failed = true;
	s = open_target(run, false);
	activity.target_failed = false;
	s->read_bytes_per_s = run->plan->files->backup->bytes_per_s;
	return s;
}

static void open_source(struct restoring *r)
{
	const Hv__BackupSource *source = r->run->plan->files->backup;
	_cleanup_points_ struct points points = {0};

	r->point.repo = open_repo(open_limited(r->run), source->uuid, false);
	contents_load_lists(r->point.repo, true, &points);
	salvage_begin(&r->point, r->run, source->salvage);
	contents_open(&r->point, &points, source->point);
}

static void finish_report(const struct restoring *r, Hv__Salvage *report)
{
	const Hv__VmFiles *files = r->run->plan->files;

	message_set(&report->point, files->backup->point);
	report->other_targets_bytes = r->point.repo->fallback_bytes;
	for (size_t i = 0; i < r->count; i++)
		salvage_add(report, r->disks[i].report);
	if (r->point.salvage->lacks_definition)
		MESSAGE_APPEND(report, lost_files, hv_xstrdup(POINT_XML));
	if (r->point.lacks_manifest && !files->replacement) /* which keeps the VM's attributes */
		MESSAGE_APPEND(report, lost_files, hv_xstrdup(POINT_MANIFEST));
	salvage_check(r->point.salvage, report);
}

Hv__Salvage *restore_files(const Hv__BackupRun *run)
{
	const Hv__VmPlan *plan = run->plan;
	const Hv__VmFiles *files = plan->files;
	struct restoring r = {.run = run, .began_us = mono_us()};
	_cleanup_message_ Hv__Salvage *report = MESSAGE_NEW(salvage);

	if (!files->n_files)
		return NULL;
	restore_has_work = has_checkpoint(files);
	open_source(&r);
	umask(022); /* QEMU's user must be able to enter the folder */
	list_disks(&r);
	resume(&r);
	check_all_room(&r);
	for (size_t i = 0; i < r.count; i++)
		if (!is_whole(&r.disks[i]))
			restore_disk(&r, &r.disks[i], i == 0);
	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *path = path_join(files->folder, file->name);

		if (file->kind != HV__NEW_FILE__KIND__DISK)
			restore_small(&r.point, plan, file, path, report);
	}
	if (r.point.salvage)
		finish_report(&r, report);
	if (files->instant) {
		_cleanup_free_ char *mark = path_join(files->folder, FILL_MARK);

		file_delete(mark, DELETE_NO_DATA); /* of an earlier try */
		file_finish(file_create(mark), mark);
	}
	template_make_folders(plan);
	make_finish(plan);
	for (struct new_disk *d = r.disks; d < r.disks + r.count; d++) {
		checkpoint_delete(d->to);
		message_freep(&d->stored);
		message_freep(&d->report);
		free(d->path);
	}
	free(r.disks);
	return r.point.salvage ? steal_ptr(report) : NULL;
}
