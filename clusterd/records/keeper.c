/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/records/keeper_priv.h"

#include "base/deadline.h"
#include "base/sorted.h"
#include "base/text.h"
#include "proto/message.h"
#include "resource/controller/vm/vm_record.h"
#include "resource/placement/fitness.h"
#include "resource/placement/storage.h"
#include "resource/state/cluster_id.h"
#include "resource/state/firewall.h"
#include "resource/state/vm_news.h"
#include "resource/state/vm_ties.h"

#define GATHER_US (150 * HV_US_PER_MS) /* changes within this time share one write */
#define WORK_A_TURN 128		       /* each step of a command waits for a turn */
#define WORK_OF_RECORD 8	       /* a comparison counts 1 */
/* Most new VMs are finished sooner, and the disks that a VM has left are deleted sooner. */
#define SETTLE_US HV_US_PER_S
/* A former writer may have died with a change: its loss is known within this time. */
#define DOUBT_US (120 * HV_US_PER_S)
/* For so long a change may still be on its way at the former writer. */
#define FRESH_US (2 * HV_US_PER_S)
/* The former host of local disks keeps them so long, while the new one writes their record. */
#define CARRY_US (500 * HV_US_PER_MS)

static int by_uuid(const void *a, const void *b)
{
	return strcmp(a, b);
}

struct record_keeper *record_keeper_new(qb_loop_t *loop, const char *program,
					void (*wake)(void *user), void *user)
{
	struct record_keeper *k = hv_xcalloc(1, sizeof(*k));

	*k = (struct record_keeper){
	    .loop = loop, .program = hv_xstrdup(program), .wake = wake, .user = user};
	set_init(&k->vms, by_uuid);
	places_init(k);
	return k;
}

/* ---- entries */

static struct watched_vm *watch(struct record_keeper *k, const char *uuid)
{
	struct watched_vm *w = set_find(&k->vms, uuid);

	if (!w) {
		w = hv_xcalloc(1, sizeof(*w));
		memcpy(w->uuid, uuid, HV_UUID_LEN);
		set_add(&k->vms, w);
	}
	return w;
}

static void forget_if_gone(struct record_keeper *k, struct watched_vm *w)
{
	if (w->hash || w->n_entries)
		return;
	set_remove(&k->vms, w);
	free(w->entries);
	free(w);
}

static struct entry *entry_find(const struct watched_vm *w, const char *site)
{
	for (size_t i = 0; i < w->n_entries; i++)
		if (strcmp(w->entries[i]->site, site) == 0)
			return w->entries[i];
	return NULL;
}

static struct entry *entry_new(struct watched_vm *w, struct place *p, const char *site)
{
	struct entry *e = hv_xcalloc(1, sizeof(*e));

	*e = (struct entry){.vm = w, .place = p, .site = hv_xstrdup(site), .rank = RANK_NONE};
	p->n_entries++;
	MESSAGE_APPEND(w, entries, e);
	return e;
}

static void entry_free(struct entry *e)
{
	struct watched_vm *w = e->vm;
	size_t i = 0;

	entry_queue(e, RANK_NONE, 0);
	for (size_t n = 0; n < e->place->n_sent; n++)
		if (e->place->sent[n] == e)
			e->place->sent[n] = NULL;
	e->place->n_entries--;
	while (w->entries[i] != e)
		i++;
	w->entries[i] = w->entries[--w->n_entries];
	free(e->site);
	free(e);
}

void keeper_has_left(struct record_keeper *k, struct entry *e)
{
	struct watched_vm *w = e->vm;

	e->leaves = false;
	entry_queue(e, RANK_NONE, 0);
	if (e->is_named)
		return;
	entry_free(e);
	forget_if_gone(k, w);
}

void record_keeper_free(struct record_keeper *k)
{
	if (!k)
		return;
	while (k->vms.count) {
		struct watched_vm *w = k->vms.items[k->vms.count - 1];

		for (size_t i = w->n_entries; i-- > 0;)
			entry_free(w->entries[i]);
		w->hash = 0;
		forget_if_gone(k, w);
	}
	for (size_t i = 0; i < k->places.count; i++)
		place_free(k->places.items[i]);
	set_done(&k->places);
	set_done(&k->vms);
	free(k->program);
	free(k);
}

