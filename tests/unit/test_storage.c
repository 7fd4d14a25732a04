/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which storage is probed, and when. A script in place of the probe writes down its arguments. */
#include "hypervisor/storage/storage.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define COUNT (STORAGE_AT_ONCE + 20)

static qb_loop_t *loop;
static char dir[] = "/tmp/hv-storage-XXXXXX";

static void changed(void *user)
{
}

static void stop(void *data)
{
	qb_loop_stop(loop);
}

static void run_for(uint64_t ms)
{
	qb_loop_timer_handle t;

	qb_loop_timer_add(loop, QB_LOOP_LOW, ms * 1000000, NULL, stop, &t);
	qb_loop_run(loop);
}

static char *probe(void)
{
	char *path = hv_xasprintf("%s/probe", dir);
	FILE *f = fopen(path, "w");

	cr_assert(f);
	fprintf(f, "#!/bin/sh\n: >%s/seen-${1##*/}\n", dir);
	fclose(f);
	chmod(path, 0700);
	return path;
}

/* How many were looked at; their marks are taken away. */
static unsigned looked_at(void)
{
	unsigned n = 0;

	for (unsigned i = 0; i < COUNT; i++) {
		_cleanup_free_ char *mark = hv_xasprintf("%s/seen-%04u", dir, i);

		n += unlink(mark) == 0;
	}
	return n;
}

Test(storage, of_many_places_each_has_its_turn, .timeout = 60)
{
	static const struct storage_hooks hooks = {.changed = changed};
	_cleanup_free_ char *program = NULL;
	char *paths[COUNT];
	Hv__HvStorages wanted = HV__HV_STORAGES__INIT;
	struct storage_watch *s;

	cr_assert(mkdtemp(dir));
	program = probe();
	loop = qb_loop_create();
	s = storage_watch_new(loop, program, &hooks);
	for (unsigned i = 0; i < COUNT; i++)
		paths[i] = hv_xasprintf("/srv/%04u", i);
	wanted.paths = paths;
	wanted.n_paths = COUNT;
	storage_watch(s, &wanted);
	usleep(STORAGE_EVERY_MS / 2 * 1000); /* without the loop no probe makes room for another */
	cr_assert_leq(looked_at(), STORAGE_AT_ONCE);
	run_for(STORAGE_EVERY_MS * 3);
	cr_assert_eq(looked_at(), COUNT);
	for (unsigned i = 0; i < COUNT; i++)
		free(paths[i]);
	unlink(program);
	rmdir(dir);
}
