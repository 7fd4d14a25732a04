/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A job's progress, and how it moves the deadline; with real child programs. */
#include "base/clock.h"
#include "base/proc_figures.h"
#include "base/size.h"
#include "hypervisor/job/job.h"
#include "hypervisor/job/job_program.h"
#include "storage/qemu_img.h"

#include <criterion/criterion.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define START(...) program_start((const char *const[]){__VA_ARGS__, NULL}, NULL, 0)
#define HOUR_US (3600 * HV_US_PER_S)
#define DISK_BYTES (16384 * HV_GIB)

Test(stall, a_remainder_that_only_returns_to_its_least_is_no_progress)
{
	struct stall s;

	stall_begin(&s, 1);
	cr_assert_not(stall_note(&s, DISK_BYTES, 2));
	cr_assert(stall_note(&s, DISK_BYTES - 1, 3));
	cr_assert(stall_note(&s, 100, 4));
	cr_assert_not(stall_note(&s, 900, 5));
	cr_assert_not(stall_note(&s, 100, 6));
	cr_assert_eq(stall_lasted_us(&s, 10), 6);
}

/* libvirt says 0 of 1 for a block job that has not measured its disk yet. */
Test(stall, progress_counts_from_work_that_was_found_later)
{
	struct stall s;

	stall_begin(&s, 1);
	cr_assert_not(stall_note(&s, 1, 2));
	cr_assert_not(stall_note(&s, DISK_BYTES, 3));
	cr_assert_eq(stall_lasted_us(&s, 3), 2);
	cr_assert(stall_note(&s, DISK_BYTES - 1, 4));
}

Test(job_deadline, a_month_of_progress_is_no_timeout)
{
	struct job j = {.stall_ms = 7200000};

	for (uint64_t hour = 1; hour <= 720; hour++) {
		job_advanced(&j, hour * HOUR_US);
		cr_assert_eq(j.deadline_us, (hour + 2) * HOUR_US);
	}
}

Test(job_deadline, progress_moves_no_limit_no_fixed_deadline_and_none_after_a_cancel)
{
	struct job limited = {.stall_ms = 1800000, .timeout_ms = 1000};
	struct job fixed = {.deadline_us = 1};
	struct job cancelled = {.stall_ms = 1800000, .deadline_us = 1, .cancel = true};

	job_advanced(&limited, 1);
	job_advanced(&fixed, HOUR_US);
	job_advanced(&cancelled, HOUR_US);
	cr_assert_eq(limited.deadline_us, HV_US_PER_S);
	cr_assert(fixed.deadline_us == 1 && cancelled.deadline_us == 1);
	job_time_out(&limited, "saving");
	cr_assert_str_eq(limited.text, "saving did not end within its limit of 1 s");
}

Test(job_deadline, each_phase_has_its_own_remainder)
{
	struct job j = {.stall_ms = 1800000};

	job_remainder(&j, 1000);
	job_remainder(&j, 0);
	job_next_phase(&j);
	j.deadline_us = 0;
	job_remainder(&j, 500);
	cr_assert(job_expired(&j));
	job_remainder(&j, 499);
	cr_assert_not(job_expired(&j));
}

static void poll_to_end(struct program *p, struct job *j)
{
	while (!program_poll(p, j, "copying"))
		program_wait(p, 20);
}

Test(job_deadline, a_program_that_repeats_its_percentage_has_stalled, .timeout = 120)
{
	_cleanup_program_ struct program *p =
	    START("sh", "-c", "while printf '(0.00/100%%)\\r'; do sleep 0.1; done");
	struct job j = {.stall_ms = 1000};

	poll_to_end(p, &j);
	cr_assert_eq(j.rc, HV_TIMEOUT);
	cr_assert_str_eq(j.text, "copying made no progress for 1 s");
}

Test(job_deadline, marks_are_progress_and_no_output)
{
	uint64_t began_us = mono_us();
	_cleanup_program_ struct program *p =
	    START("sh", "-c", "printf 'a (b'; sleep 0.3; printf '+\\r)'");

	cr_assert(program_wait(p, 60000));
	cr_assert_str_eq(program_output(p), "a (b)");
	cr_assert_geq(program_progress_us(p), began_us + 300 * HV_US_PER_MS);
}

Test(job_deadline, qemu_img_shows_progress_within_its_first_percent_of_16_tib, .timeout = 120)
{
	char path[] = "/tmp/test_job_deadline.XXXXXX";
	_cleanup_program_ struct program *p = NULL;
	unsigned advances = 0;

	close(mkstemp(path));
	p = START("qemu-img", "convert", "-p", "-r", "4M", "-S", "0", "-O", "qcow2", "--image-opts",
		  "driver=null-co,size=16T", path);
	for (uint64_t at_us = program_progress_us(p); advances < 3 && !program_wait(p, 50);) {
		uint64_t latest_us = program_progress_us(p);

		advances += latest_us > at_us;
		at_us = latest_us;
	}
	unlink(path);
	cr_assert_eq(advances, 3, "%s", program_error(p));
	cr_assert_eq(program_permille(p), 0);
}

