/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/query/waiting_updates.h"

#include "base/child.h"
#include "base/thread.h"

#include <string.h>
#include <sys/stat.h>

#define COUNT_MS 120000
#define OUTPUT_MAX (4 << 20)

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static uint64_t counted_stamp, count = UPDATES_UNKNOWN;
static bool counting;

static uint64_t changed_ns(const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return 0;
	return (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec;
}

static uint64_t ask_apt(void)
{
	static const char *const argv[] = {"nice",    "apt-get", "--simulate", "--with-new-pkgs",
					   "upgrade", NULL};
	static const char *const env[] = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", NULL};
	_cleanup_child_ struct child *apt = child_start(&(struct child_spec){
	    .argv = argv,
	    .env = env,
	    .in = CHILD_NOTHING,
	    .out = CHILD_KEEP,
	    .err = CHILD_NOTHING,
	    .output_max = OUTPUT_MAX,
	    .timeout_ms = COUNT_MS,
	});
	const struct child_result *result = child_wait(apt, CHILD_FOREVER);
	uint64_t n = 0;

	if (result->status != 0 || result->output_cut)
		return UPDATES_UNKNOWN;
	for (const char *at = result->output; (at = strstr(at, "\nInst ")); at++)
		n++;
	return n;
}

static void *recount(void *unused _unused_)
{
	uint64_t n = ask_apt();

	pthread_mutex_lock(&lock);
	count = n;
	counting = false;
	pthread_mutex_unlock(&lock);
	return NULL;
}

uint64_t waiting_updates(void)
{
	uint64_t stamp = changed_ns("/var/lib/dpkg/status") + changed_ns("/var/lib/apt/lists"), n;

	pthread_mutex_lock(&lock);
	if (stamp != counted_stamp && !counting && thread_start(recount, NULL)) {
		counting = true;
		counted_stamp = stamp;
	}
	n = counting ? UPDATES_UNKNOWN : count;
	pthread_mutex_unlock(&lock);
	return n;
}
