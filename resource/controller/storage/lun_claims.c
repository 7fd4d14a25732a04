/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/storage/lun_claims.h"

#include "base/text.h"
#include "resource/controller/answer.h"
#include "resource/controller/storage/lun_blocker.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"
#include "resource/state/lun.h"
#include "resource/state/overlay_list.h"
#include "resource/state/state_fields.h"

#define VERB(name) HV__LUN_REQUEST__VERB__##name
#define RESULT(name) HV__LUN_ANSWER__RESULT__##name
#define MODE(name) HV__LUN_MODE__LUN_##name

/* ---- the lock */

static void leave_queue(struct lun_host *host)
{
	host->queued_index = 0;
	host->for_growth = false;
}

static void give_lock(struct cluster *c, struct lun *l, struct lun_host *host, uint64_t now_us)
{
	leave_queue(host);
	lun_set_holder(c, l, host->node, now_us);
}

/* Higher goes first; 0: not now. A host without paths would hang with the lock. */
static unsigned urgency(const struct cluster *c, const struct lun *l, const struct lun_host *host)
{
	const struct node *n = cluster_node(c, host->node);

	if (!host->queued_index || n->state != NODE_ONLINE)
		return 0;
	if (storage_fault_at(n, cluster_storage_by_name(c, l->storage)->place))
		return 1;
	return host->for_growth ? 3 : 2;
}

static void pass_lock(struct cluster *c, struct lun *l, uint64_t now_us)
{
	struct lun_host *next = NULL;
	unsigned most = 0;

	for (size_t i = 0; !l->holder && i < l->n_hosts; i++) {
		struct lun_host *host = &l->hosts[i];
		unsigned own = urgency(c, l, host);

		if (own > most ||
		    (next && own == most && host->queued_index < next->queued_index)) {
			next = host;
			most = own;
		}
	}
	if (next)
		give_lock(c, l, next, now_us);
}

static void settle_at(struct cluster *c, uint64_t now_us)
{
	for (size_t i = 0; i < c->n_luns; i++) {
		pass_lock(c, &c->luns[i], now_us);
		lun_blocker_clock(c, &c->luns[i], now_us);
	}
}

void luns_settle(struct cluster *c)
{
	settle_at(c, c->now_us);
}

static Hv__LunAnswer__Result lock(struct cluster *c, struct lun *l, struct lun_host *host,
				  bool for_growth, uint64_t now_us)
{
	pass_lock(c, l, now_us); /* this request may have shown a new boot of the holder */
	if (!l->holder)
		give_lock(c, l, host, now_us);
	if (l->holder == host->node)
		return RESULT(GRANTED);
	if (!host->queued_index)
		host->queued_index = c->index;
	host->for_growth |= for_growth;
	return RESULT(QUEUED);
}

static void unlock(struct cluster *c, struct lun *l, struct lun_host *host, uint64_t serial)
{
	leave_queue(host);
	if (l->holder != host->node)
		return;
	if (serial > l->serial)
		l->serial = serial;
	lun_set_holder(c, l, 0, 0);
}

/* ---- holds */

/* The host from which the VM migrates to `n`; 0: none. After the handover `n` only repeats holds. */
static hv_node_id source_of(const struct cluster *c, const struct node *n, const char *uuid)
{
	const struct vm *vm = *uuid ? cluster_vm(c, uuid) : NULL;

	return vm && vm->state == VM_MIGRATING && vm->target == n->id ? vm->node : 0;
}

static bool conflicts(const struct cluster *c, const struct lun_volume *v, const struct node *n,
		      const Hv__LunRequest *req)
{
	hv_node_id source = source_of(c, n, req->arriving_vm);

	for (size_t i = 0; i < v->n_holds; i++)
		if (v->holds[i].node != n->id && v->holds[i].node != source &&
		    (v->holds[i].writes || req->mode == MODE(WRITE)))
			return true;
	return false;
}

static void set_mode(const struct cluster *c, struct lun *l, struct lun_volume *v, struct node *n,
		     Hv__LunMode mode)
{
	const bool writes = mode == MODE(WRITE);

	if (writes != (lun_mode(v, n->id) == MODE(WRITE)) && gate_open(c, GATE_LUN_SHRINK)) {
		v->write_holds += writes;
		v->is_cut_off = false;
	}
	lun_set_mode(l, v, n, mode);
}