/* ---- a QEMU that ends. The test program plays one, in a process that it starts from itself. */

/* getrandom() of glibc 2.41 stays in user space. */
static void *work_in_kernel(void *unused)
{
	static char bytes[1 << 20];

	while (syscall(SYS_getrandom, bytes, sizeof(bytes), 0) > 0)
		continue;
	_exit(1);
}

/* As after a kill, the first thread has ended, and the last one frees the memory. */
__attribute__((constructor)) static void play_qemu(void)
{
	const char *part = getenv("HV_PLAY_QEMU");
	pthread_t thread;

	if (!part)
		return;
	alarm(60);
	if (strcmp(part, "runs") == 0)
		work_in_kernel(NULL);
	pthread_create(&thread, NULL, work_in_kernel, NULL);
	syscall(SYS_exit, 0);
}

static pid_t qemu;

static void start_qemu(const char *variable)
{
	char *const environment[] = {(char *)variable, NULL};

	qemu = fork();
	if (qemu == 0) {
		execle("/proc/self/exe", "guest", NULL, environment);
		_exit(99);
	}
	cr_assert_gt(qemu, 0);
}

static void end_qemu(void)
{
	if (qemu > 0 && kill(qemu, SIGKILL) == 0)
		waitpid(qemu, NULL, 0);
}

TestSuite(job_exit, .fini = end_qemu, .timeout = 120);

static bool work_moves_deadline(struct job *j)
{
	job_follow_exit(j, qemu);
	j->deadline_us = 0;
	for (uint64_t before_ms = proc_system_ms(qemu); proc_system_ms(qemu) == before_ms;)
		usleep(10000);
	job_follow_exit(j, qemu);
	return !job_expired(j);
}

Test(job_exit, a_running_guest_makes_no_progress)
{
	start_qemu("HV_PLAY_QEMU=runs");
	cr_assert_not(work_moves_deadline(&(struct job){0}));
}

Test(job_exit, a_qemu_that_ends_has_time_unless_it_spins_or_hangs)
{
	struct job j = {0};

	start_qemu("HV_PLAY_QEMU=ends");
	while (!proc_is_ending(qemu))
		usleep(10000);
	cr_assert(work_moves_deadline(&j));
	cr_assert_not(work_moves_deadline(&(struct job){.exit_cpu_ms = proc_system_ms(qemu) + 1}));
	kill(qemu, SIGKILL);
	waitid(P_PID, (id_t)qemu, &(siginfo_t){0}, WEXITED | WNOWAIT);
	usleep(100000);
	job_follow_exit(&j, qemu);
	j.deadline_us = 0;
	job_follow_exit(&j, qemu);
	cr_assert(job_expired(&j));
}

#define DESTROY_S 5
static enum hv_rc answered;

static enum job_step slow_destroy(struct job *j, void *loop)
{
	sleep(DESTROY_S + 1);
	return JOB_DONE;
}

static uint32_t destroy_ms(const struct job *j, void *loop)
{
	return DESTROY_S * 1000;
}

static void take_answer(const struct job *j, void *loop)
{
	answered = j->rc;
	qb_loop_stop(loop);
}

static pid_t find_qemu(const char *name, const char *uuid)
{
	return qemu;
}

Test(job_exit, a_call_that_waits_for_it_is_not_abandoned)
{
	const struct job_backend backend = {.step = slow_destroy,
					    .deadline_ms = destroy_ms,
					    .answer = take_answer,
					    .qemu = find_qemu};
	qb_loop_t *loop = qb_loop_create();
	struct mailbox *mailbox = mailbox_new(loop);
	struct pool *pool = pool_new(mailbox, 1);
	struct job_table *jobs = job_table_new(loop, pool, &backend, loop);
	Hv__HvJob request = HV__HV_JOB__INIT;

	start_qemu("HV_PLAY_QEMU=ends");
	while (!proc_is_ending(qemu))
		usleep(10000);
	request.id = request.attempt = 1;
	request.kind = HV_JOB_DESTROY;
	request.uuid = (char *)"00000000-0000-4000-8000-000000000001";
	job_submit(jobs, &request);
	qb_loop_run(loop);
	cr_assert_eq(answered, HV_OK);
	job_table_free(jobs);
	pool_free(pool);
	mailbox_free(mailbox);
	qb_loop_destroy(loop);
}

Test(proc_figures, touched_memory_is_resident)
{
	const size_t bytes = 64 * HV_MIB;
	uint64_t before_kib = proc_resident_kib(getpid());
	char *memory =
	    mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	cr_assert_neq(memory, MAP_FAILED);
	memset(memory, 1, bytes);
	cr_assert_geq(proc_resident_kib(getpid()), before_kib + bytes / 2048);
	cr_assert_geq(proc_mapped_kib(getpid()), bytes / 1024);
	munmap(memory, bytes);
}
