/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/tell.h"

#include "base/clock.h"
#include "base/condition.h"
#include "hypervisor/migration/channels.h"
#include "proto/code_list.h"
#include "proto/message.h"

#include <unistd.h>

#define PROTOCOL_VERSION 1

static void send_body(struct link *l, Hv__HvMessage *m, Hv__HvMessage__BodyCase which)
{
	m->body_case = which;
	link_send(l, m);
}

void tell_ready(struct link *l)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__HvReady ready = HV__HV_READY__INIT;

	ready.version = PROTOCOL_VERSION;
	ready.pid = (uint32_t)getpid();
	m.ready = &ready;
	send_body(l, &m, HV__HV_MESSAGE__BODY_READY);
}

void tell_pong(struct link *l, uint64_t seq)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__HvPong pong = HV__HV_PONG__INIT;

	pong.seq = seq;
	m.pong = &pong;
	send_body(l, &m, HV__HV_MESSAGE__BODY_PONG);
}

void tell_health(struct link *l, bool ok, const char *text, const struct health_size *size,
		 Hv__HostStock *stock, const char *version)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__HvHealth health = HV__HV_HEALTH__INIT;

	health.libvirt_ok = ok;
	health.text = (char *)text;
	health.mem_mib = size->mem_mib;
	health.huge_mib = size->huge_mib;
	health.cpus = size->cpus;
	health.stock = stock;
	health.libvirt_version = (char *)version;
	m.health = &health;
	send_body(l, &m, HV__HV_MESSAGE__BODY_HEALTH);
}

static void fill(Hv__DomainSeen *seen, const struct fact *f)
{
	hv__domain_seen__init(seen);
	seen->uuid = (char *)f->uuid;
	seen->name = (char *)f->name;
	seen->observed = f->observed;
	seen->cause = f->cause;
}

void tell_fact(struct link *l, const struct fact *f)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__DomainSeen seen;

	fill(&seen, f);
	m.domain = &seen;
	send_body(l, &m, HV__HV_MESSAGE__BODY_DOMAIN);
}

void tell_inventory(struct link *l, const struct inventory *inv, const struct facts *fs)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__HvInventory full = HV__HV_INVENTORY__INIT;
	_cleanup_free_ Hv__DomainSeen *seen = NULL;
	_cleanup_free_ Hv__DomainSeen **list = NULL;
	size_t n = 0;

	while (inv->complete && facts_at(fs, n))
		n++;
	seen = hv_xcalloc(n, sizeof(*seen));
	list = hv_xcalloc(n, sizeof(*list));
	full.complete = inv->complete;
	full.text = (char *)inv->text;
	full.look = inv->number;
	full.domains = list;
	for (size_t i = 0; i < n; i++) {
		if (facts_at(fs, i)->observed == HV__OBSERVED__OBSERVED_ABSENT)
			continue;
		fill(&seen[i], facts_at(fs, i));
		list[full.n_domains++] = &seen[i];
	}
	m.inventory = &full;
	send_body(l, &m, HV__HV_MESSAGE__BODY_INVENTORY);
}

void tell_conditions(struct link *l, Hv__Conditions **told)
{
	_cleanup_message_ Hv__Conditions *before = *told;
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	bool same;

	*told = m.conditions = conditions_raised();
	same = before && before->n_items == m.conditions->n_items;
	for (size_t i = 0; same && i < before->n_items; i++)
		same = condition_same(before->items[i], m.conditions->items[i]);
	if (!same)
		send_body(l, &m, HV__HV_MESSAGE__BODY_CONDITIONS);
}

void tell_storage(struct link *l, Hv__HvStorage *report)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;

	m.storage = report;
	send_body(l, &m, HV__HV_MESSAGE__BODY_STORAGE);
	hv__hv_storage__free_unpacked(m.storage, NULL);
}

void tell_guest(struct link *l, const Hv__GuestSeen *seen)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;

	m.guest = (Hv__GuestSeen *)seen;
	send_body(l, &m, HV__HV_MESSAGE__BODY_GUEST);
}

void tell_devices(struct link *l, const char *uuid, const char *devices)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__HvDevices body = HV__HV_DEVICES__INIT;

	body.uuid = (char *)uuid;
	body.devices = (char *)devices;
	m.devices = &body;
	send_body(l, &m, HV__HV_MESSAGE__BODY_DEVICES);
}

/* 0: not known. */
static uint32_t latest(const struct figures *f, enum figure figure)
{
	uint64_t value = series_latest(&f->series[figure], mono_ms(), STATS_MAX_AGE_MS);

	return value > UINT32_MAX ? 0 : (uint32_t)value;
}

