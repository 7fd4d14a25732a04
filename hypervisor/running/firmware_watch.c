/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/firmware_watch.h"

#include "base/clock.h"
#include "base/thread.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/task/files.h"
#include "proto/message.h"

#include <fcntl.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BUSY_LOOK_MS 20
#define OFFERS_MAX 4 /* programs at a time for VMs that do not run here */
/* A file's time may be too coarse to show a second change, and a host that the VM has left be late. */
#define CONFIRM_US (2 * HV_US_PER_S)
#define REPEAT_US (60 * HV_US_PER_S)
#define RETRY_US (10 * HV_US_PER_S)
#define POOL_RETRY_US HV_US_PER_S /* a start on another host waits only some seconds for it */

struct watched {
	struct watched *next;
	/* Behind the lock: */
	Hv__FirmwareFiles *files;
	char *former;	/* copy, until it is moved */
	char *uncopied; /* why the copy lacks changes of the local files; NULL: it does not */
	bool told;
	bool in_pool;	  /* the copy is an object, and no longer in the spare folder */
	uint64_t settled; /* the stamp that was copied and confirmed; 0: none */
	/* The thread's: */
	Hv__FirmwareFiles *own;
	struct program *program;
	uint64_t stamp;	 /* of the local files when the program began */
	uint64_t copied; /* the stamp of the latest success */
	uint64_t began_us, due_us;
	bool guest, confirming;
};

static struct {
	pthread_mutex_t lock;
	pthread_cond_t news;
	struct watched *list; /* only the thread takes an item out */
	struct mailbox *mailbox;
	const char *state_dir;
	void (*changed)(const struct firmware_uncopied *uncopied, void *user);
	void *user;
	bool told;
} watch = {.lock = PTHREAD_MUTEX_INITIALIZER, .news = PTHREAD_COND_INITIALIZER};

static Hv__FirmwareFiles *copy_of(const Hv__FirmwareFiles *files)
{
	ProtobufCBinaryData packed = message_pack(&files->base);
	_cleanup_free_ uint8_t *data = packed.data;

	return hv__firmware_files__unpack(NULL, packed.len, data);
}

/* With the lock. */
static struct watched *find(const char *uuid)
{
	struct watched *w = watch.list;

	while (w && strcmp(w->files->uuid, uuid) != 0)
		w = w->next;
	return w;
}

/* ---- the program */

/* A job may know of changed disks before clusterd has named the new copy here. */
static char *former_copy(const Hv__FirmwareFiles *files)
{
	const struct watched *w;
	const char *former = NULL;
	char *copy;

	pthread_mutex_lock(&watch.lock);
	w = find(files->uuid);
	if (w)
		former = strcmp(w->files->copy, files->copy) != 0 ? w->files->copy : w->former;
	copy = hv_xstrdup(former ? former : "");
	pthread_mutex_unlock(&watch.lock);
	return copy;
}

struct program *firmware_program(const char *verb, Hv__FirmwareJob job)
{
	_cleanup_free_ char *word = hv_xasprintf("firmware-%s", verb);
	_cleanup_free_ char *former = former_copy(job.files);

	if (!*job.former_copy)
		job.former_copy = former;
	job.state_dir = (char *)watch.state_dir;
	return vm_files_start(word, &job.base);
}

/* ---- copies that fail */

static char *mark_path(const Hv__FirmwareFiles *files, const char *suffix)
{
	return hv_xasprintf("%s/" FIRMWARE_MARKS "/%s%s", watch.state_dir, files->uuid, suffix);
}

