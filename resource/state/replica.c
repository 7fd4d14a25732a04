/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lookups, books and messages of other sites and of replicas. */
#include "base/sorted.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/former_ties.h"
#include "resource/state/state_fields.h"

#define LATE_MS 60000 /* beyond two intervals: a migration or a large round is no alarm */
#define FAILING_US (30 * HV_US_PER_S) /* a sender has tried three times by then */

/* ---- sites */

const struct peer_sites *cluster_peer_sites(const struct cluster *c)
{
	return &c->sites;
}

const struct peer_site *cluster_peer_site(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->sites.n_peers; i++)
		if (strcmp(c->sites.peers[i].name, name) == 0)
			return &c->sites.peers[i];
	return NULL;
}

const struct peer_site *cluster_peer_site_by_ca(const struct cluster *c, const char *ca)
{
	for (size_t i = 0; i < c->sites.n_peers; i++)
		if (strcmp(c->sites.peers[i].ca, ca) == 0)
			return &c->sites.peers[i];
	return NULL;
}

const struct site_tag *site_tag_find(const struct cluster *c, const char *tags,
				     const struct peer_site **ret_site)
{
	for (size_t i = 0; tags && i < c->sites.n_peers; i++) {
		const struct peer_site *s = &c->sites.peers[i];

		for (size_t k = 0; k < s->n_tags; k++)
			if (tags_have(tags, s->tags[k].tag)) {
				*ret_site = s;
				return &s->tags[k];
			}
	}
	return NULL;
}

bool site_is_paired(const struct peer_site *s)
{
	return s && !s->ended && !s->forget_us;
}

const struct peer_site *trashed_vm_site(const struct cluster *c, const struct trashed_vm *t)
{
	const struct peer_site *s = t && t->site ? cluster_peer_site(c, t->site) : NULL;

	return site_is_paired(s) && s->paired_index == t->paired_index ? s : NULL;
}

static size_t note_place(const struct peer_site *s, const char *uuid)
{
	return LOWER_BOUND(i, s->n_notes, strcmp(s->notes[i].uuid, uuid) < 0);
}

const struct site_note *site_note_find(const struct peer_site *s, const char *uuid)
{
	size_t i = note_place(s, uuid);

	return i < s->n_notes && strcmp(s->notes[i].uuid, uuid) == 0 ? &s->notes[i] : NULL;
}

void site_note_forget(struct peer_site *s, const char *uuid)
{
	struct site_note *note = (struct site_note *)site_note_find(s, uuid);

	if (note)
		record_list_remove(s->notes, &s->n_notes, &record_site_note, note);
}

struct site_note *site_note_make(struct peer_site *s, const char *uuid, const char *link,
				 const char *name)
{
	struct site_note *note;

	site_note_forget(s, uuid);
	if (s->n_notes == SITE_NOTES_MAX)
		return NULL;
	note = record_list_insert(&s->notes, &s->n_notes, sizeof(*note), note_place(s, uuid));
	note->uuid = hv_xstrdup(uuid);
	note->link = hv_xstrdup(link);
	note->name = hv_xstrdup(name);
	return note;
}

static int uuid_cmp(const void *a, const void *b)
{
	return strcmp(((const struct vm *)a)->uuid, ((const struct vm *)b)->uuid);
}

void peer_sites_init(struct peer_sites *s)
{
	set_init(&s->vms, uuid_cmp);
	set_init(&s->copied, uuid_cmp);
}

void peer_sites_done(struct peer_sites *s)
{
	record_clear(&record_peer_sites, s);
	set_done(&s->vms);
	set_done(&s->copied);
}

/* ---- replicas */

const struct vm_replica *vm_replica(const struct vm *vm)
{
	return vm && vm->replica && vm->replica->role != ROLE(NONE) ? vm->replica : NULL;
}

const struct vm_replica *vm_replica_at(const struct vm *vm, const struct peer_site *s)
{
	const struct vm_replica *r = vm_replica(vm);

	return r && strcmp(r->ca, s->ca) == 0 ? r : NULL;
}

bool vm_is_replica_copy(const struct vm *vm)
{
	return vm && vm->replica && role_receives(vm->replica->role);
}

