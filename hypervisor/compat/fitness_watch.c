/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/fitness_watch.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/thread.h"
#include "hypervisor/compat/fitness_table.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/compat/host_devices.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/huge_pages.h"
#include "hypervisor/definition/places.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/firewall/need.h"
#include "hypervisor/tell.h"
#include "proto/message.h"

#include <sys/stat.h>

#define GATHER_MS 20 /* results of this time are looked at together */
#define LOOK_MS 1000
#define HANGING_MAX 16 /* processes that a dead storage does not let die */
#define TELL_MAX 512   /* verdicts of one message */
#define PACKAGES "/var/lib/dpkg/status"
#define PACKAGES_CALM_US (10 * HV_US_PER_S) /* dpkg writes that file many times in a run */

struct fitness_watch {
	qb_loop_t *loop;
	struct mailbox *mailbox;
	struct conn *conn;
	struct link *link;
	struct fitness_table *table;
	qb_loop_timer_handle timer;
	bool soon;
	time_t packages;      /* the modification time of PACKAGES */
	uint64_t packages_us; /* when that has changed; 0: clusterd has been told */
};

/* The work of a thread: `batch` is parsed into `vms`, or `probe` is carried out. */
struct work {
	struct fitness_watch *watch;
	Hv__HvDefinitions *batch;
	struct fitness_vm *vms;
	struct fitness_probe *probe;
};

static void look(void *data);

static void look_in(struct fitness_watch *w, bool soon)
{
	if (w->soon)
		return;
	if (w->timer)
		qb_loop_timer_del(w->loop, w->timer);
	w->soon = soon;
	qb_loop_timer_add(w->loop, QB_LOOP_LOW, (soon ? GATHER_MS : LOOK_MS) * 1000000ULL, w, look,
			  &w->timer);
}

/* ---- parsing */

/* The XML that libvirt would get at a start on this host; NULL: see *ret_why. */
static char *next_xml(const Hv__HvDefinition *d, char **ret_note, char **ret_why)
{
	_cleanup_free_ char *joined = NULL;
	size_t len = d->xml.len;
	char *xml = NULL;

	if (d->changes.len && definition_join(d->xml.data, d->xml.len, d->changes.data,
					      d->changes.len, &joined, &len, ret_why) != HV_OK)
		return NULL;
	domain_xml_prepare(joined ? joined : (char *)d->xml.data, len, host_has_kvm(), &xml,
			   ret_note, ret_why);
	return xml;
}

static void parse(const Hv__HvDefinition *d, struct fitness_vm *vm)
{
	_cleanup_free_ char *why = NULL, *emulation = NULL;
	_cleanup_free_ char *xml = d->xml.len ? next_xml(d, &emulation, &why) : NULL;
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_kept_ struct kept_list kept = {0};

	vm->gone = !d->xml.len;
	vm->verdict = MESSAGE_NEW(hv_verdict);
	vm->verdict->serial = d->serial;
	message_set(&vm->verdict->uuid, d->uuid);
	if (!doc) {
		/* This host's failure to read must not cost the VM its recorded models. */
		message_set(&vm->verdict->models, d->devices ? d->devices->models : "");
		vm->verdict->has_devices = *vm->verdict->models;
		message_set(&vm->verdict->obstacle, why ? why : "its definition cannot be read");
		return;
	}
	vm->wants_kvm = emulation || tree_is(xmlDocGetRootElement(doc), NULL, "type", "kvm");
	vm->verdict->page_kib = domain_page_kib(doc);
	kept_read_doc(doc, &kept);
	(d->has_copy ? needs_read_next_on_copy : needs_read_next)(doc, &kept, &vm->needs);
	needs_mark_originals(doc, &vm->needs);
	vm->verdict->has_devices = host_devices_need(doc, d->devices, &vm->needs);
	firewall_needs_read(doc, &vm->needs);
	needs_read_repository(d->repository, &vm->needs);
	needs_add_used(&vm->needs, NEED_DEFINITION, xml, NEED_MAY_RECALL);
	for (const struct kept *k = kept.at; k < kept.at + kept.count; k++) {
		char *place =
		    k->kind == KEPT_DISK && k->use != KEPT_READ_ONLY ? kept_place(k) : NULL;

		if (place)
			MESSAGE_APPEND(vm->verdict, disk_places, place);
	}
}