/* A writer would use room that the other holder's device lacks. */
static bool may_raise(const struct cluster *c, const struct lun_volume *v,
		      const Hv__LunRequest *req)
{
	if (!gate_open(c, GATE_LUN_SHRINK))
		return v->n_holds == 1;
	for (size_t i = 0; v->n_holds > 1 && i < v->n_holds; i++)
		if (v->holds[i].writes)
			return false;
	return !req->may_be_old;
}

static Hv__LunAnswer__Result hold(const struct cluster *c, struct lun *l, struct node *n,
				  const Hv__LunRequest *req)
{
	struct lun_volume *v = lun_volume(l, req->volume);
	Hv__LunMode had = lun_mode(v, n->id);

	if (req->mode == MODE(NONE)) {
		if (v)
			set_mode(c, l, v, n, req->mode);
		return RESULT(GRANTED);
	}
	v = lun_volume_make(l, req->volume);
	if (!v)
		return RESULT(TOO_MANY);
	if (req->mode > had && conflicts(c, v, n, req))
		return RESULT(HELD);
	if (req->mode > had && req->bytes < v->bytes)
		return RESULT(SHORT);
	set_mode(c, l, v, n, req->mode);
	if (req->bytes > v->bytes && may_raise(c, v, req))
		v->bytes = req->bytes;
	return RESULT(GRANTED);
}

static Hv__LunAnswer__Result shrink(const struct cluster *c, struct lun *l, const struct node *n,
				    const Hv__LunRequest *req)
{
	struct lun_volume *v = lun_volume(l, req->volume);

	if (!gate_open(c, GATE_LUN_SHRINK) || lun_mode(v, n->id) != MODE(WRITE))
		return RESULT(HELD);
	if (v->n_holds > 1) /* a migration's target has come */
		return RESULT(HELD);
	if (req->bytes < v->bytes)
		v->bytes = req->bytes;
	return RESULT(GRANTED);
}

static void keep_at_most(struct lun *l, struct node *n, Hv__LunHold *const *holds, size_t count)
{
	_cleanup_free_ Hv__LunMode *kept = hv_xcalloc(l->n_volumes + 1, sizeof(*kept));

	for (size_t i = 0; i < count; i++) {
		const struct lun_volume *v = lun_volume(l, holds[i]->volume);

		if (v && holds[i]->mode > kept[v - l->volumes])
			kept[v - l->volumes] = holds[i]->mode;
	}
	for (size_t i = 0; i < l->n_volumes; i++)
		if (kept[i] < lun_mode(&l->volumes[i], n->id))
			lun_set_mode(l, &l->volumes[i], n, kept[i]);
}

static Hv__LunAnswer__Result forget(struct lun *l, uint64_t number)
{
	struct lun_volume *v = lun_volume(l, number);

	if (v && v->n_holds)
		return RESULT(HELD);
	if (v)
		record_list_remove(l->volumes, &l->n_volumes, &record_lun_volume, v);
	return RESULT(GRANTED);
}

static Hv__LunAnswer__Result reset(struct lun *l, const struct node *n, uint64_t serial)
{
	if (l->holder != n->id)
		return RESULT(HELD);
	for (size_t i = 0; i < l->n_volumes; i++)
		if (l->volumes[i].n_holds)
			return RESULT(HELD);
	while (l->n_volumes)
		record_clear(&record_lun_volume, &l->volumes[--l->n_volumes]);
	l->serial = serial;
	return RESULT(GRANTED);
}

/*
 * The LUN now counts as it is, and may have overlays again that were merged since. A VM that waits for
 * it starts without anybody's command, and so without the check of `vm start`. True: there is one.
 */
static bool doubt_waiting_vms(struct cluster *c, const struct lun *l)
{
	const struct storage *s = cluster_storage_by_name(c, l->storage);
	bool any = false;

	for (size_t i = 0; gate_open(c, GATE_NEWEST_CHAIN) && i < cluster_vm_count(c); i++) {
		struct vm *vm = (struct vm *)cluster_vm_at(c, i);

		if (vm->node || vm->intent != INTENT_STARTED || !vm_uses_storage(c, vm, s))
			continue;
		overlay_doubt(c, vm);
		any = true;
	}
	return any;
}

/* ---- the end of a boot */

void luns_keep_still(struct cluster *c)
{
	if (!c->n_luns)
		return;
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_is_member(c->nodes[i]))
			luns_node_off(c, c->nodes[i]);
	digest_update(c);
}