static void want_write(struct entry *e, enum rank rank, uint64_t due_us, uint64_t now_us)
{
	e->renewed = e->sent;
	e->misses = 0;
	if (rank == RANK_CHANGE && !e->behind_us)
		e->behind_us = now_us;
	if (rank < e->rank || (rank == e->rank && due_us < e->due_us))
		entry_queue(e, rank, due_us);
}

static void leave(struct entry *e, uint64_t due_us, uint64_t now_us)
{
	e->leaves = true;
	e->unconfirmed = e->awaited = false;
	entry_set_foreign(e, NULL, NULL);
	entry_queue(e, RANK_CHECK, due_us);
	want_write(e, RANK_CHANGE, due_us, now_us);
}

/* The caretaker follows, since the site's writer may have passed it on just before, or be gone. */
static void site_has_gone(const struct record_moment *m, struct entry *e)
{
	const struct storage *s = cluster_storage_by_place(m->c, e->place->name);

	e->is_named = false;
	if (e->leaves)
		return;
	if (!e->is_prefix && e->rank != RANK_NONE)
		leave(e, m->now_us, m->now_us);
	else if (!e->is_prefix && (!s || storage_shares_records(s)) &&
		 storage_caretaker(m->c, s) == m->self)
		leave(e, m->now_us + SETTLE_US, m->now_us);
	else
		entry_free(e);
}

/* ---- one VM */

static uint64_t hash_text(uint64_t h, const char *text)
{
	return text ? record_hash_bytes(h, text, strlen(text) + 1) : record_mix(h, 0);
}

/* Only compared within this process. */
static uint64_t hash_message(uint64_t h, const ProtobufCMessage *message)
{
	ProtobufCBinaryData packed = message_pack(message);

	h = record_hash_bytes(h, packed.data, packed.len);
	free(packed.data);
	return h;
}

/* What its record takes from outside the VM. */
static uint64_t surroundings_of_vm(const struct record_moment *m, const struct vm *vm)
{
	_cleanup_message_ Hv__VmTies *ties = vm_ties_of(m->c, vm);
	uint64_t h = hash_message(hash_text(0, m->cluster_name), &ties->base);

	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(m->c, vm->storage[i]);

		h = record_mix(h, s ? s->hash : 0);
	}
	return h;
}

static uint64_t layout_of(const Hv__VmRecord *r, const struct vm *vm, const struct kept_list *kept)
{
	uint64_t h = record_mix(record_mix(r->role, r->unfinished), vm->snapshots.half_reverted);

	for (size_t i = 0; i < kept->count; i++)
		if (kept->at[i].kind == KEPT_DISK || kept->at[i].kind == KEPT_BASE)
			h = hash_text(h, kept->at[i].name);
	return hash_text(h, r->vm->disk_host);
}

struct news {
	bool changed, moved; /* the record; the disks that it names */
	enum rank rank;
	uint64_t due_us;
};

static struct news take_news(const struct record_keeper *k, const struct record_moment *m,
			     const struct vm *vm, struct watched_vm *w)
{
	_cleanup_message_ Hv__VmRecord *r = vm_record_of(m->c, vm);
	uint64_t stamp = hash_message(hash_text(0, m->cluster_name), &r->base);
	uint64_t layout = layout_of(r, vm, kept_cache_of(m->kept, vm));
	/* What a new clusterd finds has changed at no known time. */
	uint64_t at_us = w->hash || k->knows_all || vm->task ? m->now_us : 0;
	hv_node_id holder = *r->vm->disk_host ? fitness_disk_host(vm) : 0;
	const struct news n = {stamp != w->stamp, layout != w->layout,
			       at_us && w->hash != vm->hash ? RANK_CHANGE : RANK_BULK,
			       m->now_us + (r->unfinished ? SETTLE_US : 0)};

	w->changed_us = n.changed ? at_us : w->changed_us;
	w->layout_us = n.moved ? at_us : w->layout_us;
	w->holder_us = w->holder && holder != w->holder ? at_us : w->holder_us;
	w->stamp = stamp;
	w->layout = layout;
	w->holder = holder;
	return n;
}

static bool is_within(uint64_t at_us, uint64_t span_us, uint64_t now_us)
{
	return at_us && now_us < at_us + span_us;
}

