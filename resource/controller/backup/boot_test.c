/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/boot_test.h"

#include "resource/placement/boot_test_host.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define OUTCOME(name) HV__BOOT_TEST__OUTCOME__##name
#define NO_HOST "no host that may run the VM has %llu MiB of memory free"

/* ---- the beginning */

struct answer boot_test_check(const struct cluster *c, const char *uuid, uint32_t timeout_s)
{
	struct backup_run run = {.uuid = (char *)uuid};

	if (timeout_s > BOOT_TEST_TIMEOUT_MAX_S)
		return answer_no(HV_BAD_INPUT, NULL, "a test boot takes at most %u s",
				 BOOT_TEST_TIMEOUT_MAX_S);
	boot_test_prepare(c, &run, timeout_s);
	if (boot_test_has_no_host(c, &run))
		return answer_no(HV_NO_CAPACITY, "stop another VM for the time of the test",
				 NO_HOST, (unsigned long long)run.test_mib);
	return answer_ok(0);
}

void boot_test_prepare(const struct cluster *c, struct backup_run *run, uint32_t timeout_s)
{
	const struct vm *vm = cluster_vm(c, run->uuid);

	run->test_timeout_s = timeout_s ? timeout_s : BOOT_TEST_TIMEOUT_S;
	run->test_mib = vm ? vm->mem_mib : 0;
	run->repeats = run->failures = 0;
	free(steal_ptr(run->text));
}

bool boot_test_is_due(const struct cluster *c, const struct backup_run *run)
{
	const struct backup_job *job = backup_job_of(c, run);
	const struct vm *vm = cluster_vm(c, run->uuid);
	bool has_new_point = run->verb == HV__BACKUP_WORK__VERB__COMMIT ||
			     run->verb == HV__BACKUP_WORK__VERB__VERIFY;

	if (!job || !job->test_days || !vm || !has_new_point || run->source ||
	    cluster_op(c, run->op)->cancel)
		return false;
	return vm->backup.test.outcome == OUTCOME(NOT_TESTED) ||
	       backup_days_over(c, vm->backup.test.ended_s, job->test_days);
}

/* ---- the end */

static void end(struct cluster *c, struct backup_run *run, const Hv__BootTest *test, enum hv_rc rc,
		const char *text)
{
	struct vm *vm = vm_get(c, run->uuid);

	if (vm) {
		record_clear(&record_boot_test, &vm->backup.test);
		vm->backup.test = (struct boot_test){.outcome = test->outcome,
						     .target = hv_xstrdup(run->target),
						     .point = hv_xstrdup(test->point),
						     .text = hv_xstrndup(text, HV_TEXT_MAX),
						     .ended_s = backup_date_s(c),
						     .seconds = test->seconds,
						     .screenshot = *test->mime_type};
		vm_touch(c, vm);
	}
	journal_run(c, rc == HV_OK ? SEV_INFO : SEV_WARNING, run, "test boot",
		    boot_test_outcome_name(test->outcome), text);
	backup_run_finish(c, run, rc, text);
}

void boot_test_fail(struct cluster *c, struct backup_run *run, enum hv_rc rc, const char *text)
{
	Hv__BootTest test = HV__BOOT_TEST__INIT;

	test.outcome = OUTCOME(NOT_TESTED);
	test.point = run->point;
	end(c, run, &test, rc, text);
}

void boot_test_watch(struct cluster *c, struct backup_run *run)
{
	const struct backup_job *job = backup_job_of(c, run);
	const struct vm *vm = cluster_vm(c, run->uuid);
	_cleanup_free_ char *text = NULL;

	/* The test stays due, and follows that backup. */
	if (job && vm && (vm->backup.due & backup_job_bit(job))) {
		backup_run_end(c, run, HV_CANCELLED, "the VM's next backup comes first");
	} else if (boot_test_has_no_host(c, run)) {
		text = hv_xasprintf(NO_HOST "%s%.300s", (unsigned long long)run->test_mib,
				    run->text ? "; before that, " : "", run->text ? run->text : "");
		boot_test_fail(c, run, HV_NO_CAPACITY, text);
	}
}

/* ---- results */

bool boot_test_valid(const struct backup_run *run, const Hv__BootTest *test)
{
	if (!test || !hv_name_valid(test->point) || test->memory_mib > UINT32_MAX)
		return false;
	if (test->outcome == OUTCOME(NOT_TESTED))
		return test->memory_mib > run->test_mib;
	return test->outcome >= OUTCOME(PASSED) && test->outcome <= OUTCOME(NOT_STARTED);
}

/* False: no other host is left. */
static bool try_elsewhere(struct cluster *c, struct backup_run *run, const char *text)
{
	free(run->text);
	run->text = hv_xasprintf("on %s: %.440s", node_name(c, run->node), text);
	if (run->n_unable == HV_MAX_NODES)
		return false;
	run->unable = hv_xrealloc(run->unable, run->n_unable + 1, sizeof(*run->unable));
	run->unable[run->n_unable++] = run->node;
	return !boot_test_has_no_host(c, run);
}

void boot_test_lacks_room(struct cluster *c, struct backup_run *run, const char *text)
{
	if (!try_elsewhere(c, run, text))
		boot_test_fail(c, run, HV_NO_CAPACITY, run->text);
}

void boot_test_take(struct cluster *c, struct backup_run *run, const Hv__BootTest *test,
		    const char *text)
{
	if (test->outcome == OUTCOME(NOT_TESTED))
		run->test_mib = test->memory_mib;
	else if (test->outcome != OUTCOME(NOT_STARTED))
		end(c, run, test, test->outcome == OUTCOME(NO_ANSWER) ? HV_FAILED : HV_OK, text);
	else if (!try_elsewhere(c, run, text))
		end(c, run, test, HV_FAILED, run->text);
}

void boot_test_forget(struct cluster *c, struct vm *vm, const char *target)
{
	struct boot_test *test = &vm->backup.test;

	if (!test->target || strcmp(test->target, target) != 0)
		return;
	record_clear(&record_boot_test, test);
	*test = (struct boot_test){0};
	vm_touch(c, vm);
}
