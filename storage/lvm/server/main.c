/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lun-server NAME WWID - serves one storage on this host (doc/internals/lun.md). storage-probe starts it.
 *
 * It prints why it cannot start, or closes its output when it serves. It may be killed at any time: guests keep their
 * devices, and the next server takes those over.
 *
 * lun-server --copy NAME WWID,... - shows a copy of that storage instead (copy.c). vm-files starts it.
 */
#include "storage/lvm/server/files.h"

#include "base/frame_io.h"
#include "base/thread.h"
#include "base/unix_listen.h"
#include "proto/rc.h"

#include <malloc.h>
#include <sys/mount.h>
#include <sys/socket.h>

#define SWEEP_US 300000
#define CHORES_US 500000
#define SCRUB_MS 300000
#define RETRY_MS 10000

struct server server;
static atomic_uint calls;

/* ---- calls */

static enum hv_rc rc_of(int error)
{
	static const struct {
		int error;
		enum hv_rc rc;
	} rows[] = {
	    {ENOENT, HV_NOT_FOUND},   {ESTALE, HV_NOT_FOUND}, {EBUSY, HV_BUSY},
	    {ENOSPC, HV_NO_CAPACITY}, {ENOLCK, HV_NO_QUORUM}, {EUCLEAN, HV_CORRUPT},
	    {EDQUOT, HV_LIMIT},	      {EINVAL, HV_BAD_INPUT}, {EMEDIUMTYPE, HV_REFUSED},
	    {EPROTO, HV_PROTOCOL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (rows[i].error == error)
			return rows[i].rc;
	return HV_IO;
}

static void count_device(struct file *f, void *reply)
{
	((Hv__LunReply *)reply)->devices += f->mapped != MODE(NONE);
}

static bool is_replaced_and_idle(void)
{
	struct stat st;

	return stat("/proc/self/exe", &st) == 0 && st.st_nlink == 0 && calls == 1 &&
	       lock_is_idle() && folder_is_quiet();
}

/* The probe names the LUN that it expects, and starts a new server if this one ends. */
static bool status(const Hv__LunCall *call, Hv__LunReply *reply)
{
	static pthread_mutex_t reading = PTHREAD_MUTEX_INITIALIZER;
	_cleanup_message_ Hv__LunAnswer *facts = log_try(LOG_REQUEST(LOOK));
	bool ok;

	if (call->verb == LUN_CALL(STATUS) && *call->wwid &&
	    (strcmp(call->wwid, server.wwid) != 0 || is_replaced_and_idle()))
		_exit(0);
	/* Callers give up during an outage of the array, and must not each leave a thread behind. */
	while (pthread_mutex_trylock(&reading) != 0)
		if (!request_pause())
			return false;
	files_each(count_device, reply);
	ok = admin_status(reply);
	pthread_mutex_unlock(&reading);
	return ok;
}

static void note_hold(struct file *f, void *any)
{
	*(bool *)any |= f->asked != MODE(NONE);
}

/* Nobody else could return the holds and the lock. */
static bool quit(void)
{
	bool holds = false;

	devices_sweep();
	files_each(note_hold, &holds);
	if (holds || !lock_is_idle())
		return refuse(EBUSY, "storage %s is still in use on this host", server.name);
	_exit(0);
}

static bool carry_out(const Hv__LunCall *call, Hv__LunReply *reply)
{
	switch ((int)call->verb) {
	case LUN_CALL(STATUS):
		return status(call, reply);
	case LUN_CALL(USE):
		return guest_use(call, reply);
	case LUN_CALL(STOP_WRITING):
		return guest_stop_writing(call);
	case LUN_CALL(UNPIN):
		guest_unpin(call);
		return true;
	case LUN_CALL(ROOM):
		return guest_room(call, reply);
	case LUN_CALL(FORMAT):
		return admin_format() && status(call, reply);
	case LUN_CALL(TAKE_OVER):
		return admin_take_over() && status(call, reply);
	case LUN_CALL(EXTEND):
		return admin_extend(call->wwid) && status(call, reply);
	case LUN_CALL(REPAIR):
		return admin_repair(call->from_copy, call->force, reply) && status(call, reply);
	case LUN_CALL(QUIT):
		return quit();
	default:
		return refuse(
		    EPROTO,
		    "the server of storage %s is of an earlier release: try again in a minute",
		    server.name);
	}
}

static void *answer(void *connection)
{
	_cleanup_close_ int fd = *(int *)connection;
	_cleanup_message_ Hv__LunReply *reply = MESSAGE_NEW(lun_reply);
	_cleanup_message_ Hv__LunCall *call = NULL;

	free(connection);
	request.connection = fd;
	if (frame_receive(fd, &hv__lun_call__descriptor, FRAME_SEND_MS, &call) != HV_OK)
		return NULL;
	calls++;
	if (!carry_out(call, reply)) {
		reply->rc = rc_of(request.error);
		message_set(&reply->text, request.text);
	}
	frame_send(fd, &reply->base, FRAME_SEND_MS);
	calls--;
	return NULL;
}

/* ---- chores, in separate threads because they wait for different things */

/* Touches no LUN, so that a host without paths still returns its holds. */
static void *sweep(void *unused)
{
	for (;; usleep(SWEEP_US)) {
		log_sync();
		devices_sweep();
	}
	return NULL;
}

static void keep_date(struct file *f, void *unused)
{
	date_watch(f);
	if (f->held)
		heartbeat_write();
	if (date_is_due(f))
		date_store(f);
}

static void *keep_records(void *unused)
{
	for (;; usleep(CHORES_US)) {
		_cleanup_catalog_ struct catalog *c = catalog_get();

		if (!c)
			continue;
		files_each(keep_date, NULL);
		catalog_keep_copy(c);
	}
	return NULL;
}

static void *tidy(void *unused)
{
	for (uint64_t scrubbed_ms = 0, retry_ms = 0;; usleep(CHORES_US)) {
		_cleanup_catalog_ struct catalog *c = catalog_get();
		_cleanup_free_ char *damage = lvm_damage();

		if (c &&
		    (!scrubbed_ms || mono_ms() >= scrubbed_ms + (damage ? RETRY_MS : SCRUB_MS))) {
			if (!catalog_scrub() || !lvm_scrub(c))
				request_log();
			scrubbed_ms = mono_ms();
		}
		if (c && !damage && mono_ms() >= retry_ms && !(lvm_collect(c) && lvm_retag(c))) {
			request_log();
			retry_ms = mono_ms() + RETRY_MS;
		}
	}
	return NULL;
}

/* ---- the start */

/* /run allows no devices. All servers share this mount. */
static bool mount_devices(void)
{
	_cleanup_close_ int turn = folder_lock(LUN_RUN, true);
	struct stat own, above;

	folders_make(LUN_DEVICES);
	if (stat(LUN_DEVICES, &own) == 0 && stat(LUN_RUN, &above) == 0 &&
	    own.st_dev != above.st_dev)
		return true;
	return mount("hvcluster-lun", LUN_DEVICES, "tmpfs", MS_NOSUID | MS_NOEXEC,
		     "size=1m,mode=0755") == 0 ||
	       refuse(EIO, LUN_DEVICES " cannot be mounted: %m");
}

static bool listen_on(int *ret_fd)
{
	_cleanup_free_ char *path = lun_socket(server.name);

	*ret_fd = unix_listen(path, 0);
	return *ret_fd >= 0 || refuse(EIO, "cannot listen on %s: %m", path);
}

static bool start(int *ret_listener)
{
	_cleanup_message_ Hv__LunAnswer *facts = NULL;
	const uint64_t until_ms = mono_ms() + 1000;

	folders_make(LUN_RUN);
	mkdir(server.run_dir, 0700);
	do
		server.alive = folder_lock(server.run_dir, false);
	while (server.alive < 0 && mono_ms() < until_ms && request_pause());
	if (server.alive < 0)
		return refuse(
		    EBUSY,
		    "its former server, or an lvm of that, has not ended yet, and may still write");
	facts = log_try(LOG_REQUEST(LOOK));
	if (!mount_devices() || !lvm_prepare() || !devices_inherit() || !folder_mount() ||
	    !listen_on(ret_listener))
		return false;
	return (thread_start(lock_keeper, NULL) && thread_start(sweep, NULL) &&
		thread_start(keep_records, NULL) && thread_start(tidy, NULL) &&
		thread_start(shrink_keeper, NULL)) ||
	       refuse_plainly(EAGAIN);
}

static _noreturn_ void end_as_failed(void)
{
	dprintf(STDOUT_FILENO, "%s", request.text);
	_exit(1);
}

static _noreturn_ void serve_copy(const char *name, char *wwids)
{
	server.name = name;
	if (!copy_start(wwids))
		end_as_failed();
	dup2(STDERR_FILENO, STDOUT_FILENO);
	for (;;)
		pause();
}

int main(int argc, char **argv)
{
	int listener = -1;

	mallopt(M_ARENA_MAX, 2); /* each thread's own heap would keep the most that it ever had */
	if (argc == 4 && strcmp(argv[1], "--copy") == 0 && hv_name_valid(argv[2]))
		serve_copy(argv[2], argv[3]);
	if (argc != 3 || !hv_name_valid(argv[1])) {
		fprintf(stderr, "usage: lun-server NAME WWID   (storage-probe starts it)\n");
		return 2;
	}
	setsid();
	umask(077);
	signal(SIGPIPE, SIG_IGN);
	server.name = argv[1];
	server.wwid = argv[2];
	server.place = hv_xasprintf(LUN_PLACES "%s", server.name);
	server.run_dir = hv_xasprintf(LUN_RUN "%s.server", server.name);
	if (chdir("/") != 0 || !start(&listener))
		end_as_failed();
	dup2(STDERR_FILENO, STDOUT_FILENO);
	for (;;) {
		const int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		int *connection = hv_xmemdup(&fd, sizeof(fd));

		if (fd >= 0 && thread_start(answer, connection))
			continue;
		closep(&fd);
		free(connection);
		request_pause();
	}
}
