/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/lifecycle.h"

#include "base/clock.h"
#include "base/proc_figures.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/compat/address_window.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/compat/host_devices.h"
#include "hypervisor/compat/named_devices.h"
#include "hypervisor/compat/target.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/firewall/admit.h"
#include "hypervisor/firewall/survey.h"
#include "hypervisor/guest/agent.h"
#include "hypervisor/memory/steering.h"
#include "hypervisor/network/networks.h"
#include "hypervisor/network/private_nic.h"
#include "hypervisor/running/activate.h"
#include "hypervisor/running/devices.h"
#include "hypervisor/running/domain_log.h"
#include "hypervisor/running/firmware_watch.h"
#include "hypervisor/running/memory_meter.h"
#include "hypervisor/running/qemu_guard.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/running/save.h"
#include "hypervisor/running/start_files.h"
#include "hypervisor/running/start_register.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/overlays.h"
#include "hypervisor/xml/live_xml.h"

#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <string.h>

/* Flags in job.phase, kept between steps. */
enum {
	PHASE_DESTROYED = 1,
	PHASE_ASKED = 2,
	PHASE_ASKED_AGENT = 4,
	PHASE_FAILED = 8,
	PHASE_LOCKED = 16,
	PHASE_PAUSED = 32,
};
#define TRIES_SHIFT 8
#define RESUME_TRIES 20

static void doing(struct job *j, const char *what)
{
	atomic_store(&j->doing, what);
}

/* ---- what all steps share */

enum job_step lifecycle_cancelled(struct job *j)
{
	if (atomic_load(&j->superseded))
		return job_finish(j, HV_SUPERSEDED, "replaced by a request to destroy the VM");
	return job_finish(j, HV_CANCELLED, "cancelled");
}

enum job_step lifecycle_again(struct job *j, uint32_t ms, const char *missing)
{
	if (job_expired(j))
		return job_finish(j, HV_TIMEOUT, "%s", missing);
	return job_wait(j, ms);
}

/*
 * A migration that an earlier hypervisord began continues in libvirtd. If it was reported as
 * cancelled before it is aborted, the VM could still leave unnoticed, so the job waits for a
 * connection.
 */
static bool may_be_leaving(struct job *j)
{
	uint64_t until = mono_us() + LIFECYCLE_CANCEL_MS * HV_US_PER_MS;

	if (!job_kind_has(j->kind, JOB_GOES_ON) || job_expired(j) ||
	    j->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return false;
	if (j->deadline_us > until)
		j->deadline_us = until;
	return true;
}

enum job_step lifecycle_unsure(struct job *j, uint32_t ms, const char *missing)
{
	j->observed = HV__OBSERVED__OBSERVED_UNKNOWN;
	if (atomic_load(&j->cancel) && !may_be_leaving(j))
		return lifecycle_cancelled(j);
	return lifecycle_again(j, ms, missing);
}

bool lifecycle_look(struct job *j, virConnectPtr v, struct sight *s, enum job_step *ret_step)
{
	doing(j, "looking the VM up");
	observe(v, j->uuid, s);
	j->observed = s->observed;
	if (v)
		return true;
	if (atomic_load(&j->cancel) && !may_be_leaving(j))
		*ret_step = lifecycle_cancelled(j);
	else if (job_expired(j))
		*ret_step = job_finish(j, HV_HYPERVISOR_DOWN, "libvirt does not answer");
	else
		*ret_step = job_wait(j, 1000); /* woken when libvirt is back */
	return false;
}

enum job_step lifecycle_after_look(struct job *j, struct conn *c, lifecycle_fn fn)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	enum job_step step = JOB_DONE;
	struct sight s;

	doing(j, "opening a connection to libvirt");
	conn_lease(c, &lease);
	if (!lifecycle_look(j, lease.v, &s, &step))
		return step;
	return fn(j, lease.v, &s);
}

/* Errors are ignored: the running VM is not affected. */
static void make_transient(struct job *j, virDomainPtr d)
{
	doing(j, "virDomainUndefineFlags");
	virDomainUndefineFlags(
	    d, VIR_DOMAIN_UNDEFINE_MANAGED_SAVE | VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |
		   VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA | VIR_DOMAIN_UNDEFINE_KEEP_NVRAM |
		   VIR_DOMAIN_UNDEFINE_KEEP_TPM);
}

