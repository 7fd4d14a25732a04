/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/intake.h"

#include "clusterd/mirrors/belief.h"
#include "clusterd/mirrors/definition_mirror.h"
#include "clusterd/mirrors/domain_mirror.h"
#include "clusterd/mirrors/guest_mirror.h"
#include "clusterd/mirrors/host_setup.h"
#include "clusterd/mirrors/media_places.h"
#include "clusterd/mirrors/storage_told.h"
#include "clusterd/mirrors/vm_search.h"
#include "proto/message.h"
#include "resource/state/level.h"
#include "resource/state/stock.h"

#include <string.h>

#define REPORT_DOMAINS 800 /* so many fit an event with names of full length */

struct intake {
	hv_node_id self;
	uint64_t incarnation;
	char *boot_id;
	const char *version;
	uint32_t list_version;
	Hv__ResetBy reset_by;
	const char *reset_boot;
	struct intake_ops ops;
	void *user;
	struct domain_mirror *mirror;
	struct guest_mirror *guests;
	struct definition_mirror *definitions; /* NULL: devices are not compared */
	uint64_t definitions_us;	       /* when to compare the devices again */
	bool inventory_known;
	/* health */
	bool health_known, health_ok;
	char *health_text;
	uint64_t bad_since_us;
	uint64_t mem_mib, huge_mib;
	uint32_t cpus;
	struct storage_told storage;
	Hv__HostSetup *setup; /* NULL: not reported yet */
	Hv__HostStock *stock; /* likewise */
	/* report */
	uint64_t joining_since_us;
	uint64_t report_mark, health_mark, shown_mark, media_mark;
	bool rbd_places_known;
	struct vm_search search;
	/* when to compare the VMs */
	bool compare_now;
	uint64_t compare_at_us;
	uint64_t next_us;
};

struct intake *intake_new(const char *boot_id, const struct intake_ops *ops, void *user)
{
	struct intake *in = hv_xcalloc(1, sizeof(*in));

	in->boot_id = hv_xstrdup(boot_id);
	in->ops = *ops;
	in->user = user;
	in->mirror = domain_mirror_new();
	in->search =
	    (struct vm_search){.ops = {ops->propose, ops->pending, ops->look}, .user = user};
	in->guests = guest_mirror_new(&(struct guest_mirror_ops){ops->propose, ops->pending}, user);
	if (ops->compare)
		in->definitions = definition_mirror_new(
		    &(struct definition_mirror_ops){ops->propose, ops->pending, ops->compare},
		    user);
	in->health_text = hv_xstrdup("hypervisord has not reported yet");
	return in;
}

void intake_set_list_version(struct intake *in, uint32_t version)
{
	in->list_version = version;
}

void intake_set_version(struct intake *in, const char *version)
{
	in->version = version;
}

void intake_set_reset(struct intake *in, Hv__ResetBy by, const char *boot_id)
{
	in->reset_by = by;
	in->reset_boot = boot_id;
}

void intake_set_self(struct intake *in, hv_node_id self, uint64_t incarnation)
{
	in->self = self;
	in->incarnation = incarnation;
}

void intake_free(struct intake *in)
{
	if (!in)
		return;
	domain_mirror_free(in->mirror);
	guest_mirror_free(in->guests);
	definition_mirror_free(in->definitions);
	storage_told_done(&in->storage);
	if (in->setup)
		hv__host_setup__free_unpacked(in->setup, NULL);
	message_freep(&in->stock);
	free(in->boot_id);
	free(in->health_text);
	free(in);
}

/* ---- what hypervisord said */

void intake_inventory(struct intake *in, const Hv__HvInventory *inv)
{
	if (!inv->complete && inv->look)
		return; /* an unanswered look is repeated; the last inventory stays valid */
	in->inventory_known = inv->complete;
	if (!inv->complete)
		return;
	vm_search_answer(&in->search, inv->look);
	domain_mirror_replace(in->mirror, inv->domains, inv->n_domains);
	guest_mirror_back(in->guests);
	in->compare_now = true;
}

