/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests about other sites: tokens, pairing, grants. */
#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/replica/stranger.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

#define NEW_TOKEN CMD("hvcluster site token") ", at the other site"
#define FAREWELL_US (7 * 86400 * HV_US_PER_S) /* a removed site is told so for this long, */
#define FAREWELL_TAKEN_US (365 * 86400ULL * HV_US_PER_S) /* and that VMs were taken over */

static struct answer check_grant(const struct cluster *c, const Hv__SiteGrant *grant)
{
	for (size_t i = 0; grant && i < grant->n_storages; i++) {
		const struct storage *s = cluster_storage_by_name(c, grant->storages[i]);

		if (!s)
			return answer_no(HV_NOT_FOUND, "hvcluster storage list",
					 "there is no storage " SUBJECT, grant->storages[i]);
		if (storage_kind_has(s->kind, CAN_FOLDERS) &&
		    !storage_kind_has(s->kind, CAN_COPIES))
			return answer_no(
			    HV_REFUSED, "a folder, NFS or Ceph: " CMD("hvcluster storage list"),
			    "storage " SUBJECT " is %s, which cannot keep replicas' copies",
			    s->name, storage_kind_title(s->kind));
		if (!replica_fits_storage(c, s))
			return answer_no(
			    HV_REFUSED, "hvcluster storage list",
			    "storage " SUBJECT
			    " is no folder; a Ceph pool needs to be added, and level 16",
			    s->name);
	}
	return answer_ok(0);
}

struct answer admin_site_token_add(struct cluster *c, const char *actor,
				   const Hv__SiteTokenAdd *cmd)
{
	struct peer_sites *all = &c->sites;
	struct answer a = check_grant(c, cmd->grant);
	struct site_token *t;

	if (a.rc != HV_OK)
		return a;
	for (size_t i = 0; i < all->n_tokens; i++)
		if (strcmp(all->tokens[i].id, cmd->id) == 0)
			return answer_no(HV_EXISTS, SAME_COMMAND " again", "that token exists");
	if (all->n_tokens == SITE_TOKENS_MAX)
		return answer_no(HV_LIMIT, "use one of them, or wait until one has expired",
				 "there are %u tokens for other sites already", SITE_TOKENS_MAX);
	t = record_list_insert(&all->tokens, &all->n_tokens, sizeof(*t), all->n_tokens);
	t->id = hv_xstrdup(cmd->id);
	t->secret = hex_of(cmd->secret_hash.data, cmd->secret_hash.len);
	t->name = hv_xstrdup(cmd->name);
	t->until_us = c->now_us + cmd->valid_s * HV_US_PER_S;
	site_grant_set(&t->grant, cmd->grant);
	journal_why(c, SEV_NOTICE, "site token", cmd->id, "", "valid",
		    WHY(ADMIN, .subject = actor));
	return a;
}

static bool is_token(const struct site_token *t, const Hv__SiteAdd *cmd)
{
	_cleanup_free_ char *secret = hex_of(cmd->secret_hash.data, cmd->secret_hash.len);

	return strcmp(t->id, cmd->token) == 0 && strcmp(t->secret, secret) == 0;
}

bool site_token_is_known(const struct cluster *c, const Hv__SiteAdd *cmd)
{
	for (size_t i = 0; i < c->sites.n_tokens; i++)
		if (is_token(&c->sites.tokens[i], cmd))
			return true;
	return false;
}

/* The site that has used a token may show it again: the answer may have been lost. */
static struct answer find_token(struct cluster *c, const Hv__SiteAdd *cmd, const char *ca,
				struct site_token **ret)
{
	for (size_t i = 0; i < c->sites.n_tokens; i++) {
		struct site_token *t = &c->sites.tokens[i];
		const struct peer_site *user = t->ca ? cluster_peer_site_by_ca(c, t->ca) : NULL;

		if (!is_token(t, cmd) || t->until_us <= c->now_us)
			continue;
		if (t->ca && (strcmp(t->ca, ca) != 0 || !user || user->forget_us))
			return answer_no(HV_REFUSED, NEW_TOKEN, "the token was used already");
		*ret = t;
		return answer_ok(0);
	}
	return answer_no(HV_NOT_FOUND, NEW_TOKEN, "the token is not known, or has expired");
}

/* A removed site gives up its name, and its place in a full list if it has no notes. */
static struct answer free_name_and_place(struct cluster *c, const char *name,
					 const struct peer_site *same)
{
	struct peer_sites *all = &c->sites;
	struct peer_site *named = peer_site_get(c, name);

	if (named && named != same && !named->forget_us)
		return answer_no(HV_EXISTS, SAME_WITH("--as NAME"),
				 "another site is called " SUBJECT " already", name);
	if (named && named != same) {
		free(named->name);
		named->name = hv_xasprintf("removed-%.16s", named->ca);
	}
	for (size_t i = 0; !same && all->n_peers == SITES_MAX && i < all->n_peers; i++)
		if (all->peers[i].forget_us && !all->peers[i].n_notes)
			record_list_remove(all->peers, &all->n_peers, &record_peer_site,
					   &all->peers[i]);
	if (!same && all->n_peers == SITES_MAX)
		return answer_no(HV_LIMIT, "hvcluster site list",
				 "the cluster has the maximum of %u other sites", SITES_MAX);
	return answer_ok(0);
}

