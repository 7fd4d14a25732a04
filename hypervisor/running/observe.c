/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/observe.h"

#include "base/clock.h"
#include "hypervisor/conn.h"
#include "hypervisor/running/domain_log.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/running/start_register.h"

#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>

static void see(struct sight *s, Hv__Observed observed, Hv__Cause cause)
{
	s->observed = observed;
	s->cause = cause;
}

static void unknown(struct sight *s, const char *why)
{
	see(s, HV__OBSERVED__OBSERVED_UNKNOWN, HV__CAUSE__CAUSE_NONE);
	snprintf(s->text, sizeof(s->text), "%s", why);
}

static void paused_state(int reason, struct sight *s)
{
	Hv__Cause cause = HV__CAUSE__CAUSE_NONE;

	switch ((virDomainPausedReason)reason) {
	case VIR_DOMAIN_PAUSED_STARTING_UP:
		unknown(s, "libvirt is starting the VM");
		return;
	case VIR_DOMAIN_PAUSED_MIGRATION: /* source or target: observe_domain() finds out */
		see(s, HV__OBSERVED__OBSERVED_INCOMING, HV__CAUSE__CAUSE_MIGRATED);
		return;
	case VIR_DOMAIN_PAUSED_POSTCOPY:
	case VIR_DOMAIN_PAUSED_POSTCOPY_FAILED:
		cause = HV__CAUSE__CAUSE_MIGRATED;
		break;
	case VIR_DOMAIN_PAUSED_IOERROR:
		cause = HV__CAUSE__CAUSE_IO_ERROR;
		break;
	case VIR_DOMAIN_PAUSED_WATCHDOG:
		cause = HV__CAUSE__CAUSE_WATCHDOG;
		break;
	case VIR_DOMAIN_PAUSED_CRASHED:
		cause = HV__CAUSE__CAUSE_CRASHED;
		break;
	case VIR_DOMAIN_PAUSED_USER:
		cause = HV__CAUSE__CAUSE_ADMIN;
		break;
	case VIR_DOMAIN_PAUSED_UNKNOWN:
	case VIR_DOMAIN_PAUSED_SAVE:
	case VIR_DOMAIN_PAUSED_DUMP:
	case VIR_DOMAIN_PAUSED_FROM_SNAPSHOT:
	case VIR_DOMAIN_PAUSED_SHUTTING_DOWN:
	case VIR_DOMAIN_PAUSED_SNAPSHOT:
#if LIBVIR_CHECK_VERSION(9, 2, 0)
	case VIR_DOMAIN_PAUSED_API_ERROR:
#endif
		break;
	}
	see(s, HV__OBSERVED__OBSERVED_PAUSED, cause);
}

static Hv__Cause shutoff_cause(int reason)
{
	switch ((virDomainShutoffReason)reason) {
	case VIR_DOMAIN_SHUTOFF_SHUTDOWN:
		return HV__CAUSE__CAUSE_GUEST_SHUTDOWN;
	case VIR_DOMAIN_SHUTOFF_DESTROYED:
		return HV__CAUSE__CAUSE_DESTROYED;
	case VIR_DOMAIN_SHUTOFF_CRASHED:
		return HV__CAUSE__CAUSE_CRASHED;
	case VIR_DOMAIN_SHUTOFF_MIGRATED:
		return HV__CAUSE__CAUSE_MIGRATED;
	case VIR_DOMAIN_SHUTOFF_FAILED:
	case VIR_DOMAIN_SHUTOFF_DAEMON:
		return HV__CAUSE__CAUSE_FAILED;
	case VIR_DOMAIN_SHUTOFF_SAVED:
	case VIR_DOMAIN_SHUTOFF_FROM_SNAPSHOT:
		return HV__CAUSE__CAUSE_ADMIN;
	case VIR_DOMAIN_SHUTOFF_UNKNOWN:
		break;
	}
	return HV__CAUSE__CAUSE_NONE;
}

void observe_state(int state, int reason, struct sight *ret)
{
	memset(ret, 0, sizeof(*ret));
	switch ((virDomainState)state) {
	case VIR_DOMAIN_RUNNING:
	case VIR_DOMAIN_BLOCKED:
	case VIR_DOMAIN_SHUTDOWN:    /* QEMU still runs */
	case VIR_DOMAIN_PMSUSPENDED: /* the guest sleeps, and wakes by itself */
		see(ret, HV__OBSERVED__OBSERVED_RUNNING, HV__CAUSE__CAUSE_NONE);
		return;
	case VIR_DOMAIN_PAUSED:
		paused_state(reason, ret);
		return;
	case VIR_DOMAIN_CRASHED: /* kept for a dump: the vCPUs are stopped, QEMU still runs */
		see(ret, HV__OBSERVED__OBSERVED_PAUSED, HV__CAUSE__CAUSE_CRASHED);
		return;
	case VIR_DOMAIN_SHUTOFF:
		see(ret, HV__OBSERVED__OBSERVED_ABSENT, shutoff_cause(reason));
		return;
	case VIR_DOMAIN_NOSTATE:
		break;
	}
	unknown(ret, "libvirt does not know the VM's state");
}