static void mark_uncopied(const Hv__FirmwareFiles *files)
{
	_cleanup_free_ char *mark = mark_path(files, FIRMWARE_UNCOPIED);
	int fd = open(mark, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	fsync(fd);
	close(fd);
}

static bool has_mark(const Hv__FirmwareFiles *files, const char *suffix)
{
	_cleanup_free_ char *mark = mark_path(files, suffix);
	struct stat st;

	return stat(mark, &st) == 0 && st.st_size;
}

/* Main loop. */
static void tell_uncopied(void *data _unused_)
{
	struct firmware_uncopied u = {0};
	size_t len = 0;

	pthread_mutex_lock(&watch.lock);
	for (const struct watched *w = watch.list; w && len < sizeof(u.vms); w = w->next) {
		bool fits = len + strlen(w->files->name) + sizeof("  ...") <= sizeof(u.vms);

		if (!w->uncopied || !*w->files->copy)
			continue;
		if (!len)
			snprintf(u.text, sizeof(u.text), "%s", w->uncopied);
		len += (size_t)snprintf(u.vms + len, sizeof(u.vms) - len, "%s%s", len ? " " : "",
					fits ? w->files->name : "...");
		if (!fits)
			break;
	}
	pthread_mutex_unlock(&watch.lock);
	if (*u.vms)
		qb_log(LOG_WARNING, "the UEFI settings or TPM state of %s are not copied: %s",
		       u.vms, u.text);
	watch.changed(&u, watch.user);
}

/* With the lock. NULL: the copy has all that this host has. */
static void set_uncopied(struct watched *w, const char *why)
{
	if (!why == !w->uncopied)
		return;
	free(w->uncopied);
	w->uncopied = why ? hv_xstrdup(why) : NULL;
	mailbox_post(watch.mailbox, tell_uncopied, NULL);
}

/* Changes with each write. 0: this host has no file of the VM. */
static uint64_t stamp_of(const Hv__FirmwareFiles *files)
{
	uint64_t stamp = 0;
	struct stat st;

	FIRMWARE_EACH (kind) {
		_cleanup_free_ char *path = firmware_path(files, kind);

		if (firmware_is_local(files, kind) && stat(path, &st) == 0)
			stamp += st.st_ino + (uint64_t)st.st_mtim.tv_sec * 1000000000 +
				 (uint64_t)st.st_mtim.tv_nsec;
	}
	return stamp;
}

/* A pool is asked only if the files have changed, so that a Ceph that hangs delays no other stop. */
void firmware_flush(const char *uuid)
{
	_cleanup_message_ Hv__FirmwareFiles *files = NULL;
	_cleanup_free_ char *why = NULL;
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;
	struct watched *w;
	uint64_t settled, stamp;
	bool in_pool;

	pthread_mutex_lock(&watch.lock);
	w = find(uuid);
	job.files = files = w && *w->files->copy ? copy_of(w->files) : NULL;
	in_pool = files && w->in_pool && (files->nvram_local || !*files->nvram);
	settled = in_pool ? w->settled : 0;
	pthread_mutex_unlock(&watch.lock);
	stamp = in_pool ? stamp_of(files) : 0;
	if (!files || (in_pool && (!stamp || stamp == settled) && !has_mark(files, FIRMWARE_AHEAD)))
		return;
	if (program_run(firmware_program("sync", job), FIRMWARE_FLUSH_MS, &why) != HV_OK)
		mark_uncopied(files);
	if (why && !in_pool && !has_mark(files, FIRMWARE_AHEAD))
		return;
	pthread_mutex_lock(&watch.lock);
	w = find(uuid);
	if (w)
		set_uncopied(w, why);
	if (w && why && in_pool) {
		w->told = watch.told = true; /* the thread tries again */
		pthread_cond_signal(&watch.news);
	}
	pthread_mutex_unlock(&watch.lock);
}

/* ---- the thread */

/* A guest that has arrived paused has not written its NVRAM here yet, hence `runs_here`. */
static void begin(struct watched *w, uint64_t stamp)
{
	_cleanup_free_ char *former = former_copy(w->own);
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;
	pid_t qemu = qemu_proc_by_pidfile(w->own->name);

	w->confirming = stamp != w->stamp || !w->began_us;
	w->stamp = stamp;
	w->guest = qemu > 0;
	w->began_us = mono_us();
	w->due_us = 0;
	job.files = w->own;
	job.qemu = w->own->runs_here ? qemu : 0;
	if (stamp || *former || !has_mark(w->own, "") || has_mark(w->own, FIRMWARE_AHEAD) ||
	    (*w->own->nvram && !w->own->nvram_local))
		w->program = firmware_program("sync", job);
}

static void finish(struct watched *w, const char *error)
{
	bool behind =
	    error && (has_mark(w->own, FIRMWARE_AHEAD) || (w->guest && w->stamp != w->copied));

	if (program_wait(w->program, 0) &&
	    strcmp(program_output(w->program), FIRMWARE_OWN_DISK) == 0)
		w->own->nvram_local = true;
	if (behind)
		mark_uncopied(w->own);
	if (!error)
		w->copied = w->stamp;
	if (error)
		w->due_us = mono_us() + (w->guest || behind ? RETRY_US : REPEAT_US);
	else if (w->guest)
		w->due_us = mono_us() + (w->confirming ? CONFIRM_US : REPEAT_US);
	pthread_mutex_lock(&watch.lock);
	if (behind || !error)
		set_uncopied(w, error);
	if (w->uncopied && w->in_pool)
		w->due_us = mono_us() + POOL_RETRY_US;
	if (!error && (!w->confirming || !w->guest))
		w->settled = w->stamp;
	if (!error && !w->told)
		free(steal_ptr(w->former));
	pthread_mutex_unlock(&watch.lock);
	program_free(steal_ptr(w->program));
}

static void take_news(struct watched *w)
{
	pthread_mutex_lock(&watch.lock);
	if (w->told) {
		message_freep(&w->own);
		w->own = copy_of(w->files);
		w->told = false;
		w->began_us = 0;
		w->due_us = 1;
	}
	pthread_mutex_unlock(&watch.lock);
}

/* `offers` counts the programs of VMs that do not run here. Returns when to look again, 0: never. */
static uint32_t look(struct watched *w, unsigned *offers)
{
	bool due;
	uint64_t stamp;

	if (w->program && program_wait(w->program, 0))
		finish(w, program_error(w->program));
	else if (w->program && mono_us() - w->began_us > FIRMWARE_COPY_MS * HV_US_PER_MS)
		finish(w, "the storage does not answer");
	if (w->program)
		return BUSY_LOOK_MS;
	take_news(w);
	due = w->due_us && mono_us() >= w->due_us;
	if (!*w->own->copy || (!due && !w->guest && !w->own->runs_here))
		return *w->own->copy && w->due_us ? FIRMWARE_LOOK_MS : 0;
	if (!w->guest && !w->own->runs_here && *offers >= OFFERS_MAX)
		return BUSY_LOOK_MS;
	stamp = stamp_of(w->own);
	if (due || stamp != w->stamp)
		begin(w, stamp);
	*offers += w->program && !w->guest;
	return w->program ? BUSY_LOOK_MS : FIRMWARE_LOOK_MS;
}

/*
 * With the lock. Somebody else may run a VM that has left the cluster, so its files are offered again if
 * it comes back. A name means that the VM has only lost its TPM: the shared copy stays the latest state.
 */
static void drop_unwatched(void)
{
	for (struct watched **at = &watch.list, *w; (w = *at);) {
		_cleanup_free_ char *mark = NULL;

		if (w->told || w->program || *w->files->copy) {
			at = &w->next;
			continue;
		}
		mark = mark_path(w->files, "");
		if (!*w->files->name)
			unlink(mark);
		set_uncopied(w, NULL);
		*at = w->next;
		message_freep(&w->files);
		message_freep(&w->own);
		free(w->former);
		free(w);
	}
}

static void *run(void *data _unused_)
{
	for (uint32_t ms = 0;; usleep(ms * 1000)) {
		struct watched *first;
		unsigned offers = 0;

		pthread_mutex_lock(&watch.lock);
		drop_unwatched();
		while (!ms && !watch.told)
			pthread_cond_wait(&watch.news, &watch.lock);
		watch.told = false;
		first = watch.list;
		pthread_mutex_unlock(&watch.lock);
		ms = 0;
		for (struct watched *w = first; w; w = w->next)
			offers += w->program && !w->guest;
		for (struct watched *w = first; w; w = w->next) {
			uint32_t next = look(w, &offers);

			ms = next && (!ms || next < ms) ? next : ms;
		}
	}
	return NULL;
}

void firmware_watch_init(struct mailbox *mailbox, const char *state_dir,
			 void (*changed)(const struct firmware_uncopied *uncopied, void *user),
			 void *user)
{
	watch.changed = changed;
	watch.user = user;
	watch.mailbox = mailbox;
	watch.state_dir = state_dir;
	hv_assert(thread_start(run, NULL));
}

void firmware_watch(const Hv__FirmwareFiles *files)
{
	struct watched *w;

	if (!hv_uuid_valid(files->uuid))
		return;
	pthread_mutex_lock(&watch.lock);
	w = find(files->uuid);
	if (!w) {
		w = hv_xcalloc(1, sizeof(*w));
		w->next = watch.list;
		watch.list = w;
	} else if (strcmp(w->files->copy, files->copy) != 0 && !w->former) {
		w->former = hv_xstrdup(w->files->copy);
	}
	message_freep(&w->files);
	w->files = copy_of(files);
	w->in_pool = host_keeps_files(files->copy);
	if (w->uncopied) /* the VM may have a new name */
		mailbox_post(watch.mailbox, tell_uncopied, NULL);
	w->told = watch.told = true;
	pthread_cond_signal(&watch.news);
	pthread_mutex_unlock(&watch.lock);
}

void firmware_watch_pools(void)
{
	pthread_mutex_lock(&watch.lock);
	for (struct watched *w = watch.list; w; w = w->next)
		if (!w->in_pool && host_keeps_files(w->files->copy))
			w->in_pool = w->told = watch.told = true;
	pthread_cond_signal(&watch.news);
	pthread_mutex_unlock(&watch.lock);
}
