/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/name_lookup.h"

#include <errno.h>
#include <grp.h>
#include <poll.h>
#include <pthread.h>
#include <pwd.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#define ENTRY_BYTES 16384
#define ENTRY_BYTES_MAX (16U << 20) /* a group's entry lists all of its members */

struct name_lookup {
	qb_loop_t *loop;
	int fd; /* to the thread; -1: there is none */
	qb_loop_timer_handle deadline;
	struct names question;
	name_lookup_fn *done;
	void *user;
};

static atomic_uint threads;

/* ---- in the thread */

static void find_user(struct user_name *user)
{
	struct passwd entry, *found = NULL;
	char room[ENTRY_BYTES];

	if (user->uid != (uid_t)-1 &&
	    getpwuid_r(user->uid, &entry, room, sizeof(room), &found) == 0 && found)
		snprintf(user->name, sizeof(user->name), "%s", found->pw_name);
}

/* False: the name service has failed. */
static bool find_group(struct group_id *group)
{
	int error = *group->name ? ERANGE : 0;

	for (size_t size = ENTRY_BYTES; error == ERANGE && size <= ENTRY_BYTES_MAX; size *= 4) {
		_cleanup_free_ char *room = hv_xcalloc(1, size);
		struct group entry, *found = NULL;

		error = getgrnam_r(group->name, &entry, room, size, &found);
		group->found = error == 0 && found;
		if (group->found)
			group->gid = entry.gr_gid;
	}
	return error == 0 || error == ENOENT;
}

static void *look_up(void *arg)
{
	int fd = (int)(intptr_t)arg;
	struct names names;

	if (recv(fd, &names, sizeof(names), 0) == sizeof(names)) {
		names.answered = find_group(&names.viewers);
		names.answered &= find_group(&names.operators);
		names.answered &= find_group(&names.guest_admins);
		find_user(&names.user);
		find_user(&names.login);
		send(fd, &names, sizeof(names), MSG_NOSIGNAL);
	}
	close(fd);
	atomic_fetch_sub(&threads, 1);
	return NULL;
}

/* ---- in the loop */

/* Returns the socket on which the answer arrives, or -1. */
static int start_thread(const struct names *question)
{
	sigset_t all, old;
	pthread_t thread;
	int ends[2];
	bool started;

	if (atomic_load(&threads) >= NAME_LOOKUP_THREADS ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0)
		return -1;
	sigfillset(&all); /* signals are the main loop's */
	pthread_sigmask(SIG_SETMASK, &all, &old);
	started = send(ends[0], question, sizeof(*question), 0) == sizeof(*question) &&
		  pthread_create(&thread, NULL, look_up, (void *)(intptr_t)ends[1]) == 0;
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (!started) {
		close(ends[0]);
		close(ends[1]);
		return -1;
	}
	atomic_fetch_add(&threads, 1);
	pthread_detach(thread);
	return ends[0];
}

static void stop_waiting(struct name_lookup *l)
{
	if (l->deadline)
		qb_loop_timer_del(l->loop, l->deadline);
	if (l->fd >= 0) {
		qb_loop_poll_del(l->loop, l->fd);
		close(l->fd);
	}
	l->deadline = 0;
	l->fd = -1;
}

static void finish(struct name_lookup *l)
{
	struct names names;

	if (l->fd < 0 || recv(l->fd, &names, sizeof(names), 0) != sizeof(names))
		names = l->question;
	stop_waiting(l);
	l->done(l->user, &names);
}

static int32_t on_answer(int32_t fd, int32_t revents, void *user)
{
	finish(user);
	return 0;
}

static void on_deadline(void *user)
{
	struct name_lookup *l = user;

	l->deadline = 0;
	finish(l);
}

struct name_lookup *name_lookup_new(qb_loop_t *loop, const struct names *question,
				    uint32_t timeout_ms, name_lookup_fn *done, void *user)
{
	struct name_lookup *l = hv_xcalloc(1, sizeof(*l));

	*l = (struct name_lookup){.loop = loop, .question = *question, .done = done, .user = user};
	l->fd = start_thread(question);
	if (l->fd >= 0)
		qb_loop_poll_add(loop, QB_LOOP_LOW, l->fd, POLLIN, l, on_answer);
	qb_loop_timer_add(loop, QB_LOOP_MED, l->fd >= 0 ? timeout_ms * 1000000ULL : 0, l,
			  on_deadline, &l->deadline);
	return l;
}

void name_lookup_free(struct name_lookup *l)
{
	if (!l)
		return;
	stop_waiting(l);
	free(l);
}