/*
 * If libvirtd restarts between Perform and Confirm, it leaves the source paused and forgets the
 * migration, although all data was sent. The VM stays like this. Two looks must agree, because a
 * migration may have ended between them.
 */
static bool left_paused(virDomainPtr d)
{
	int state, reason;

	return virDomainGetState(d, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
	       reason == VIR_DOMAIN_PAUSED_MIGRATION;
}

/* The VM is paused for a migration: is this the target's copy, or the source in its last moment? */
static void tell_ends_apart(virDomainPtr d, struct sight *s)
{
	virTypedParameterPtr params = NULL;
	int n = 0, type = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
	bool known = virDomainGetJobStats(d, &type, &params, &n, 0) == 0;
	const virError *e = known ? NULL : virGetLastError();

	if (known) {
		virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_OPERATION, &operation);
		virTypedParamsFree(params, n);
	} else if (e && e->code == VIR_ERR_OPERATION_UNSUPPORTED) {
		/* libvirt has figures of a migration at the source only. */
		operation = VIR_DOMAIN_JOB_OPERATION_MIGRATION_IN;
	}
	if (operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT)
		see(s, HV__OBSERVED__OBSERVED_RUNNING, HV__CAUSE__CAUSE_NONE);
	else if (known && type == VIR_DOMAIN_JOB_NONE && left_paused(d))
		see(s, HV__OBSERVED__OBSERVED_PAUSED, HV__CAUSE__CAUSE_MIGRATED);
	else if (operation != VIR_DOMAIN_JOB_OPERATION_MIGRATION_IN)
		unknown(s, "libvirt has stopped the VM for a migration that it does not report");
}

/* The same two proofs as in handover.h. A copy that can still run has a QEMU. */
static bool has_left(virDomainPtr d)
{
	char uuid[VIR_UUID_STRING_BUFLEN];

	return domain_log_left(virDomainGetName(d)) && virDomainGetUUIDString(d, uuid) == 0 &&
	       qemu_proc_cannot_run(uuid);
}

void observe_domain(virDomainPtr d, struct sight *ret)
{
	int state, reason, persistent;

	memset(ret, 0, sizeof(*ret));
	if (virDomainGetState(d, &state, &reason, 0) != 0) {
		const virError *e = virGetLastError();

		if (e && e->code == VIR_ERR_NO_DOMAIN)
			see(ret, HV__OBSERVED__OBSERVED_ABSENT, HV__CAUSE__CAUSE_NONE);
		else
			unknown(ret, conn_error());
		return;
	}
	observe_state(state, reason, ret);
	if (state == VIR_DOMAIN_PAUSED && has_left(d))
		unknown(ret, "libvirt is removing the copy that has left by migration");
	if (ret->observed == HV__OBSERVED__OBSERVED_INCOMING)
		tell_ends_apart(d, ret);
	persistent = virDomainIsPersistent(d);
	ret->defined = persistent == 1;
	/* A transient domain that is shut off is being created or removed. */
	if (ret->observed == HV__OBSERVED__OBSERVED_ABSENT && persistent != 1) {
		const virError *e = persistent < 0 ? virGetLastError() : NULL;

		if (!e || e->code != VIR_ERR_NO_DOMAIN)
			unknown(ret, "libvirt is creating or removing the VM");
	}
}

/* If a start was lost, waits for an answer of libvirtd that is given after it. */
static void ask_in_turn(virConnectPtr c, const char *uuid)
{
	uint64_t asked_us = mono_us();

	if (start_register_waits(uuid) && virNodeGetCPUMap(c, NULL, NULL, 0) >= 0)
		start_register_heard(asked_us);
}

/*
 * libvirt does not know the VM. It is absent only if no QEMU of it runs, and no lost start can
 * still create it.
 */
static void cross_check(virConnectPtr c, const char *uuid, struct sight *s)
{
	pid_t pid = qemu_proc_find(uuid);

	if (pid != 0) {
		s->orphan = pid > 0;
		s->pid = pid > 0 ? pid : 0;
		unknown(s, "");
		snprintf(s->text, sizeof(s->text),
			 pid > 0 ? "libvirt does not know the VM, but its QEMU process %d is alive"
				 : "/proc cannot be read, so the VM's QEMU may still run",
			 (int)pid);
		return;
	}
	ask_in_turn(c, uuid);
	if (start_register_holds(uuid)) {
		unknown(s, "libvirtd may still create the VM");
		s->held = true;
	}
}

void observe(virConnectPtr c, const char *uuid, struct sight *ret)
{
	_cleanup_domain_ virDomainPtr d = NULL;
	const virError *e;

	memset(ret, 0, sizeof(*ret));
	if (!c) {
		unknown(ret, "there is no connection to libvirt");
		return;
	}
	d = virDomainLookupByUUIDString(c, uuid);
	e = d ? NULL : virGetLastError();
	if (d)
		observe_domain(d, ret);
	else if (e && e->code == VIR_ERR_NO_DOMAIN)
		see(ret, HV__OBSERVED__OBSERVED_ABSENT, HV__CAUSE__CAUSE_NONE);
	else
		unknown(ret, conn_error());
	if (ret->observed == HV__OBSERVED__OBSERVED_ABSENT)
		cross_check(c, uuid, ret);
}
