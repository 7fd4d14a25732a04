/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/replica/stranger.h"
#include "base/utf8.h"
#include "proto/message.h"
#include "proto/network_name.h"
#include "proto/tags.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/state/firewall.h"
#include "resource/state/level.h"
#include "resource/state/nic_addresses.h"
#include "resource/state/record.h"

#define TERM_MAX (UINT64_C(1) << 62)
#define HOST_ADDRESSES_MAX 8 /* corosync's links */
#define ADDRESS_MAX 100	     /* so that all hosts fit in an event */

char *stranger_text(const char *text, size_t max)
{
	char *clean = hv_xcalloc(max + 1, 1);

	utf8_copy_lines(clean, max + 1, text, strnlen(text, max));
	hv_text_flatten(clean);
	return clean;
}

bool replica_link_valid(const char *link)
{
	size_t len = strspn(link, "0123456789abcdef");

	return len && len <= 64 && !link[len];
}

bool replica_map_name_valid(const char *word)
{
	return hv_name_valid(network_bare_name(word));
}

static bool maps_valid(Hv__ReplicaMap *const *maps, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (i == REPLICA_LIST_MAX || !replica_map_name_valid(maps[i]->from) ||
		    !replica_map_name_valid(maps[i]->to))
			return false;
	return true;
}

const char *replica_settings_fault(const Hv__ReplicaSettings *s)
{
	if (!s)
		return NULL;
	if (s->interval_s &&
	    (s->interval_s < REPLICA_INTERVAL_MIN_S || s->interval_s > REPLICA_INTERVAL_MAX_S))
		return "the interval is 10 s to one day";
	for (size_t i = 0; i < s->n_skipped_disks; i++)
		if (i == REPLICA_LIST_MAX || !hv_name_valid(s->skipped_disks[i]))
			return "up to 32 disks can be left out, each by its name, such as vdb";
	if (!maps_valid(s->storages, s->n_storages) || !maps_valid(s->bridges, s->n_bridges))
		return "a map has up to 32 pairs of names";
	return NULL;
}

bool replica_attribute_follows(const char *key)
{
	return !tags_have("backup_skip,devices,managed", key);
}

static size_t longest_value(const char *key)
{
	if (attribute_is_firewall(key))
		return FIREWALL_TEXT_MAX;
	if (strcmp(key, NIC_ADDRESSES_KEY) == 0)
		return NIC_ADDRESSES_TEXT_MAX;
	return strcmp(key, "notes") == 0  ? NOTES_MAX
	       : strcmp(key, "tags") == 0 ? TAGS_MAX
					  : HV_NAME_MAX;
}

/* Hosts of a lower level drop a newer attribute, so all do while the cluster has that level. */
static void add_attributes(const struct cluster *c, Hv__ReplicaWord *clean,
			   const Hv__ReplicaWord *word)
{
	for (size_t i = 0; i < word->n_attribute_keys && i < word->n_attribute_values; i++) {
		const char *key = word->attribute_keys[i], *value = word->attribute_values[i];
		const char *help;
		bool readable = strlen(value) <= longest_value(key) &&
				vm_attribute_check(key, value, &help) == HV_OK;

		/* firewall_follow() closes the VM for an unreadable value. */
		if ((!readable && !attribute_is_firewall(key)) ||
		    vm_attribute_level(key) > c->feature || !replica_attribute_follows(key) ||
		    texts_have(clean->attribute_keys, clean->n_attribute_keys, key))
			continue;
		MESSAGE_APPEND(clean, attribute_keys, hv_xstrdup(key));
		MESSAGE_APPEND(clean, attribute_values, hv_xstrdup(readable ? value : "?"));
	}
}

Hv__ReplicaWord *word_clean(const struct cluster *c, const Hv__ReplicaWord *word)
{
	Hv__ReplicaWord *clean;

	if (!word || !hv_uuid_valid(word->uuid) || !replica_link_valid(word->link) ||
	    !hv_name_valid(word->name) || word->term > TERM_MAX ||
	    (unsigned)word->role > ROLE(SUPERSEDED))
		return NULL;
	clean = MESSAGE_NEW(replica_word);
	message_set(&clean->uuid, word->uuid);
	message_set(&clean->link, word->link);
	message_set(&clean->name, word->name);
	clean->problem = stranger_text(word->problem, REPLICA_PROBLEM_MAX);
	clean->term = word->term;
	clean->role = word->role;
	clean->started = word->started;
	clean->given_round = word->role == ROLE(COPY) ? word->given_round : 0;
	clean->tested_s = word->tested_s <= BACKUP_LATEST_S ? word->tested_s : 0;
	clean->offered = word->offered;
	clean->resyncs = word->resyncs;
	clean->disk_bytes = word->disk_bytes <= REPLICA_BYTES_MAX ? word->disk_bytes : 0;
	clean->empty = word->empty;
	clean->unaware = word->unaware;
	if (gate_open(c, GATE_COPY_DISKS))
		clean->lacking_disks = stranger_text(word->lacking_disks, REPLICA_DISKS_TEXT_MAX);
	add_attributes(c, clean, word);
	if (word->settings && !replica_settings_fault(word->settings)) {
		ProtobufCBinaryData packed = message_pack(&word->settings->base);

		clean->settings = message_unpack(&hv__replica_settings__descriptor, packed);
		free(packed.data);
	}
	return clean;
}

