/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/migrate_call.h"

#include "base/clock.h"
#include "hypervisor/firewall/admit.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/migration/channels.h"
#include "hypervisor/migration/handover.h"
#include "hypervisor/migration/migrate.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#define MIGRATE_NO_THREAD "no thread could be made for the migration"

static void (*wake_job)(const char *uuid);

void migrate_init(void (*wake)(const char *uuid))
{
	wake_job = wake;
}

void migrate_call_put(struct call *call)
{
	if (!call || atomic_fetch_sub(&call->users, 1) > 1)
		return;
	pthread_mutex_destroy(&call->lock);
	free(call->uri);
	free(call->host);
	free(call->name);
	free(call->memory);
	free(call->listen);
	free(call->target_xml);
	message_freep(&call->carry);
	free(call);
}

/* The target has the layers already, so QEMU copies only the tops. A disk without a base is all top. */
static unsigned copy_mode(const Hv__Carry *carry)
{
	for (size_t i = 0; i < carry->n_files; i++)
		if (*carry->files[i]->backing)
			return VIR_MIGRATE_NON_SHARED_INC;
	return VIR_MIGRATE_NON_SHARED_DISK;
}

/* QEMU is reached by its address, but its certificate has the node's name. */
static int migrate_to(virDomainPtr d, const struct call *call)
{
	virTypedParameterPtr p = NULL;
	int n = 0, max = 0, r;
	unsigned flags = call->flags;

	r = virTypedParamsAddInt(&p, &n, &max, VIR_MIGRATE_PARAM_AUTO_CONVERGE_INITIAL,
				 THROTTLE_FIRST_PERCENT);
	if (r == 0)
		r = virTypedParamsAddInt(&p, &n, &max, VIR_MIGRATE_PARAM_AUTO_CONVERGE_INCREMENT,
					 THROTTLE_STEP_PERCENT);
	if (r == 0 && !call->clear_text)
		r = virTypedParamsAddString(&p, &n, &max, VIR_MIGRATE_PARAM_TLS_DESTINATION,
					    call->name);
	if (r == 0 && call->memory)
		r = virTypedParamsAddString(&p, &n, &max, VIR_MIGRATE_PARAM_URI, call->memory);
	if (r == 0 && call->listen)
		r = virTypedParamsAddString(&p, &n, &max, VIR_MIGRATE_PARAM_LISTEN_ADDRESS,
					    call->listen);
	if (r == 0 && call->mib_per_s)
		r = virTypedParamsAddULLong(&p, &n, &max, VIR_MIGRATE_PARAM_BANDWIDTH,
					    call->mib_per_s);
	if (r == 0 && call->target_xml)
		r = virTypedParamsAddString(&p, &n, &max, VIR_MIGRATE_PARAM_DEST_XML,
					    call->target_xml);
	if (r == 0 && call->channels) {
		r = virTypedParamsAddInt(&p, &n, &max, VIR_MIGRATE_PARAM_PARALLEL_CONNECTIONS,
					 call->channels);
		flags |= VIR_MIGRATE_PARALLEL;
	}
	/* Without a list libvirt would also copy the shared disks, onto themselves. */
	for (size_t i = 0; r == 0 && call->carry && i < call->carry->n_files; i++) {
		const char *disk = call->carry->files[i]->disk;

		if (!*disk || call->carry->via_copy)
			continue;
		r = virTypedParamsAddString(&p, &n, &max, VIR_MIGRATE_PARAM_MIGRATE_DISKS, disk);
		flags |= copy_mode(call->carry) | VIR_MIGRATE_NON_SHARED_SYNCHRONOUS_WRITES;
	}
	if (r == 0)
		r = virDomainMigrateToURI3(d, call->uri, p, (unsigned)n, flags);
	virTypedParamsFree(p, n);
	return r;
}

/*
 * False: the call has failed before libvirt was asked. Checked for repeated calls only: libvirtd
 * logs a useless error for each connection that is closed without a request.
 */
static bool target_reached(struct call *call)
{
	int err = reach(call->host, call->port);

	if (err == 0)
		return true;
	call->began_us = call->ended_us = mono_us();
	call->rpc = err == ECONNREFUSED;
	snprintf(call->error, sizeof(call->error),
		 "libvirtd of %.100s (port %s) cannot be reached: %s", call->host, call->port,
		 strerror(err));
	return false;
}

