/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/fitness_mirror.h"

#include "base/deadline.h"
#include "clusterd/jobs/backup_work.h"
#include "clusterd/jobs/device_terms.h"
#include "clusterd/mirrors/uplink_mirror.h"
#include "proto/device_models.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "resource/controller/fence/arm.h"
#include "resource/placement/fitness.h"
#include "resource/placement/placement.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

#define GATHER_US (100 * HV_US_PER_MS)
#define VMS_A_TURN 512
#define DEFINITIONS_MAX 32 /* of a batch: they fit in a frame at their greatest size */

struct item {
	char uuid[HV_UUID_LEN + 1];
	uint64_t pass;
	/* As sent: */
	uint64_t definition, serial; /* 0: nothing was */
	char *repository;	     /* NULL: none */
	bool has_copy;
	Hv__DeviceTerms *terms;
	bool in_flux; /* it is checked again when that is over */
	/* The verdict: */
	char *obstacle; /* NULL: none has come */
	char *models;	/* NULL: the definition names no device of the host */
	struct unmet unmet;
	uint32_t page_kib;
	char **disk_places;
	size_t n_disk_places;
	uint64_t doubt_us; /* when it is withdrawn or given again; 0: the VM is not blocked */
	bool withdrawn;
};

struct fitness_mirror {
	struct fitness_mirror_ops ops;
	void *user;
	struct set items; /* by uuid */
	uint64_t serial, mark;
	bool sending; /* hypervisord has not taken the last batch yet */
	/* A pass compares all VMs, over several calls. */
	bool in_pass, again;
	uint64_t pass, index, next_pass_us, doubt_us;
	size_t at;
	Hv__VmFitness verdicts[HV_MAX_VERDICTS]; /* to be proposed; their texts are copies */
	size_t n_verdicts;
	Hv__VmHostDevices *devices; /* likewise; NULL: none */
	Hv__VmPageSize *pages;
	struct uplink_mirror uplinks;
};

/* The definitions of one call, which borrow from the state. */
struct batch {
	Hv__HvDefinition vms[DEFINITIONS_MAX], *list[DEFINITIONS_MAX];
	size_t count;
};