void intake_domain(struct intake *in, const Hv__DomainSeen *seen)
{
	if (!hv_uuid_valid(seen->uuid))
		return;
	domain_mirror_set(in->mirror, seen);
	if (seen->observed == HV__OBSERVED__OBSERVED_ABSENT) {
		guest_mirror_forget(in->guests, seen->uuid);
		if (in->definitions)
			definition_mirror_ended(in->definitions, seen->uuid);
	}
	in->compare_now = true;
}

void intake_guest(struct intake *in, const Hv__GuestSeen *seen)
{
	guest_mirror_set(in->guests, seen);
	in->compare_now = true;
}

void intake_devices(struct intake *in, const Hv__HvDevices *seen)
{
	if (!in->definitions)
		return;
	definition_mirror_set(in->definitions, seen->uuid, seen->devices);
	in->compare_now = true;
}

void intake_guest_reset(struct intake *in, const char *uuid)
{
	guest_mirror_reset(in->guests, uuid);
}

void intake_starting(struct intake *in, const char *uuid)
{
	Hv__DomainSeen seen = HV__DOMAIN_SEEN__INIT;
	const struct mirror_item *item = domain_mirror_find(in->mirror, uuid);

	hv_assert(hv_uuid_valid(uuid));
	if (in->definitions)
		definition_mirror_forget(in->definitions, uuid);
	/* A start may be sent again for a VM that runs, and hypervisord tells only changes. */
	if (item && (item->observed == HV__OBSERVED__OBSERVED_RUNNING ||
		     item->observed == HV__OBSERVED__OBSERVED_PAUSED))
		return;
	/* The guest's health so far belongs to an earlier run, even if nobody saw that run end. */
	guest_mirror_forget(in->guests, uuid);
	if (item && item->observed != HV__OBSERVED__OBSERVED_ABSENT)
		return;
	seen.uuid = (char *)uuid;
	seen.observed = HV__OBSERVED__OBSERVED_UNKNOWN;
	intake_domain(in, &seen);
	domain_mirror_find(in->mirror, uuid)->starting = true;
}

void intake_observed(struct intake *in, const char *uuid, Hv__Observed observed)
{
	Hv__DomainSeen seen = HV__DOMAIN_SEEN__INIT;
	const struct mirror_item *item = domain_mirror_find(in->mirror, uuid);

	/* An event that names the cause may have come first: keep it. */
	if (item && item->observed == observed)
		return;
	if (observed == HV__OBSERVED__OBSERVED_UNKNOWN)
		return;
	seen.uuid = (char *)uuid;
	seen.observed = observed;
	intake_domain(in, &seen);
}

void intake_stopping(struct intake *in, const char *uuid)
{
	struct mirror_item *item = domain_mirror_find(in->mirror, uuid);

	if (item)
		item->stopped_here = true;
}

void intake_may_report(struct intake *in)
{
	domain_mirror_may_report(in->mirror);
}

static bool is_crash(Hv__Cause cause)
{
	return cause == HV__CAUSE__CAUSE_CRASHED || cause == HV__CAUSE__CAUSE_FAILED ||
	       cause == HV__CAUSE__CAUSE_WATCHDOG;
}

bool intake_crash_is_unreported(const struct intake *in, const char *uuid)
{
	const struct mirror_item *item = domain_mirror_find(in->mirror, uuid);

	return in->inventory_known && item && item->unreported && !item->stopped_here &&
	       is_crash(item->cause);
}

bool intake_devices_are_known(struct intake *in, const struct cluster *c, const struct vm *vm)
{
	return !in->definitions || definition_mirror_agrees(in->definitions, c, vm, in->self);
}

void intake_restarting(struct intake *in, const char *uuid, bool under_way)
{
	struct mirror_item *item = domain_mirror_find(in->mirror, uuid);

	hv_assert(item);
	item->restarting = under_way;
	in->compare_now = true;
}

void intake_restarted(struct intake *in, const char *uuid)
{
	domain_mirror_find(in->mirror, uuid)->restarted = true;
}