static void on_parsed(void *data)
{
	_cleanup_free_ struct work *work = data;
	struct fitness_watch *w = work->watch;
	Hv__HvFitness news = HV__HV_FITNESS__INIT;

	for (size_t i = 0; i < work->batch->n_vms; i++) {
		fitness_table_set(w->table, &work->vms[i], mono_us());
		needs_done(&work->vms[i].needs);
	}
	free(work->vms);
	message_freep(&work->batch);
	news.taken = true;
	tell_fitness(w->link, &news);
	look_in(w, true);
}

static void *run_parse(void *data)
{
	struct work *work = data;

	for (size_t i = 0; i < work->batch->n_vms; i++)
		parse(work->batch->vms[i], &work->vms[i]);
	mailbox_post(work->watch->mailbox, on_parsed, work);
	return NULL;
}

void fitness_watch_take(struct fitness_watch *w, const Hv__HvDefinitions *batch)
{
	struct work *work = hv_xcalloc(1, sizeof(*work));
	ProtobufCBinaryData packed = message_pack(&batch->base);

	work->watch = w;
	work->batch = message_unpack(&hv__hv_definitions__descriptor, packed);
	free(packed.data);
	hv_assert(work->batch);
	work->vms = hv_xcalloc(batch->n_vms + 1, sizeof(*work->vms));
	if (!thread_start(run_parse, work))
		run_parse(work); /* parsing does not block */
}

void fitness_watch_firewall_changed(struct fitness_watch *w, const char *uuid)
{
	if (uuid)
		fitness_table_judge_again(w->table, uuid);
	else
		fitness_table_set_filtered(w->table, firewall_filters);
}

const struct fitness_table *fitness_watch_table(const struct fitness_watch *w)
{
	return w->table;
}

/* ---- probing */

static void on_probed(void *data)
{
	_cleanup_free_ struct work *work = data;

	fitness_table_probed(work->watch->table, work->probe, mono_us());
	look_in(work->watch, true);
}

static void probe(struct conn *conn, struct need_list *needs)
{
	_cleanup_lease_ struct conn_lease lease = {0};

	if (!need_is_path(needs->at[0].kind) && needs->at[0].kind != NEED_SERVERS)
		conn_lease(conn, &lease);
	needs_probe(lease.v, needs);
}

static void *run_probe(void *data)
{
	struct work *work = data;

	probe(work->watch->conn, &work->probe->needs);
	mailbox_post(work->watch->mailbox, on_probed, work);
	return NULL;
}

static time_t packages_time(void)
{
	struct stat st;

	return stat(PACKAGES, &st) == 0 ? st.st_mtime : 0;
}

/* Another QEMU or libvirt may lack a device model that a definition names. */
static bool packages_have_changed(struct fitness_watch *w)
{
	time_t latest = packages_time();

	if (latest != w->packages)
		w->packages_us = mono_us();
	w->packages = latest;
	if (!w->packages_us || mono_us() - w->packages_us < PACKAGES_CALM_US)
		return false;
	w->packages_us = 0;
	return true;
}

static void look(void *data)
{
	struct fitness_watch *w = data;
	struct fitness_probe *probes[FITNESS_LANES];
	bool may_hang = child_left_behind() < HANGING_MAX;
	Hv__HvVerdict *verdicts[TELL_MAX];
	Hv__HvFitness news = HV__HV_FITNESS__INIT;

	w->timer = 0;
	w->soon = false;
	news.vms = verdicts;
	news.n_vms = fitness_table_news(w->table, verdicts, TELL_MAX);
	news.outdated = packages_have_changed(w);
	if (news.n_vms || news.outdated)
		tell_fitness(w->link, &news);
	for (size_t i = fitness_table_due(w->table, mono_us(), may_hang, probes); i-- > 0;) {
		struct work *work = hv_xcalloc(1, sizeof(*work));

		*work = (struct work){.watch = w, .probe = probes[i]};
		if (!thread_start(run_probe, work))
			on_probed(work);
	}
	look_in(w, news.n_vms == TELL_MAX);
}

struct fitness_watch *fitness_watch_new(qb_loop_t *loop, struct mailbox *mailbox, struct conn *conn,
					struct link *link)
{
	struct fitness_watch *w = hv_xcalloc(1, sizeof(*w));

	*w = (struct fitness_watch){.loop = loop,
				    .mailbox = mailbox,
				    .conn = conn,
				    .link = link,
				    .table = fitness_table_new(),
				    .packages = packages_time()};
	return w;
}
