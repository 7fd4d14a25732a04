/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rules among replicated VMs follow to their copies. Rules about hosts are each site's own. */
#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/replica/stranger.h"
#include "resource/state/record.h"

/* With the VMs that are replicated to or from that site. NULL: too few are. */
static Hv__ReplicaRule *rule_message(const struct rule *r, const struct peer_site *s)
{
	_cleanup_message_ Hv__ReplicaRule *m = MESSAGE_NEW(replica_rule);

	for (size_t i = 0; i < r->n_vms; i++)
		if (vm_replica_at(r->members[i], s))
			MESSAGE_APPEND(m, uuids, hv_xstrdup(r->vms[i]));
	if (!rule_counts_right(r->kind, m->n_uuids, 0))
		return NULL;
	message_set(&m->name, r->name);
	m->kind = r->kind;
	m->hard = r->hard;
	m->mandatory = r->mandatory;
	m->agent = r->agent;
	m->delay_s = r->delay_s;
	m->limit_s = r->limit_s;
	return steal_ptr(m);
}

/* Also those of copies: the word that gives VMs away must still have their rules. */
void replica_rules_say(const struct cluster *c, const struct peer_site *s, Hv__SiteWord *word)
{
	size_t bytes = 0;

	for (size_t i = 0; i < c->n_rules; i++) {
		_cleanup_message_ Hv__ReplicaRule *rule = rule_message(c->rules[i], s);

		bytes += rule ? protobuf_c_message_get_packed_size(&rule->base) + 4 : 0;
		if (rule && bytes <= WORD_RULES_BYTES)
			MESSAGE_APPEND(word, rules, steal_ptr(rule));
	}
}

/* Are all of these VMs copies whose source is that site? */
static bool are_its(const struct cluster *c, const struct peer_site *s, char *const *uuids,
		    size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const struct vm_replica *r = vm_replica_at(cluster_vm(c, uuids[i]), s);

		if (!r || r->role != ROLE(COPY) || r->round || replica_has_ended(c, r))
			return false;
	}
	return true;
}

static uint64_t rule_hash(const Hv__ReplicaRule *m)
{
	const uint64_t numbers[] = {m->kind,  m->hard,	  m->mandatory,
				    m->agent, m->delay_s, m->limit_s};
	uint64_t h = hash_text(0, m->name);

	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		h = record_mix(h, numbers[i]);
	for (size_t i = 0; i < m->n_uuids; i++)
		h = hash_text(h, m->uuids[i]);
	return h;
}

uint64_t replica_rules_hash(const struct cluster *c, const struct peer_site *s,
			    const Hv__SiteWord *word)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < word->n_rules; i++)
		sum += record_mix(rule_hash(word->rules[i]),
				  are_its(c, s, word->rules[i]->uuids, word->rules[i]->n_uuids));
	return sum;
}

static void drop_answer(struct answer a)
{
	free(a.text);
	answer_drop_hint(&a);
}

/* A rule of that name which concerns this site's own VMs, hosts or tags stays. */
static void put_rule(struct cluster *c, const struct peer_site *s, const char *actor,
		     const Hv__ReplicaRule *m)
{
	struct rule *old = rule_get(c, m->name);
	_cleanup_message_ Hv__ReplicaRule *present = old ? rule_message(old, s) : NULL;
	char *names[HV_MAX_RULE_VMS];
	Hv__RuleAdd add = {.name = m->name,
			   .tags = (char *)"",
			   .kind = (Hv__RuleKind)m->kind,
			   .n_vms = m->n_uuids,
			   .vms = names,
			   .hard = m->hard,
			   .mandatory = m->mandatory,
			   .agent = m->agent,
			   .delay_s = m->delay_s,
			   .limit_s = m->limit_s};

	if (old && (!present || old->tags || !are_its(c, s, old->vms, old->n_vms)))
		return;
	for (size_t i = 0; i < m->n_uuids; i++)
		names[i] = vm_get(c, m->uuids[i])->name;
	if (!old || rule_hash(present) != rule_hash(m))
		drop_answer(admin_rule_add(c, actor, &add));
	old = rule_get(c, m->name);
	if (old) {
		old->followed = true;
		rule_touch(c, old);
	}
}

static bool is_said(const Hv__SiteWord *word, const char *name)
{
	for (size_t i = 0; i < word->n_rules; i++)
		if (strcmp(word->rules[i]->name, name) == 0)
			return true;
	return false;
}

void replica_rules_follow(struct cluster *c, struct peer_site *s, const Hv__SiteWord *word)
{
	_cleanup_free_ char *actor = hv_xasprintf("site %s", s->name);
	uint64_t hash = replica_rules_hash(c, s, word);

	if (hash == s->rules_hash)
		return;
	s->rules_hash = hash;
	for (size_t i = c->n_rules; i-- > 0;) {
		const struct rule *r = c->rules[i];
		const Hv__RuleRemove remove = {.name = r->name};

		if (r->followed && !is_said(word, r->name) && are_its(c, s, r->vms, r->n_vms))
			drop_answer(admin_rule_remove(c, actor, &remove));
	}
	/* Half of the table stays free for this site's own rules. */
	for (size_t i = 0; i < word->n_rules; i++)
		if (are_its(c, s, word->rules[i]->uuids, word->rules[i]->n_uuids) &&
		    (c->n_rules < HV_MAX_RULES / 2 || rule_get(c, word->rules[i]->name)))
			put_rule(c, s, actor, word->rules[i]);
}
