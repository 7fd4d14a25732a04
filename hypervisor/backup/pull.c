/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/backup/pull.h"

#include "hypervisor/backup/mirror.h"
#include "hypervisor/conn.h"
#include "hypervisor/running/job_lock.h"

#include <fcntl.h>
#include <glob.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define QEMU_FOLDER "/var/lib/libvirt/qemu"
#define FILE_PREFIX "hvcluster-backup."
#define DISK_ERRORS_MAX 64
#define FINISH_TRIES 50
#define FINISH_PAUSE_US 100000
#define PORT_EVENTS_S 1 /* libvirt handles the waiting events before the next job begins */
#define ALL_FILES QEMU_FOLDER "/domain-*/" FILE_PREFIX "*"

/* The turn's file has no data. Its size is the holder's enum pull_user, which needs no room on the disk. */
#define TURN_FILE "hvcluster-turn"
#define TURN_BEGINNING 0x10 /* added to the size */
#define BEGINNING_S 1
enum { LOCK_NEXT, LOCK_TURN }; /* the bytes that are locked */

char *pull_folder(virDomainPtr d)
{
	return hv_xasprintf(QEMU_FOLDER "/domain-%u-%.20s", virDomainGetID(d), virDomainGetName(d));
}

char *pull_path(virDomainPtr d, const char *name)
{
	_cleanup_free_ char *folder = pull_folder(d);

	return hv_xasprintf("%s/" FILE_PREFIX "%s", folder, name);
}

static bool has_files(const char *pattern)
{
	glob_t found;

	if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return false;
	globfree(&found);
	return true;
}

bool pull_any(void)
{
	return has_files(ALL_FILES);
}

bool pull_has_files(virDomainPtr d)
{
	_cleanup_free_ char *pattern = pull_path(d, "*");

	return has_files(pattern);
}

static bool is_connected(virDomainPtr d)
{
	return virConnectIsAlive(virDomainGetConnect(d)) == 1;
}

static void remove_files(const char *pattern)
{
	glob_t found;

	if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		unlink(found.gl_pathv[i]);
	globfree(&found);
}

/* The bitmaps stay. libvirt would not take its notes along to another host anyway. */
static void forget_checkpoints(virDomainPtr d)
{
	virDomainCheckpointPtr *all = NULL;
	int count = virDomainListAllCheckpoints(d, &all, 0);

	for (int i = 0; i < count; i++) {
		if (strncmp(virDomainCheckpointGetName(all[i]), BITMAP_PREFIX,
			    strlen(BITMAP_PREFIX)) == 0)
			virDomainCheckpointDelete(all[i],
						  VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY);
		virDomainCheckpointFree(all[i]);
	}
	free(all);
}

static bool is_paused_for_room(virDomainPtr d)
{
	virDomainDiskError errors[DISK_ERRORS_MAX];
	bool no_room = false;

	if (!conn_is_paused_by_disk(d))
		return false;
	for (int i = virDomainGetDiskErrors(d, errors, DISK_ERRORS_MAX, 0); i-- > 0;) {
		no_room |= errors[i].error == VIR_DOMAIN_DISK_ERROR_NO_SPACE;
		free(errors[i].disk);
	}
	return no_room;
}

/*
 * QEMU blames the VM's disk for a full scratch file, and another job's end may have made room since.
 * The guest is thus always resumed: if its own storage is full, QEMU pauses it again.
 */
static bool abort_job(virDomainPtr d)
{
	_cleanup_free_ char *xml = virDomainBackupGetXMLDesc(d, 0);

	if (!xml || !strstr(xml, "/" FILE_PREFIX PULL_SOCKET) || virDomainAbortJob(d) != 0)
		return false;
	if (is_paused_for_room(d))
		virDomainResume(d);
	return true;
}

/* Returns whether a disk had a block job of the backup. */
static bool abort_block_jobs(virDomainPtr d, const char *pattern, unsigned flags)
{
	bool any = false;
	glob_t found;

	if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return false;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *disk = strrchr(found.gl_pathv[i], '.') + 1;
		virDomainBlockJobInfo job;

		if (strcmp(disk, PULL_SOCKET) == 0 ||
		    strstr(found.gl_pathv[i], FILE_PREFIX PULL_PORT) ||
		    virDomainGetBlockJobInfo(d, disk, &job, 0) != 1 ||
		    job.type != VIR_DOMAIN_BLOCK_JOB_TYPE_BACKUP)
			continue;
		virDomainBlockJobAbort(d, disk, flags);
		any = true;
	}
	globfree(&found);
	return any;
}

/*
 * libvirt has one thread for events. With a port's event it waits for the job's end, so it cannot finish
 * the aborted job. A second, synchronous abort is refused, but finishes the job in the caller's thread.
 */
