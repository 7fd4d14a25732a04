/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This host goes down: connects going_down.h with the log, hypervisord and systemd. */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "base/condition.h"
#include "clusterd/host_control.h"
#include "clusterd/process/logging.h"
#include "resource/state/roll.h"

static uint64_t propose(void *user, const Hv__Event *ev)
{
	struct clusterd *d = user;

	return driver_propose(d->driver, ev, RL_COMMAND, 0);
}

static bool pending(void *user, uint64_t mark)
{
	return driver_pending(((struct clusterd *)user)->driver, mark);
}

static bool departs(void *user, const struct vm *vm)
{
	return executor_departs(((struct clusterd *)user)->executor, vm->op);
}

static void cancel_departure(void *user, const struct vm *vm)
{
	Hv__HvCancel cancel = HV__HV_CANCEL__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	cancel.id = vm->op;
	req.body_case = HV__HV_REQUEST__BODY_CANCEL;
	req.cancel = &cancel;
	hv_client_send(((struct clusterd *)user)->hv, &req);
}

static void stop(void *user, const struct vm *vm, hv_op_id job, uint32_t timeout_s)
{
	log_notice("this host goes down: shutting down VM %s, which has %u s", vm->name, timeout_s);
	clusterd_stop_vm(user, vm, job, timeout_s);
}

static void on_power_off_asked(void *user, int status, const char *output)
{
	struct clusterd *d = user;

	d->power_off = NULL;
	condition_set(CONDITION_POWER_OFF_FAILED, "", status ? output : NULL);
}

static void power_off(void *user)
{
	static const char *const args[] = {"poweroff", NULL};
	struct clusterd *d = user;

	log_notice("the site is shut down: powering this host off");
	host_control_cancel(d->power_off);
	d->power_off = host_control_start(d->loop, args, on_power_off_asked, d);
}

static bool updates(void *user)
{
	struct clusterd *d = user;
	bool runs = host_control_updates(HOST_UPDATE_LOCK);

	if (runs && !d->waits_for_update)
		log_notice(
		    "this host goes down when its update program has ended, or %d s after its "
		    "shutdown began",
		    ROLL_SHUTDOWN_WAIT_S);
	d->waits_for_update = runs;
	return runs;
}

static void over(void *user)
{
	clusterd_goodbye(user);
}

const struct going_down_ops clusterd_going_down_ops = {.propose = propose,
						       .pending = pending,
						       .stop = stop,
						       .departs = departs,
						       .cancel = cancel_departure,
						       .has_vm = clusterd_has_vm,
						       .sees_vms = clusterd_sees_vms,
						       .power_off = power_off,
						       .over = over,
						       .updates = updates};

void clusterd_farewell_known(void *user, enum node_leaving leaving)
{
	struct clusterd *d = user;

	if (leaving == NODE_STAYS) {
		clusterd_goodbye(d);
		return;
	}
	log_notice("this host %s: its VMs are moved away or shut down first",
		   leaving == NODE_REBOOTS ? "reboots" : "shuts down");
	d->host_goes_down = true;
	notify_keep_stopping(d->notify);
	going_down_begin(d->going_down, leaving);
	driver_wake(d->driver);
}