static int on_lifecycle(virConnectPtr v, virDomainPtr d, int event, int detail, void *user)
{
	struct call *call = user;

	if (event == VIR_DOMAIN_EVENT_SUSPENDED && detail == VIR_DOMAIN_EVENT_SUSPENDED_MIGRATED)
		atomic_compare_exchange_strong(&call->paused_us, &(uint64_t){0}, mono_us());
	return 0;
}

static void put_listener(void *call)
{
	migrate_call_put(call);
}

/* QEMU's own figure for the pause ends with its process. Returns the callback's id, or -1. */
static int listen_for_pause(virDomainPtr d, struct call *call)
{
	int id;

	atomic_fetch_add(&call->users, 1);
	id = virConnectDomainEventRegisterAny(
	    virDomainGetConnect(d), d, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
	    VIR_DOMAIN_EVENT_CALLBACK((void (*)(void))on_lifecycle), call, put_listener);
	if (id < 0)
		atomic_fetch_sub(&call->users, 1);
	return id;
}

static void take_error(struct call *call, bool connected)
{
	const virError *e = virGetLastError();
	/* libvirt reports a failed connection to the target's QEMU as an RPC error, too. */
	bool unreached = e && e->message && strstr(e->message, "unable to connect to server");

	call->rpc = !connected || (e && e->domain == VIR_FROM_RPC);
	call->exists = conn_domain_exists(e, call->vm_name);
	snprintf(call->error, sizeof(call->error), "%s%s",
		 call->rpc && !unreached ? "a libvirtd ended during the migration: " : "",
		 conn_error());
}

/* The whole migration, on a connection of its own. */
static void migrate(struct call *call)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;
	int listener;

	if (call->repeat && !target_reached(call))
		return;
	conn_lease(call->conn, &lease);
	d = lease.v ? virDomainLookupByUUIDString(lease.v, call->uuid) : NULL;
	listener = d ? listen_for_pause(d, call) : -1;
	call->began_us = mono_us();
	call->ok = d && migrate_to(d, call) == 0;
	call->ended_us = mono_us();
	if (!call->ok)
		take_error(call, lease.v != NULL);
	if (listener >= 0)
		virConnectDomainEventDeregisterAny(lease.v, listener);
}

static void on_handover(void *user)
{
	struct call *call = user;

	atomic_store(&call->handed_over, true);
	wake_job(call->uuid);
}

static void *run_watch(void *data)
{
	struct call *call = data;

	handover_watch(
	    &(struct handover){call->vm_name, call->uuid, &call->ended, on_handover, call});
	migrate_call_put(call);
	return NULL;
}

/*
 * libvirt answers no question about a VM while it clears up after the handover, and a hook can make
 * that take minutes. So this thread asks, and the job stays free to report the handover.
 */
static void *run_questions(void *data)
{
	struct call *call = data;
	struct steering steering = call->steering;

	for (;;) {
		_cleanup_lease_ struct conn_lease lease = {0};
		_cleanup_domain_ virDomainPtr d = NULL;

		poll(NULL, 0, MIGRATE_PROGRESS_MS);
		if (atomic_load(&call->ended) || atomic_load(&call->handed_over))
			break;
		conn_lease(call->conn, &lease);
		d = lease.v ? virDomainLookupByUUIDString(lease.v, call->uuid) : NULL;
		steer(d, &steering, atomic_load(&call->abort));
		pthread_mutex_lock(&call->lock);
		call->steering = steering;
		pthread_mutex_unlock(&call->lock);
	}
	migrate_call_put(call);
	return NULL;
}

static bool start_user(void *(*run)(void *), struct call *call)
{
	atomic_fetch_add(&call->users, 1);
	if (thread_start(run, call))
		return true;
	atomic_fetch_sub(&call->users, 1);
	return false;
}

static void *run_call(void *data)
{
	struct call *call = data;

	start_user(run_watch, call);
	if (start_user(run_questions, call))
		migrate(call);
	else
		snprintf(call->error, sizeof(call->error), MIGRATE_NO_THREAD);
	atomic_store(&call->ended, true);
	wake_job(call->uuid);
	migrate_call_put(call);
	return NULL;
}

