/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forecasts in child processes: their order, lanes, limit and cancellation, and each way to fail. */
#include "base/child.h"
#include "base/file.h"
#include "clusterd/requests/forecaster.h"
#include "proto/change.pb-c.h"
#include "tests/unit/forecast_child.h"
#include "tests/unit/small_cluster.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

struct probe {
	uint32_t limit_ms; /* 0: longer than the test */
	size_t vms;
	unsigned done_as; /* 1: the first one */
	bool ok;
	char failure[512];
};

static struct small world;
static qb_loop_t *loop;
static struct forecaster *forecaster;
static unsigned finished, awaited;

static void done(void *user, Hv__ForecastAnswer *answer, const char *failure)
{
	struct probe *p = user;

	cr_assert(!answer != !failure);
	p->ok = answer != NULL;
	p->vms = answer ? answer->n_marks / 2 : 0;
	snprintf(p->failure, sizeof(p->failure), "%s", failure ? failure : "");
	p->done_as = ++finished;
	if (finished == awaited)
		qb_loop_stop(loop);
}

/* `fault` is met only by a job that begins at once. */
static struct forecast_job *start(enum forecast_lane lane, const char *fault, struct probe *p)
{
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	struct forecast_job *job;

	q.limit_ms = p->limit_ms ? p->limit_ms : 120000;
	q.body_case = HV__FORECAST_QUESTION__BODY_PROTECTION;
	forecasts_meet(fault);
	job = forecaster_start(
	    forecaster, world.c,
	    &(struct forecast_order){.lane = lane, .question = &q, .done = done, .user = p});
	forecasts_meet("");
	return job;
}

static void await(unsigned count)
{
	awaited = count;
	qb_loop_run(loop);
}

/* The pid of the process that has met the fault "stop". */
static pid_t stopped_child(void)
{
	siginfo_t info = {0};

	return waitid(P_ALL, 0, &info, WSTOPPED) == 0 ? info.si_pid : -1;
}

static void setup(void)
{
	world = small_online();
	loop = qb_loop_create();
	forecaster = forecaster_new(loop);
}

static void teardown(void)
{
	forecaster_free(forecaster);
	qb_loop_destroy(loop);
	small_done(&world);
}

TestSuite(forecaster, .init = setup, .fini = teardown, .timeout = 60);

Test(forecaster, each_job_sees_the_state_in_which_it_was_asked_for)
{
	struct probe before = {0}, after = {0};

	start(FORECAST_QUESTION, "", &before);
	small_vm_add(&world, "web", "00000000-0000-4000-8000-000000000001", true);
	start(FORECAST_QUESTION, "", &after);
	await(2);
	cr_expect(before.ok && before.done_as == 1 && before.vms == 0, "%s", before.failure);
	cr_expect(after.ok && after.done_as == 2 && after.vms == 1, "%s", after.failure);
}

Test(forecaster, a_question_does_not_wait_for_the_background)
{
	struct probe endless = {0}, next = {0}, question = {0};
	struct forecast_job *job = start(FORECAST_BACKGROUND, "loop", &endless);

	start(FORECAST_BACKGROUND, "", &next);
	start(FORECAST_QUESTION, "", &question);
	await(1);
	cr_expect(question.ok && !next.done_as);
	forecast_cancel(job);
	await(2);
	cr_expect(!endless.done_as && next.ok);
}

Test(forecaster, a_lane_is_bounded_and_a_cancel_makes_room)
{
	struct forecast_job *last = NULL;
	struct probe probe = {0};

	for (size_t i = 0; i < FORECAST_QUEUE_MAX; i++)
		cr_assert(last = start(FORECAST_QUESTION, "loop", &probe));
	cr_expect_null(start(FORECAST_QUESTION, "", &probe));
	forecast_cancel(last);
	cr_expect(start(FORECAST_QUESTION, "", &probe));
	forecaster_free(steal_ptr(forecaster));
	cr_expect(!probe.done_as);
	while (child_left_behind()) /* a thread reaps it, and wait() would race with that */
		usleep(1000);
	cr_expect(wait(NULL) < 0 && errno == ECHILD, "no child is left");
}

static void report_devices(const struct vm *vm, char *changes)
{
	Hv__VmDefinition seen = HV__VM_DEFINITION__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	seen.node = vm->node;
	seen.uuid = (char *)vm->uuid;
	seen.epoch = vm->epoch;
	seen.changes = changes;
	ev.body_case = HV__EVENT__BODY_VM_DEFINITION;
	ev.vm_definition = &seen;
	ev.proposer = vm->node;
	small_step(&world, &ev);
}