static virDomainPtr lookup(virConnectPtr v, struct job *j)
{
	doing(j, "virDomainLookupByUUID");
	return virDomainLookupByUUIDString(v, j->uuid);
}

static void undefine_if_defined(virConnectPtr v, struct job *j, const struct sight *s)
{
	_cleanup_domain_ virDomainPtr d = s->defined ? lookup(v, j) : NULL;

	if (d)
		make_transient(j, d);
}

/*
 * A running VM that was started outside the cluster loses its definition. If libvirt would then
 * delete the state of the VM's TPM when it ends, the definition stays until the end, without
 * autostart.
 */
static void undefine_running(virConnectPtr v, struct job *j, const struct sight *s)
{
	_cleanup_domain_ virDomainPtr d = s->defined ? lookup(v, j) : NULL;
	_cleanup_free_ char *xml = d ? live_xml(d, 0) : NULL;

	if (xml && domain_xml_forgets(xml, strlen(xml)))
		virDomainSetAutostart(d, 0);
	else if (d)
		make_transient(j, d);
}

/* ---- START */

/* The XML must be that of the job's VM: otherwise another VM's state would be reported. */
static enum hv_rc start_xml(struct job *j, char **ret_xml, char **ret_note)
{
	_cleanup_free_ char *why = NULL;
	struct domain_info info;
	enum hv_rc rc = domain_xml_parse(j->xml, j->xml_len, &info, &why);

	if (rc == HV_OK)
		rc =
		    domain_xml_prepare(j->xml, j->xml_len, host_has_kvm(), ret_xml, ret_note, &why);
	if (rc != HV_OK) {
		job_finish(j, rc, "%s", why);
	} else if (strcmp(info.uuid, j->uuid) != 0 || strcmp(info.name, j->name) != 0) {
		rc = HV_BAD_XML;
		job_finish(j, rc, "the XML is of VM '%s' (%s), not of '%s' (%s)", info.name,
			   info.uuid, j->name, j->uuid);
	}
	return rc;
}

/*
 * The call failed with `text`. The VM may have been started by hand meanwhile, or by an earlier
 * call that was lost: the next steps look until that is certain, and do not try again.
 */
static enum job_step create_failed(struct job *j, const struct sight *s, const char *text)
{
	j->observed = s->observed;
	if (s->observed == HV__OBSERVED__OBSERVED_RUNNING)
		return job_finish(j, HV_OK, "something else has started the VM meanwhile");
	job_finish(j, j->phase & PHASE_LOCKED ? HV_BUSY : HV_HYPERVISOR, "%s", text);
	j->phase |= PHASE_FAILED;
	if (s->observed == HV__OBSERVED__OBSERVED_UNKNOWN && !s->orphan && !job_expired(j))
		return job_wait(j, LIFECYCLE_AGAIN_MS);
	return JOB_DONE;
}

/* libvirt would start the VM on a bridge that has lost its VLAN. */
static bool networks_ready(struct job *j, const char *xml)
{
	_cleanup_free_ char *obstacle = networks_obstacle_of_vm(xml);

	if (obstacle)
		job_finish(j, HV_HYPERVISOR, "%s", obstacle);
	return !obstacle;
}

/*
 * libvirt would take any device from the host. This is the last step before the start, so that the
 * check is fresh and no stored file gets a unit's address.
 */
static bool devices_ready(struct job *j, virConnectPtr v, char **xml, struct unit_claim *claim,
			  struct start_note *note)
{
	_cleanup_free_ char *obstacle = NULL;
	char *shortage = NULL;

	doing(j, "looking at the host's devices");
	obstacle = host_devices_forbid_start(v, *xml, j->devices, &j->device_models);
	if (!obstacle && j->devices && *j->devices->named && !*j->memory_file)
		obstacle = named_devices_pick(v, j->devices->named, xml, claim);
	if (obstacle)
		job_finish(j, HV_HYPERVISOR, "%s", obstacle);
	else if (!*j->memory_file && strstr(*xml, "hostdev"))
		shortage = address_window_fit(xml, host_address_bits());
	if (shortage)
		start_note_warn(note, shortage);
	return !obstacle;
}

