/* SPDX-License-Identifier: GPL-2.0-or-later */
/* QEMU processes in /proc. The test program plays one, in a process that it starts from itself. */
#include "hypervisor/running/qemu_proc.h"

#include <criterion/criterion.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static void *hang(void *unused)
{
	sleep(60);
	_exit(0);
}

/* As after a kill while a write hangs: the first thread is a zombie, another one is left. */
__attribute__((constructor)) static void play_qemu(void)
{
	pthread_t thread;

	if (!getenv("HV_PLAY_QEMU"))
		return;
	prctl(PR_SET_NAME, "qemu-test");
	pthread_create(&thread, NULL, hang, NULL);
	syscall(SYS_exit, 0);
}

static bool is_zombie(pid_t pid)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/stat", (int)pid);
	FILE *f = fopen(path, "re");
	char text[256] = "";

	cr_assert(f && fgets(text, sizeof(text), f));
	fclose(f);
	return strstr(text, ") Z ");
}

Test(qemu_proc, a_qemu_is_there_until_its_last_thread_has_ended, .timeout = 60)
{
	_cleanup_free_ char *uuid = hv_xasprintf("00000000-0000-4000-8000-%012d", (int)getpid());
	char *const environment[] = {(char *)"HV_PLAY_QEMU=1", NULL};
	struct qemu_held held;
	siginfo_t info;
	pid_t pid = fork();

	if (pid == 0) {
		execle("/proc/self/exe", "qemu", "-uuid", uuid, NULL, environment);
		_exit(99);
	}
	while (!is_zombie(pid))
		usleep(1000);
	cr_expect_eq(qemu_proc_find(uuid), pid);
	cr_expect_not(qemu_proc_cannot_run(uuid));
	cr_assert(qemu_proc_hold(uuid, &held));
	cr_expect(held.pid == pid && !qemu_held_has_stopped(&held, 1000));
	cr_expect(qemu_proc_kill(pid, uuid));

	qemu_held_kill(&held);
	cr_expect(qemu_held_has_stopped(&held, 30000000));
	close(held.fd);
	cr_assert_eq(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT), 0);
	cr_expect_eq(qemu_proc_find(uuid), 0, "an exit status that nobody has fetched is no QEMU");
	cr_expect_not(qemu_proc_hold(uuid, &held));
	waitpid(pid, NULL, 0);
}