static bool has_obeyed(const struct mirror_item *item, Hv__Cause cause)
{
	return item && item->stopped_here && cause == HV__CAUSE__CAUSE_GUEST_SHUTDOWN;
}

Hv__Cause intake_cause(const struct intake *in, const char *uuid, Hv__Cause said)
{
	const struct mirror_item *item = domain_mirror_find(in->mirror, uuid);

	if (!said && item && item->observed == HV__OBSERVED__OBSERVED_ABSENT)
		said = item->cause;
	/* Not CAUSE_ADMIN: after that a migration's success is believed, and its copy resumed. */
	return has_obeyed(item, said) ? HV__CAUSE__CAUSE_DESTROYED : said;
}

static void set_health(struct intake *in, bool ok, const char *text, uint64_t now_us)
{
	if (in->health_ok && !ok)
		in->bad_since_us = now_us;
	in->health_ok = ok;
	free(in->health_text);
	in->health_text = hv_xstrndup(text, HV_TEXT_MAX - 1);
	hv_text_flatten(in->health_text);
}

void intake_health(struct intake *in, const Hv__HvHealth *health, uint64_t now_us)
{
	in->health_known = true;
	set_health(in, health->libvirt_ok, health->text, now_us);
	if (health->mem_mib && health->mem_mib <= UINT32_MAX)
		in->mem_mib = health->mem_mib;
	in->huge_mib = health->huge_mib < in->mem_mib ? health->huge_mib : in->mem_mib;
	if (health->cpus && health->cpus <= HV_MAX_CPUS)
		in->cpus = health->cpus;
	if (health->stock && stock_report_valid(health->stock)) {
		message_freep(&in->stock);
		in->stock = message_copy(&health->stock->base);
	}
}

void intake_storage(struct intake *in, const Hv__HvStorage *storage, uint64_t now_us)
{
	storage_told_take(&in->storage, storage, now_us);
}

bool intake_reaches(const struct intake *in, const struct cluster *c, const struct vm *vm,
		    uint64_t now_us)
{
	return in->health_ok && storage_told_reaches(&in->storage, c, vm, now_us);
}

const char *intake_storage_news(const struct intake *in, const struct cluster *c)
{
	const struct node *n = cluster_node(c, in->self);

	if (!n || storage_told_same(&in->storage, c, n))
		return NULL;
	return in->storage.n_bad ? in->storage.bad[0]->path : "";
}

void intake_setup(struct intake *in, const Hv__HostSetup *setup)
{
	if (in->setup)
		hv__host_setup__free_unpacked(in->setup, NULL);
	in->setup = host_setup_copy(setup);
}

void intake_hypervisor_gone(struct intake *in, const char *why, uint64_t now_us)
{
	char *text = hv_xasprintf("hypervisord: %s", why);

	in->inventory_known = false;
	guest_mirror_gone(in->guests);
	if (in->definitions)
		definition_mirror_gone(in->definitions);
	set_health(in, false, text, now_us);
	free(text);
}

bool intake_has(const struct intake *in, const char *uuid)
{
	return domain_mirror_has(in->mirror, uuid);
}

const struct domain_mirror *intake_mirror(const struct intake *in)
{
	return in->mirror;
}

const struct domain_mirror *intake_live_mirror(const struct intake *in)
{
	return in->inventory_known && in->health_ok ? in->mirror : NULL;
}

bool intake_health_ok(const struct intake *in, const char **ret_why)
{
	*ret_why = in->health_text;
	return in->health_ok;
}

/* ---- proposing */

static bool in_flight(const struct intake *in, uint64_t mark)
{
	return mark && in->ops.pending(in->user, mark);
}

static void look_again_at(struct intake *in, uint64_t at_us)
{
	if (at_us && (!in->next_us || at_us < in->next_us))
		in->next_us = at_us;
}

/*
 * An event has a size. Where a host runs more than fits, domains that are not the cluster's are
 * left out, and names, which the cluster knows: 2,700 uuids fit.
 */
