/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/save.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "hypervisor/storage/staging.h"
#include "hypervisor/compat/target.h"
#include "hypervisor/definition/originals.h"
#include "hypervisor/guest/freeze.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/running/activate.h"
#include "hypervisor/running/devices.h"
#include "hypervisor/running/job_lock.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/room_watch.h"
#include "hypervisor/xml/live_xml.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define POLL_MS 200
#define ABORT_US (20 * HV_US_PER_S)

/* Shared by the job and the thread of its call to libvirt; the last user frees it. */
struct save {
	atomic_uint users;
	struct conn *conn;
	char *path;
	char *image; /* `path` is its staging file; NULL: the memory stays in a folder */
	struct program *storing;
	struct room_watch room;
	char uuid[HV_UUID_LEN + 1];
	atomic_bool calling;
	char error[HV_TEXT_MAX]; /* the thread's while `calling` */
	bool called, timed_out, complete;
};

static void save_put(struct save *save)
{
	if (!save || atomic_fetch_sub(&save->users, 1) > 1)
		return;
	program_free(save->storing);
	room_watch_done(&save->room);
	free(save->image);
	free(save->path);
	free(save);
}

void save_release(struct job *j)
{
	save_put(steal_ptr(j->state));
}

static void *run_call(void *data)
{
	struct save *save = data;
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;

	conn_lease(save->conn, &lease);
	d = lease.v ? virDomainLookupByUUIDString(lease.v, save->uuid) : NULL;
	if (!d || virDomainSaveFlags(d, save->path, NULL, VIR_DOMAIN_SAVE_PAUSED) != 0)
		snprintf(save->error, sizeof(save->error), "%s", conn_error());
	atomic_store(&save->calling, false);
	save_put(save);
	return NULL;
}

/* The guest has ended, so its memory counts even if the storage does not take it. */
static enum job_step keep_here(struct job *j, const struct save *save)
{
	_cleanup_free_ char *kept = staging_kept(save->image), *why = hv_xstrdup(j->text);

	if (save->complete)
		file_rename(save->path, kept, FILE_VOLATILE);
	if (!file_call(FILE_SYNC, kept, NULL))
		return job_finish(j, HV_IO, "the VM has ended, and its memory is not saved: %s",
				  why);
	return job_finish_with(j, HV_OK, CODE_WARNS,
			       "%s (" HV_WARNING
			       "only this host can resume the VM, because %s did not "
			       "take the memory: %s)",
			       kept, volume_call_title(save->image), why);
}

static enum job_step store(struct job *j, const struct save *save)
{
	_cleanup_free_ char *doing =
	    hv_xasprintf("writing the memory to %s", volume_call_title(save->image));

	if (save->storing && !program_poll(save->storing, j, doing))
		return JOB_WAIT;
	if (!save->storing || program_error(save->storing))
		return keep_here(j, save);
	return job_finish(j, HV_OK, "%s", save->image);
}

static enum job_step vm_gone(struct job *j, virConnectPtr v, struct save *save)
{
	_cleanup_free_ char *xml = live_xml_saved(v, save->path, 0);

	if (!xml && virConnectIsAlive(v) != 1)
		return lifecycle_again(j, POLL_MS, "the connection to libvirt was lost");
	if (save->image) {
		save->complete = xml;
		/* Without the file, an earlier hypervisord may have stored it. */
		save->storing = xml ? staging_store(j, save->image)
				    : volume_call_start(j, VOLUME_SIZE, save->image, -1);
		return store(j, save);
	}
	if (!xml)
		return job_finish(j, HV_NOT_FOUND, "the VM ended before its memory was saved");
	/*
 * libvirt syncs the memory, but not the header that marks the file as complete. The file counts
 * even if this fails: the guest has ended, and a restore refuses a file without that mark.
 */
	if (!file_call(FILE_SYNC, save->path, NULL))
		return job_finish(j, HV_OK, "%s (not synced: %s)", save->path, strerror(errno));
	return job_finish(j, HV_OK, "%s", save->path);
}

/* The file of a move is soon deleted, and without it a drain would shut the VM down. */
static enum room_use room_use_of(const struct job *j)
{
	return *j->target_name ? ROOM_SCRATCH : ROOM_ORDINARY;
}

/* A full file system would also pause the other guests on it. False: the job is finished. */
static bool has_room(struct job *j, virDomainPtr d, const char *path)
{
	_cleanup_free_ char *copy = hv_xstrdup(path);
	const char *folder = dirname(copy);
	virDomainInfo info;
	_cleanup_free_ char *lack = NULL;
	struct space space;

	if (!room_measure(folder, &space)) {
		job_finish(j, HV_IO, "folder %s: %s%s", folder, strerror(errno),
			   strcmp(folder, KEPT_SPARE_FOLDER) == 0
			       ? "; the VM has no disk file, so link this path to a shared folder "
				 "on every host"
			       : "");
		return false;
	}
	if (virDomainGetInfo(d, &info) == 0)
		lack = room_lack(folder, space, (uint64_t)info.memory << 10, room_use_of(j));
	if (lack)
		job_finish(j, HV_IO, "the memory needs more space: %s", lack);
	return !lack;
}