static enum job_step create(struct job *j, virConnectPtr v)
{
	_cleanup_free_ char *xml = NULL, *text = NULL;
	_cleanup_(start_note_done) struct start_note note = {0};
	_cleanup_domain_ virDomainPtr d = NULL;
	_cleanup_(unit_claim_end) struct unit_claim claim = {0};
	struct qemu_guard guard;
	struct sight s;
	bool exists, lost;

	if (start_xml(j, &xml, &note.text) != HV_OK || !networks_ready(j, xml) ||
	    !start_files_ready(j, &xml, &note) || (!*j->memory_file && !admit_xml(j, v, &xml)) ||
	    (!*j->memory_file && !host_open_xml(OPENING(j, v), &xml)) ||
	    !devices_ready(j, v, &xml, &claim, &note))
		return JOB_DONE;
	private_nics_set_mtu(&xml);
	start_register_begin(j->uuid);
	doing(j, *j->memory_file ? "virDomainRestoreFlags" : "virDomainCreateXML");
	j->began_us = mono_us();
	qemu_guard_begin(&guard, j, 0);
	d = *j->memory_file ? save_restore(j, v, xml, &text) : memory_meter_create(j, v, xml);
	qemu_guard_end(&guard);
	j->ended_us = mono_us();
	exists = !d && conn_domain_exists(virGetLastError(), j->name);
	if (!d && (j->rc == HV_BUSY || start_files_are_locked(conn_error())))
		j->phase |= PHASE_LOCKED;
	if (!d && !text)
		text = hv_xstrdup(conn_error());
	lost = !d && virConnectIsAlive(v) != 1;
	start_register_end(j->uuid, lost);
	if (lost)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "the connection to libvirt was lost");
	if (exists) /* the next look tells a running copy from remains */
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, text);
	unit_claim_result(&claim, d ? NULL : text);
	if (!d) {
		observe(v, j->uuid, &s);
		return create_failed(j, &s, text);
	}
	private_nics_announce(xml);
	observe_domain(d, &s);
	j->observed = s.observed;
	devices_tell_now(d);
	return job_finish_with(j, HV_OK, note.codes, "%s", note.text ? note.text : "");
}

static enum job_step start_absent(struct job *j, virConnectPtr v, const struct sight *s)
{
	enum job_step step = JOB_DONE;

	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (job_expired(j))
		return job_finish(j, HV_TIMEOUT, "the VM could not be started in time");
	if (!host_prepare_start(j, v, &step))
		return step;
	if (*j->leftover)
		save_delete_leftover(j);
	if (steering_delays(j->accepted_us) && j->deadline_us > mono_us() + STEERING_START_WAIT_US)
		return job_wait(j, LIFECYCLE_AGAIN_MS);
	if (!overlays_settle(j))
		return JOB_DONE;
	undefine_if_defined(v, j, s);
	return create(j, v);
}

/* A lost call is no obstacle: if libvirtd still carries it out first, it refuses the second one. */
static enum job_step start_unknown(struct job *j, virConnectPtr v, const struct sight *s)
{
	if (s->orphan)
		return job_finish(j, HV_REFUSED, "%s: not started a second time", s->text);
	if (s->held)
		return start_absent(j, v, s);
	return lifecycle_again(j, LIFECYCLE_AGAIN_MS, s->text);
}

/* clusterd forgot the VM's devices before the start, so they are reported again. */
static enum job_step runs_already(struct job *j, virConnectPtr v, const struct sight *s)
{
	_cleanup_domain_ virDomainPtr d = lookup(v, j);
	_cleanup_free_ char *xml = j->xml ? hv_xstrndup((const char *)j->xml, j->xml_len) : NULL;

	private_nics_announce(xml);
	if (d)
		devices_tell_now(d);
	undefine_running(v, j, s);
	return job_finish(j, HV_OK, "the VM was running already");
}

