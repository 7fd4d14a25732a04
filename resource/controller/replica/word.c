/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This site's word and its offers to another site. */
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/replica/replica.h"
#include "resource/placement/rule.h"
#include "resource/state/firewall.h"
#include "resource/state/network.h"
#include "resource/controller/replica/stranger.h"
#include "resource/controller/vm/tagging.h"
#include "resource/placement/replica_host.h"
#include "resource/state/level.h"
#include "resource/state/nic_addresses.h"

#define PAGE_BYTES 65536      /* of VMs; with hosts and rules a page fits in one frame */
#define NOTES_BYTES 524288    /* of all VMs: a site reads only so many pages */
#define FIREWALL_BYTES 262144 /* likewise, for each attribute of the firewall */
#define UNFILTERED "This VM has a firewall, and runs OPEN at a site older than 0.19.\n"

bool sites_listen(const struct cluster *c)
{
	return c->sites.n_peers || c->sites.n_tokens;
}

const char *site_of_caller(const struct cluster *c, const void *ca, size_t len, const char *host)
{
	_cleanup_free_ char *hex = hex_of(ca, len);
	const struct peer_site *s = cluster_peer_site_by_ca(c, hex);

	for (size_t i = 0; s && i < s->n_hosts; i++)
		if (strcmp(s->hosts[i].name, host) == 0)
			return s->name;
	return NULL;
}

static Hv__ReplicaWord *word_new(const char *uuid, const char *link, const char *name)
{
	Hv__ReplicaWord *word = MESSAGE_NEW(replica_word);

	message_set(&word->uuid, uuid);
	message_set(&word->link, link);
	message_set(&word->name, name);
	return word;
}

static Hv__ReplicaWord *word_of_note(const struct site_note *note)
{
	Hv__ReplicaWord *word = word_new(note->uuid, note->link, note->name);

	word->term = note->term;
	word->role = note->term ? ROLE(TAKEN) : ROLE(NONE);
	word->unaware = note->former != NULL;
	message_set(&word->problem, note->refusal ? note->refusal : "");
	return word;
}

/* Other attributes are left out at their defaults, but labels and groups that are left out stay as they are. */
static bool is_said(const struct cluster *c, const char *key, const char *value, const char *usual)
{
	if (strcmp(key, "firewall") == 0)
		return gate_open(c, GATE_FIREWALL);
	if (strcmp(key, NIC_ADDRESSES_KEY) == 0 &&
	    strlen(value) > FIREWALL_BYTES / c->sites.vms.count)
		return false;
	if (attribute_is_label(key))
		return gate_open(c, GATE_TAGS) && strlen(value) <= NOTES_BYTES / c->sites.vms.count;
	return replica_attribute_follows(key) && strcmp(value, usual) != 0;
}

/* The other site cannot read "?", and closes the VM. */
static char *value_of(const struct cluster *c, const struct vm *vm, size_t i)
{
	const char *key = vm_attribute_at(i)->key;
	char *value = strcmp(key, "firewall") == 0 ? firewall_carried(c, vm) : NULL;

	if (!value)
		value = vm_attribute_text(vm, i);
	if (strcmp(key, "notes") == 0 && firewall_is_lost_at_site(c, vm) &&
	    !text_starts(value, UNFILTERED) && strlen(value) + strlen(UNFILTERED) <= NOTES_MAX) {
		_cleanup_free_ char *notes = value;

		value = hv_xasprintf(UNFILTERED "%s", notes);
	}
	if (attribute_is_firewall(key) && strlen(value) > FIREWALL_BYTES / c->sites.vms.count)
		text_set(&value, "?");
	return value;
}

static void add_attributes(const struct cluster *c, Hv__ReplicaWord *word, const struct vm *vm)
{
	struct vm *standard = vm_new();

	for (size_t i = 0; i < vm_attribute_count(); i++) {
		const char *key = vm_attribute_at(i)->key;
		_cleanup_free_ char *value = value_of(c, vm, i);
		_cleanup_free_ char *usual = vm_attribute_text(standard, i);

		if (!is_said(c, key, value, usual))
			continue;
		MESSAGE_APPEND(word, attribute_keys, hv_xstrdup(key));
		MESSAGE_APPEND(word, attribute_values, steal_ptr(value));
	}
	vm_free(standard);
}

/* Why a handover would leave the VM down, in words for the other site; "": it would not. */
static const char *start_obstacle(const struct cluster *c, const struct vm *vm)
{
	const char *obstacle = replica_start_obstacle(c, vm);

	if (!is_armed(c))
		return "the cluster is disarmed, or is being shut down";
	if (vm_in_task(vm))
		return "its replica is being cloned or exported";
	return obstacle ? obstacle : "";
}

/* A needed VM that is a copy may come with it. */
static void add_needed_vm(const struct cluster *c, const struct vm *vm, Hv__ReplicaWord *word)
{
	const struct vm *other = NULL;
	_cleanup_free_ char *text = NULL;

	if (!gate_open(c, GATE_CONSEQUENCES) || rules_start_order(c, vm, &other) != START_NEEDS ||
	    vm_is_replica_copy(other))
		return;
	text = hv_xasprintf("by a rule there it needs VM %s, which does not run", other->name);
	message_set(&word->problem, text);
}

