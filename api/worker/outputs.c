/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/outputs.h"

#include "base/file.h"

#include <signal.h>
#include <sys/resource.h>

void outputs_limit(void)
{
	signal(SIGXFSZ, SIG_IGN);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){OUTPUT_FILE_MAX, OUTPUT_FILE_MAX});
}

void outputs_each(void (*take)(void *user, const char *path), void *user)
{
	_cleanup_closedir_ DIR *dir = opendir(".");

	for (const struct dirent *e; dir && (e = readdir(dir));)
		if (e->d_type == DT_REG && *e->d_name != '.')
			take(user, e->d_name);
}