static enum job_step start_step(struct job *j, virConnectPtr v, struct sight *s)
{
	if (j->phase & PHASE_FAILED) {
		_cleanup_free_ char *text = hv_xstrdup(j->text);

		return create_failed(j, s, text);
	}
	switch (s->observed) {
	case HV__OBSERVED__OBSERVED_RUNNING:
		return runs_already(j, v, s);
	case HV__OBSERVED__OBSERVED_PAUSED:
		if (*j->memory_file)
			return job_finish(j, HV_OK, "the VM was restored already");
		return job_finish(j, HV_REFUSED,
				  "the VM is paused, and a start does not resume it");
	case HV__OBSERVED__OBSERVED_INCOMING:
		return job_finish(j, HV_REFUSED, "the VM is arriving by migration");
	case HV__OBSERVED__OBSERVED_ABSENT:
		return start_absent(j, v, s);
	case HV__OBSERVED__OBSERVED_UNKNOWN:
	case _HV__OBSERVED_IS_INT_SIZE:
		break;
	}
	return start_unknown(j, v, s);
}

enum job_step lifecycle_start(struct job *j, struct conn *c)
{
	return start_files_explain(j, save_after_start(j, lifecycle_after_look(j, c, start_step)));
}

/* ---- DESTROY and STOP */

static enum job_step absent(struct job *j, virConnectPtr v, const struct sight *s)
{
	undefine_if_defined(v, j, s);
	firmware_flush(j->uuid);
	if ((j->kind == HV_JOB_STOP || j->kind == HV_JOB_DESTROY) && (j->phase & PHASE_DESTROYED))
		j->cause = HV__CAUSE__CAUSE_SWITCHED_OFF;
	if (j->kind != HV_JOB_STOP || !(j->phase & PHASE_DESTROYED))
		return job_finish(j, HV_OK, "%s", "");
	return job_finish(j, HV_OK, "the guest %s and was switched off",
			  j->phase & PHASE_PAUSED ? "was paused, could not shut down,"
						  : "did not shut down in time");
}

/*
 * A guest that is arriving has written nothing. If its source has died, QEMU waits for the rest of
 * it and libvirt waits for QEMU, for ten seconds until it uses force.
 */
static void kill_arriving(const struct job *j)
{
	pid_t pid = qemu_proc_find(j->uuid);

	if (pid > 0)
		qemu_proc_kill(pid, j->uuid);
}

static bool destroy(const struct job *j, virDomainPtr d)
{
	_cleanup_(qemu_guard_end) struct qemu_guard guard;

	qemu_guard_begin(&guard, j, mono_us() + QEMU_CLOSE_MS * HV_US_PER_MS);
	return virDomainDestroyFlags(d, VIR_DOMAIN_DESTROY_DEFAULT) == 0;
}

/* libvirt waits 40 s for the end of a QEMU that it has killed, and then reports a failure. */
static bool is_killed(const struct job *j)
{
	pid_t pid = qemu_proc_by_pidfile(j->name);

	return virGetLastErrorCode() == VIR_ERR_SYSTEM_ERROR && pid && proc_is_ending(pid);
}

static enum job_step destroy_step(struct job *j, virConnectPtr v, struct sight *s)
{
	_cleanup_domain_ virDomainPtr d = NULL;

	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return absent(j, v, s);
	if (s->orphan) {
		qemu_proc_kill(s->pid, j->uuid);
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, s->text);
	}
	d = lookup(v, j);
	if (!d)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS,
				       s->text[0] ? s->text : "the VM may still run");
	if (!(j->phase & PHASE_DESTROYED))
		devices_tell_now(d);
	if (s->observed == HV__OBSERVED__OBSERVED_INCOMING)
		kill_arriving(j);
	doing(j, "virDomainDestroy");
	if (!j->began_us)
		j->began_us = mono_us();
	if (destroy(j, d) || is_killed(j))
		j->phase |= PHASE_DESTROYED;
	else if (job_expired(j))
		return job_finish(j, HV_HYPERVISOR, "%s", conn_error());
	j->ended_us = mono_us();
	observe(v, j->uuid, s);
	j->observed = s->observed;
	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return absent(j, v, s);
	return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "the VM was switched off, but still exists");
}

enum job_step lifecycle_destroy(struct job *j, struct conn *c)
{
	return lifecycle_after_look(j, c, destroy_step);
}

static uint64_t grace_end_us(const struct job *j)
{
	return j->accepted_us + j->timeout_ms * HV_US_PER_MS;
}

/*
 * virDomainShutdownFlags() may wait for the guest for a minute, which is longer than the job has.
 * An agent that obeys does not answer.
 */
