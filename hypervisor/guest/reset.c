/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/guest/reset.h"

#include "base/child.h"
#include "base/clock.h"
#include "hypervisor/guest/agent.h"
#include "hypervisor/guest/guest_marks.h"
#include "hypervisor/guest/guest_query.h"
#include "hypervisor/running/lifecycle.h"

#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>

enum { CHECK, WATCH, KEEP, DO, RUN };

struct reset {
	bool io_known;
	uint64_t io, io_us;
	unsigned tries;
	char note[HV_TEXT_MAX / 2]; /* what is missing of the evidence */
};

static struct {
	char *uri, *folder, *program;
	atomic_uint slow;
} the;

void reset_init(const char *uri, const char *state_dir)
{
	the.uri = hv_xstrdup(uri);
	the.folder = hv_xasprintf("%s/evidence", state_dir);
	the.program = child_program("guest-evidence");
}

void reset_release(struct job *j)
{
	free(j->state);
	j->state = NULL;
}

static virDomainPtr lookup(virConnectPtr v, struct job *j)
{
	atomic_store(&j->doing, "virDomainLookupByUUID");
	return virDomainLookupByUUIDString(v, j->uuid);
}

static bool slow_begins(void)
{
	if (atomic_fetch_add(&the.slow, 1) < RESET_SLOW_MOST)
		return true;
	atomic_fetch_sub(&the.slow, 1);
	return false;
}

static void slow_ends(void)
{
	atomic_fetch_sub(&the.slow, 1);
}

static enum job_step no_longer(struct job *j, const char *why)
{
	return job_finish(j, HV_REFUSED, "%s", why);
}

static enum job_step next(struct job *j, unsigned phase)
{
	j->phase = phase;
	return job_wait(j, 1);
}

/* ---- is the reset still wanted? */

static enum job_step ask_again(struct job *j, virConnectPtr v)
{
	struct reset *r = j->state;
	_cleanup_domain_ virDomainPtr d = lookup(v, j);
	struct guest_heard heard;

	if (!d)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "libvirt does not find the VM");
	if (!slow_begins())
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "other resets took too long");
	atomic_store(&j->doing, "asking the guest's agent");
	r->io_us = mono_us();
	r->io_known = guest_query_io(d, &r->io);
	guest_query_agent(v, j->uuid, &heard);
	slow_ends();
	if (heard.answer == BEAT_ANSWERED)
		return no_longer(j, "the guest's agent answers again");
	if (heard.answer == BEAT_NOBODY_KNOWS || !r->io_known)
		return lifecycle_again(j, 10 * LIFECYCLE_AGAIN_MS,
				       "it cannot be tested whether the guest still hangs");
	return next(j, WATCH);
}

static enum job_step watch_step(struct job *j, virConnectPtr v)
{
	struct reset *r = j->state;
	_cleanup_domain_ virDomainPtr d = lookup(v, j);
	uint64_t for_us = mono_us() - r->io_us, io;

	if (for_us < RESET_WATCH_MS * HV_US_PER_MS)
		return job_wait(j, (uint32_t)(RESET_WATCH_MS - for_us / HV_US_PER_MS));
	if (!d || !guest_query_io(d, &io))
		return next(j, CHECK);
	if (io != r->io)
		return no_longer(j, "the guest does disk or network I/O");
	return next(j, KEEP);
}

static enum job_step check_step(struct job *j, virConnectPtr v, const struct sight *s)
{
	bool running = s->observed == HV__OBSERVED__OBSERVED_RUNNING;

	if (!j->state)
		j->state = hv_xcalloc(1, sizeof(struct reset));
	if (guest_marks_done_by(j->uuid, j->id, j->evidence))
		return next(j, RUN);
	switch (j->reset_if) {
	case HV__HV_RESET_IF__HV_RESET_LOST:
		return running ? ask_again(j, v) : no_longer(j, "the VM does not run");
	case HV__HV_RESET_IF__HV_RESET_PANICKED:
		if (running || s->cause != HV__CAUSE__CAUSE_CRASHED)
			return no_longer(j, "the guest's kernel is no longer in panic");
		break;
	case HV__HV_RESET_IF__HV_RESET_WATCHDOG:
		if (running ? !guest_marks_has(j->uuid, GUEST_MARK_FIRED)
			    : s->cause != HV__CAUSE__CAUSE_WATCHDOG)
			return no_longer(
			    j, "the guest's watchdog has not fired, or the guest was reset since");
		break;
	case HV__HV_RESET_IF__HV_RESET_ASKED:
	case _HV__HV_RESET_IF_IS_INT_SIZE:
		break;
	}
	return next(j, KEEP);
}

