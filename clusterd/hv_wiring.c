/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hands hypervisord's messages to the parts that they concern. */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "clusterd/background/balance_service.h"

static void wake(struct clusterd *d)
{
	if (d->driver)
		driver_wake(d->driver);
}

static void on_hv_up(void *user)
{
	struct clusterd *d = user;

	if (d->executor)
		executor_hypervisor_up(d->executor);
	watchlist_forget(d->watchlist);
	firewall_mirror_start_over(&d->firewall);
	d->dhcp = (struct dhcp_mirror){0};
	fitness_mirror_forget(d->fitness);
	replica_service_forget(d->replicas);
	firmware_list_done(&d->firmware);
	d->trash.told_us = 0;
	memory_budget_forget(&d->memory);
	archive_feed_hypervisor_up(&d->archive, d->hv);
	wake(d);
}

static void on_hv_down(void *user, const char *why)
{
	struct clusterd *d = user;

	own_guests_hypervisor_gone(d->own_guests);
	intake_hypervisor_gone(d->intake, why, mono_us());
	wake(d);
}

static void on_progress(struct clusterd *d, const Hv__HvProgress *p)
{
	Hv__Gossip g = HV__GOSSIP__INIT;

	if (!d->driver || !executor_knows(d->executor, p->id))
		return;
	executor_progress(d->executor, driver_cluster(d->driver), p);
	g.op = p->id;
	g.permille = p->permille;
	g.advanced = p->advanced;
	g.text = p->text;
	g.codes = p->codes;
	g.migration = p->migration;
	driver_gossip(d->driver, &g);
}

static void on_result(struct clusterd *d, const Hv__HvResult *r)
{
	const struct operation *op =
	    d->driver ? cluster_op(driver_cluster(d->driver), r->id) : NULL;

	clusterd_own_guests_result(d, r);
	if (!op)
		return;
	executor_result(d->executor, r);
	if (op->kind == OP_VM_RESET && r->rc == HV_OK)
		intake_guest_reset(d->intake, op->vm);
	if (op->vm && !op_is_backup_step(op->kind))
		intake_observed(d->intake, op->vm, r->observed);
}

static void on_hv_message(void *user, const Hv__HvMessage *msg)
{
	struct clusterd *d = user;

	switch (msg->body_case) {
	case HV__HV_MESSAGE__BODY_RESULT:
		on_result(d, msg->result);
		break;
	case HV__HV_MESSAGE__BODY_PROGRESS:
		on_progress(d, msg->progress);
		return;
	case HV__HV_MESSAGE__BODY_DOMAIN:
		intake_domain(d->intake, msg->domain);
		break;
	case HV__HV_MESSAGE__BODY_INVENTORY:
		intake_inventory(d->intake, msg->inventory);
		break;
	case HV__HV_MESSAGE__BODY_HEALTH:
		intake_health(d->intake, msg->health, mono_us());
		break;
	case HV__HV_MESSAGE__BODY_STORAGE:
		intake_storage(d->intake, msg->storage, mono_us());
		break;
	case HV__HV_MESSAGE__BODY_GUEST:
		intake_guest(d->intake, msg->guest);
		break;
	case HV__HV_MESSAGE__BODY_DEVICES:
		intake_devices(d->intake, msg->devices);
		break;
	case HV__HV_MESSAGE__BODY_LOAD:
		balance_service_take(d, msg->load);
		break;
	case HV__HV_MESSAGE__BODY_SETUP:
		intake_setup(d->intake, msg->setup);
		break;
	case HV__HV_MESSAGE__BODY_CONDITIONS:
		clusterd_conditions_take(d, msg->conditions);
		return;
	case HV__HV_MESSAGE__BODY_FITNESS:
		fitness_mirror_take(d->fitness, msg->fitness);
		break;
	case HV__HV_MESSAGE__BODY_REPLICA:
		replica_service_take(d->replicas, msg->replica, mono_us());
		break;
	case HV__HV_MESSAGE__BODY_OWN_LOAD:
		clusterd_archive_tell(d, msg->own_load);
		return;
	case HV__HV_MESSAGE__BODY_PONG:
	case HV__HV_MESSAGE__BODY_READY:
	case HV__HV_MESSAGE__BODY__NOT_SET:
	case _HV__HV_MESSAGE__BODY__CASE_IS_INT_SIZE:
		return;
	}
	wake(d);
}

const struct hv_client_ops clusterd_hv_ops = {
    .up = on_hv_up, .down = on_hv_down, .message = on_hv_message};
