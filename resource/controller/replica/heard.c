/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the changes in another site's answer, and stores them. */
#include "proto/message.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/replica/stranger.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#define NEWS_BYTES 57344 /* of VMs and UUIDs; with hosts and rules they fit in one event */
#define WORDS_MAX (REPLICAS_MAX + SITE_NOTES_MAX)

/* A failover that has begun may take minutes to merge its rounds, and the term rises only then. */
static bool ends_wait(const struct cluster *c, const struct vm_replica *r, uint64_t asked_at,
		      const Hv__ReplicaWord *word)
{
	if (word && word->role == ROLE(TAKING_OVER) && gate_open(c, GATE_FAILOVER_WAIT))
		return false;
	return r->waits && asked_at >= r->waits && c->site.phase == SITE_UP;
}

/* ---- finding the changes */

static bool same_text(const char *stored, const char *said)
{
	return strcmp(stored ? stored : "", said) == 0;
}

static bool same_hosts(const struct peer_site *s, const Hv__SiteWord *word)
{
	for (size_t i = 0; i < word->n_hosts && word->n_hosts == s->n_hosts; i++) {
		const Hv__SiteHost *h = word->hosts[i];

		if (!same_text(s->hosts[i].name, h->name) ||
		    s->hosts[i].n_addresses != h->n_addresses)
			return false;
		for (size_t k = 0; k < h->n_addresses; k++)
			if (!same_text(s->hosts[i].addresses[k], h->addresses[k]))
				return false;
	}
	return !word->n_hosts || word->n_hosts == s->n_hosts;
}

static bool head_is_new(const struct cluster *c, const struct peer_site *s,
			const Hv__SiteWord *word)
{
	return s->problem || !same_text(s->cluster, word->cluster) ||
	       !same_text(s->version, word->version) || !same_hosts(s, word) ||
	       s->ended != word->ended || s->without_room != word->without_room ||
	       s->filters != (word->filters && gate_open(c, GATE_FIREWALL)) ||
	       s->rules_hash != replica_rules_hash(c, s, word);
}

static int word_cmp(const void *a, const void *b)
{
	return strcmp(((const Hv__ReplicaWord *)a)->uuid, ((const Hv__ReplicaWord *)b)->uuid);
}

struct news {
	const struct cluster *c;
	const struct peer_site *s;
	Hv__SiteHeard *heard;
	struct set said; /* the words, as they came */
	bool cut;	 /* the site has more of them */
	size_t bytes;
};

/* A VM that waits is always news: its wait ends with a word on that very VM. */
static void add_news(struct news *n, const char *uuid)
{
	const Hv__ReplicaWord *said = set_find(&n->said, &(Hv__ReplicaWord){.uuid = (char *)uuid});
	const struct vm_replica *r = vm_replica_at(cluster_vm(n->c, uuid), n->s);
	const struct site_note *note = site_note_find(n->s, uuid);
	_cleanup_message_ Hv__ReplicaWord *word = word_clean(n->c, said);
	bool is_new = note && note_fate(note, n->heard->asked_at, word) != NOTE_STAYS;

	if ((said && !word) || (!said && n->cut) || n->bytes > NEWS_BYTES)
		return;
	if (r && !r->removed && n->heard->asked_at >= r->since_index)
		is_new |= ends_wait(n->c, r, n->heard->asked_at, word) ||
			  (word ? word_hash(word) != r->heard : !r->absent || r->heard);
	if (!is_new)
		return;
	n->bytes += word ? protobuf_c_message_get_packed_size(&word->base) + 4 : HV_UUID_LEN + 4;
	if (word)
		MESSAGE_APPEND(n->heard->word, vms, steal_ptr(word));
	else
		MESSAGE_APPEND(n->heard, absent, hv_xstrdup(uuid));
}

static bool find_news(struct news *n, const Hv__SiteWord *word)
{
	n->heard->word = site_word_clean(word);
	n->cut = word->more || word->n_vms > WORDS_MAX;
	set_init(&n->said, word_cmp);
	for (size_t i = 0; i < word->n_vms && i < WORDS_MAX; i++)
		set_add(&n->said, word->vms[i]);
	EACH_REPLICA (vm, n->c)
		if (vm_replica_at(vm, n->s))
			add_news(n, vm->uuid);
	for (size_t i = 0; i < n->s->n_notes; i++)
		if (!vm_replica_at(cluster_vm(n->c, n->s->notes[i].uuid), n->s))
			add_news(n, n->s->notes[i].uuid);
	set_done(&n->said);
	return n->bytes || head_is_new(n->c, n->s, n->heard->word);
}

Hv__SiteHeard *site_news(const struct cluster *c, const char *site, uint64_t asked_at,
			 const Hv__SiteWord *word, const char *problem)
{
	const struct peer_site *s = cluster_peer_site(c, site);
	_cleanup_message_ Hv__SiteHeard *heard = MESSAGE_NEW(site_heard);

	if (!s || asked_at < s->heard_index)
		return NULL;
	message_set(&heard->site, site);
	heard->asked_at = asked_at;
	if (word)
		return find_news(&(struct news){.c = c, .s = s, .heard = heard}, word)
			   ? steal_ptr(heard)
			   : NULL;
	heard->problem =
	    stranger_text(problem && *problem ? problem : "no answer", REPLICA_PROBLEM_MAX);
	return same_text(s->problem, heard->problem) ? NULL : steal_ptr(heard);
}