/* ---- evidence */

static void read_path(struct job *j, char *said)
{
	said[strcspn(said, "\n")] = '\0';
	if (said[0] == '/' && strlen(said) <= HV_PATH_MAX)
		memcpy(j->evidence, said, strlen(said) + 1);
}

static enum job_step keep_step(struct job *j)
{
	const char *name = hv_name_valid(j->name) ? j->name : j->uuid;
	const char *const argv[] = {the.program, the.uri, j->uuid, name, the.folder, NULL};
	struct reset *r = j->state;
	char said[HV_TEXT_MAX];
	int status;

	if (!slow_begins())
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "other resets took too long");
	atomic_store(&j->doing, "keeping evidence");
	status = child_ask(argv, RESET_EVIDENCE_MS, said, sizeof(said));
	slow_ends();
	read_path(j, said);
	if (!j->evidence[0])
		snprintf(r->note, sizeof(r->note), "no evidence could be kept in %.200s",
			 the.folder);
	else if (status != 0)
		snprintf(r->note, sizeof(r->note), "the evidence is not complete%s",
			 status == CHILD_HANGS ? ": it took too long" : "");
	return next(j, DO);
}

/* ---- reset */

static enum job_step do_step(struct job *j, virConnectPtr v)
{
	_cleanup_domain_ virDomainPtr d = lookup(v, j);
	struct reset *r = j->state;

	if (!d)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "libvirt does not find the VM");
	atomic_store(&j->doing, "virDomainReset");
	j->began_us = mono_us();
	if (virDomainReset(d, 0) != 0) {
		if (++r->tries >= RESET_TRIES || job_expired(j))
			return job_finish(j, HV_HYPERVISOR, "virDomainReset: %s", conn_error());
		return job_wait(j, 5 * LIFECYCLE_AGAIN_MS);
	}
	j->ended_us = mono_us();
	guest_marks_set_done(j->uuid, j->id, j->evidence);
	guest_marks_set(j->uuid, GUEST_MARK_FIRED, false);
	return next(j, RUN);
}

static enum job_step run_step(struct job *j, virConnectPtr v, const struct sight *s)
{
	struct reset *r = j->state;
	_cleanup_domain_ virDomainPtr d = NULL;

	if (s->observed == HV__OBSERVED__OBSERVED_RUNNING)
		return job_finish(j, HV_OK, "%s", r->note);
	if (s->observed != HV__OBSERVED__OBSERVED_PAUSED)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, s->text);
	d = lookup(v, j);
	atomic_store(&j->doing, "virDomainResume");
	if (d && virDomainResume(d) != 0 && job_expired(j))
		return job_finish(j, HV_HYPERVISOR, "the VM was reset, but not resumed: %s",
				  conn_error());
	return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "the VM was reset, but does not run");
}

static enum job_step reset_looked(struct job *j, virConnectPtr v, struct sight *s)
{
	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return job_finish(j, HV_NOT_FOUND, "the VM is not on this host");
	if (s->observed == HV__OBSERVED__OBSERVED_INCOMING)
		return no_longer(j, "the VM is arriving by migration");
	if (j->phase < RUN && atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (s->observed == HV__OBSERVED__OBSERVED_UNKNOWN)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, s->text);
	switch (j->phase) {
	case CHECK:
		return check_step(j, v, s);
	case WATCH:
		return watch_step(j, v);
	case KEEP:
		return keep_step(j);
	case DO:
		return do_step(j, v);
	default:
		return run_step(j, v, s);
	}
}

enum job_step reset_step(struct job *j, struct conn *c)
{
	return lifecycle_after_look(j, c, reset_looked);
}

/*
 * ---- REBOOT: the guest is asked to restart, once, and seen to do so. Nobody makes it.
 *
 *   FIND_WAY  Does its agent answer?
 *   ASK       The agent, else the power button, after which libvirt restarts what has shut down.
 *             Noted in /run before: the same job sent again, to the next hypervisord, only waits.
 *   RESTART   until libvirt says that its machine was reset; HV_TIMEOUT at the deadline. A
 *             hypervisord that came in the middle may have missed that: an agent that falls silent
 *             and answers again will do, too.
 */
enum { FIND_WAY, ASK, RESTART };

#define REBOOT_AGENT_S 1 /* an agent that obeys does not answer */
#define REBOOT_LOOK_MS 3000