static void shorten(const struct cluster *c, Hv__NodeReport *report)
{
	size_t kept = 0;

	for (size_t i = 0; i < report->n_domains; i++) {
		if (!cluster_vm(c, report->domains[i]->uuid))
			continue;
		report->domains[i]->name = (char *)protobuf_c_empty_string;
		report->domains[kept++] = report->domains[i];
	}
	report->n_domains = kept;
}

static void propose_report(struct intake *in, const struct cluster *c, const struct node *n)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__NodeReport report = HV__NODE_REPORT__INIT;
	Hv__DomainSeen *seen = NULL;
	Hv__DomainSeen **list = NULL;

	report.node = in->self;
	report.boot_id = in->boot_id;
	report.list_version = in->list_version;
	if (n->boot_id && in->reset_boot &&
	    (!*in->reset_boot || strcmp(in->reset_boot, n->boot_id) == 0))
		report.reset_by = in->reset_by;
	if (in->version)
		report.version = (char *)in->version;
	report.mem_mib = in->mem_mib ? in->mem_mib : n->mem_mib;
	report.huge_mib = in->mem_mib ? in->huge_mib : n->huge_mib;
	report.cpus = in->cpus ? in->cpus : n->cpus;
	report.inventory_known = in->inventory_known;
	report.incarnation_seen = in->incarnation;
	if (in->inventory_known)
		report.n_domains = domain_mirror_present(in->mirror, &seen, &list);
	report.domains = list;
	if (report.n_domains > REPORT_DOMAINS)
		shorten(c, &report);
	ev.body_case = HV__EVENT__BODY_NODE_REPORT;
	ev.node_report = &report;
	in->report_mark = in->ops.propose(in->user, &ev);
	free(list);
	free(seen);
}

/* The first event of a boot makes the state forget this host's sights, and the next tells them. */
static void reconcile_shown(struct intake *in, const struct cluster *c, const struct node *n)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__StorageShown shown = HV__STORAGE_SHOWN__INIT;

	if (!gate_open(c, GATE_STORAGES) || !*in->boot_id || in_flight(in, in->shown_mark) ||
	    (n->state != NODE_JOINING && n->state != NODE_ONLINE))
		return;
	shown.boot_id = in->boot_id;
	shown.n_sights = storage_told_news(&in->storage, c, n, &shown.sights);
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &shown;
	if (shown.n_sights || !n->storage_boot || strcmp(n->storage_boot, in->boot_id) != 0)
		in->shown_mark = in->ops.propose(in->user, &ev);
	free(shown.sights);
}

/* A host that has booted shows its storages first, or the VMs that wait would all go to others. */
static bool shows_first(struct intake *in, const struct cluster *c, const struct node *n,
			uint64_t now_us)
{
	uint64_t until_us = in->joining_since_us + INTAKE_SHOW_US;

	if (now_us >= until_us || !cluster_storage_count(c) ||
	    (n->boot_id && strcmp(n->boot_id, in->boot_id) == 0) ||
	    (storage_told_all(&in->storage, c, n) && !in_flight(in, in->shown_mark)))
		return false;
	look_again_at(in, until_us);
	return true;
}

/*
 * A node that is not ready reports nevertheless after INTAKE_PATIENCE_US, because the others wait
 * for it.
 */
static void reconcile_report(struct intake *in, const struct cluster *c, const struct node *n,
			     uint64_t now_us)
{
	bool joining = n->state == NODE_JOINING;
	bool ready = in->inventory_known && in->health_known;

	if (!joining)
		in->joining_since_us = 0;
	else if (!in->joining_since_us)
		in->joining_since_us = now_us;
	if (in_flight(in, in->report_mark))
		return;
	if (!joining && (n->inventory_known || n->state != NODE_ONLINE || !ready))
		return;
	if (joining && !ready && now_us - in->joining_since_us < INTAKE_PATIENCE_US) {
		look_again_at(in, in->joining_since_us + INTAKE_PATIENCE_US);
		return;
	}
	if (!joining || !shows_first(in, c, n, now_us))
		propose_report(in, c, n);
}