static bool ask_agent(virDomainPtr d)
{
	char *said =
	    virDomainQemuAgentCommand(d, "{\"execute\":\"guest-shutdown\"}", STOP_AGENT_S, 0);
	const virError *e = said ? NULL : virGetLastError();

	free(said);
	return !e || agent_was_silent(e->code, virGetLastErrorMessage());
}

/* The power button comes first, because asking the agent may block for some seconds. */
static void ask_guest(struct job *j, virDomainPtr d)
{
	doing(j, "virDomainShutdown");
	if (!(j->phase & PHASE_ASKED)) {
		devices_tell_now(d);
		virDomainShutdownFlags(d, VIR_DOMAIN_SHUTDOWN_ACPI_POWER_BTN);
		j->phase |= PHASE_ASKED;
		return;
	}
	if (!ask_agent(d))
		virDomainShutdownFlags(d, VIR_DOMAIN_SHUTDOWN_ACPI_POWER_BTN);
	j->phase |= PHASE_ASKED_AGENT;
}

/* Until the job ends, job.ended_us is the time at which the guest was last asked. */
static enum job_step ask_in_time(struct job *j, virConnectPtr v)
{
	uint32_t every = j->phase & PHASE_ASKED_AGENT ? STOP_ASK_EVERY_MS : STOP_ASK_AGENT_MS;
	uint64_t next = j->ended_us + every * HV_US_PER_MS, now = mono_us();
	_cleanup_domain_ virDomainPtr d = NULL;

	if (!(j->phase & PHASE_ASKED) || now >= next) {
		d = lookup(v, j);
		if (d)
			ask_guest(j, d);
		if (!j->began_us)
			j->began_us = now;
		j->ended_us = now;
		next = now + every * HV_US_PER_MS;
	}
	if (next > grace_end_us(j))
		next = grace_end_us(j);
	return job_wait(j, next > now ? (uint32_t)((next - now) / HV_US_PER_MS) + 1 : 1);
}

/* Only clusterd can tell a guest that a person has paused from the copy that a migration has left. */
static bool must_resume(const struct job *j, const struct sight *s)
{
	return j->paused_ok && s->observed == HV__OBSERVED__OBSERVED_PAUSED &&
	       s->cause == HV__CAUSE__CAUSE_ADMIN && j->phase >> TRIES_SHIFT < RESUME_TRIES;
}

/* The next look tells whether the call has worked. */
static enum job_step resume_to_ask(struct job *j, virConnectPtr v)
{
	_cleanup_domain_ virDomainPtr d = lookup(v, j);

	doing(j, "virDomainResume");
	if (d)
		virDomainResume(d);
	j->phase += 1 << TRIES_SHIFT;
	return job_wait(j, LIFECYCLE_AGAIN_MS);
}

static enum job_step stop_step(struct job *j, virConnectPtr v, struct sight *s)
{
	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT) {
		j->ended_us = mono_us();
		return absent(j, v, s);
	}
	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (s->observed == HV__OBSERVED__OBSERVED_RUNNING && !target_accepts(j, v))
		return JOB_DONE;
	if (s->observed == HV__OBSERVED__OBSERVED_RUNNING && mono_us() < grace_end_us(j))
		return ask_in_time(j, v);
	if (must_resume(j, s) && mono_us() < grace_end_us(j))
		return resume_to_ask(j, v);
	if (s->observed == HV__OBSERVED__OBSERVED_UNKNOWN && mono_us() < grace_end_us(j))
		return job_wait(j, LIFECYCLE_AGAIN_MS);
	if (s->observed == HV__OBSERVED__OBSERVED_PAUSED)
		j->phase |= PHASE_PAUSED;
	return destroy_step(j, v, s);
}

enum job_step lifecycle_stop(struct job *j, struct conn *c)
{
	return lifecycle_after_look(j, c, stop_step);
}

/* ---- RESUME, PAUSE, PROBE */

/*
 * `fn` resumes or suspends the VM. A failed call is repeated, because libvirt may still be busy
 * with the VM.
 */