uint64_t hash_text(uint64_t h, const char *text)
{
	return record_hash_bytes(record_mix(h, strlen(text)), text, strlen(text));
}

static uint64_t hash_maps(uint64_t h, Hv__ReplicaMap *const *maps, size_t count)
{
	for (size_t i = 0; i < count; i++)
		h = hash_text(hash_text(h, maps[i]->from), maps[i]->to);
	return record_mix(h, count);
}

static uint64_t hash_settings(uint64_t h, const Hv__ReplicaSettings *s)
{
	h = record_mix(record_mix(h, s->interval_s), s->bytes_per_s);
	h = record_mix(record_mix(h, s->paused), s->starts_unasked);
	for (size_t i = 0; i < s->n_skipped_disks; i++)
		h = hash_text(h, s->skipped_disks[i]);
	return hash_maps(hash_maps(h, s->storages, s->n_storages), s->bridges, s->n_bridges);
}

/* Without `unaware`, which hosts of level 11 do not know, and which only notes look at. */
uint64_t word_hash(const Hv__ReplicaWord *w)
{
	const uint64_t numbers[] = {w->term,	 w->role,    w->started, w->given_round,
				    w->tested_s, w->offered, w->resyncs, w->empty};
	uint64_t h = hash_text(hash_text(hash_text(1, w->link), w->name), w->problem);

	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		h = record_mix(h, numbers[i]);
	for (size_t i = 0; i < w->n_attribute_keys; i++)
		h = hash_text(hash_text(h, w->attribute_keys[i]), w->attribute_values[i]);
	if (*w->lacking_disks)
		h = hash_text(h, w->lacking_disks);
	return (w->settings ? hash_settings(h, w->settings) : h) | 1;
}

static Hv__SiteHost *host_clean(const Hv__SiteHost *host)
{
	Hv__SiteHost *clean = MESSAGE_NEW(site_host);

	message_set(&clean->name, host->name);
	for (size_t i = 0; i < host->n_addresses && clean->n_addresses < HOST_ADDRESSES_MAX; i++)
		if (strnlen(host->addresses[i], ADDRESS_MAX) < ADDRESS_MAX &&
		    hv_address_valid(host->addresses[i]))
			MESSAGE_APPEND(clean, addresses, hv_xstrdup(host->addresses[i]));
	return clean;
}

/* NULL: it cannot be used. */
static Hv__ReplicaRule *rule_clean(const Hv__ReplicaRule *rule)
{
	Hv__ReplicaRule *clean;

	if (!hv_name_valid(rule->name) || rule->n_uuids > HV_MAX_RULE_VMS ||
	    rule->kind > HV__RULE_KIND__RULE_AFTER ||
	    !rule_counts_right((Hv__RuleKind)rule->kind, rule->n_uuids, 0))
		return NULL;
	for (size_t i = 0; i < rule->n_uuids; i++)
		if (!hv_uuid_valid(rule->uuids[i]))
			return NULL;
	clean = MESSAGE_NEW(replica_rule);
	message_set(&clean->name, rule->name);
	texts_set(&clean->uuids, &clean->n_uuids, rule->uuids, rule->n_uuids);
	clean->kind = rule->kind;
	clean->hard = rule->hard;
	clean->mandatory = rule->mandatory;
	clean->agent = rule->agent;
	clean->delay_s = rule->delay_s;
	clean->limit_s = rule->limit_s;
	return clean;
}

Hv__SiteWord *site_word_clean(const Hv__SiteWord *word)
{
	Hv__SiteWord *clean = MESSAGE_NEW(site_word);
	size_t bytes = 0;

	clean->cluster = stranger_text(word->cluster, HV_NAME_MAX);
	clean->version = stranger_text(word->version, HV_NAME_MAX);
	clean->without_room = word->without_room < REPLICAS_MAX ? word->without_room : REPLICAS_MAX;
	clean->ended = word->ended;
	clean->filters = word->filters;
	clean->more = word->more;
	for (size_t i = 0; i < word->n_hosts && clean->n_hosts < HV_MAX_NODES; i++)
		if (hv_name_valid(word->hosts[i]->name))
			MESSAGE_APPEND(clean, hosts, host_clean(word->hosts[i]));
	for (size_t i = 0; i < word->n_rules && i < HV_MAX_RULES; i++) {
		_cleanup_message_ Hv__ReplicaRule *rule = rule_clean(word->rules[i]);

		bytes += rule ? protobuf_c_message_get_packed_size(&rule->base) + 4 : 0;
		if (rule && bytes <= WORD_RULES_BYTES)
			MESSAGE_APPEND(clean, rules, steal_ptr(rule));
	}
	return clean;
}
