/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/lun.h"

#include "proto/message.h"
#include "resource/state/cluster_id.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

/* ---- finding */

size_t cluster_lun_count(const struct cluster *c)
{
	return c->n_luns;
}

const struct lun *cluster_lun_at(const struct cluster *c, size_t i)
{
	hv_assert(i < c->n_luns);
	return &c->luns[i];
}

struct lun *cluster_lun(const struct cluster *c, const char *storage)
{
	for (size_t i = 0; i < c->n_luns; i++)
		if (strcmp(c->luns[i].storage, storage) == 0)
			return &c->luns[i];
	return NULL;
}

struct lun_host *lun_host(const struct lun *l, hv_node_id node)
{
	for (size_t i = 0; i < l->n_hosts; i++)
		if (l->hosts[i].node == node)
			return &l->hosts[i];
	return NULL;
}

static size_t lower_bound(const struct lun *l, uint64_t number)
{
	size_t low = 0, high = l->n_volumes;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (l->volumes[middle].number < number)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct lun_volume *lun_volume(const struct lun *l, uint64_t number)
{
	size_t at = lower_bound(l, number);

	return at < l->n_volumes && l->volumes[at].number == number ? &l->volumes[at] : NULL;
}

static struct lun_hold *hold_of(const struct lun_volume *v, hv_node_id node)
{
	for (size_t i = 0; v && i < v->n_holds; i++)
		if (v->holds[i].node == node)
			return &v->holds[i];
	return NULL;
}

Hv__LunMode lun_mode(const struct lun_volume *v, hv_node_id node)
{
	const struct lun_hold *hold = hold_of(v, node);

	if (!hold)
		return HV__LUN_MODE__LUN_NONE;
	return hold->writes ? HV__LUN_MODE__LUN_WRITE : HV__LUN_MODE__LUN_READ;
}

uint32_t lun_count_holds(const struct lun *l, hv_node_id node)
{
	uint32_t count = 0;

	for (size_t i = 0; i < l->n_volumes; i++)
		count += hold_of(&l->volumes[i], node) != NULL;
	return count;
}

static uint64_t holds_mark(const struct lun *l)
{
	uint64_t mark = 0;

	for (const struct lun_volume *v = l->volumes; v < l->volumes + l->n_volumes; v++) {
		mark = record_mix(mark, v->write_holds);
		for (size_t i = 0; i < v->n_holds; i++)
			mark = record_mix(record_mix(mark, v->holds[i].node), v->holds[i].writes);
	}
	return mark;
}

Hv__LunAnswer *lun_describe(const struct cluster *c, const struct lun *l, hv_node_id node,
			    const char *boot_id, uint64_t volume)
{
	const struct lun_volume *v = lun_volume(l, volume);
	const struct lun_host *host = lun_host(l, node);
	Hv__LunAnswer *a = MESSAGE_NEW(lun_answer);

	a->cluster = cluster_id_text(c);
	a->full_size = cluster_storage_by_name(c, l->storage)->full_size;
	a->unmaps = cluster_storage_by_name(c, l->storage)->unmaps;
	a->serial = l->serial;
	a->has_lock = host && l->holder == node && strcmp(host->boot_id, boot_id) == 0;
	if (l->holder)
		message_set(&a->lock_holder, node_name(c, l->holder));
	a->may_shrink = gate_open(c, GATE_LUN_SHRINK);
	a->holds_mark = volume ? 0 : holds_mark(l);
	a->own = lun_mode(v, node);
	if (v) {
		a->bytes = v->bytes;
		a->write_holds = v->write_holds;
		a->is_cut_off = v->is_cut_off;
	}
	for (size_t i = 0; v && i < v->n_holds; i++) {
		hv_node_id other = v->holds[i].node;

		if (other == node || lun_mode(v, other) <= a->others)
			continue;
		a->others = lun_mode(v, other);
		message_set(&a->other_host, node_name(c, other));
	}
	return a;
}

/* ---- changing */

void lun_set_holder(struct cluster *c, struct lun *l, hv_node_id node, uint64_t now_us)
{
	if (l->holder)
		node_get(c, l->holder)->lun_locks--;
	if (node)
		node_get(c, node)->lun_locks++;
	l->holder = node;
	l->locked_us = node ? now_us : 0;
	l->blocked_us = 0;
	l->holder_resets = false;
	lun_touch(l);
}

void lun_set_mode(struct lun *l, struct lun_volume *v, struct node *n, Hv__LunMode mode)
{
	struct lun_hold *hold = hold_of(v, n->id);

	lun_touch(l);
	if (mode == HV__LUN_MODE__LUN_NONE) {
		n->lun_holds -= hold != NULL;
		if (hold)
			record_list_remove(v->holds, &v->n_holds, &record_lun_hold, hold);
		return;
	}
	if (!hold) {
		hold = record_list_insert(&v->holds, &v->n_holds, sizeof(*hold), v->n_holds);
		n->lun_holds++;
	}
	*hold = (struct lun_hold){n->id, mode == HV__LUN_MODE__LUN_WRITE};
}

struct lun_volume *lun_volume_make(struct lun *l, uint64_t number)
{
	struct lun_volume *v = lun_volume(l, number);

	if (v || l->n_volumes == LUN_MAX_RECORDS)
		return v;
	v = record_list_insert(&l->volumes, &l->n_volumes, sizeof(*v), lower_bound(l, number));
	v->number = number;
	return v;
}

void lun_storage_added(struct cluster *c, const struct storage *s)
{
	struct lun *l;

	if (!storage_kind_has(s->kind, NEEDS_HOLDS) || cluster_lun(c, s->name))
		return;
	cluster_id_make(c);
	l = record_list_insert(&c->luns, &c->n_luns, sizeof(*l), c->n_luns);
	l->storage = hv_xstrdup(s->name);
}

void lun_storage_removed(struct cluster *c, const struct storage *s)
{
	struct lun *l = cluster_lun(c, s->name);

	if (l)
		record_list_remove(c->luns, &c->n_luns, &record_lun, l);
}

void lun_free_claims(struct cluster *c, struct lun *l, struct node *n)
{
	struct lun_host *host = lun_host(l, n->id);

	if (!host)
		return;
	host->queued_index = 0;
	host->for_growth = false;
	if (l->holder == n->id)
		lun_set_holder(c, l, 0, 0);
	for (struct lun_volume *v = l->volumes; v < l->volumes + l->n_volumes; v++) {
		v->is_cut_off |=
		    lun_mode(v, n->id) == HV__LUN_MODE__LUN_WRITE && gate_open(c, GATE_LUN_SHRINK);
		lun_set_mode(l, v, n, HV__LUN_MODE__LUN_NONE);
	}
	lun_touch(l);
}

void luns_node_off(struct cluster *c, struct node *n)
{
	for (size_t i = 0; i < c->n_luns; i++)
		lun_free_claims(c, &c->luns[i], n);
}

/* ---- paths */

static struct lun_paths *paths_of(const struct lun *l, hv_node_id node)
{
	for (size_t i = 0; i < l->n_paths; i++)
		if (l->paths[i].node == node)
			return &l->paths[i];
	return NULL;
}

uint32_t lun_path_count(const struct lun *l, hv_node_id node)
{
	const struct lun_paths *known = paths_of(l, node);

	return known ? known->count : 0;
}

bool lun_paths_are_news(const struct cluster *c, const struct lun *l, hv_node_id node,
			const Hv__StorageSight *seen)
{
	return l && gate_open(c, GATE_ARRAYS) && seen->paths_epoch == l->paths_epoch &&
	       seen->paths > lun_path_count(l, node);
}

void lun_paths_seen(struct cluster *c, struct lun *l, hv_node_id node, const Hv__StorageSight *seen)
{
	struct lun_paths *known;

	if (!lun_paths_are_news(c, l, node, seen))
		return;
	known = paths_of(l, node);
	if (!known)
		known = record_list_insert(&l->paths, &l->n_paths, sizeof(*known), l->n_paths);
	*known = (struct lun_paths){node, seen->paths};
	lun_touch(l);
}

void lun_recount_paths(const struct cluster *c, struct lun *l)
{
	while (l->n_paths)
		record_list_remove(l->paths, &l->n_paths, &record_lun_paths, l->paths);
	l->paths_epoch = c->index;
	lun_touch(l);
}

void luns_forget_node(struct cluster *c, hv_node_id node)
{
	for (size_t i = 0; i < c->n_luns; i++) {
		struct lun *l = &c->luns[i];
		struct lun_host *host = lun_host(l, node);
		struct lun_paths *paths = paths_of(l, node);

		if (paths)
			record_list_remove(l->paths, &l->n_paths, &record_lun_paths, paths);
		if (host)
			record_list_remove(l->hosts, &l->n_hosts, &record_lun_host, host);
		lun_touch(l);
	}
}

/* ---- counting and checking */

static void count_claims(const struct cluster *c, hv_node_id node, uint32_t *ret_locks,
			 uint32_t *ret_holds)
{
	*ret_locks = *ret_holds = 0;
	for (size_t i = 0; i < c->n_luns; i++) {
		*ret_locks += c->luns[i].holder == node;
		*ret_holds += lun_count_holds(&c->luns[i], node);
	}
}

void luns_count(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		count_claims(c, c->nodes[i]->id, &c->nodes[i]->lun_locks, &c->nodes[i]->lun_holds);
}

static const char *check_one(const struct cluster *c, const struct lun *l)
{
	const struct storage *s = cluster_storage_by_name(c, l->storage);

	if (!s || s->automatic || !s->source || cluster_lun(c, l->storage) != l)
		return "a LUN's lock has no storage";
	if (l->holder ? !lun_host(l, l->holder) : l->blocked_us != 0)
		return "a LUN's lock has an unknown holder";
	for (size_t i = 0; i < l->n_hosts; i++)
		if (!cluster_node(c, l->hosts[i].node) ||
		    lun_host(l, l->hosts[i].node) != &l->hosts[i])
			return "a LUN has an unknown host, or one twice";
	for (size_t i = 0; i < l->n_volumes; i++) {
		const struct lun_volume *v = &l->volumes[i];

		if (v->number <= (i ? v[-1].number : 0))
			return "a LUN's volumes are not in order";
		for (size_t k = 0; k < v->n_holds; k++)
			if (!lun_host(l, v->holds[k].node) ||
			    hold_of(v, v->holds[k].node) != &v->holds[k])
				return "a volume is held by an unknown host, or twice";
	}
	return NULL;
}

const char *luns_check(const struct cluster *c)
{
	const char *bad = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		uint32_t locks, holds;

		count_claims(c, n->id, &locks, &holds);
		if (locks != n->lun_locks || holds != n->lun_holds)
			return "a host's claims on LUNs are miscounted";
		if (n->state == NODE_OFFLINE && node_has_claims(n))
			return "an offline host has a claim on a LUN";
	}
	for (size_t i = 0; !bad && i < c->n_luns; i++)
		bad = check_one(c, &c->luns[i]);
	return bad;
}
