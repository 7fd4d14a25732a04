/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/slow_unlink.h"

#include "base/base.h"
#include "base/stall.h"

#include <errno.h>
#include <libgen.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define LOOK_MS 500

struct deletion {
	const char *path;
	int ended; /* an eventfd */
	int error;
};

static void *run(void *data)
{
	struct deletion *d = data;

	d->error = unlink(d->path) == 0 ? 0 : errno;
	eventfd_write(d->ended, 1);
	return NULL;
}

static void follow(const struct deletion *d, void (*advanced)(void))
{
	_cleanup_free_ char *copy = hv_xstrdup(d->path);
	const char *folder = dirname(copy);
	/* Only a new minimum counts: other files grow and shrink all the time. */
	struct stall used = {.least = UINT64_MAX, .most = UINT64_MAX};
	struct statvfs fs;

	while (poll(&(struct pollfd){.fd = d->ended, .events = POLLIN}, 1, LOOK_MS) <= 0)
		if (statvfs(folder, &fs) == 0 && stall_note(&used, fs.f_blocks - fs.f_bfree, 0))
			advanced();
}

int slow_unlink(const char *path, void (*advanced)(void))
{
	struct deletion d = {.path = path, .ended = eventfd(0, EFD_CLOEXEC)};
	pthread_t thread;

	if (d.ended < 0)
		return unlink(path);
	if (pthread_create(&thread, NULL, run, &d) == 0) {
		follow(&d, advanced);
		pthread_join(thread, NULL);
	} else {
		run(&d);
	}
	close(d.ended);
	errno = d.error;
	return d.error ? -1 : 0;
}