bool replica_has_ended(const struct cluster *c, const struct vm_replica *r)
{
	return r->removed || (r->absent && !r->offered) ||
	       !site_is_paired(cluster_peer_site_by_ca(c, r->ca));
}

/* Two failovers in one term are a tie, which the site wins where the replication began. */
bool replica_is_overtaken(const struct vm_replica *r)
{
	if (r->removed || r->role == ROLE(SUPERSEDED) || r->their_term < r->term)
		return false;
	if (r->their_role == ROLE(TAKEN))
		return r->their_term > r->term || r->role != ROLE(TAKEN) || !r->origin;
	/* A forced quorum has dropped a handover from this site's log. */
	return role_sends(r->their_role) && r->their_term > r->term && !role_receives(r->role);
}

uint32_t replica_interval_s(const struct vm_replica *r)
{
	return r->settings.interval_s ? r->settings.interval_s : REPLICA_INTERVAL_S;
}

uint64_t replica_late_ms(const struct vm_replica *r)
{
	return 2000ULL * replica_interval_s(r) + LATE_MS;
}

static uint64_t since(uint64_t from, uint64_t to)
{
	return to > from ? to - from : 0;
}

/* Cluster time stands still while all hosts are off, and the date may be set back. */
uint64_t replica_age_ms(const struct cluster *c, const struct vm_replica *r, uint64_t now_us)
{
	uint64_t by_time = (since(r->age_us, c->now_us) + HV_US_PER_MS - 1) / HV_US_PER_MS;
	uint64_t by_date = since(r->age_wall_ms, c->wall_ms);

	return r->age_ms + (by_time > by_date ? by_time : by_date) +
	       (since(c->now_us, now_us) + HV_US_PER_MS - 1) / HV_US_PER_MS;
}

/* A site that does not answer has an alarm of its own, and its copies are behind by their age. */
uint64_t replica_failing_us(const struct cluster *c, const struct vm_replica *r)
{
	const struct peer_site *s = cluster_peer_site_by_ca(c, r->ca);

	if (!r->problem || !s || s->problem)
		return 0;
	return (r->problem_us > s->since_us ? r->problem_us : s->since_us) + FAILING_US;
}

bool replica_is_behind(const struct cluster *c, const struct vm_replica *r, uint64_t now_us)
{
	uint64_t failing_us = replica_failing_us(c, r);

	return (failing_us && failing_us <= now_us) ||
	       replica_age_ms(c, r, now_us) >= replica_late_ms(r);
}

void replica_set_age(const struct cluster *c, struct vm_replica *r, uint64_t age_ms, uint64_t at_us)
{
	r->age_ms = age_ms + (since(at_us, c->now_us) + HV_US_PER_MS - 1) / HV_US_PER_MS;
	r->age_us = c->now_us;
	r->age_wall_ms = c->wall_ms;
}

void replica_forget(struct cluster *c, struct vm *vm)
{
	if (!vm->replica)
		return;
	replica_index(c, vm, false);
	record_clear(&record_vm_replica, vm->replica);
	free(steal_ptr(vm->replica));
	vm->n_replica = 0;
	vm_touch(c, vm);
}

struct vm_replica *replica_make(struct cluster *c, struct vm *vm, const struct peer_site *s,
				const char *link)
{
	struct vm_replica *r = hv_xcalloc(1, sizeof(*r));

	replica_forget(c, vm);
	r->site = hv_xstrdup(s->name);
	r->ca = hv_xstrdup(s->ca);
	r->link = hv_xstrdup(link);
	r->since_index = c->index;
	r->role_us = r->progress_us = c->now_us;
	replica_set_age(c, r, 0, c->now_us);
	vm->replica = r;
	vm->n_replica = 1;
	replica_index(c, vm, true);
	vm_touch(c, vm);
	return r;
}

void replica_set_keeper(struct cluster *c, struct vm *vm, hv_node_id node)
{
	struct vm_replica *r = vm->replica;
	struct node *from = node_get(c, r->keeper), *to = node_get(c, node);

	if (from)
		from->keepers--;
	if (to)
		to->keepers++;
	r->keeper = node;
	r->keeper_serial = c->index;
	r->releasing = r->held = false;
	vm_touch(c, vm);
}

/* ---- from and to messages */

