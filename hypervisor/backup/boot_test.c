/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/backup/boot_test.h"

#include "base/remove_tree.h"
#include "base/thread.h"
#include "hypervisor/running/qemu_proc.h"

#include <stdio.h>
#include <unistd.h>

#define KILL_LOOKS 100
#define KILL_LOOK_US 20000

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static bool cleared;

/* The folder is made first and removed last, so without it nothing is left. */
static void clear(void)
{
	static const char *const paths[] = {
	    BOOT_TEST_TPM_FOLDER,
	    BOOT_TEST_PARENT "/domain-*-" BOOT_TEST_NAME, /* libvirt's, after a power cut */
	    BOOT_TEST_PARENT "/channel/target/domain-*-" BOOT_TEST_NAME,
	    BOOT_TEST_FOLDER,
	};
	pid_t pid;

	cleared = true;
	if (access(BOOT_TEST_FOLDER, F_OK) != 0)
		return;
	for (int i = 0; i < KILL_LOOKS && (pid = qemu_proc_find(BOOT_TEST_UUID)) > 0; i++) {
		qemu_proc_kill(pid, BOOT_TEST_UUID);
		usleep(KILL_LOOK_US);
	}
	for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
		remove_trees(paths[i]);
}

void boot_test_clear(void)
{
	pthread_mutex_lock(&lock);
	clear();
	pthread_mutex_unlock(&lock);
}

static void *clear_first(void *unused)
{
	pthread_mutex_lock(&lock);
	if (!cleared)
		clear();
	pthread_mutex_unlock(&lock);
	return NULL;
}

void boot_test_clear_former(void)
{
	if (access(BOOT_TEST_FOLDER, F_OK) == 0)
		thread_start(clear_first, NULL);
}