static enum job_step begin(struct job *j, virConnectPtr v, virDomainPtr d, struct save *save)
{
	bool runs = j->observed == HV__OBSERVED__OBSERVED_RUNNING;

	if (freeze_pending(j->uuid))
		return job_finish(j, HV_BUSY, FREEZE_PENDING_TEXT);
	if (!(save->image ? staging_fits(j, d, save->image) : has_room(j, d, save->path)) ||
	    (runs && !target_accepts(j, v)) || !activate_disks(j, d, false))
		return JOB_DONE;
	devices_tell_now(d);
	atomic_store(&j->doing, "virDomainSuspend");
	if (runs && virDomainSuspend(d) != 0)
		return job_finish(j, HV_HYPERVISOR, "%s", conn_error());
	save->called = true;
	atomic_store(&save->calling, true);
	atomic_store(&save->users, 2);
	if (thread_start(run_call, save))
		return job_wait(j, POLL_MS);
	atomic_store(&save->users, 1);
	return job_finish(j, HV_LIMIT, "no thread could be made for saving the VM");
}

static enum job_step watch(struct job *j, virDomainPtr d, struct save *save,
			   const virDomainJobInfo *info)
{
	_cleanup_free_ char *folder = path_parent(save->path);

	if (info->dataTotal)
		job_remainder(j, info->dataRemaining);
	job_flushes(j);
	if (job_expired(j) && !save->timed_out) {
		save->timed_out = true;
		j->deadline_us = mono_us() + ABORT_US;
	}
	if (save->timed_out || atomic_load(&j->cancel) ||
	    room_watch_poll(&save->room, folder, save->image ? ROOM_SCRATCH : room_use_of(j)))
		virDomainAbortJob(d);
	if (info->dataTotal && info->dataRemaining <= info->dataTotal) {
		j->permille = (uint32_t)(999 - info->dataRemaining * 999 / info->dataTotal);
		snprintf(j->progress, sizeof(j->progress), "%llu of %llu MiB to go",
			 info->dataRemaining >> 20, info->dataTotal >> 20);
	}
	return lifecycle_again(j, POLL_MS, "saving took too long, and could not be aborted");
}

static enum job_step fail_with_error(struct job *j, const struct save *save)
{
	_cleanup_free_ char *original =
	    originals_migration_obstacle(j->xml, j->xml_len, save->error);

	return job_finish(j, HV_HYPERVISOR, "%s", original ? original : save->error);
}

static enum job_step step(struct job *j, virConnectPtr v, struct sight *s)
{
	struct save *save = j->state;
	bool calling = atomic_load(&save->calling);
	_cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(v, j->uuid);
	virDomainJobInfo info;

	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return vm_gone(j, v, save);
	/* The query fails for a domain that has ended since the look. */
	if (!d || s->observed == HV__OBSERVED__OBSERVED_UNKNOWN ||
	    virDomainGetJobInfo(d, &info) != 0) {
		if (d && job_lock_lacks_data() && job_lock_is_lost(d))
			return job_finish(j, HV_HYPERVISOR, JOB_LOCK_LOST_TEXT);
		return lifecycle_unsure(j, POLL_MS, "libvirt does not report the VM's state");
	}
	if (calling ||
	    (info.type != VIR_DOMAIN_JOB_NONE && s->observed == HV__OBSERVED__OBSERVED_PAUSED))
		return watch(j, d, save, &info);
	/* A deletion that is still under way could hit the new file. */
	if (!file_call_delete(save->path, NULL, DELETE_SCRATCH) && errno == ETIMEDOUT)
		return job_finish(j, HV_TIMEOUT, "the storage of %s does not answer", save->path);
	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (save->timed_out || job_expired(j))
		return job_time_out(j, "saving");
	if (*save->room.lack)
		return job_finish(j, HV_IO, "%s", save->room.lack);
	if (save->called)
		return fail_with_error(j, save);
	return begin(j, v, d, save);
}

enum job_step save_step(struct job *j, struct conn *c)
{
	struct save *save = j->state;
	enum job_step next;

	if (!*j->memory_file)
		return job_finish(j, HV_BAD_INPUT, "the job names no memory file");
	if (!save) {
		save = hv_xcalloc(1, sizeof(*save));
		atomic_store(&save->users, 1);
		save->conn = c;
		save->image = staging_volume(j, j->memory_file);
		save->path = save->image ? staging_file(save->image)
					 : save_path(j->xml, j->xml_len, j->memory_file);
		memcpy(save->uuid, j->uuid, sizeof(save->uuid));
		j->state = save;
	}
	next = save->storing ? store(j, save) : lifecycle_after_look(j, c, step);
	/* A job that could not see its VM is sent again, and may find a complete file. */
	if (next == JOB_DONE && save->image && j->observed != HV__OBSERVED__OBSERVED_UNKNOWN)
		staging_end(save->image);
	return next;
}