static enum job_step call_vcpus(struct job *j, virConnectPtr v, int (*fn)(virDomainPtr),
				const char *what)
{
	_cleanup_domain_ virDomainPtr d = lookup(v, j);
	unsigned tries = j->phase >> TRIES_SHIFT;

	if (!d)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "libvirt does not find the VM");
	doing(j, what);
	if (!j->began_us)
		j->began_us = mono_us();
	if (fn(d) == 0) {
		struct sight s;

		j->ended_us = mono_us();
		observe_domain(d, &s);
		j->observed = s.observed;
		if (job_reached_goal(j))
			return job_finish(j, HV_OK, "%s", "");
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "the call succeeded without effect");
	}
	j->ended_us = mono_us();
	j->phase += 1 << TRIES_SHIFT;
	if (tries >= RESUME_TRIES || job_expired(j))
		return job_finish(j, HV_HYPERVISOR, "%s: %s", what, conn_error());
	return job_wait(j, LIFECYCLE_AGAIN_MS);
}

static enum job_step not_found(struct job *j)
{
	j->cause = domain_log_cause(j->name);
	return job_finish(j, HV_NOT_FOUND, "the VM is not on this host");
}

/* RESUME and PAUSE: `fn` brings a VM that is `from` to the job's goal. */
static enum job_step switch_vcpus(struct job *j, virConnectPtr v, const struct sight *s,
				  Hv__Observed from, int (*fn)(virDomainPtr), const char *what)
{
	if (job_reached_goal(j))
		return job_finish(j, HV_OK, "%s", "");
	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return not_found(j);
	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (s->observed == from)
		return call_vcpus(j, v, fn, what);
	return lifecycle_again(j, LIFECYCLE_AGAIN_MS,
			       s->text[0] ? s->text : "the migration has not ended");
}

static enum job_step resume_step(struct job *j, virConnectPtr v, struct sight *s)
{
	_cleanup_domain_ virDomainPtr d = NULL;
	enum job_step step;

	filter_survey_before_resume(v, j->uuid);
	step = switch_vcpus(j, v, s, HV__OBSERVED__OBSERVED_PAUSED, activate_resume,
			    "virDomainResume");
	if (step != JOB_DONE || j->rc != HV_OK)
		return step;
	d = lookup(v, j);
	if (d)
		host_resumed(d);
	if (d && j->set_clock && !agent_set_time(d))
		job_finish(j, HV_OK, "the guest's agent did not set the clock");
	if (*j->leftover)
		save_delete_leftover(j);
	return JOB_DONE;
}

/*
 * A guest that has arrived stands still meanwhile, so this asks only for its state. libvirt calls it paused by the user
 * once the migration has ended. The usual look follows, and deals with all else.
 */
static void resume_at_once(struct job *j, struct conn *c)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;
	int state, reason;

	conn_lease(c, &lease);
	d = lease.v ? lookup(lease.v, j) : NULL;
	if (!d || virDomainGetState(d, &state, &reason, 0) != 0 || state != VIR_DOMAIN_PAUSED ||
	    reason != VIR_DOMAIN_PAUSED_USER || domain_log_left(j->name))
		return;
	filter_survey_before_resume(lease.v, j->uuid);
	if (atomic_load(&j->cancel))
		return;
	doing(j, "virDomainResume");
	j->began_us = mono_us();
	activate_resume(d);
	j->ended_us = mono_us();
}

enum job_step lifecycle_resume(struct job *j, struct conn *c)
{
	if (!j->began_us)
		resume_at_once(j, c);
	return lifecycle_after_look(j, c, resume_step);
}

static enum job_step pause_step(struct job *j, virConnectPtr v, struct sight *s)
{
	return switch_vcpus(j, v, s, HV__OBSERVED__OBSERVED_RUNNING, virDomainSuspend,
			    "virDomainSuspend");
}

enum job_step lifecycle_pause(struct job *j, struct conn *c)
{
	return lifecycle_after_look(j, c, pause_step);
}

static enum job_step probe_step(struct job *j, virConnectPtr v _unused_, struct sight *s)
{
	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		j->cause = s->cause != HV__CAUSE__CAUSE_NONE ? s->cause : domain_log_cause(j->name);
	if (job_reached_goal(j) || s->orphan)
		return job_finish(j, HV_OK, "%s", s->text);
	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	return lifecycle_again(j, 2 * LIFECYCLE_AGAIN_MS, s->text);
}

enum job_step lifecycle_probe(struct job *j, struct conn *c)
{
	return lifecycle_after_look(j, c, probe_step);
}
