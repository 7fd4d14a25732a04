/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/disk_reader.h"

#include "base/clock.h"
#include "base/file.h"
#include "fence/keeper/departure_watch.h"
#include "fence/keeper/disk_reads.h"

#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#define RESTART_US (10 * HV_US_PER_S)
#define STATUS_FILE_MAX (16 << 20)

/* ---- the child */

struct start {
	const struct disk_reader *reader;
	void (*prepare)(void *user);
	void *user;
};

static enum lease_disks look_at(struct disk_reads *reads, const char *folder,
				const struct disk_guest *guest)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s.xml", folder, guest->name);
	_cleanup_free_ char *text = file_load(path, STATUS_FILE_MAX, NULL);
	struct guest_disk disk = {0};
	size_t count = 0, hanging = 0;

	for (const char *at = text ? text : ""; guest_disk_next(&at, &disk); count++)
		hanging += disk_reads_hangs(reads, guest->pid, &disk);
	if (!hanging)
		return LEASE_NONE_HANG;
	return hanging == count ? LEASE_ALL_HANG : LEASE_SOME_HANG;
}

static int serve(void *user)
{
	static struct departure_watch watch;
	static struct disk_reads reads;
	static struct disk_round round;
	const struct start *s = user;

	if (s->prepare)
		s->prepare(s->user);
	prctl(PR_SET_NAME, "disk-reader");
	sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){0});
	/* The parent holds all code in memory. Threads' stacks count only as far as they are used. */
	mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
	if (folder_lock(s->reader->lock_folder, true) < 0)
		return 1;
	reads.hang_us = s->reader->hang_us;
	while (TEMP_FAILURE_RETRY(recv(STDIN_FILENO, &round, sizeof(round), 0)) == sizeof(round)) {
		for (size_t i = 0; i < round.count; i++)
			round.guests[i].disks =
			    look_at(&reads, s->reader->status_folder, &round.guests[i]);
		disk_reads_sweep(&reads);
		departure_watch_look(&watch, s->reader->lock_folder, &round.departed);
		send(STDIN_FILENO, &round, sizeof(round), MSG_DONTWAIT | MSG_NOSIGNAL);
	}
	return 0;
}

/* ---- lease-keeper's side */

void disk_reader_keep(struct disk_reader *r, void (*prepare)(void *user), void *user)
{
	struct start start = {r, prepare, user};
	int ends[2];

	if (r->child && child_wait(r->child, 0)) {
		child_free(steal_ptr(r->child));
		close(r->socket);
	}
	if (r->child || (r->started_us && boot_us() < r->started_us + RESTART_US))
		return;
	r->started_us = boot_us();
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return;
	r->child = child_start(&(struct child_spec){
	    .function = serve, .user = &start, .in = ends[1], .flags = CHILD_TIED});
	r->socket = ends[0];
	close(ends[1]);
}

void disk_reader_begin(struct disk_reader *r, uint64_t now_us)
{
	while (r->child && recv(r->socket, &r->answer, sizeof(r->answer), MSG_DONTWAIT) > 0)
		continue;
	if (now_us >= r->answer.asked_us + DISK_ANSWER_COUNTS_US)
		r->answer.count = r->answer.departed.count = 0;
	r->question.asked_us = now_us;
	r->question.count = 0;
}

enum lease_disks disk_reader_add(struct disk_reader *r, const char *name, pid_t pid)
{
	if (r->question.count < LEASE_GUESTS) {
		struct disk_guest *guest = &r->question.guests[r->question.count++];

		snprintf(guest->name, sizeof(guest->name), "%s", name);
		guest->pid = pid;
	}
	for (size_t i = 0; i < r->answer.count; i++)
		if (r->answer.guests[i].pid == pid)
			return r->answer.guests[i].disks;
	return LEASE_NONE_HANG;
}

void disk_reader_ask(struct disk_reader *r)
{
	if (r->child)
		send(r->socket, &r->question, sizeof(r->question), MSG_DONTWAIT | MSG_NOSIGNAL);
}