static void add_lacking_group(const struct cluster *c, const struct vm *vm, Hv__ReplicaWord *word)
{
	_cleanup_free_ char *group = firewall_first_lacking(c, vm);
	_cleanup_free_ char *text =
	    group
		? hv_xasprintf("it lacks firewall group %s there, and would pass no packet", group)
		: NULL;

	if (text)
		message_set(&word->problem, text);
}

static Hv__ReplicaWord *word_of_vm(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	Hv__ReplicaWord *word = word_new(vm->uuid, r->link, vm->name);

	word->term = r->term;
	if (r->removed && r->role != ROLE(TAKEN)) {
		message_set(&word->problem, "its administrator has ended the replication");
		return word;
	}
	word->role = (Hv__ReplicaRole)r->role;
	word->started = role_may_run(r->role) ? vm->intent == INTENT_STARTED || r->start_due
					      : r->started && !r->stay_stopped;
	word->given_round = r->role == ROLE(COPY) ? r->round : 0;
	word->tested_s = r->tested_s;
	word->offered = r->offered;
	word->unaware = replica_is_unaware(r);
	word->resyncs = r->resyncs;
	word->disk_bytes = r->offered ? r->disk_bytes : 0;
	word->empty = r->role == ROLE(COPY) && !r->whole;
	if (r->refusal)
		message_set(&word->problem, r->refusal);
	else if (r->role == ROLE(COPY) && !r->round)
		message_set(&word->problem, start_obstacle(c, vm));
	if (!*word->problem && r->role == ROLE(COPY) && !r->round && r->whole)
		add_lacking_group(c, vm, word);
	if (!*word->problem && r->role == ROLE(COPY) && !r->round && r->whole)
		add_needed_vm(c, vm, word);
	/* A failover at such a site leaves the VM stopped, and its notes say why. */
	if (firewall_is_lost_at_site(c, vm))
		word->started = false;
	if (role_sends(r->role) || word->given_round) {
		word->settings = replica_settings_message(&r->settings, false);
		message_set(&word->lacking_disks, r->lacking_disks ? r->lacking_disks : "");
		add_attributes(c, word, vm);
	}
	return word;
}

/* The word on the first VM from place `*vm` and `*note` on; a note goes before a VM of its UUID. */
static Hv__ReplicaWord *next_word(const struct cluster *c, const struct peer_site *s, size_t *vm,
				  size_t *note)
{
	const struct site_note *n = *note < s->n_notes ? &s->notes[*note] : NULL;
	const struct vm *v;

	while ((v = replica_vm_at(c, *vm)) && !vm_replica_at(v, s))
		++*vm;
	if (n && (!v || strcmp(n->uuid, v->uuid) <= 0)) {
		*vm += v && strcmp(n->uuid, v->uuid) == 0;
		++*note;
		return word_of_note(n);
	}
	++*vm;
	return v ? word_of_vm(c, v) : NULL;
}

static void add_head(const struct cluster *c, const struct peer_site *s, Hv__SiteWord *word)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		Hv__SiteHost *host;

		if (!c->nodes[i]->configured)
			continue;
		host = MESSAGE_NEW(site_host);
		message_set(&host->name, c->nodes[i]->name);
		MESSAGE_APPEND(word, hosts, host);
	}
	word->ended = s->forget_us != 0;
	word->filters = gate_open(c, GATE_FIREWALL);
	word->without_room = replica_count_without_room(c, s);
}

Hv__SiteWord *site_word(const struct cluster *c, const char *site, const char *after)
{
	const struct peer_site *s = cluster_peer_site(c, site);
	size_t vm = 0, note = 0, bytes = 0;
	Hv__SiteWord *word;

	if (!s)
		return NULL;
	after = after ? after : "";
	word = MESSAGE_NEW(site_word);
	add_head(c, s, word);
	if (!*after && !word->ended)
		replica_rules_say(c, s, word);
	while (replica_vm_at(c, vm) && strcmp(replica_vm_at(c, vm)->uuid, after) <= 0)
		vm++;
	while (note < s->n_notes && strcmp(s->notes[note].uuid, after) <= 0)
		note++;
	for (Hv__ReplicaWord *one; !word->more && (one = next_word(c, s, &vm, &note));) {
		bytes += protobuf_c_message_get_packed_size(&one->base) + 4;
		word->more = bytes > PAGE_BYTES;
		if (word->more)
			message_freep(&one);
		else
			MESSAGE_APPEND(word, vms, one);
	}
	return word;
}

Hv__ReplicaOffer *replica_offer(const struct cluster *c, const char *site, const char *uuid)
{
	const struct peer_site *s = cluster_peer_site(c, site);
	const struct vm *vm = cluster_vm(c, uuid);
	const struct vm_replica *r = site_is_paired(s) ? vm_replica_at(vm, s) : NULL;
	Hv__ReplicaOffer *offer;

	if (!r || !r->offered || r->removed)
		return NULL;
	offer = MESSAGE_NEW(replica_offer);
	offer->word = word_of_vm(c, vm);
	replica_add_places(c, r, &offer->places, &offer->n_places);
	for (size_t i = 0; i < r->settings.n_bridges; i++)
		MESSAGE_APPEND(offer, bridges,
			       replica_map_message(network_resolve(c, r->settings.bridges[i].from),
						   r->settings.bridges[i].to));
	return offer;
}