static const struct vm *vm_with_changed_devices(void)
{
	const struct vm *vm =
	    small_vm_add(&world, "web", "00000000-0000-4000-8000-000000000001", true);
	Hv__RaiseFeature level = HV__RAISE_FEATURE__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	small_vm_runs(&world, "web");
	small_view_of_level(&world, 7);
	level.level = 7;
	ev.body_case = HV__EVENT__BODY_RAISE_FEATURE;
	ev.raise_feature = &level;
	small_step(&world, &ev);
	report_devices(vm, "<disk/>");
	cr_assert(vm->changes);
	return vm;
}

Test(forecaster, a_state_with_changed_devices_and_a_running_task_has_a_forecast)
{
	const struct vm *vm = vm_with_changed_devices();
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	struct probe probe = {0};
	uint8_t data[64];

	change.mem_mib = change.vcpus = 2;
	task.name = "web";
	task.kind = "change";
	task.data = (ProtobufCBinaryData){hv__vm_change__pack(&change, data), data};
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	small_command(&world, &cmd);
	cr_assert(vm->task && vm->task->data && vm->task->step_op);
	start(FORECAST_QUESTION, "", &probe);
	await(1);
	cr_expect(probe.ok && probe.vms == 1, "%s", probe.failure);
}

Test(forecaster, replay_knows_changed_devices_by_their_name_alone)
{
	const struct vm *vm = vm_with_changed_devices();
	struct image *image = brain_encode(world.c);
	const struct image bare = {.record = image->record, .record_len = image->record_len};
	const char *why;

	cluster_free(world.c);
	world.c = brain_decode_to_show(&bare, &why);
	cr_assert(world.c, "%s", why);
	vm = cluster_vm_at(world.c, 0);
	report_devices(vm, "<disk/>");
	cr_expect(vm->changes && vm->changes->missing, "the same devices are no change");
	report_devices(vm, "");
	cr_expect_null(vm->changes);
	image_unref(image);
}

Test(forecaster, the_state_arrives_without_xml_but_with_what_decisions_read)
{
	const struct vm *vm = vm_with_changed_devices();
	struct forecast_state *state;
	struct image *image;
	struct cluster *copy;

	state = forecast_state_new(world.c);
	image = forecast_state_image(&state->message);
	copy = brain_copy(image);
	cr_expect(cluster_vm_at(copy, 0)->xml->missing);
	cr_expect_arr_eq(cluster_vm_at(copy, 0)->xml->name, vm->xml->name, CONTENT_NAME_LEN);
	cr_expect_str_eq((const char *)cluster_vm_at(copy, 0)->changes->data, "<disk/>");
	cluster_free(copy);
	image_unref(image);
	forecast_state_unref(state);
}

/* ---- failures */

/* The job is the first of its lane. The one behind it is not harmed. */
static void expect_failure(const struct probe *bad, const char *why)
{
	struct probe good = {0};

	start(FORECAST_COMMAND, "", &good);
	await(2);
	cr_expect(bad->done_as == 1 && !bad->ok);
	cr_expect(strstr(bad->failure, why), "%s", bad->failure);
	cr_expect(good.ok, "%s", good.failure);
}

static void expect_fault(const char *fault, const char *why)
{
	struct probe bad = {0};

	start(FORECAST_COMMAND, fault, &bad);
	expect_failure(&bad, why);
}

Test(forecaster, sigsegv_ends_the_job_and_not_the_daemon)
{
	struct probe bad = {0};
	pid_t pid;

	start(FORECAST_COMMAND, "stop", &bad);
	pid = stopped_child();
	cr_assert(pid > 0 && kill(pid, SIGSEGV) == 0 && kill(pid, SIGCONT) == 0);
	expect_failure(&bad, "the forecast has failed: its process was ended by signal 11");
}

Test(forecaster, a_failed_assertion_is_named)
{
	expect_fault("assert", "internal error at");
}

Test(forecaster, a_malformed_answer_is_a_failure)
{
	expect_fault("garbage", "gave no answer");
}

Test(forecaster, runaway_memory_meets_a_limit)
{
#ifdef __SANITIZE_ADDRESS__
	cr_skip_test("there is no limit under AddressSanitizer");
#endif
	expect_fault("memory", "base/base.c");
}