static void finish_for_ports(virDomainPtr d, const char *pattern)
{
	_cleanup_free_ char *marks = pull_path(d, PULL_PORT "*");

	if (!has_files(marks))
		return;
	for (unsigned i = 0; i < FINISH_TRIES && abort_block_jobs(d, pattern, 0); i++)
		usleep(FINISH_PAUSE_US);
	sleep(PORT_EVENTS_S);
}

void pull_end(virDomainPtr d)
{
	_cleanup_free_ char *pattern = pull_path(d, "*");

	mirrors_end(d);
	/* QEMU may have begun its part of a lost job, whose scratch files would then grow for ever. */
	if (has_files(pattern) && job_lock_is_lost(d))
		abort_block_jobs(d, pattern, VIR_DOMAIN_BLOCK_JOB_ABORT_ASYNC);
	if (abort_job(d))
		finish_for_ports(d, pattern);
	forget_checkpoints(d);
	/* Without libvirt the job is still open, and is found by its files later. */
	if (is_connected(d))
		remove_files(pattern);
}

/* ---- turns */

int pull_turn_open(virDomainPtr d)
{
	_cleanup_free_ char *folder = pull_folder(d);
	_cleanup_free_ char *path = hv_xasprintf("%s/" TURN_FILE, folder);

	return open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
}

static bool set_lock(int turn, off_t byte, short type)
{
	struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

	return fcntl(turn, F_OFD_SETLK, &lock) == 0;
}

static off_t holder_of(int turn)
{
	struct stat st;

	return fstat(turn, &st) == 0 ? st.st_size : PULL_NOBODY;
}

static bool set_holder(int turn, off_t holder)
{
	return ftruncate(turn, holder) == 0;
}

/* libvirtd finishes the call of a dead program, and the job can be ended only after that. */
static void await_beginning(virDomainPtr d, int turn)
{
	if ((holder_of(turn) & TURN_BEGINNING) && !job_lock_is_lost(d))
		sleep(BEGINNING_S);
}

bool pull_turn_try(virDomainPtr d, int turn, enum pull_user user, bool *ret_left)
{
	if (!set_lock(turn, LOCK_NEXT, F_WRLCK) || !set_lock(turn, LOCK_TURN, F_WRLCK))
		return false;
	set_lock(turn, LOCK_NEXT, F_UNLCK);
	*ret_left = holder_of(turn) != PULL_NOBODY;
	await_beginning(d, turn);
	set_holder(turn, user);
	return true;
}

bool pull_turn_is_wanted(int turn)
{
	struct flock lock = {
	    .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = LOCK_NEXT, .l_len = 1};

	return fcntl(turn, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

int pull_begin(virDomainPtr d, int turn, const char *backup_xml, const char *checkpoint_xml)
{
	off_t user = holder_of(turn);
	int rc;

	set_holder(turn, user | TURN_BEGINNING);
	rc = virDomainBackupBegin(d, backup_xml, checkpoint_xml,
				  VIR_DOMAIN_BACKUP_BEGIN_REUSE_EXTERNAL);
	set_holder(turn, user);
	return rc;
}

void pull_turn_end(virDomainPtr d, int turn)
{
	if (is_connected(d))
		set_holder(turn, PULL_NOBODY);
	set_lock(turn, LOCK_TURN, F_UNLCK);
}

/* A killed program keeps its lock for as long as it hangs on storage. */
void pull_end_left(virDomainPtr d, enum pull_user killed)
{
	int turn = pull_turn_open(d);
	bool locked = turn >= 0 && set_lock(turn, LOCK_TURN, F_WRLCK);
	off_t holder = holder_of(turn) & ~TURN_BEGINNING;

	if (locked ? holder != PULL_NOBODY || pull_has_files(d)
		   : turn < 0 || (holder == killed && killed != PULL_NOBODY)) {
		await_beginning(d, turn);
		pull_end(d);
	}
	if (locked)
		pull_turn_end(d, turn);
	if (turn >= 0)
		close(turn);
}

void pull_end_all(virConnectPtr v)
{
	glob_t found;

	/* Without a socket there is no job, and no domain needs to be asked. */
	if (glob(ALL_FILES, GLOB_NOSORT, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		long id = strtol(found.gl_pathv[i] + strlen(QEMU_FOLDER "/domain-"), NULL, 10);
		virDomainPtr d = virDomainLookupByID(v, (int)id);
		_cleanup_free_ char *own = d ? pull_path(d, "") : NULL;

		if (d) {
			pull_end_left(d, PULL_NOBODY);
			virDomainFree(d);
		}
		/* After a power cut the id may be another domain's. */
		if ((!own || strncmp(found.gl_pathv[i], own, strlen(own)) != 0) &&
		    virConnectIsAlive(v) == 1)
			unlink(found.gl_pathv[i]);
	}
	globfree(&found);
}