static struct replica_map *maps_of(Hv__ReplicaMap *const *maps, size_t count, bool inverted)
{
	struct replica_map *list = count ? hv_xcalloc(count, sizeof(*list)) : NULL;

	for (size_t i = 0; i < count; i++) {
		list[i].from = hv_xstrdup(inverted ? maps[i]->to : maps[i]->from);
		list[i].to = hv_xstrdup(inverted ? maps[i]->from : maps[i]->to);
	}
	return list;
}

void replica_settings_set(struct replica_settings *s, const Hv__ReplicaSettings *m, bool inverted)
{
	record_clear(&record_replica_settings, s);
	*s = (struct replica_settings){0};
	if (!m)
		return;
	s->interval_s = m->interval_s;
	s->bytes_per_s = m->bytes_per_s;
	texts_set(&s->skipped_disks, &s->n_skipped_disks, m->skipped_disks, m->n_skipped_disks);
	s->storages = maps_of(m->storages, s->n_storages = m->n_storages, inverted);
	s->bridges = maps_of(m->bridges, s->n_bridges = m->n_bridges, inverted);
	s->paused = m->paused;
	s->starts_unasked = m->starts_unasked;
}

Hv__ReplicaMap *replica_map_message(const char *from, const char *to)
{
	Hv__ReplicaMap *m = MESSAGE_NEW(replica_map);

	message_set(&m->from, from);
	message_set(&m->to, to);
	return m;
}

static Hv__ReplicaMap *map_message(const struct replica_map *map, bool inverted)
{
	return inverted ? replica_map_message(map->to, map->from)
			: replica_map_message(map->from, map->to);
}

Hv__ReplicaSettings *replica_settings_message(const struct replica_settings *s, bool inverted)
{
	Hv__ReplicaSettings *m = MESSAGE_NEW(replica_settings);

	m->interval_s = s->interval_s;
	m->bytes_per_s = s->bytes_per_s;
	texts_set(&m->skipped_disks, &m->n_skipped_disks, s->skipped_disks, s->n_skipped_disks);
	for (size_t i = 0; i < s->n_storages; i++)
		MESSAGE_APPEND(m, storages, map_message(&s->storages[i], inverted));
	for (size_t i = 0; i < s->n_bridges; i++)
		MESSAGE_APPEND(m, bridges, map_message(&s->bridges[i], inverted));
	m->paused = s->paused;
	m->starts_unasked = s->starts_unasked;
	return m;
}

void site_grant_set(struct site_grant *g, const Hv__SiteGrant *m)
{
	texts_set(&g->storages, &g->n_storages, m ? m->storages : NULL, m ? m->n_storages : 0);
	texts_set(&g->bridges, &g->n_bridges, m ? m->bridges : NULL, m ? m->n_bridges : 0);
	g->quota_bytes = m ? m->quota_bytes : 0;
}

Hv__SiteGrant *site_grant_message(const struct site_grant *g)
{
	Hv__SiteGrant *m = MESSAGE_NEW(site_grant);

	texts_set(&m->storages, &m->n_storages, g->storages, g->n_storages);
	texts_set(&m->bridges, &m->n_bridges, g->bridges, g->n_bridges);
	m->quota_bytes = g->quota_bytes;
	return m;
}

void site_hosts_set(struct peer_site *s, Hv__SiteHost *const *hosts, size_t count)
{
	for (size_t i = 0; i < s->n_hosts; i++)
		record_clear(&record_site_host, &s->hosts[i]);
	free(s->hosts);
	s->hosts = count ? hv_xcalloc(count, sizeof(*s->hosts)) : NULL;
	s->n_hosts = count;
	for (size_t i = 0; i < count; i++) {
		struct site_host *h = &s->hosts[i];

		h->name = hv_xstrdup(hosts[i]->name);
		texts_set(&h->addresses, &h->n_addresses, hosts[i]->addresses,
			  hosts[i]->n_addresses);
	}
}

Hv__SiteHost *site_host_message(const struct site_host *h)
{
	Hv__SiteHost *m = MESSAGE_NEW(site_host);

	message_set(&m->name, h->name);
	texts_set(&m->addresses, &m->n_addresses, h->addresses, h->n_addresses);
	return m;
}