void luns_node_boot(struct cluster *c, struct node *n, const char *boot_id)
{
	for (size_t i = 0; *boot_id && i < c->n_luns; i++) {
		struct lun_host *host = lun_host(&c->luns[i], n->id);

		if (!host || strcmp(host->boot_id, boot_id) == 0)
			continue;
		lun_free_claims(c, &c->luns[i], n);
		text_set(&host->boot_id, boot_id);
		host->number = 0;
	}
}

/* ---- a request */

static struct lun_host *host_make(struct lun *l, hv_node_id node, const char *boot_id)
{
	struct lun_host *host = lun_host(l, node);

	if (host)
		return host;
	host = record_list_insert(&l->hosts, &l->n_hosts, sizeof(*host), l->n_hosts);
	host->node = node;
	host->boot_id = hv_xstrdup(boot_id);
	return host;
}

static Hv__LunAnswer__Result carry_out(struct cluster *c, struct lun *l, struct node *n,
				       const Hv__LunAsked *asked, uint64_t now_us)
{
	struct lun_host *host = host_make(l, n->id, asked->boot_id);
	const Hv__LunRequest *req = asked->lun;

	if (req->number < host->number)
		return RESULT(OVERTAKEN);
	host->number = req->number;
	lun_touch(l);
	switch (req->verb) {
	case VERB(SYNC):
		keep_at_most(l, n, req->holds, req->n_holds);
		if (!req->keeps_lock)
			unlock(c, l, host, req->serial);
		break;
	case VERB(LOCK):
		return lock(c, l, host, req->for_growth, now_us);
	case VERB(UNLOCK):
		unlock(c, l, host, req->serial);
		break;
	case VERB(HOLD):
		return hold(c, l, n, req);
	case VERB(FORGET):
		return forget(l, req->volume);
	case VERB(RESET):
		return reset(l, n, req->serial);
	case VERB(SHRINK):
		return shrink(c, l, n, req);
	case VERB(LOOK):
	case _HV__LUN_REQUEST__VERB_IS_INT_SIZE:
		break;
	}
	return RESULT(GRANTED);
}

static struct answer admit(const struct cluster *c, const struct lun *l, const struct node *n,
			   const Hv__LunRequest *req)
{
	bool claims =
	    req->verb == VERB(LOCK) || (req->verb == VERB(HOLD) && req->mode != MODE(NONE));

	if (!l)
		return answer_no(HV_NOT_FOUND, "hvcluster storage list",
				 "there is no storage " SUBJECT " on a shared LUN", req->storage);
	if (cluster_barrier(c))
		return answer_no(HV_NO_QUORUM, "hvcluster status",
				 "lost hosts are not yet proven off");
	/* An entry may be committed after the proof that its host is off. */
	if (!n || (claims && n->state == NODE_OFFLINE))
		return answer_no(HV_NO_QUORUM, "hvcluster status",
				 "the cluster takes this host to be off");
	return answer_ok(0);
}

/* A fence, a drain, a shutdown or a removal may wait for the node's claims. */
static bool is_watched(const struct cluster *c, const struct node *n)
{
	return !node_is_member(n) || n->leaving != NODE_STAYS || n->admin == NODE_MAINTENANCE ||
	       (n->admin == NODE_DRAINING && gate_open(c, GATE_DRAIN_CLAIMS));
}

bool lun_asked(struct cluster *c, const Hv__Event *ev)
{
	const Hv__LunAsked *asked = ev->lun_asked;
	uint64_t now_us = ev->at_us > c->now_us ? ev->at_us : c->now_us;
	struct lun *l = cluster_lun(c, asked->lun->storage);
	struct node *n = node_get(c, ev->proposer);
	struct answer a = admit(c, l, n, asked->lun);
	Hv__LunAnswer__Result result;
	bool had_claims, doubts;

	action_reply(c->out, ev, a.rc, a.text, a.hint, 0);
	wording_drop(&a.wording);
	if (a.rc != HV_OK)
		return false;
	had_claims = node_has_claims(n);
	luns_node_boot(c, n, asked->boot_id);
	result = carry_out(c, l, n, asked, now_us);
	c->out->items[c->out->count - 1].lun_result = result;
	doubts =
	    asked->lun->verb == VERB(RESET) && result == RESULT(GRANTED) && doubt_waiting_vms(c, l);
	settle_at(c, now_us);
	return doubts || lun_blocker_has_yielded(c) ||
	       (is_watched(c, n) && had_claims != node_has_claims(n));
}
