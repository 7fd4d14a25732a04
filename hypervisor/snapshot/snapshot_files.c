/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The snapshot steps that work on files only: inspect, prepare, branch, switch, rebase, remove. */
#include "hypervisor/compat/can_run.h"
#include "hypervisor/disk/qemu_img.h"
#include "hypervisor/disk/sync.h"
#include "hypervisor/snapshot/snapshot_step.h"
#include "proto/message.h"
#include "proto/text_digest.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define SPARE_MIB 64 /* stay free beside a memory file, for the guests' own writes */

/* Functions that return false or NULL have failed the job. */
static bool file_failed(struct step *s, const char *verb, const char *path)
{
	job_finish(s->job, HV_IO, "cannot %s %s: %s", verb, path, strerror(errno));
	return false;
}

static bool run(struct step *s, struct program *p)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = program_run(p, QEMU_IMG_QUICK_MS, &why);

	if (rc != HV_OK)
		job_finish(s->job, rc, "%s", why);
	return rc == HV_OK;
}

/* ---- inspect */

/* Another tool may have changed a disk since the last report. */
static bool runs_as_defined(struct step *s, const Hv__SnapshotTask *d)
{
	_cleanup_free_ char *xml = virDomainGetXMLDesc(s->domain, 0);
	_cleanup_message_ Hv__SnapshotTask *live = MESSAGE_NEW(snapshot_task);
	bool same;

	if (!xml) {
		step_libvirt_failed(s, "reading the VM's disks");
		return false;
	}
	free(snapshot_xml_disks(xml, live));
	same = live->n_disks == d->n_disks;
	for (size_t i = 0; same && i < d->n_disks; i++)
		same = snapshot_xml_locate(xml, d->disks[i]->image).top;
	if (!same)
		job_finish(s->job, HV_TRY_AGAIN,
			   "the VM's disks have just been changed outside the cluster: try again "
			   "in ten seconds");
	return same;
}

static bool memory_fits(struct step *s, const char *beside)
{
	virDomainInfo info;
	struct statvfs fs;
	unsigned long free_mib, needed_mib;

	if (virDomainGetInfo(s->domain, &info) != 0 || statvfs(beside, &fs) != 0)
		return true; /* the snapshot itself reports these errors */
	free_mib = fs.f_bavail * fs.f_frsize >> 20;
	needed_mib = (info.memory >> 10) + SPARE_MIB;
	if (free_mib < needed_mib)
		job_finish(s->job, HV_IO,
			   "the memory needs up to %lu MiB beside %s, and %lu MiB are free: make "
			   "room, or leave out --with-memory",
			   needed_mib, beside, free_mib);
	return free_mib >= needed_mib;
}

enum job_step snapshot_inspect_step(struct step *s)
{
	Hv__SnapshotTask *d = snapshot_data(s);
	bool creates = d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE;
	_cleanup_free_ char *obstacle = NULL;

	while (d->n_disks) /* of an earlier call */
		hv__snapshot_disk__free_unpacked(d->disks[--d->n_disks], NULL);
	obstacle = snapshot_xml_disks(s->xml, d);
	if (creates && obstacle)
		return job_finish(s->job, HV_REFUSED, "%s", obstacle);
	if (s->domain && !runs_as_defined(s, d))
		return JOB_DONE;
	if (creates && d->memory && s->domain && d->n_disks && !memory_fits(s, d->disks[0]->image))
		return JOB_DONE;
	/* An image counts as deleted only if its backing file is there: the storage may be unmounted. */
	for (size_t i = 0; i < d->n_tops; i++)
		if (access(d->tops[i]->overlay, F_OK) != 0 && errno == ENOENT &&
		    access(d->tops[i]->image, F_OK) == 0)
			MESSAGE_APPEND(d, files, hv_xstrdup(d->tops[i]->overlay));
	return snapshot_done(s);
}

/* ---- overlays */

static bool is_overlay_of(const char *path, const char *base)
{
	_cleanup_free_ char *why = NULL;
	struct disk_image image;

	return access(path, F_OK) == 0 && qemu_img_info(path, "qcow2", &image, &why) == HV_OK &&
	       strcmp(image.backing, base) == 0;
}

static bool create_overlays(struct step *s, const Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_disks; i++) {
		const Hv__SnapshotDisk *disk = d->disks[i];
		struct stat st;

		if (stat(disk->image, &st) != 0)
			return file_failed(s, "find", disk->image);
		if (!S_ISREG(st.st_mode)) {
			job_finish(s->job, HV_REFUSED,
				   "%s is no regular file: use the storage's own snapshots",
				   disk->image);
			return false;
		}
		if (!is_overlay_of(disk->overlay, disk->image) &&
		    !run(s, qemu_img_create_overlay(disk->overlay, disk->image, disk->format)))
			return false;
		/* For hosts on which libvirt does not hand files over to QEMU's user. */
		if (chown(disk->overlay, st.st_uid, st.st_gid) == 0)
			chmod(disk->overlay, (st.st_mode & 0666) | 0600);
		if (!sync_path(disk->overlay) || !sync_folder_of(disk->overlay))
			return file_failed(s, "write", disk->overlay);
	}
	return true;
}