/* A failover must not have to read the records of all its VMs. */
static void take_over(struct record_keeper *k, const struct record_moment *m, struct entry *e,
		      const struct record_site *site)
{
	const struct watched_vm *w = e->vm;
	bool shared = storage_shares_records(site->storage);

	e->renewed = e->sent;
	e->unconfirmed =
	    !site->is_prefix && (!shared || is_within(w->layout_us, FRESH_US, m->now_us));
	/* A storage that fails on all hosts passes from one to the other, and back. */
	if (is_within(e->passed_us, DOUBT_US, m->now_us))
		e->behind_us = e->passed_us;
	e->passed_us = 0;
	if (!shared || e->behind_us || is_within(w->changed_us, FRESH_US, m->now_us))
		entry_queue(e, RANK_BULK, m->now_us);
	else if (is_within(w->changed_us, DOUBT_US, m->now_us))
		entry_queue(e, RANK_CHECK, m->now_us + FRESH_US);
	else
		entry_queue(e, RANK_CHECK, next_check_us(k, m->now_us));
}

static void follow_site(struct record_keeper *k, const struct record_moment *m,
			struct watched_vm *w, const struct record_site *site, struct news n)
{
	struct entry *e = entry_find(w, site->name);

	if (e && strcmp(e->place->name, site->storage->place) != 0)
		entry_free(steal_ptr(e));
	if (!e) {
		e = entry_new(w, place_get(k, site->storage->place, m->now_us), site->name);
		e->is_prefix = site->is_prefix;
		n.changed = true;
	}
	e->is_named = true;
	if (!site->is_ours) {
		e->passed_us = e->behind_us && !e->leaves ? m->now_us : e->passed_us;
		if (storage_kind_has(site->storage->kind, CAN_SHARE) || !w->holder)
			entry_queue(e, RANK_NONE, 0);
		else if (e->rank != RANK_NONE && !e->leaves)
			leave(e, m->now_us + SETTLE_US, m->now_us);
		e->leaves &= e->rank != RANK_NONE;
		return;
	}
	n.changed |= e->leaves;
	n.moved |= e->leaves;
	e->leaves = false;
	if (e->rank == RANK_NONE)
		take_over(k, m, e, site);
	else
		e->unconfirmed |= n.moved && !site->is_prefix;
	if (n.changed && n.due_us > m->now_us && !e->behind_us)
		entry_queue(e, RANK_CHECK, n.due_us);
	if (n.changed)
		want_write(e, n.rank, n.due_us, m->now_us);
}

static void look_at_gone(struct record_keeper *k, const struct record_moment *m,
			 struct watched_vm *w)
{
	w->hash = w->stamp = w->layout = 0;
	for (size_t i = w->n_entries; i-- > 0;)
		site_has_gone(m, w->entries[i]);
	forget_if_gone(k, w);
}

/* Returns the work done. The cache has the VM. */
static size_t look_at(struct record_keeper *k, const struct record_moment *m, const struct vm *vm)
{
	struct watched_vm *w = watch(k, vm->uuid);
	_cleanup_record_sites_ struct record_sites sites = {0};
	uint64_t surroundings;
	struct news n = {.rank = RANK_BULK, .due_us = m->now_us};
	bool differs;

	/* Its files are being deleted. If that fails, the records are written again. */
	if (vm->task && strcmp(vm->task->kind, "delete") == 0) {
		w->hash = vm->hash;
		w->stamp = 0;
		return 1;
	}
	surroundings = surroundings_of_vm(m, vm);
	differs = w->hash != vm->hash || w->surroundings != surroundings;
	if (differs)
		n = take_news(k, m, vm, w);
	w->hash = vm->hash;
	w->surroundings = surroundings;
	for (size_t i = 0; differs && vm_claims_record(vm) && i < w->n_entries; i++)
		n.changed |= w->entries[i]->foreign || (vm->restored && w->entries[i]->sent);
	sites = record_sites_of(m->c, vm, kept_cache_of(m->kept, vm), m->self);
	for (size_t i = w->n_entries; i-- > 0;)
		if (!record_site_find(&sites, w->entries[i]->site))
			site_has_gone(m, w->entries[i]);
	for (size_t i = 0; i < sites.count; i++)
		follow_site(k, m, w, &sites.at[i], n);
	return differs ? WORK_OF_RECORD : 1;
}

static size_t look_at_uuid(struct record_keeper *k, const struct record_moment *m, const char *uuid)
{
	const struct vm *vm = cluster_vm(m->c, uuid);
	struct watched_vm *w = set_find(&k->vms, uuid);

	if (vm)
		return look_at(k, m, vm);
	if (w)
		look_at_gone(k, m, w);
	return 1;
}

