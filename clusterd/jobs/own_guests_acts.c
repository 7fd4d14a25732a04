/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restarts in place (own_guests.h): the jobs for hypervisord. */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "clusterd/jobs/device_terms.h"
#include "clusterd/jobs/overlay_facts.h"
#include "clusterd/process/logging.h"
#include "clusterd/requests/vm_xml.h"

static bool start(void *user, const struct vm *vm, Hv__HvJob job)
{
	struct clusterd *d = user;
	const struct cluster *c = driver_cluster(d->driver);
	Hv__DeviceTerms devices = device_terms(c, vm, vm->node);
	_cleanup_free_ char *xml = NULL, *why = NULL, **places = NULL;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	if (!vm_xml(vm, &xml, &job.xml.len, &why)) {
		log_error("VM %s has crashed, and cannot be restarted: %s", vm->name, why);
		return false;
	}
	log_warning("VM %s has crashed while nothing can be decided: restarting it on this host",
		    vm->name);
	job.xml.data = (uint8_t *)xml;
	job.devices = &devices;
	job.places = places = overlay_places(c, &job.n_places);
	req.body_case = HV__HV_REQUEST__BODY_JOB;
	req.job = &job;
	intake_starting(d->intake, vm->uuid);
	hv_client_send(d->hv, &req);
	return true;
}

static void cancel(void *user, hv_op_id id)
{
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	Hv__HvCancel body = HV__HV_CANCEL__INIT;

	body.id = id;
	req.body_case = HV__HV_REQUEST__BODY_CANCEL;
	req.cancel = &body;
	hv_client_send(((struct clusterd *)user)->hv, &req);
}

const struct own_guests_ops clusterd_own_guests_ops = {.start = start, .cancel = cancel};

uint64_t clusterd_own_guests_look(struct clusterd *d)
{
	bool current = driver_current(d->driver);

	return own_guests_look(
	    d->own_guests,
	    &(struct own_guests_now){
		.c = driver_cluster(d->driver),
		.self = driver_self(d->driver),
		.incarnation = driver_incarnation(d->driver),
		.now_us = mono_us(),
		.current = current,
		.barrier = driver_status(d->driver)->barrier,
		.leased = current || clusterd_lease_holds(d) ||
			  lease_is_witnessed(&d->lease.orders.lease, boot_us()),
		.going_down = d->farewell || d->leaving || going_down_has_begun(d->going_down),
		.hypervisor_up = hv_client_up(d->hv)});
}

void clusterd_own_guests_result(struct clusterd *d, const Hv__HvResult *r)
{
	const char *uuid = own_guests_result(d->own_guests, r->id, r->observed, mono_us());
	const struct vm *vm = uuid ? cluster_vm(driver_cluster(d->driver), uuid) : NULL;

	if (vm && r->observed == HV__OBSERVED__OBSERVED_RUNNING)
		log_notice("VM %s runs again", vm->name);
	else if (vm)
		log_error("VM %s was not restarted, and waits until the cluster decides again: %s",
			  vm->name, r->text);
}