static void reconcile_health(struct intake *in, const struct cluster *c, const struct node *n,
			     uint64_t now_us)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__HostHealth health = HV__HOST_HEALTH__INIT;
	_cleanup_message_ Hv__HostStock *stock = stock_news(c, n, in->stock);
	bool same_huge = in->huge_mib == n->huge_mib || !gate_open(c, GATE_HUGE_PAGES);
	bool same_size = (!in->mem_mib || (in->mem_mib == n->mem_mib && same_huge)) &&
			 (!in->cpus || in->cpus == n->cpus);

	if (n->state != NODE_ONLINE || in_flight(in, in->health_mark))
		return;
	if (n->hypervisor_ok == in->health_ok && same_size && !stock &&
	    storage_told_same(&in->storage, c, n) && host_setup_same(c, in->setup, &n->setup))
		return;
	if (n->hypervisor_ok && !in->health_ok && now_us - in->bad_since_us < INTAKE_DEBOUNCE_US) {
		look_again_at(in, in->bad_since_us + INTAKE_DEBOUNCE_US);
		return;
	}
	health.node = in->self;
	health.hypervisor_ok = in->health_ok;
	health.text = in->health_text;
	health.mem_mib = in->mem_mib ? in->mem_mib : n->mem_mib;
	health.huge_mib = in->mem_mib ? in->huge_mib : n->huge_mib;
	health.cpus = in->cpus ? in->cpus : n->cpus;
	health.storage_told = in->storage.known;
	health.bad_storage = in->storage.bad;
	health.n_bad_storage = storage_told_count(&in->storage, c);
	health.setup = in->setup;
	health.stock = stock;
	health.more_uncopied = host_setup_more_uncopied(in->setup, &n->setup);
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &health;
	in->health_mark = in->ops.propose(in->user, &ev);
}

/* ---- VMs */

/* The brain was told this already, and the VM's state has not changed since. */
static bool told(struct intake *in, const struct mirror_item *item, const struct vm *vm,
		 uint64_t now_us)
{
	if (!item->told || item->told_observed != item->observed || item->told_epoch != vm->epoch ||
	    item->told_state != vm->state)
		return false;
	if (item->observed == HV__OBSERVED__OBSERVED_UNKNOWN)
		return true;
	if (now_us - item->told_us >= INTAKE_REPEAT_US)
		return false;
	look_again_at(in, item->told_us + INTAKE_REPEAT_US);
	return true;
}

static void propose_observed(struct intake *in, const struct cluster *c, struct mirror_item *item,
			     const struct vm *vm, uint64_t now_us)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__VmObserved body = HV__VM_OBSERVED__INIT;
	Hv__DomainSeen seen = HV__DOMAIN_SEEN__INIT;

	seen.uuid = item->uuid;
	seen.name = vm->name;
	seen.observed = item->observed;
	seen.cause = has_obeyed(item, item->cause) ? HV__CAUSE__CAUSE_ADMIN : item->cause;
	if (item->stopped_here && item->cause == HV__CAUSE__CAUSE_DESTROYED &&
	    gate_open(c, GATE_UNCLEAN_ENDS))
		seen.cause = HV__CAUSE__CAUSE_SWITCHED_OFF;
	if (item->restarted)
		seen.cause = HV__CAUSE__CAUSE_CRASHED;
	body.node = in->self;
	body.domain = &seen;
	ev.body_case = HV__EVENT__BODY_VM_OBSERVED;
	ev.vm_observed = &body;
	item->mark = in->ops.propose(in->user, &ev);
	if (!item->mark) {
		in->compare_now = true; /* propose again at the next call */
		return;
	}
	item->restarted = false;
	item->told = true;
	item->told_observed = item->observed;
	item->told_epoch = vm->epoch;
	item->told_state = vm->state;
	item->told_us = now_us;
}