/* A site that pairs again keeps its name and its replicas. */
struct answer admin_site_add(struct cluster *c, const char *actor, const Hv__SiteAdd *cmd)
{
	_cleanup_free_ char *ca = hex_of(cmd->ca.data, cmd->ca.len), *name = NULL;
	struct peer_site *s = (struct peer_site *)cluster_peer_site_by_ca(c, ca);
	const Hv__SiteWord said = {.cluster = cmd->name,
				   .version = cmd->name,
				   .n_hosts = cmd->n_hosts,
				   .hosts = cmd->hosts};
	_cleanup_message_ Hv__SiteWord *clean = site_word_clean(&said);
	_cleanup_message_ Hv__SiteGrant *granted = NULL;
	struct site_token *t = NULL;
	struct answer a = *cmd->token ? find_token(c, cmd, ca, &t) : check_grant(c, cmd->grant);

	if (a.rc != HV_OK || (t && t->ca))
		return a;
	name = hv_xstrdup(s && !s->forget_us ? s->name : t && *t->name ? t->name : cmd->name);
	a = free_name_and_place(c, name, s);
	if (a.rc != HV_OK)
		return a;
	if (!s) {
		s = record_list_insert(&c->sites.peers, &c->sites.n_peers, sizeof(*s),
				       c->sites.n_peers);
		s->ca = hv_xstrdup(ca);
	}
	text_set_optional(&s->name, name);
	site_hosts_set(s, clean->hosts, clean->n_hosts);
	texts_set(&s->addresses, &s->n_addresses, cmd->addresses, cmd->n_addresses);
	granted = t ? site_grant_message(&t->grant) : NULL;
	site_grant_set(&s->grant, t ? granted : cmd->grant);
	s->forget_us = 0;
	s->ended = false;
	s->since_us = c->now_us;
	s->heard_index = s->paired_index = c->index;
	if (t)
		t->ca = steal_ptr(ca);
	journal_why(c, SEV_NOTICE, "peer site", s->name, "", "paired",
		    WHY(ADMIN, .subject = actor));
	return a;
}

struct answer admin_site_set(struct cluster *c, const char *actor, const Hv__SiteSet *cmd)
{
	struct peer_site *s = peer_site_get(c, cmd->name);
	struct answer a;

	if (!s || s->forget_us)
		return answer_no_site(cmd->name);
	a = check_grant(c, cmd->grant);
	if (a.rc != HV_OK)
		return a;
	site_grant_set(&s->grant, cmd->grant);
	texts_set(&s->addresses, &s->n_addresses, cmd->addresses, cmd->n_addresses);
	for (size_t i = 0; i < s->n_notes; i++)
		s->notes[i].retry_us = 0;
	journal_why(c, SEV_NOTICE, "peer site", s->name, "", "changed",
		    WHY(ADMIN, .subject = actor));
	return a;
}

struct answer admin_site_remove(struct cluster *c, const char *actor, const Hv__SiteRemove *cmd)
{
	struct peer_site *s = peer_site_get(c, cmd->name);
	_cleanup_free_ char *cause = hv_xasprintf("the site was removed by %s", actor);
	bool taken = false;

	if (!s || s->forget_us)
		return answer_no_site(cmd->name);
	EACH_REPLICA (vm, c)
		if (vm_replica_at(vm, s) && !vm->replica->removed && !cmd->force)
			return answer_no(
			    HV_REFUSED,
			    CMD("hvcluster replica remove VM") ", or " SAME_WITH("--force"),
			    "VM " SUBJECT " is still replicated with site %s", vm->name, s->name);
	EACH_REPLICA (vm, c) {
		if (!vm_replica_at(vm, s) || vm->replica->removed)
			continue;
		if (vm->replica->role == ROLE(HANDING_OVER))
			replica_call_off(c, vm, HV_CANCELLED, cause);
		replica_end(c, vm, cause);
	}
	for (size_t i = s->n_notes; i-- > 0;) {
		taken |= s->notes[i].term != 0;
		if (!s->notes[i].term && !s->notes[i].former)
			record_list_remove(s->notes, &s->n_notes, &record_site_note, &s->notes[i]);
	}
	EACH_REPLICA (vm, c)
		taken |= vm_replica_at(vm, s) != NULL; /* a copy may still be failed over to */
	while (s->n_tags)
		record_list_remove(s->tags, &s->n_tags, &record_site_tag, s->tags);
	s->forget_us = c->now_us + (taken ? FAREWELL_TAKEN_US : FAREWELL_US);
	journal_why(c, SEV_NOTICE, "peer site", s->name, "paired", "removed",
		    WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}