/*
 * A copy is not reused if this site has ended its replication, if it has the last data of a handover, or
 * if the sites have paired again: the other one may have been rebuilt from older backups.
 */
bool replica_is_reusable(const struct vm *vm, const struct peer_site *s)
{
	const struct vm_replica *r = vm_replica_at(vm, s);

	return r && r->role == ROLE(COPY) && !r->removed && !r->round && !vm->removing &&
	       r->since_index > s->paired_index;
}

static bool is_closed_and_idle(const struct vm *vm)
{
	return vm->replica->closed && !vm->replica->keeper && !vm_in_task(vm);
}

Hv__KeepDuty *replica_wanted(const struct cluster *c, const char *site, const Hv__ReplicaWord *word)
{
	const struct peer_site *s = cluster_peer_site(c, site);
	_cleanup_message_ Hv__ReplicaWord *clean = word->offered ? word_clean(c, word) : NULL;
	const struct site_note *note;
	const struct vm_replica *r;
	const struct vm *vm;

	if (!site_is_paired(s) || !clean || word->role != ROLE(SOURCE) || cluster_barrier(c))
		return NULL;
	vm = cluster_vm(c, word->uuid);
	r = vm_replica_at(vm, s);
	note = site_note_find(s, word->uuid);
	if ((r && strcmp(r->link, word->link) == 0) ||
	    (replica_is_reusable(vm, s) && !is_closed_and_idle(vm)) ||
	    (note ? note->retry_us || note->term || note->former : s->n_notes >= REPLICAS_MAX))
		return NULL;
	return replica_grant(c, s, NULL);
}

/* ---- storing it */

static void follow_attributes(struct cluster *c, struct vm *vm, const Hv__ReplicaWord *word)
{
	struct vm *standard = vm_new();

	for (size_t i = 0; i < vm_attribute_count(); i++) {
		const char *key = vm_attribute_at(i)->key;
		_cleanup_free_ char *usual = vm_attribute_text(standard, i);
		/* A site that does not know labels says nothing of them, and must not clear them. */
		const char *value = attribute_is_label(key) ? NULL : usual;

		for (size_t k = 0; k < word->n_attribute_keys; k++)
			if (strcmp(word->attribute_keys[k], key) == 0)
				value = word->attribute_values[k];
		if (value && replica_attribute_follows(key) && !attribute_is_firewall(key) &&
		    vm_attribute_level(key) <= c->feature)
			vm_attribute_set(c, vm, key, value);
	}
	vm_free(standard);
}

/* Names are unique at the other site, so a replica from there that has the name has an outdated one. */
static bool yields_name(const struct cluster *c, const struct vm *holder, const struct vm *vm)
{
	const struct vm_replica *r = holder->replica;

	return gate_open(c, GATE_NAMES_FOLLOW) && r && r->role == ROLE(COPY) && r->ca &&
	       strcmp(r->ca, vm->replica->ca) == 0 && !holder->node;
}

/* The holder has the former name until its own word is heard again. No two VMs share one meanwhile. */
static void exchange_names(struct cluster *c, struct vm *vm, struct vm *holder)
{
	_cleanup_free_ char *former = hv_xstrdup(vm->name), *wanted = hv_xstrdup(holder->name);

	journal(c, SEV_NOTICE, "vm", former, wanted, "renamed", "as at the other site");
	vm_set_name(c, vm, vm->uuid);
	vm_set_name(c, holder, former);
	vm_set_name(c, vm, wanted);
	holder->replica->heard = 0;
}

/* No word renames a replica whose replication has ended, so it gets a name for good. */
static bool rename_leftover(struct cluster *c, struct vm *holder)
{
	_cleanup_free_ char *name =
	    hv_xasprintf("%.*s-%.8s", HV_NAME_MAX - 9, holder->name, holder->uuid);

	if (holder->task || holder->replica->op || vm_find_name(c, name))
		return false;
	journal(c, SEV_NOTICE, "vm", name, holder->name, "renamed",
		"its replication has ended, and another VM of that site has the name now");
	vm_set_name(c, holder, name);
	return true;
}

/* A name that a VM of this site has stays as it is. The keeper writes the name into the definition. */
static void follow_name(struct cluster *c, struct vm *vm, const char *name)
{
	struct vm *holder = vm_find_name(c, name);

	if (vm->node || holder == vm || (holder && !yields_name(c, holder, vm)))
		return;
	if (holder && (holder->replica->absent || holder->replica->removed)) {
		if (!rename_leftover(c, holder))
			return;
		holder = NULL;
	}
	journal(c, SEV_NOTICE, "vm", name, vm->name, "renamed", "as at the other site");
	if (holder)
		exchange_names(c, vm, holder);
	else
		vm_set_name(c, vm, name);
}