static void reconcile_vm(struct intake *in, const struct cluster *c, const struct vm *vm,
			 uint64_t now_us)
{
	enum belief belief = belief_of(c, vm, in->self);
	struct mirror_item *item = domain_mirror_find(in->mirror, vm->uuid);
	bool unsaid;

	/* A report that came later could be taken for the start of a later change. */
	if (item && (item->observed != HV__OBSERVED__OBSERVED_RUNNING || belief != BELIEF_RUNNING))
		item->restarted = false;
	if (belief == BELIEF_NONE || (!item && belief == BELIEF_ABSENT))
		return;
	if (!item)
		item = domain_mirror_add_absent(in->mirror, vm->uuid);
	if (in_flight(in, item->mark) || item->restarting)
		return;
	if (item->restarted) {
		propose_observed(in, c, item, vm, now_us);
		return;
	}
	/*
	 * The cluster was told "unknown", and now the VM's state is known: tell it, even if it
	 * agrees.
	 */
	unsaid = item->told && item->told_observed != item->observed &&
		 item->told_observed == HV__OBSERVED__OBSERVED_UNKNOWN;
	if (belief_agrees(belief, item->observed) && !unsaid) {
		item->told = false;
		return;
	}
	if (!told(in, item, vm, now_us))
		propose_observed(in, c, item, vm, now_us);
}

static void reconcile_vms(struct intake *in, const struct cluster *c, uint64_t now_us)
{
	size_t n = cluster_vm_count(c);

	for (size_t i = 0; i < n; i++)
		reconcile_vm(in, c, cluster_vm_at(c, i), now_us);
	domain_mirror_forget_absent(in->mirror);
}

/* ---- when */

void intake_state_changed(struct intake *in, uint64_t now_us, bool all)
{
	if (all)
		in->compare_now = true;
	else if (!in->compare_at_us)
		in->compare_at_us = now_us + INTAKE_GATHER_US;
}

static bool is_due(uint64_t at_us, uint64_t now_us)
{
	return at_us && now_us >= at_us;
}

void intake_definitions(struct intake *in, const struct cluster *c, uint64_t now_us)
{
	const struct node *n = cluster_node(c, in->self);

	if (!in->definitions || !n || n->incarnation != in->incarnation || n->state != NODE_ONLINE)
		return;
	if (in->compare_now || is_due(in->compare_at_us, now_us) ||
	    is_due(in->definitions_us, now_us))
		in->definitions_us =
		    definition_mirror_reconcile(in->definitions, c, in->self, now_us);
}

void intake_reconcile(struct intake *in, const struct cluster *c, uint64_t now_us)
{
	const struct node *n = cluster_node(c, in->self);
	bool due = in->next_us && now_us >= in->next_us;

	if (due)
		in->next_us = 0;
	/* The state still has the node of an earlier process, with another incarnation. */
	if (!n || n->incarnation != in->incarnation)
		return;
	reconcile_shown(in, c, n);
	reconcile_report(in, c, n, now_us);
	if (n->state != NODE_ONLINE)
		return;
	reconcile_health(in, c, n, now_us);
	if (!in->inventory_known || !n->inventory_known)
		return;
	if (!in->compare_now && !due && !(in->compare_at_us && now_us >= in->compare_at_us))
		return;
	in->compare_now = false; /* set again if a proposal is not accepted */
	in->compare_at_us = 0;
	look_again_at(in, vm_search_reconcile(&in->search, c, in->self, in->mirror, now_us));
	reconcile_vms(in, c, now_us);
	if (!in_flight(in, in->media_mark))
		in->media_mark = media_places_propose(c, in->self, &in->ops, in->user);
	if (!in->rbd_places_known && !in_flight(in, in->media_mark))
		in->media_mark =
		    rbd_places_propose(c, in->self, &in->ops, in->user, &in->rbd_places_known);
	look_again_at(in, guest_mirror_reconcile(in->guests, c, in->self, now_us));
}

uint64_t intake_next_us(const struct intake *in)
{
	const uint64_t at_us[] = {in->next_us, in->compare_at_us, in->definitions_us};
	uint64_t next_us = 0;

	for (size_t i = 0; i < ARRAY_SIZE(at_us); i++)
		if (at_us[i] && (!next_us || at_us[i] < next_us))
			next_us = at_us[i];
	return next_us;
}