void tell_load(struct link *l, const struct stats_table *t)
{
	_cleanup_message_ Hv__HvLoad *body = MESSAGE_NEW(hv_load);
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;

	body->available_mib =
	    latest(&t->host, FIGURE_MEMORY) - latest(&t->host, FIGURE_MEMORY_USED);
	for (size_t i = 0; i < t->count; i++) {
		const struct figures *f = &t->vms[i]->figures;
		Hv__HvVmLoad *vm;

		if (!t->vms[i]->present || series_latest(&f->series[FIGURE_CPU], mono_ms(),
							 STATS_MAX_AGE_MS) == FIGURE_UNKNOWN)
			continue;
		vm = MESSAGE_NEW(hv_vm_load);
		message_set(&vm->uuid, t->vms[i]->uuid);
		vm->cpu_permille = latest(f, FIGURE_CPU);
		vm->resident_mib = latest(f, FIGURE_MEMORY_RESIDENT);
		vm->used_mib = latest(f, FIGURE_MEMORY_USED);
		MESSAGE_APPEND(body, vms, vm);
	}
	m.load = body;
	send_body(l, &m, HV__HV_MESSAGE__BODY_LOAD);
}

void tell_own_load(struct link *l, const Hv__LoadMinute *part)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;

	m.own_load = (Hv__LoadMinute *)part;
	send_body(l, &m, HV__HV_MESSAGE__BODY_OWN_LOAD);
}

void tell_setup(struct link *l, const struct setup_seen *s)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__HostSetup body = HV__HOST_SETUP__INIT;

	body.hook = (char *)s->hook;
	body.certificate = (char *)s->certificate;
	body.listener = (char *)s->listener;
	body.disk_lock = (char *)s->disk_lock;
	body.disk_lock_text = (char *)s->disk_lock_text;
	body.tls_address = (char *)s->at.tls;
	body.tcp_address = (char *)s->at.tcp;
	body.memory_address = (char *)s->at.memory;
	body.tls12_file = (char *)(s->has_tls12_file ? TLS12_FILE : "");
	body.addresses = (char *)s->addresses;
	body.host_uuid = (char *)s->host_uuid;
	body.unknown_names = (char *)s->unknown_names;
	body.cpu_models = (char *)s->cpu.models;
	body.cpu_features = (char *)s->cpu.features;
	body.cpu_vendor = (char *)s->cpu.vendor;
	body.cpu_flags = (char *)s->cpu.flags;
	body.cpu_offers = (char *)s->cpu.offers;
	body.address_bits = (char *)s->cpu.address_bits;
	body.machines = (char *)s->cpu.machines;
	body.uncopied_vms = (char *)s->uncopied.vms;
	body.uncopied_text = (char *)s->uncopied.text;
	body.lacking_networks = (char *)s->lacking_networks;
	body.lacking_at = s->lacking_at;
	body.codes = CODE_KNOWN | s->codes;
	m.setup = &body;
	send_body(l, &m, HV__HV_MESSAGE__BODY_SETUP);
}

void tell_replica(struct link *l, const Hv__ReplicaSeen *seen)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__ReplicaSeen coded = *seen;

	coded.codes |= CODE_KNOWN;
	m.replica = &coded;
	send_body(l, &m, HV__HV_MESSAGE__BODY_REPLICA);
}

void tell_fitness(struct link *l, const Hv__HvFitness *news)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;

	m.fitness = (Hv__HvFitness *)news;
	send_body(l, &m, HV__HV_MESSAGE__BODY_FITNESS);
}

void tell_result(struct link *l, const struct job *j, Hv__Observed observed, const char *text)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__HvResult r = HV__HV_RESULT__INIT;

	r.id = j->id;
	r.attempt = j->attempt;
	r.rc = j->rc;
	r.text = (char *)text;
	r.codes = CODE_KNOWN | j->codes;
	r.observed = observed;
	if (observed == HV__OBSERVED__OBSERVED_ABSENT)
		r.cause = j->cause;
	r.began_us = j->began_us;
	r.ended_us = j->ended_us;
	r.paused_us = j->paused_us;
	r.link_bytes_per_s = j->link_bytes_per_s;
	r.evidence = (char *)j->evidence;
	if (observed == HV__OBSERVED__OBSERVED_RUNNING && j->device_models)
		r.device_models = j->device_models;
	r.step = j->changes;
	r.overlays = j->found;
	r.n_overlays = j->n_found;
	m.result = &r;
	send_body(l, &m, HV__HV_MESSAGE__BODY_RESULT);
}

void tell_progress(struct link *l, const struct job *j)
{
	Hv__HvMessage m = HV__HV_MESSAGE__INIT;
	Hv__HvProgress p = HV__HV_PROGRESS__INIT;

	p.id = j->id;
	p.permille = j->permille;
	p.advanced = j->advanced;
	p.ending = j->ending;
	if (j->figures.total_bytes)
		p.migration = (Hv__MigrationFigures *)&j->figures;
	p.text = (char *)j->progress;
	p.codes = CODE_KNOWN | j->progress_codes;
	m.progress = &p;
	send_body(l, &m, HV__HV_MESSAGE__BODY_PROGRESS);
}
