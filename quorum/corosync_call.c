/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/corosync_call.h"

#include "base/clock.h"

#include "quorum/corosync_client.h"

#include <corosync/cmap.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>

#define LOOK_EVERY_MS 500

static atomic_uint_fast64_t began_us; /* 0: no call is in progress */
static atomic_bool hangs, trying;

/* ---- the thread that watches calls */

/* libqb's sockets: abstract names, or files where /etc/libqb/force-filesystem-sockets is there. */
static bool leads_to_corosync(int fd)
{
	static const char *const services[] = {"cpg", "votequorum", "cmap"};
	struct sockaddr_un peer = {0};
	socklen_t len = sizeof(peer);
	const char *name, *slash;

	if (getpeername(fd, (struct sockaddr *)&peer, &len) < 0 || peer.sun_family != AF_UNIX)
		return false;
	peer.sun_path[sizeof(peer.sun_path) - 1] = '\0';
	name = peer.sun_path[0] ? peer.sun_path : peer.sun_path + 1;
	slash = strrchr(name, '/');
	for (size_t i = 0; i < ARRAY_SIZE(services); i++)
		if (strcmp(slash ? slash + 1 : name, services[i]) == 0)
			return true;
	return false;
}

static void shut_connections(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
		return;
	for (int fd = 0; fd < (int)limit.rlim_cur; fd++)
		if (leads_to_corosync(fd))
			shutdown(fd, SHUT_RDWR);
}

static void *look(void *arg)
{
	static const struct timespec pause = {.tv_nsec = LOOK_EVERY_MS * 1000000L};

	for (;;) {
		uint64_t began = atomic_load(&began_us);

		if (began && mono_us() - began >= COROSYNC_CALL_MAX_US) {
			atomic_store(&hangs, true);
			shut_connections();
		}
		nanosleep(&pause, NULL);
	}
	return arg;
}

/* Signals are the main loop's. */
static bool start_thread(void *(*run)(void *arg))
{
	pthread_t thread;
	sigset_t all, old;
	int err;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	err = pthread_create(&thread, NULL, run, NULL);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (err == 0)
		pthread_detach(thread);
	return err == 0;
}

static void start_looking(void)
{
	start_thread(look);
}

void corosync_call_begins(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, start_looking);
	atomic_store(&began_us, mono_us());
}

void corosync_call_ends(void)
{
	atomic_store(&began_us, 0);
}

/* ---- does corosync answer again? */

static void *try_one(void *arg)
{
	cmap_handle_t h;

	if (cmap_initialize(&h) == CS_OK) {
		cmap_finalize(h);
		atomic_store(&hangs, false);
	}
	atomic_store(&trying, false);
	return arg;
}

bool corosync_answers(void)
{
	if (!atomic_load(&hangs))
		return true;
	if (!atomic_exchange(&trying, true) && !start_thread(try_one))
		atomic_store(&trying, false);
	return false;
}
