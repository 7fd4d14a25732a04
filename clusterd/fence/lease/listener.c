/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/lease/listener.h"

#include "proto/message.h"
#include "resource/controller/fence/apart.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

#include <stdio.h>

#define NAMED 4 /* dead guests */
#define PAUSED " (paused)"
#define HUNG " (its storage hangs)"

struct census {
	size_t living, dead;
	char names[NAMED * (HV_NAME_MAX + sizeof(", " HUNG)) + 1];
};

/*
 * A guest that the cluster has paused, or has left paused, has its memory to lose. A guest whose
 * name may not have fitted into the probe is taken to live.
 */
static bool lives(const struct lease_guests *g, const struct vm *vm)
{
	if (lease_guests_have_paused(g, vm->name))
		return vm->want_paused || (vm->state == VM_PAUSED && !vm->arriving);
	return lease_guests_have(g, vm->name) || g->living > g->count;
}

/* The guests that the VM's host names; NULL: it was not asked, or the VM is not to run there. */
static const struct lease_guests *guests_beside(const struct cluster *c,
						const struct lease_report *r, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->node);

	if (!n || (vm->state != VM_RUNNING && vm->state != VM_PAUSED))
		return NULL;
	for (size_t i = 0; i < HV_MAX_NODES; i++)
		if (r->hosts[i].id == n->id)
			return r->hosts[i].guests_known ? &r->hosts[i].guests : NULL;
	return NULL;
}

bool listener_misses(const struct cluster *c, const struct lease_report *r, const struct vm *vm)
{
	const struct lease_guests *g = guests_beside(c, r, vm);

	return g && !lives(g, vm);
}

bool listener_finds_hanging(const struct cluster *c, const struct lease_report *r,
			    const struct vm *vm)
{
	const struct lease_guests *g = guests_beside(c, r, vm);

	return g && lease_guest_disks(g, vm->name) != LEASE_NONE_HANG;
}

static bool is_hung(const struct cluster *c, const struct node *n, const struct lease_guests *g,
		    const struct vm *vm, struct listener_sight own)
{
	if (!gate_open(c, GATE_HUNG_HOST) || lease_guest_disks(g, vm->name) != LEASE_ALL_HANG)
		return false;
	if (cluster_barrier(c))
		return own.reaches(own.user, vm);
	return c->now_us >= n->storage_grace_us && storage_is_reached(c, vm);
}

static struct census census_of(const struct cluster *c, const struct node *n,
			       const struct lease_guests *g, struct listener_sight own)
{
	struct census all = {0};

	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];
		bool hung = is_hung(c, n, g, vm, own);
		const char *how = lease_guests_have_paused(g, vm->name) ? PAUSED : hung ? HUNG : "";
		size_t len = strlen(all.names);

		if (lives(g, vm) && !hung)
			all.living++;
		else if (vm->intent == INTENT_STARTED && all.dead++ < NAMED)
			snprintf(all.names + len, sizeof(all.names) - len, "%s%s%s",
				 len ? ", " : "", vm->name, how);
	}
	return all;
}

static const char *link_text(const struct lease_heard *h, bool on_link)
{
	if (!on_link)
		return "; corosync's links do not reach it";
	return h->bad_link ? "; its link loses packets" : "";
}

static char *census_text(const struct census *all, const char *link)
{
	_cleanup_free_ char *more =
	    all->dead > NAMED ? hv_xasprintf(" and %zu more", all->dead - NAMED) : hv_xstrdup("");

	return hv_xasprintf("%zu of its VMs %s on, unprotected%s%s%s%s", all->living,
			    all->living == 1 ? "runs" : "run", all->dead ? "; not running: " : "",
			    all->names, more, link);
}

/* HEARING_NONE: the host has yet to answer. */
static Hv__Hearing judge(const struct cluster *c, const struct node *n, const struct lease_heard *h,
			 struct listener_sight own, bool on_link, char **ret_text)
{
	struct census all;

	if (!h->guests_known)
		return HV__HEARING__HEARING_NONE;
	all = census_of(c, n, &h->guests, own);
	*ret_text = census_text(&all, link_text(h, on_link));
	if (on_link)
		return all.living ? HV__HEARING__HEARING_WORKS : HV__HEARING__HEARING_IDLE;
	return h->uplink_lost ? HV__HEARING__HEARING_NO_UPLINK : HV__HEARING__HEARING_OTHER_NETWORK;
}

static bool is_known(const struct node *n, Hv__Hearing hearing, const char *text)
{
	return hearing == n->apart.hearing &&
	       (!text || !node_is_spared(n) ||
		(n->reason.text && strcmp(n->reason.text, text) == 0));
}

Hv__NodeHeard *listener_news(const struct cluster *c, const struct lease_orders *o,
			     const struct lease_report *r, struct listener_sight own,
			     uint64_t now_us)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);
		Hv__Hearing hearing = HV__HEARING__HEARING_SILENT;
		_cleanup_free_ char *text = NULL;
		const struct lease_heard *h;
		Hv__NodeHeard *news;

		if (!n->apart.leased || apart_listener(c, n) != o->self)
			continue;
		h = lease_heard(r, o, n->id, now_us);
		/* Without the disk witness, the peer's grant is this host's only lease. */
		if (apart_is_to_be_given_up(c, n) && !(h && o->witness_missed))
			hearing = HV__HEARING__HEARING_GIVE_UP;
		else if (h)
			hearing =
			    judge(c, n, h, own, h->link_us + o->heard_us > h->echoed_us, &text);
		if (!hearing || is_known(n, hearing, text))
			continue;
		news = MESSAGE_NEW(node_heard);
		news->node = n->id;
		news->away_index = n->away_index;
		news->hearing = hearing;
		message_set(&news->text, text ? text : "");
		return news;
	}
	return NULL;
}
