/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/storage/storage_shown.h"

#include "base/text.h"
#include "resource/controller/fence/nfs_client.h"
#include "resource/controller/maintenance/roll_ceph.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/lun.h"

/* ---- the storage's marker */

static bool counts(const struct cluster *c, const struct storage_sight *sight)
{
	return sight->current && sight->works && sight->marker &&
	       node_is_member(cluster_node(c, sight->node));
}

/* How well this marker would serve as the storage's; higher is better, 0: not at all. */
static unsigned merit(const struct cluster *c, const struct storage *s, uint64_t marker)
{
	bool remote = false, files = false, had = false;
	unsigned hosts = 0;

	for (size_t i = 0; i < s->n_sights; i++) {
		const struct storage_sight *sight = &s->sights[i];

		if (!counts(c, sight) || sight->marker != marker)
			continue;
		hosts++;
		remote |= sight->remote;
		files |= !sight->empty;
		had |= sight->had;
	}
	if (marker == s->marker)
		return hosts ? UINT32_MAX : 0;
	if ((s->marker && !had) || (!remote && (hosts < 2 || marker == STORAGE_NO_MARKER)))
		return 0;
	return ((files ? 2 : 0) + (remote ? 1 : 0)) * (HV_MAX_NODES + 1) + hosts;
}

static void choose_marker(struct cluster *c, struct storage *s)
{
	uint64_t chosen = s->marker;
	unsigned best = 0;

	for (size_t i = 0; i < s->n_sights && best != UINT32_MAX; i++) {
		unsigned m = counts(c, &s->sights[i]) ? merit(c, s, s->sights[i].marker) : 0;

		if (m > best) {
			best = m;
			chosen = s->sights[i].marker;
		}
	}
	if (s->marker && chosen != s->marker)
		journal(c, SEV_NOTICE, "storage", s->name, "marker gone", "new marker",
			"no host shows the former marker, and one that had it shows this one");
	s->marker = chosen;
}

/* A look that fails is told as a fault (storage_loss.h). */
static void tell_difference(struct cluster *c, const struct storage *s, struct storage_sight *sight)
{
	const struct node *n = cluster_node(c, sight->node);
	enum storage_standing standing = storage_standing(s, n);

	if (standing == STANDING_DIFFERS && !sight->differs) {
		sight->differs = true;
		journal_why(
		    c, SEV_ERROR, "node", n->name, "storage good", "storage bad",
		    WHY(STORAGE_BAD, .subject = s->place, .text = storage_standing_text(s, n)));
	} else if (storage_standing_usable(standing) && sight->differs) {
		sight->differs = false;
		journal_why(c, SEV_NOTICE, "node", n->name, "storage bad", "storage good",
			    WHY(STORAGE_GOOD, .subject = s->place));
	}
}

/* A host with the bare mount point has measured another file system. */
static void tell_fullness(struct cluster *c, struct storage *s)
{
	_cleanup_free_ char *cause = NULL;
	uint32_t percent = 0;
	bool seen = false;

	for (size_t i = 0; i < s->n_sights; i++) {
		const struct storage_sight *sight = &s->sights[i];

		if (!counts(c, sight) ||
		    !storage_standing_usable(storage_standing(s, cluster_node(c, sight->node))))
			continue;
		seen = true;
		percent = sight->full_percent > percent ? sight->full_percent : percent;
	}
	if (!seen || s->nearly_full == (percent != 0))
		return;
	s->nearly_full = percent != 0;
	cause = percent ? hv_xasprintf("%u%% of %s is used, and VMs pause when it is full", percent,
				       s->place)
			: hv_xasprintf("the use of %s is below storage_warn_percent", s->place);
	if (percent)
		journal(c, SEV_WARNING, "storage", s->name, "has room", "nearly full", cause);
	else
		journal(c, SEV_NOTICE, "storage", s->name, "nearly full", "has room", cause);
}