/* This host was away when the VM left the site, or the cluster. */
void keeper_review(struct record_keeper *k, const struct record_moment *m, struct place *p,
		   const char *uuid, const char *site)
{
	const struct storage *s = cluster_storage_by_place(m->c, p->name);
	const struct vm *vm = cluster_vm(m->c, uuid);
	struct watched_vm *w = watch(k, uuid);
	struct entry *e = entry_find(w, site);

	if (vm && w->hash != vm->hash)
		return;
	if (!e)
		leave(entry_new(w, p, site), m->now_us, m->now_us);
	else if (e->rank == RANK_NONE && w->holder && s && !storage_kind_has(s->kind, CAN_SHARE))
		leave(e, m->now_us, m->now_us);
}

/* ---- all VMs */

/* A record names its VM's groups, but has none of their rules. */
static uint64_t hash_selectors(uint64_t h, const struct firewall *f)
{
	for (size_t i = 0; i < f->uses.count; i++) {
		const struct firewall_use *use = f->uses.items[i];

		if (use->how == FIREWALL_SELECTS)
			h = hash_text(hash_text(h, use->key), use->group->name);
	}
	return h;
}

/* Changes with whatever a VM's record or its writer may depend on. */
static uint64_t surroundings_of_all(const struct record_moment *m)
{
	const struct cluster *c = m->c;
	uint64_t h = hash_selectors(hash_text(0, m->cluster_name), cluster_firewall(c));

	for (size_t i = 0; i < cluster_rule_count(c); i++)
		h = record_mix(h, cluster_rule_at(c, i)->hash);
	for (size_t i = 0; i < cluster_storage_count(c); i++)
		h = record_mix(h, cluster_storage_at(c, i)->hash);
	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		h = hash_text(hash_text(hash_text(h, job->name), job->tags), job->excluded_tags);
		h = record_mix(h, job->all);
	}
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		h = record_mix(hash_text(h, n->name), node_reachable(n));
		for (size_t f = 0; f < n->n_bad_storage; f++)
			h = hash_text(h, n->bad_storage[f].path);
	}
	return h;
}

/* Also a storage without VMs is surveyed. */
static void begin_pass(struct record_keeper *k, const struct record_moment *m)
{
	for (size_t i = 0; i < cluster_storage_count(m->c); i++)
		if (storage_takes_records(cluster_storage_at(m->c, i)))
			place_get(k, cluster_storage_at(m->c, i)->place, m->now_us);
	k->passes = k->passes ? 2 : 1;
}

/* Of the VMs that exist or are watched, the UUID that follows the passed one; NULL: none does. */
static const char *next_uuid(const struct record_keeper *k, const struct cluster *c)
{
	const struct vm *const *vms = (const struct vm *const *)c->by_uuid.items;
	const size_t at = LOWER_BOUND(i, c->by_uuid.count, strcmp(vms[i]->uuid, k->passed) <= 0);
	const size_t seen = LOWER_BOUND(i, k->vms.count, by_uuid(k->vms.items[i], k->passed) <= 0);
	const char *watched = seen < k->vms.count ? k->vms.items[seen] : NULL;

	return at < c->by_uuid.count && (!watched || strcmp(vms[at]->uuid, watched) < 0)
		   ? vms[at]->uuid
		   : watched;
}

static void go_on_with_pass(struct record_keeper *k, const struct record_moment *m)
{
	for (size_t work = 0; work < WORK_A_TURN;) {
		const char *uuid = next_uuid(k, m->c);

		if (!uuid) {
			*k->passed = '\0';
			k->passes--;
			k->knows_all = true;
			return;
		}
		memcpy(k->passed, uuid, sizeof(k->passed));
		work += look_at_uuid(k, m, k->passed);
	}
}

static void look_at_news(struct record_keeper *k, const struct record_moment *m)
{
	uint64_t surroundings = surroundings_of_all(m);
	size_t count = 0;
	bool follows = k->index && vm_news_since(m->c, k->news, &count);

	for (size_t age = 0; follows && age < count; age++) {
		const struct vm *vm = cluster_vm(m->c, vm_news_at(m->c, age));
		const struct watched_vm *w = set_find(&k->vms, vm_news_at(m->c, age));

		if (!vm || !w || w->hash != vm->hash)
			look_at_uuid(k, m, vm_news_at(m->c, age));
	}
	if (!follows || surroundings != k->surroundings)
		begin_pass(k, m);
	k->index = cluster_index(m->c);
	k->news = vm_news_stamp(m->c);
	k->surroundings = surroundings;
	k->look_us = 0;
}