static void follow_source(struct cluster *c, struct vm *vm, const Hv__ReplicaWord *word)
{
	struct vm_replica *r = vm->replica;

	if (role_sends(word->role))
		r->started = word->started;
	r->resyncs = word->resyncs;
	if (!word->settings)
		return;
	replica_settings_set(&r->settings, word->settings, true);
	text_set_optional(&r->lacking_disks, word->lacking_disks);
	text_set_optional(&r->copied_disks, NULL);
	follow_attributes(c, vm, word);
	firewall_follow(c, vm, word);
	follow_name(c, vm, word->name);
}

static void hear_nothing(struct cluster *c, struct vm *vm, const char *problem)
{
	struct vm_replica *r = vm->replica;

	if (!r->absent && !r->offered)
		journal(c, SEV_WARNING, "vm", vm->name, "replica", "ended",
			"the other site has ended the replication");
	else if (r->offered && *problem && !r->their_problem)
		journal(c, SEV_WARNING, "vm", vm->name, "replica", "refused", problem);
	r->absent = true;
	text_set_optional(&r->their_problem, problem);
}

void replica_hear(struct cluster *c, struct vm *vm, const Hv__ReplicaWord *word)
{
	struct vm_replica *r = vm->replica;
	bool ours = word && strcmp(word->link, r->link) == 0;

	r->heard = word ? word_hash(word) : 0;
	vm_touch(c, vm);
	if (!ours || word->role == ROLE(NONE)) {
		hear_nothing(c, vm, ours ? word->problem : "");
		return;
	}
	if (word->term < r->their_term)
		return;
	if (r->offered)
		r->progress_us = c->now_us;
	r->absent = r->offered = false;
	r->their_role = word->role;
	r->their_term = word->term;
	r->their_round = word->given_round;
	r->their_started = word->started;
	text_set_optional(&r->their_problem, word->problem);
	if (word->empty && role_sends(r->role) && word->term == r->term && r->whole) {
		if (gate_open(c, GATE_COPY_DAMAGE))
			journal(c, SEV_WARNING, "vm", vm->name, "replica", "not whole",
				"the other site has no usable replica until it is sent again");
		r->whole = false;
		r->progress_us = c->now_us;
	}
	if (word->tested_s > r->tested_s && role_receives(word->role))
		r->tested_s = word->tested_s;
	if (r->role == ROLE(COPY) &&
	    (role_sends(word->role) ? word->term >= r->term
				    : word->given_round && word->term > r->term))
		follow_source(c, vm, word);
}

static void hear_vm(struct cluster *c, struct peer_site *s, uint64_t asked_at, const char *uuid,
		    const Hv__ReplicaWord *word)
{
	struct vm *vm = vm_get(c, uuid);
	const struct vm_replica *r;

	note_hear(c, s, asked_at, uuid, word);
	r = vm_replica_at(vm, s);
	if (!r || r->removed || asked_at < r->since_index)
		return;
	replica_hear(c, vm, word);
	if (ends_wait(c, r, asked_at, word))
		replica_set_waits(c, vm, false);
}

static void hear_head(struct cluster *c, struct peer_site *s, const Hv__SiteWord *word)
{
	if (s->told && site_is_paired(s))
		journal(c, SEV_NOTICE, "peer site", s->name, "unreachable", "connected",
			"it answers again");
	if (word->ended && site_is_paired(s))
		journal(c, SEV_WARNING, "peer site", s->name, "connected", "ended",
			"it has ended the pairing");
	if (s->problem)
		s->since_us = c->now_us;
	s->told = false;
	s->ended = word->ended;
	s->without_room = word->without_room;
	s->filters = word->filters && gate_open(c, GATE_FIREWALL);
	s->heard_index = c->index;
	text_set_optional(&s->problem, NULL);
	text_set_optional(&s->cluster, word->cluster);
	text_set_optional(&s->version, word->version);
	if (word->n_hosts)
		site_hosts_set(s, word->hosts, word->n_hosts);
}

void site_heard(struct cluster *c, const Hv__SiteHeard *ev)
{
	struct peer_site *s = peer_site_get(c, ev->site);
	_cleanup_message_ Hv__SiteWord *head = ev->word ? site_word_clean(ev->word) : NULL;

	if (!gate_open(c, GATE_REPLICA) || !s || ev->asked_at < s->heard_index)
		return;
	if (!head) {
		if (!s->problem)
			s->since_us = c->now_us;
		text_set_optional(&s->problem, *ev->problem ? ev->problem : "no answer");
		return;
	}
	hear_head(c, s, head);
	for (size_t i = 0; i < ev->word->n_vms; i++) {
		_cleanup_message_ Hv__ReplicaWord *word = word_clean(c, ev->word->vms[i]);

		if (word)
			hear_vm(c, s, ev->asked_at, word->uuid, word);
	}
	for (size_t i = 0; i < ev->n_absent; i++)
		hear_vm(c, s, ev->asked_at, ev->absent[i], NULL);
	replica_rules_follow(c, s, head);
}