static int item_cmp(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void forget_verdict(struct item *it)
{
	for (size_t i = 0; i < it->n_disk_places; i++)
		free(it->disk_places[i]);
	free(steal_ptr(it->disk_places));
	free(steal_ptr(it->obstacle));
	free(steal_ptr(it->models));
	it->n_disk_places = 0;
}

static void item_free(struct item *it)
{
	forget_verdict(it);
	free(it->repository);
	message_freep(&it->terms);
	free(it);
}

static void forget_proposal(struct fitness_mirror *m)
{
	for (size_t i = 0; i < m->n_verdicts; i++) {
		free(m->verdicts[i].uuid);
		free(m->verdicts[i].obstacle);
	}
	m->n_verdicts = 0;
	message_freep(&m->devices);
	m->devices = NULL;
	message_freep(&m->pages);
	m->pages = NULL;
}

struct fitness_mirror *fitness_mirror_new(const struct fitness_mirror_ops *ops, void *user)
{
	struct fitness_mirror *m = hv_xcalloc(1, sizeof(*m));

	m->ops = *ops;
	m->user = user;
	set_init(&m->items, item_cmp);
	return m;
}

void fitness_mirror_forget(struct fitness_mirror *m)
{
	for (size_t i = 0; i < m->items.count; i++)
		item_free(m->items.items[i]);
	set_done(&m->items);
	uplink_mirror_done(&m->uplinks);
	forget_proposal(m);
	m->sending = m->in_pass = false;
	m->again = true;
}

bool fitness_mirror_uplink_lost(const struct fitness_mirror *m)
{
	return m->uplinks.count;
}

void fitness_mirror_free(struct fitness_mirror *m)
{
	if (m)
		fitness_mirror_forget(m);
	free(m);
}

void fitness_mirror_take(struct fitness_mirror *m, const Hv__HvFitness *news)
{
	m->sending &= !news->taken;
	if (news->cut_off)
		uplink_mirror_take(&m->uplinks, news->cut_off);
	for (size_t i = 0; i < news->n_vms; i++) {
		const Hv__HvVerdict *v = news->vms[i];
		struct item *it = set_find(&m->items, v->uuid);

		if (!it || it->serial != v->serial)
			continue;
		forget_verdict(it);
		it->obstacle = hv_xstrndup(v->obstacle, HV_OBSTACLE_MAX);
		hv_text_flatten(it->obstacle);
		it->unmet = UNMET_OF(v);
		it->models = v->has_devices ? hv_xstrndup(v->models, DEVICE_MODELS_MAX) : NULL;
		it->page_kib = v->page_kib <= HV_PAGE_KIB_MAX ? v->page_kib : 0;
		it->disk_places = hv_xcalloc(v->n_disk_places + 1, sizeof(char *));
		for (; it->n_disk_places < v->n_disk_places; it->n_disk_places++)
			it->disk_places[it->n_disk_places] =
			    hv_xstrdup(v->disk_places[it->n_disk_places]);
		m->again = true;
	}
	for (size_t i = 0; news->outdated && i < m->items.count; i++)
		((struct item *)m->items.items[i])->serial = 0;
	m->again |= news->outdated;
}

/* ---- to hypervisord */

/* NULL: the batch is full, or may not be sent yet. */
static Hv__HvDefinition *batch_add(const struct fitness_mirror *m, struct batch *b, char *uuid)
{
	Hv__HvDefinition *d = &b->vms[b->count];

	if (m->sending || b->count == DEFINITIONS_MAX)
		return NULL;
	hv__hv_definition__init(d);
	d->uuid = uuid;
	b->list[b->count++] = d;
	return d;
}

static void batch_send(struct fitness_mirror *m, struct batch *b)
{
	Hv__HvDefinitions body = HV__HV_DEFINITIONS__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	if (!b->count)
		return;
	body.vms = b->list;
	body.n_vms = b->count;
	req.body_case = HV__HV_REQUEST__BODY_DEFINITIONS;
	req.definitions = &body;
	m->sending = true;
	m->ops.request(m->user, &req);
}

/* A fill changes no file's name or rights, and lasts long. A copy gets its files by its first round. */
static bool files_change(const struct vm *vm)
{
	return (vm->task && !vm_fills(vm)) || (vm_is_replica_copy(vm) && !vm->replica->whole);
}

static bool is_in_flux(const struct cluster *c, const struct node *n, const struct vm *vm,
		       const struct item *it)
{
	bool unfit = it->obstacle && *it->obstacle;

	return files_change(vm) ||
	       (unfit && (fitness_lacks_storage(c, vm, n) || storage_awaited(c, vm, n)));
}

/* The terms change with each move, which must not have every VM checked again. */
static bool same_terms(const struct item *it, const Hv__DeviceTerms *now)
{
	return strcmp(it->terms->models, now->models) == 0 &&
	       (!it->models || it->terms->unknown == now->unknown);
}

/* False: the definition has to wait for the next batch. */
static bool ask(struct fitness_mirror *m, struct batch *b, const struct cluster *c,
		const struct node *n, const struct vm *vm, struct item *it)
{
	bool has_copy = vm_copy_host(vm) == n->id || vm_takes_copy(vm);
	bool in_flux = is_in_flux(c, n, vm, it);
	_cleanup_free_ char *repository = backup_work_repository(c, vm);
	bool same = it->definition == vm_definition(vm) && it->has_copy == has_copy &&
		    strcmp(repository ? repository : "", it->repository ? it->repository : "") == 0;
	const Hv__DeviceTerms terms = device_terms(c, vm, n->id);
	Hv__HvDefinition *d;

	if (it->serial && same && same_terms(it, &terms) && (in_flux || !it->in_flux)) {
		it->in_flux = in_flux;
		return true;
	}
	d = batch_add(m, b, vm->uuid);
	if (!d)
		return false;
	d->serial = it->serial = ++m->serial;
	d->has_copy = it->has_copy = has_copy;
	message_freep(&it->terms);
	d->devices = it->terms = message_copy(&terms.base);
	d->xml = (ProtobufCBinaryData){vm->xml->len, vm->xml->data};
	if (vm->changes)
		d->changes = (ProtobufCBinaryData){vm->changes->len, vm->changes->data};
	free(it->repository);
	it->repository = steal_ptr(repository);
	if (it->repository)
		d->repository = it->repository;
	it->definition = vm_definition(vm);
	it->in_flux = files_change(vm);
	forget_verdict(it);
	return true;
}

/* False: some have to wait for the next batch. */
static bool drop_gone(struct fitness_mirror *m, const struct cluster *c)
{
	struct item *gone[DEFINITIONS_MAX];
	struct batch b = {.count = 0};
	bool all = true;

	for (size_t i = 0; all && i < m->items.count; i++) {
		struct item *it = m->items.items[i];

		if (it->pass == m->pass || cluster_vm(c, it->uuid))
			continue;
		all = batch_add(m, &b, it->uuid);
		if (all)
			gone[b.count - 1] = it;
	}
	batch_send(m, &b);
	for (size_t i = 0; i < b.count; i++) {
		set_remove(&m->items, gone[i]);
		item_free(gone[i]);
	}
	return all;
}

/* ---- to the log */

/* The VM may wait for a member of its group, which in turn waits for this VM's verdict. */
static bool verdicts_block(const struct cluster *c, const struct node *n, const struct vm *vm)
{
	for (size_t i = 0; i < (vm->group ? vm->group->n_vms : 1); i++) {
		const struct vm *m = vm->group ? vm->group->vms[i] : vm;

		if (m->state == VM_BLOCKED && m->reason.code == REASON_NO_NODE_FITS &&
		    !vm_start_held(m) && placement_but_for_verdict(c, m, n))
			return is_armed(c) && !cluster_barrier(c);
	}
	return false;
}

/* The code of what forbids the start of all VMs on this host; 0: nothing does. */
static uint32_t host_obstacle(const struct cluster *c, const struct node *n)
{
	const struct host_setup *s = &n->setup;

	if (!gate_open(c, GATE_CONDITIONS))
		return 0;
	return codes_among(s->codes, CODE_HOOK_REFUSED, s->hook)
		   ? CODE_HOOK_REFUSED
		   : codes_among(s->codes, CODE_NO_LOCK_MANAGER, s->disk_lock_text);
}

/* The VM's own obstacle, else that of all VMs on this host; "": none. */
static const char *obstacle_of(const struct cluster *c, const struct node *n, const struct item *it)
{
	if (*it->obstacle || !host_obstacle(c, n))
		return it->obstacle;
	return host_obstacle(c, n) == CODE_HOOK_REFUSED
		   ? "AppArmor does not let libvirtd run its hook"
		   : "libvirt's lock manager does not run";
}

static struct unmet unmet_of(const struct cluster *c, const struct node *n, const struct item *it)
{
	if (!gate_open(c, GATE_CODES) || !*obstacle_of(c, n, it))
		return (struct unmet){0};
	return *it->obstacle ? it->unmet : (struct unmet){CODE_KNOWN | host_obstacle(c, n), 0, 0};
}

static void doubt(struct fitness_mirror *m, const struct cluster *c, const struct node *n,
		  const struct vm *vm, struct item *it, uint64_t now_us)
{
	bool waits = vm->state == VM_BLOCKED || (it->withdrawn && vm->state == VM_PENDING);

	if (!*obstacle_of(c, n, it) || !waits) {
		it->doubt_us = 0;
		it->withdrawn = false;
		return;
	}
	if (it->doubt_us && now_us >= it->doubt_us)
		it->withdrawn = verdicts_block(c, n, vm);
	if (now_us >= it->doubt_us)
		it->doubt_us = now_us + FITNESS_PATIENCE_US;
	if (!m->doubt_us || it->doubt_us < m->doubt_us)
		m->doubt_us = it->doubt_us;
}

static void compare(struct fitness_mirror *m, const struct cluster *c, const struct node *n,
		    const struct vm *vm, const struct item *it)
{
	const char *known = vm_verdict(vm, n), *obstacle = obstacle_of(c, n, it);
	struct unmet unmet = unmet_of(c, n, it);
	bool same =
	    known && strcmp(known, obstacle) == 0 && unmet_equal(vm_verdict_unmet(vm, n), unmet);
	Hv__VmFitness *v = &m->verdicts[m->n_verdicts];

	if (it->withdrawn ? !known : same)
		return;
	hv__vm_fitness__init(v);
	v->uuid = hv_xstrdup(vm->uuid);
	v->definition = it->definition;
	v->obstacle = hv_xstrdup(it->withdrawn ? "" : obstacle);
	v->withdrawn = it->withdrawn;
	v->codes = unmet.codes;
	v->originals = unmet.originals;
	v->subjects = unmet.subjects;
	for (size_t i = 0; i < vm->n_storage; i++)
		for (size_t k = 0; k < it->n_disk_places; k++)
			if (strcmp(vm->storage[i], it->disk_places[k]) == 0)
				v->disk_places |= 1U << i;
	m->n_verdicts++;
}

/* One VM for each event: the next pass finds the others. */
static void compare_devices(struct fitness_mirror *m, const struct item *it)
{
	const char *models = it->models ? it->models : "";

	if (m->devices || strcmp(models, it->terms->models) == 0)
		return;
	m->devices = MESSAGE_NEW(vm_host_devices);
	m->devices->definition = it->definition;
	message_set(&m->devices->uuid, it->uuid);
	message_set(&m->devices->models, models);
}

/* Earlier releases have not recorded the size. */
static void compare_pages(struct fitness_mirror *m, const struct vm *vm, const struct item *it)
{
	if (m->pages || !it->page_kib || vm->page_kib || vm->next_size.mem_mib)
		return;
	m->pages = MESSAGE_NEW(vm_page_size);
	m->pages->definition = it->definition;
	m->pages->page_kib = it->page_kib;
	message_set(&m->pages->uuid, it->uuid);
}

static void propose_seen(struct fitness_mirror *m, Hv__FitnessSeen *body)
{
	Hv__Event ev = HV__EVENT__INIT;

	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = body;
	m->mark = m->ops.propose(m->user, &ev);
	m->again = true; /* the proposal may be refused or dropped */
}

static void propose(struct fitness_mirror *m)
{
	Hv__VmFitness *list[HV_MAX_VERDICTS];
	Hv__FitnessSeen body = HV__FITNESS_SEEN__INIT;

	if (!m->n_verdicts && !m->devices && !m->pages)
		return;
	for (size_t i = 0; i < m->n_verdicts; i++)
		list[i] = &m->verdicts[i];
	body.vms = list;
	body.n_vms = m->n_verdicts;
	body.devices = m->devices;
	body.pages = m->pages;
	propose_seen(m, &body);
	forget_proposal(m);
}

/* ---- passes */

static struct item *item_of(struct fitness_mirror *m, const struct vm *vm)
{
	struct item *it = set_find(&m->items, vm->uuid);

	if (!it) {
		it = hv_xcalloc(1, sizeof(*it));
		memcpy(it->uuid, vm->uuid, sizeof(it->uuid));
		set_add(&m->items, it);
	}
	it->pass = m->pass;
	return it;
}

/* False: the pass waits for hypervisord. */
static bool look_at_some(struct fitness_mirror *m, const struct cluster *c, const struct node *n,
			 uint64_t now_us)
{
	size_t end = m->at + VMS_A_TURN;
	struct batch b = {.count = 0};
	bool goes_on = true;

	for (; m->at < end && m->at < cluster_vm_count(c) && m->n_verdicts < HV_MAX_VERDICTS;
	     m->at++) {
		const struct vm *vm = cluster_vm_at(c, m->at);
		struct item *it = item_of(m, vm);

		if (vm->task && vm->task->provisional)
			continue; /* its files are still being made */
		goes_on = ask(m, &b, c, n, vm, it);
		if (!goes_on)
			break;
		if (!it->obstacle || (it->in_flux && *it->obstacle))
			continue;
		doubt(m, c, n, vm, it, now_us);
		compare(m, c, n, vm, it);
		if (gate_open(c, GATE_HOST_DEVICES))
			compare_devices(m, it);
		if (gate_open(c, GATE_STOCK))
			compare_pages(m, vm, it);
	}
	batch_send(m, &b);
	return goes_on;
}

/* When the next pass is due; 0: nothing has changed. */
static uint64_t pass_due_us(const struct fitness_mirror *m, const struct cluster *c)
{
	if (m->again || m->index != cluster_index(c))
		return m->next_pass_us ? m->next_pass_us : 1;
	return m->doubt_us && m->doubt_us < m->next_pass_us ? m->next_pass_us : m->doubt_us;
}

static uint64_t reconcile_verdicts(struct fitness_mirror *m, const struct cluster *c,
				   const struct node *n, uint64_t now_us)
{
	uint64_t due_us = pass_due_us(m, c);
	bool goes_on;

	if (!m->in_pass) {
		if (!due_us || now_us < due_us)
			return due_us;
		m->in_pass = true;
		m->again = false;
		m->index = cluster_index(c);
		m->at = m->doubt_us = 0;
		m->pass++;
	}
	goes_on = look_at_some(m, c, n, now_us);
	if (m->at < cluster_vm_count(c)) {
		if (m->n_verdicts == HV_MAX_VERDICTS)
			propose(m);
		return goes_on ? now_us + 1 : 0;
	}
	propose(m);
	m->again |= !drop_gone(m, c);
	m->in_pass = false;
	m->next_pass_us = now_us + GATHER_US;
	return pass_due_us(m, c);
}

uint64_t fitness_mirror_reconcile(struct fitness_mirror *m, const struct cluster *c,
				  hv_node_id self, uint64_t now_us)
{
	_cleanup_message_ Hv__FitnessSeen *news = MESSAGE_NEW(fitness_seen);
	const struct node *n = cluster_node(c, self);
	uint64_t due_us = 0;

	if (!gate_open(c, GATE_FITNESS) || !n || n->state != NODE_ONLINE ||
	    (m->mark && m->ops.pending(m->user, m->mark)))
		return 0;
	if (gate_open(c, GATE_UPLINK_LOSS))
		due_us = uplink_mirror_compare(&m->uplinks, n, now_us, news);
	if (!news->n_uplinks)
		return deadline_sooner(due_us, reconcile_verdicts(m, c, n, now_us));
	propose_seen(m, news);
	return now_us + GATHER_US;
}