struct reboot {
	bool agent;	  /* the agent has answered just before */
	unsigned boots;	  /* job.boots before the guest was asked */
	bool came_later;  /* an earlier hypervisord has asked the guest */
	bool silent;	  /* the agent has not answered since */
	uint64_t look_us; /* when to ask the agent next */
};

/* False: the agent could not be asked. */
static bool agent_answers(struct job *j, virConnectPtr v, bool *ret_answers)
{
	struct guest_heard heard;

	if (!slow_begins())
		return false;
	atomic_store(&j->doing, "asking the guest's agent");
	guest_query_agent(v, j->uuid, &heard);
	slow_ends();
	*ret_answers = heard.answer == BEAT_ANSWERED;
	return heard.answer != BEAT_NOBODY_KNOWS;
}

static enum job_step find_way(struct job *j, virConnectPtr v, const struct sight *s)
{
	struct reboot *r = j->state = hv_xcalloc(1, sizeof(*r));
	char word[HV_PATH_MAX + 1];

	r->came_later = guest_marks_done_by(j->uuid, j->id, word);
	if (r->came_later)
		return next(j, RESTART);
	if (s->observed != HV__OBSERVED__OBSERVED_RUNNING)
		return job_finish(j, HV_REFUSED,
				  "the VM is paused, so its guest was not asked to restart");
	agent_answers(j, v, &r->agent);
	return next(j, ASK);
}

/* virDomainReboot() may wait for the guest to shut down for a minute, and hold a worker. */
static bool ask_agent_to_reboot(struct job *j, virDomainPtr d)
{
	static const char command[] =
	    "{\"execute\":\"guest-shutdown\",\"arguments\":{\"mode\":\"reboot\"}}";
	const virError *e;
	char *said;

	atomic_store(&j->doing, "asking the guest's agent for a reboot");
	said = virDomainQemuAgentCommand(d, command, REBOOT_AGENT_S, 0);
	e = said ? NULL : virGetLastError();
	free(said);
	return !e || agent_was_silent(e->code, virGetLastErrorMessage());
}

static enum job_step ask_to_reboot(struct job *j, virConnectPtr v)
{
	_cleanup_domain_ virDomainPtr d = lookup(v, j);
	struct reboot *r = j->state;

	if (!d)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "libvirt does not find the VM");
	r->boots = atomic_load(&j->boots);
	guest_marks_set_done(j->uuid, j->id, "");
	j->began_us = mono_us();
	if (r->agent && ask_agent_to_reboot(j, d))
		return next(j, RESTART);
	atomic_store(&j->doing, "virDomainReboot");
	if (virDomainReboot(d, VIR_DOMAIN_REBOOT_ACPI_POWER_BTN) != 0 && virConnectIsAlive(v) == 1)
		return job_finish(j, HV_HYPERVISOR, "virDomainReboot: %s", conn_error());
	return next(j, RESTART);
}

static bool agent_came_back(struct job *j, virConnectPtr v)
{
	struct reboot *r = j->state;
	bool answers;

	if (!r->came_later || mono_us() < r->look_us || !agent_answers(j, v, &answers))
		return false;
	r->look_us = mono_us() + REBOOT_LOOK_MS * HV_US_PER_MS;
	r->silent |= !answers;
	return r->silent && answers;
}

static enum job_step await_restart(struct job *j, virConnectPtr v)
{
	struct reboot *r = j->state;

	if (atomic_load(&j->boots) != r->boots || agent_came_back(j, v)) {
		j->ended_us = mono_us();
		return job_finish(j, HV_OK, "%s", "");
	}
	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (job_expired(j))
		return job_finish(j, HV_TIMEOUT,
				  "the guest was asked to restart and has not; 'hvcluster vm reset "
				  "%s' restarts it without asking",
				  j->name);
	return job_wait(j, r->came_later ? REBOOT_LOOK_MS : 0);
}

static enum job_step reboot_looked(struct job *j, virConnectPtr v, struct sight *s)
{
	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT && j->phase < RESTART)
		return job_finish(j, HV_NOT_FOUND, "the VM is not on this host");
	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return job_finish(j, HV_FAILED, "QEMU has ended instead of restarting the guest");
	if (s->observed == HV__OBSERVED__OBSERVED_UNKNOWN)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, s->text);
	if (j->phase < RESTART && atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	switch (j->phase) {
	case FIND_WAY:
		return find_way(j, v, s);
	case ASK:
		return ask_to_reboot(j, v);
	default:
		return await_restart(j, v);
	}
}

enum job_step reboot_step(struct job *j, struct conn *c)
{
	return lifecycle_after_look(j, c, reboot_looked);
}