enum job_step snapshot_rebase_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);

	/* QEMU has rewritten the header of the overlay that is in the running chain. */
	for (size_t i = 0; d->n_disks && i < d->n_files; i++)
		if (!is_overlay_of(d->files[i], d->disks[0]->image) &&
		    !run(s, qemu_img_rebase(d->files[i], d->disks[0]->image, d->disks[0]->format,
					    true)))
			return JOB_DONE;
	return step_done(s);
}

/* ---- the definition file */

static bool write_definition(struct step *s, const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	bool ok = fd >= 0 && dprintf(fd, "%s", s->xml) >= 0 &&
		  ftruncate(fd, (off_t)strlen(s->xml)) == 0 && fsync(fd) == 0;

	if (fd >= 0)
		close(fd);
	return ok || file_failed(s, "write", path);
}

static char *read_definition(struct step *s, const Hv__SnapshotTask *d)
{
	_cleanup_free_ char *xml = hv_xcalloc(1, HV_XML_MAX + 1), *hash = NULL;
	FILE *file = fopen(d->definition_file, "re");

	if (!file) {
		file_failed(s, "read the snapshot's file", d->definition_file);
		return NULL;
	}
	xml[fread(xml, 1, HV_XML_MAX, file)] = '\0';
	fclose(file);
	hash = text_digest(xml);
	if (strcmp(hash, d->definition_hash) == 0)
		return steal_ptr(xml);
	job_finish(s->job, HV_CORRUPT,
		   "%s was changed after the snapshot: restore the file, or delete the snapshot",
		   d->definition_file);
	return NULL;
}

/* ---- create and revert */

enum job_step snapshot_prepare_step(struct step *s)
{
	Hv__SnapshotTask *d = snapshot_data(s);
	_cleanup_free_ char *hash = text_digest(s->xml);

	if (!write_definition(s, d->definition_file) || !create_overlays(s, d))
		return JOB_DONE;
	message_set(&d->definition_hash, hash);
	return snapshot_done_with(s, snapshot_xml_on_overlays(s->xml, s->job->name, d));
}

/* The definition after a revert. NULL: a disk is missing. */
static char *reverted(const struct step *s, const Hv__SnapshotTask *d, const char *then,
		      char **ret_lost)
{
	_cleanup_free_ char *xml = snapshot_xml_on_overlays(then, s->job->name, d);

	return xml ? snapshot_xml_without_lost_media(xml, ret_lost) : NULL;
}

/* A stopped VM is reverted all the same: its definition can be mended before the next start. */
static bool could_start(struct step *s, const Hv__SnapshotTask *d, const char *then)
{
	_cleanup_(can_run_done) Hv__CanRunAnswer answer = {0};
	Hv__CanRunQuery query = HV__CAN_RUN_QUERY__INIT;
	_cleanup_free_ char *lost = NULL;
	_cleanup_free_ char *xml =
	    s->domain || *d->memory_file ? reverted(s, d, then, &lost) : NULL;

	if (!xml)
		return true;
	query.xml = xml;
	can_run(s->v, &query, &answer);
	if (answer.n_obstacles)
		job_finish(s->job, HV_REFUSED,
			   "the VM could not start as it was then: %s. Provide it; or stop the VM, "
			   "revert --without-memory and use 'hvcluster vm edit'",
			   answer.obstacles[0]->text);
	return !answer.n_obstacles;
}

/* Checks the snapshot's files while the VM still runs. */
enum job_step snapshot_branch_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);
	_cleanup_free_ char *xml = read_definition(s, d), *saved = NULL;

	if (!xml)
		return JOB_DONE;
	if (*d->memory_file) {
		saved = virDomainSaveImageGetXMLDesc(s->v, d->memory_file, 0);
		if (!saved)
			return step_libvirt_failed(
			    s,
			    "the snapshot's memory cannot be read (revert with --without-memory)");
	}
	return create_overlays(s, d) && could_start(s, d, xml) ? step_done(s) : JOB_DONE;
}

enum job_step snapshot_switch_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);
	_cleanup_free_ char *xml = read_definition(s, d), *lost = NULL;

	if (!xml)
		return JOB_DONE;
	if (s->domain)
		return job_finish(s->job, HV_REFUSED,
				  "the VM was started outside the cluster: revert again");
	snapshot_done_with(s, reverted(s, d, xml, &lost));
	return s->job->rc == HV_OK && lost
		   ? job_finish(s->job, HV_OK, "the medium %s is gone, so its drive is empty", lost)
		   : JOB_DONE;
}

enum job_step snapshot_remove_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);

	for (size_t i = 0; i < d->n_files; i++) {
		if (unlink(d->files[i]) == 0 ? sync_folder_of(d->files[i]) : errno == ENOENT)
			continue;
		file_failed(s, "remove", d->files[i]);
		return JOB_DONE;
	}
	return step_done(s);
}