Test(forecaster, an_endless_loop_is_killed)
{
	struct probe bad = {.limit_ms = 1000};

	start(FORECAST_COMMAND, "loop", &bad);
	expect_failure(&bad, "no result after 1 s");
}

Test(forecaster, a_process_that_cannot_be_started_is_a_failure)
{
	struct probe bad = {0};
	struct rlimit files;

	getrlimit(RLIMIT_NOFILE, &files);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, files.rlim_max});
	start(FORECAST_COMMAND, "", &bad);
	setrlimit(RLIMIT_NOFILE, &files);
	cr_assert(!bad.done_as);
	expect_failure(&bad, "cannot be started: Too many open files");
}

/* ---- the process */

Test(forecaster, the_process_has_no_descriptor_of_the_daemon)
{
	struct probe probe = {0};
	char pattern[64], target[64];
	glob_t found;

	if (geteuid() != 0)
		cr_skip_test("only root may look into the process");
	cr_assert_geq(socket(AF_UNIX, SOCK_STREAM, 0), 0); /* without close-on-exec */
	start(FORECAST_BACKGROUND, "stop", &probe);
	snprintf(pattern, sizeof(pattern), "/proc/%d/fd/*", stopped_child());
	cr_assert_eq(glob(pattern, 0, NULL, &found), 0);
	cr_expect_eq(found.gl_pathc, 3);
	for (size_t i = 0; i < found.gl_pathc; i++)
		cr_expect(readlink(found.gl_pathv[i], target, sizeof(target)) > 15 &&
			  strncmp(target, "/memfd:", 7) == 0);
	globfree(&found);
}

/* The only child, or 0. */
static pid_t waiting_child(void)
{
	char path[64], line[32] = "";
	_cleanup_fclose_ FILE *children = NULL;

	snprintf(path, sizeof(path), "/proc/self/task/%d/children", gettid());
	children = fopen(path, "re");
	if (!children)
		cr_skip_test("this kernel does not list children");
	return fgets(line, sizeof(line), children) ? (pid_t)strtol(line, NULL, 10) : 0;
}

Test(forecaster, a_spare_process_gets_the_next_state_and_may_be_killed)
{
	struct probe first = {0}, second = {0}, third = {0};
	pid_t spare;

	start(FORECAST_EFFECTS, "", &first);
	await(1);
	spare = waiting_child();
	small_vm_add(&world, "web", "00000000-0000-4000-8000-000000000001", true);
	start(FORECAST_EFFECTS, "", &second);
	cr_assert(spare && waiting_child() == spare);
	await(2);
	cr_assert(second.ok && second.vms == 1, "%s", second.failure);
	cr_assert(waiting_child() == spare && kill(spare, SIGKILL) == 0);
	waitid(P_PID, (id_t)spare, &(siginfo_t){0}, WEXITED | WNOWAIT);
	start(FORECAST_EFFECTS, "", &third);
	await(3);
	cr_assert(third.ok, "%s", third.failure);
}

Test(forecaster, a_process_that_was_to_stay_may_crash_hang_or_be_cancelled)
{
	struct probe crashed = {0}, endless = {.limit_ms = 100}, cancelled = {0}, next[3] = {0};
	struct forecast_job *job;

	start(FORECAST_EFFECTS, "segv", &crashed);
	await(1);
	start(FORECAST_EFFECTS, "loop", &endless);
	await(2);
	cr_assert(!crashed.ok && !endless.ok);
	job = start(FORECAST_EFFECTS, "", &cancelled);
	for (size_t i = 0; i < ARRAY_SIZE(next); i++)
		start(FORECAST_EFFECTS, "", &next[i]);
	usleep(500000); /* its answer is there before it is killed */
	forecast_cancel(job);
	await(2 + ARRAY_SIZE(next));
	cr_expect(!cancelled.done_as);
	for (size_t i = 0; i < ARRAY_SIZE(next); i++)
		cr_expect(next[i].ok, "%s", next[i].failure);
}

Test(forecaster, the_process_dies_with_the_daemon)
{
	struct probe probe = {0};
	pid_t daemon;
	int status;

	cr_assert_eq(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
	daemon = fork();
	if (daemon == 0) {
		start(FORECAST_BACKGROUND, "stop", &probe);
		_exit(stopped_child() < 0);
	}
	cr_assert(waitpid(daemon, &status, 0) == daemon && status == 0);
	cr_assert(wait(&status) > 0 && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}
