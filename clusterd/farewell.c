/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/farewell.h"

#include "base/child.h"
#include "clusterd/process/logging.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

struct farewell {
	qb_loop_t *loop;
	farewell_known *known;
	void *user;
	pid_t child;
	int fd; /* output of systemctl; -1: it has ended */
	char text[8192];
	size_t len;
	qb_loop_timer_handle timer;
};

enum node_leaving farewell_read_jobs(const char *text)
{
	static const char *const reboots[] = {"reboot.target", "kexec.target",
					      "soft-reboot.target"};
	static const char *const ends[] = {"poweroff.target", "halt.target", "shutdown.target"};

	for (size_t i = 0; i < ARRAY_SIZE(reboots); i++)
		if (strstr(text, reboots[i]))
			return NODE_REBOOTS;
	for (size_t i = 0; i < ARRAY_SIZE(ends); i++)
		if (strstr(text, ends[i]))
			return NODE_SHUTS_DOWN;
	return NODE_STAYS;
}

static void end_child(struct farewell *f)
{
	if (f->fd >= 0) {
		qb_loop_poll_del(f->loop, f->fd);
		close(f->fd);
	}
	f->fd = -1;
	if (f->child > 0) {
		kill(f->child, SIGKILL);
		while (waitpid(f->child, NULL, 0) < 0 && errno == EINTR)
			;
	}
	f->child = 0;
}

static void end_timer(struct farewell *f)
{
	if (f->timer)
		qb_loop_timer_del(f->loop, f->timer);
	f->timer = 0;
}

static void answered(struct farewell *f)
{
	end_timer(f);
	end_child(f);
	f->known(f->user, farewell_read_jobs(f->text));
}

static void on_silent(void *user)
{
	struct farewell *f = user;

	f->timer = 0;
	log_warning("systemd does not say whether this host goes down");
	answered(f);
}

static int32_t on_output(int32_t fd, int32_t events, void *user)
{
	struct farewell *f = user;
	ssize_t n = read(fd, f->text + f->len, sizeof(f->text) - 1 - f->len);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n > 0) {
		f->len += (size_t)n;
		f->text[f->len] = '\0';
		if (f->len < sizeof(f->text) - 1)
			return 0;
	}
	answered(f);
	return 0;
}

static bool ask(struct farewell *f)
{
	const char *const argv[] = {"systemctl", "list-jobs", "--no-legend", "--plain", NULL};

	if (child_start_piped(argv, &(struct child_files){0}, &f->child, &f->fd) != 0)
		return false;
	qb_loop_poll_add(f->loop, QB_LOOP_HIGH, f->fd, POLLIN | POLLHUP, f, on_output);
	return true;
}

struct farewell *farewell_begin(qb_loop_t *loop, farewell_known *known, void *user)
{
	struct farewell *f = hv_xcalloc(1, sizeof(*f));

	f->loop = loop;
	f->known = known;
	f->user = user;
	f->fd = -1;
	if (!ask(f)) {
		free(f);
		return NULL;
	}
	qb_loop_timer_add(loop, QB_LOOP_HIGH, FAREWELL_ASK_US * 1000, f, on_silent, &f->timer);
	return f;
}

void farewell_free(struct farewell *f)
{
	if (!f)
		return;
	end_timer(f);
	end_child(f);
	free(f);
}
