/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replication by tag. A tag only begins a replication, which from then on is the VM's own: taking
 * the tag away must not cost a VM its copy.
 */
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/replica/stranger.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

struct answer replica_tag_add(struct cluster *c, const char *actor, const Hv__ReplicaAdd *cmd)
{
	struct peer_site *s = peer_site_get(c, cmd->site);
	const struct peer_site *other = s;
	struct site_tag *t;
	size_t at = 0;

	if (*cmd->vm || !tags_valid(cmd->tag) || strchr(cmd->tag, ','))
		return answer_no(HV_BAD_INPUT, NULL, "a replication is for one VM or one tag");
	if (!site_is_paired(s))
		return answer_no_site(cmd->site);
	if (replica_settings_fault(cmd->settings))
		return answer_no(HV_BAD_INPUT, NULL, "%s", replica_settings_fault(cmd->settings));
	t = (struct site_tag *)site_tag_find(c, cmd->tag, &other);
	if (other != s)
		return answer_no(HV_EXISTS, "hvcluster replica remove --tag TAG",
				 "tag " SUBJECT " is replicated to site %s already", cmd->tag,
				 other->name);
	if (!t && s->n_tags == SITE_TAGS_MAX)
		return answer_no(HV_LIMIT, "hvcluster tag list",
				 "site %s has the maximum of %u tags", s->name, SITE_TAGS_MAX);
	while (at < s->n_tags && strcmp(s->tags[at].tag, cmd->tag) < 0)
		at++;
	if (!t)
		t = record_list_insert(&s->tags, &s->n_tags, sizeof(*t), at);
	text_set(&t->tag, cmd->tag);
	replica_settings_set(&t->settings, cmd->settings, false);
	journal_why(c, SEV_NOTICE, "peer site", s->name, t->tag, "tag replicated",
		    WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}

struct answer replica_tag_remove(struct cluster *c, const char *actor, const char *tag)
{
	const struct peer_site *found = NULL;
	const struct site_tag *t = strchr(tag, ',') ? NULL : site_tag_find(c, tag, &found);
	struct peer_site *s = (struct peer_site *)found;

	if (!t)
		return answer_no(HV_NOT_FOUND, "hvcluster tag list", "that tag is not replicated");
	journal_why(c, SEV_NOTICE, "peer site", s->name, t->tag, "tag removed",
		    WHY(ADMIN, .subject = actor));
	record_list_remove(s->tags, &s->n_tags, &record_site_tag, (void *)t);
	return answer_ok(0);
}

void replica_decline(struct cluster *c, struct vm *vm)
{
	const struct peer_site *s;

	vm->replica_declined = site_tag_find(c, vm->tags, &s);
	vm_touch(c, vm);
}

void replica_decline_former(struct cluster *c, struct vm *vm)
{
	if (vm_replica(vm))
		return;
	replica_decline(c, vm);
	if (vm->replica_declined)
		journal(c, SEV_WARNING, "vm", vm->name, "replica", "not begun",
			"the other site may have newer data than these disks, so the VM's tag "
			"does "
			"not replicate it: see 'hvcluster replica add'");
}

const char *replica_tag_obstacle(const struct cluster *c, const struct vm *vm,
				 const struct peer_site *s)
{
	if (vm->replica_declined)
		return "its replication was ended, or it came back from a backup; 'hvcluster "
		       "replica add' begins it";
	if (!site_is_paired(s))
		return "the site has ended the pairing";
	if (vm->tests_replica)
		return "it is a test failover";
	if (vm->copy)
		return "it has a replica on a host of this cluster";
	if (vm->is_template)
		return "it is a template";
	if (!vm->managed)
		return "it is not managed";
	if (vm->removing || vm->replica || vm_is_made_or_deleted(vm))
		return "";
	return c->sites.vms.count >= REPLICAS_MAX ? "the cluster has the maximum of replicas"
						  : NULL;
}

/* The date tells the link from those of an earlier cluster with the same VM. */
char *replica_own_link(const struct cluster *c)
{
	return hv_xasprintf("%016llx%016llx", (unsigned long long)c->wall_ms,
			    (unsigned long long)c->index);
}

static void begin(struct cluster *c, struct vm *vm, const struct peer_site *s,
		  const struct site_tag *t)
{
	_cleanup_message_ Hv__ReplicaSettings *settings =
	    replica_settings_message(&t->settings, false);
	_cleanup_free_ char *link = replica_own_link(c);
	_cleanup_free_ char *cause =
	    hv_xasprintf("replicated to site %s, by its tag %s", s->name, t->tag);

	replica_begin(c, vm, s, link, settings, cause);
}

void replica_tags_settle(struct cluster *c)
{
	size_t tags = 0;

	for (size_t i = 0; i < c->sites.n_peers; i++)
		tags += c->sites.peers[i].n_tags;
	for (size_t i = 0; tags && i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];
		const struct peer_site *s = NULL;
		const struct site_tag *t = vm->replica ? NULL : site_tag_find(c, vm->tags, &s);

		if (t && !replica_tag_obstacle(c, vm, s))
			begin(c, vm, s, t);
	}
}