/* The URI has no port: libvirt adds it. */
static char *memory_uri(const char *address)
{
	if (!*address)
		return NULL;
	return hv_xasprintf(strchr(address, ':') ? "tcp://[%s]" : "tcp://%s", address);
}

bool migrate_has_two_networks(const struct job *j)
{
	return j->terms->own_network && strcmp(j->memory_address, j->terms->fallback_address) != 0;
}

static void choose_network(struct call *call, const struct job *j, bool pathless)
{
	const char *address = pathless ? j->terms->fallback_address : j->memory_address;

	call->memory = memory_uri(address);
	call->listen = j->terms->own_network && *address ? hv_xstrdup(address) : NULL;
	call->steering.own_network = migrate_has_two_networks(j) && !pathless;
	call->steering.pathless = pathless;
}

/* False: the job has failed. */
static bool choose_channels(struct call *call, struct job *j, virDomainPtr d, bool single)
{
	_cleanup_free_ char *xml = NULL;
	struct opening there = {.purpose = OPEN_ELSEWHERE};
	bool tls12, renamed;

	call->channels = single ? 0 : channels_count(d, j->terms);
	if (call->channels)
		call->mib_per_s -= call->mib_per_s % CHANNELS_STEP_MIB_PER_S;
	call->steering.most_rate = (uint64_t)call->mib_per_s << 20;
	call->steering.parallel = call->channels > 0;
	tls12 = !call->channels && !j->clear_text && *j->terms->target_tls12_file;
	xml = live_xml(d, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
	/* The target opens the disks again, and has only the storage's present key. */
	host_open_xml(&there, &xml);
	renamed = admit_name_for_target(j->uuid, &xml);
	call->target_xml = channels_target_xml(xml, tls12 ? j->terms->target_tls12_file : "");
	if (xml ? !tls12 || call->target_xml || strstr(xml, j->terms->target_tls12_file)
		: !tls12 && !firewall_filters(j->uuid)) {
		if ((there.changed || renamed) && !call->target_xml)
			call->target_xml = steal_ptr(xml);
		return true;
	}
	job_finish(j, HV_HYPERVISOR, "the running guest's XML cannot be read: %s", conn_error());
	return false;
}

struct call *migrate_call_start(struct job *j, struct conn *c, virDomainPtr d,
				struct call_wishes wishes, Hv__Carry *carry)
{
	struct call *call = hv_xcalloc(1, sizeof(*call));

	atomic_store(&call->users, 1);
	pthread_mutex_init(&call->lock, NULL);
	call->conn = c;
	call->uri = hv_xstrdup(j->target_uri);
	memcpy(call->uuid, j->uuid, sizeof(call->uuid));
	memcpy(call->vm_name, j->name, sizeof(call->vm_name));
	call->flags = VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_PAUSED |
		      VIR_MIGRATE_ABORT_ON_ERROR | VIR_MIGRATE_AUTO_CONVERGE;
	if (j->unsafe || (carry && carry->via_copy)) /* libvirt sees disks that it does not copy */
		call->flags |= VIR_MIGRATE_UNSAFE;
	if (!j->clear_text)
		call->flags |= VIR_MIGRATE_TLS;
	call->clear_text = j->clear_text;
	call->repeat = wishes.repeat;
	steer_init(&call->steering, j);
	steer_first_pause(d, &call->steering);
	call->mib_per_s = j->terms->mib_per_s;
	call->carry = carry;
	call->steering.local_files = carry != NULL;
	reach_address(j->target_uri, &call->host, call->port);
	call->name = hv_xstrdup(*j->target_name ? j->target_name : call->host);
	choose_network(call, j, wishes.pathless);
	/*
	 * A definition moves with the VM, because it may keep the state of its TPM
	 * (undefine_running() in lifecycle.c).
	 */
	if (wishes.defined)
		call->flags |= VIR_MIGRATE_UNDEFINE_SOURCE | VIR_MIGRATE_PERSIST_DEST;
	if (choose_channels(call, j, d, wishes.single)) {
		if (start_user(run_call, call))
			return call;
		job_finish(j, HV_LIMIT, MIGRATE_NO_THREAD);
	}
	migrate_call_put(call);
	return NULL;
}