static void judge(struct cluster *c, struct storage *s)
{
	uint64_t hash = s->hash;

	if (!s->look_us && storage_kind_has(s->kind, CAN_SHARE))
		choose_marker(c, s);
	for (size_t i = 0; i < s->n_sights; i++) {
		if (!counts(c, &s->sights[i]))
			continue;
		s->sights[i].had |= s->sights[i].marker == s->marker;
		tell_difference(c, s, &s->sights[i]);
	}
	tell_fullness(c, s);
	storage_changed(c, s);
	c->freed |= s->hash != hash;
}

void storages_judge(struct cluster *c)
{
	for (size_t i = 0; i < c->storages.count; i++)
		judge(c, c->storages.items[i]);
}

/* ---- a host tells */

void storage_boot(struct cluster *c, struct node *n, const char *boot_id)
{
	if (!*boot_id || (n->storage_boot && strcmp(n->storage_boot, boot_id) == 0))
		return;
	for (size_t i = 0; n->storage_boot && i < c->storages.count; i++) {
		struct storage *s = c->storages.items[i];

		if (!storage_sight(s, n->id))
			continue;
		storage_sight_make(s, n->id)->current = false;
		judge(c, s);
	}
	nfs_client_booted(c, n);
	free(n->storage_boot);
	n->storage_boot = hv_xstrdup(boot_id);
	node_touch(c, n);
}

static void take_sight(const struct cluster *c, struct storage_sight *sight,
		       const Hv__StorageSight *seen)
{
	sight->current = true;
	sight->works = seen->marker != 0;
	free(sight->text);
	sight->text = *seen->text ? hv_xstrdup(seen->text) : NULL;
	if (!sight->works)
		return;
	/* No VM has started from an empty folder, nor from one that has come since. */
	if (sight->marker ? sight->marker != seen->marker : seen->empty)
		sight->inherited = false;
	sight->marker = seen->marker;
	sight->remote = seen->remote;
	if (gate_open(c, GATE_BLOCKLIST) && hv_address_valid(seen->address))
		text_set(&sight->address, seen->address);
	if (gate_open(c, GATE_ROLL_CEPH) && seen->redundancy <= REDUNDANCY_DEGRADED)
		sight->redundancy = (enum redundancy)seen->redundancy;
	sight->empty = seen->empty;
	sight->full_percent =
	    storage_sees_full(c, sight, seen->used_percent) ? seen->used_percent : 0;
}

void storage_shown(struct cluster *c, hv_node_id node, const Hv__StorageShown *ev)
{
	struct node *n = node_get(c, node);

	if (!gate_open(c, GATE_STORAGES) || !node_is_member(n))
		return;
	roll_ceph_extend(c); /* before a sight that may end the recovery */
	storage_boot(c, n, ev->boot_id);
	for (size_t i = 0; i < ev->n_sights; i++) {
		struct storage *s = (struct storage *)storage_looked_at(c, n, ev->sights[i]);

		if (!s)
			continue;
		take_sight(c, storage_sight_make(s, n->id), ev->sights[i]);
		lun_paths_seen(c, cluster_lun(c, s->name), n->id, ev->sights[i]);
		if (ev->sights[i]->marker)
			nfs_client_seen(c, n, storage_sight_make(s, n->id), ev->sights[i]);
		judge(c, s);
	}
}

/* ---- new storages */

static bool all_have_looked(const struct cluster *c, const struct storage *s)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		const struct storage_sight *sight = storage_sight(s, n->id);

		if (node_reachable(n) && storage_is_for(s, n->name) &&
		    (!sight || !sight->current || (sight->works && !sight->marker)))
			return false;
	}
	return true;
}

void new_storages_settle(struct cluster *c)
{
	for (size_t i = c->new_storages.count; i-- > 0;) {
		struct storage *s = c->new_storages.items[i];

		if (s->look_us > c->now_us && !all_have_looked(c, s))
			continue;
		s->look_us = 0;
		judge(c, s);
	}
}

uint64_t new_storages_deadline_us(const struct cluster *c)
{
	uint64_t first = 0;

	for (size_t i = 0; i < c->new_storages.count; i++) {
		const struct storage *s = c->new_storages.items[i];

		if (!first || s->look_us < first)
			first = s->look_us;
	}
	return first;
}