/* Behind a barrier the state may yet be discarded. */
uint64_t record_keeper_reconcile(struct record_keeper *k, const struct record_moment *m)
{
	if (!cluster_has_id(m->c) || cluster_barrier(m->c))
		return 0;
	if (!k->look_us && k->index != cluster_index(m->c))
		k->look_us = m->now_us + GATHER_US;
	if (kept_cache_fill(m->kept, m->c)) {
		if (k->look_us && m->now_us >= k->look_us)
			look_at_news(k, m);
		if (k->passes)
			go_on_with_pass(k, m);
	}
	if (k->serve_us && m->now_us >= k->serve_us)
		k->serve_us = places_serve(k, m);
	return k->passes ? m->now_us + 1 : deadline_sooner(k->look_us, k->serve_us);
}

/* ---- jobs that wait */

/* On shared storage neither a failover nor a live migration changes the disks. */
static bool waits_for(const struct record_moment *m, const struct operation *op,
		      const struct vm *vm, const struct entry *e)
{
	const struct storage *s = cluster_storage_by_place(m->c, e->place->name);

	if (e->rank == RANK_NONE || !e->unconfirmed || !s || !place_answers(e->place, m->now_us) ||
	    !storage_standing_usable(storage_standing(s, cluster_node(m->c, m->self))))
		return false;
	return !storage_shares_records(s) || op->kind == OP_TASK_STEP ||
	       (op->kind == OP_VM_START && !vm->recover_from);
}

static bool may_use_new_disks(const struct operation *op, const struct vm *vm)
{
	if (op->kind == OP_TASK_STEP)
		return vm->task && !vm->task->provisional && !(op->flags & OP_F_READ_ONLY) &&
		       strcmp(vm->task->kind, "delete") != 0;
	return op->kind == OP_VM_START || op->kind == OP_VM_RESUME;
}

uint64_t record_keeper_holds(struct record_keeper *k, const struct record_moment *m,
			     const struct operation *op)
{
	const struct vm *vm = op->vm ? cluster_vm(m->c, op->vm) : NULL;
	struct watched_vm *w;
	bool is_new, waits = false;

	if (!vm || !cluster_has_id(m->c) || op->cancel ||
	    (op->kind != OP_DROP_COPY && !may_use_new_disks(op, vm)) ||
	    (vm->recover_from && !vm->task && !fitness_may_have_local_disk(m->c, vm)))
		return 0;
	w = watch(k, vm->uuid);
	is_new = w->waiting_op != op->id;
	if (is_new) {
		kept_cache_read(m->kept, m->c, vm);
		look_at(k, m, vm);
		w->waiting_op = op->id;
		w->waits_until_us = m->now_us + RECORD_WAIT_US;
	}
	if (op->kind == OP_DROP_COPY)
		return is_within(w->holder_us, CARRY_US, m->now_us) ? w->holder_us + CARRY_US : 0;
	for (size_t i = 0; i < w->n_entries; i++) {
		struct entry *e = w->entries[i];

		if (is_new && (e->awaited = waits_for(m, op, vm, e)))
			want_write(e, RANK_CHANGE, 1, m->now_us);
		waits |= e->awaited;
	}
	return waits && m->now_us < w->waits_until_us ? w->waits_until_us : 0;
}

uint32_t record_keeper_pending(const struct record_keeper *k, const struct record_moment *m)
{
	const uint64_t now_us = m->now_us;
	uint32_t count;

	if (!cluster_has_id(m->c) || cluster_barrier(m->c))
		return 0;
	count = k->passes || k->news != vm_news_stamp(m->c) ||
		k->surroundings != surroundings_of_all(m);
	for (size_t i = 0; i < k->places.count; i++) {
		const struct place *p = k->places.items[i];

		for (enum rank rank = 0; rank < RANK_CHECK && place_answers(p, now_us); rank++)
			for (size_t n = 0; n < p->queues[rank].count; n++)
				count +=
				    !((const struct entry *)p->queues[rank].items[n])->failures;
	}
	return count;
}
