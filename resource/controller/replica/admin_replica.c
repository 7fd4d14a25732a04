/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to begin, change and end a replication, and the answer to another site's offer. */
#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/admin_check.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/replica/stranger.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define OFFER_RETRY_US (60 * HV_US_PER_S)

static struct answer check_settings(const Hv__ReplicaSettings *s)
{
	if (replica_settings_fault(s))
		return answer_no(HV_BAD_INPUT, "hvcluster help replica add", "%s",
				 replica_settings_fault(s));
	return answer_ok(0);
}

static struct answer check_add(const struct cluster *c, const struct vm *vm,
			       const Hv__ReplicaAdd *cmd)
{
	if (vm_is_made_or_deleted(vm))
		return answer_held(vm);
	if (vm->removing || (vm->replica && vm->replica->keeper))
		return answer_no(HV_BUSY, "hvcluster vm list", "VM " SUBJECT " is busy", vm->name);
	if (c->sites.vms.count >= REPLICAS_MAX || !op_room(c))
		return answer_no(HV_LIMIT, "hvcluster replica list",
				 "the cluster has the maximum of %u replicas", REPLICAS_MAX);
	return check_settings(cmd->settings);
}

static struct answer add_vm(struct cluster *c, const char *actor, const Hv__ReplicaAdd *cmd)
{
	const struct peer_site *s = cluster_peer_site(c, cmd->site);
	struct vm *vm = vm_find_name(c, cmd->vm);
	struct answer a = check_add(c, vm, cmd);
	_cleanup_free_ char *cause = NULL;
	struct operation *op;
	struct vm_replica *r;

	if (a.rc != HV_OK)
		return a;
	cause = hv_xasprintf("replicated to site %s, requested by %s", s->name, actor);
	r = replica_begin(c, vm, s, cmd->link, cmd->settings, cause);
	r->disk_bytes = cmd->disk_bytes <= REPLICA_BYTES_MAX ? cmd->disk_bytes : 0;
	op = op_begin(c, &(struct op_spec){.kind = OP_REPLICA, .vm = vm, .flags = REPLICA_OP_ADD},
		      NULL);
	op_progress(c, op, 0, 1);
	r->op = op->id;
	return answer_ok(op->id);
}

struct answer admin_replica_add_check(const struct cluster *c, const Hv__ReplicaAdd *cmd)
{
	const struct peer_site *s = cluster_peer_site(c, cmd->site);

	if (*cmd->tag)
		return answer_ok(0);
	if (!cluster_vm_by_name(c, cmd->vm))
		return answer_no_vm(cmd->vm);
	if (gate_open(c, GATE_HOST_COPY) && copy_host_named(c, cmd))
		return admin_copy_add_check(c, cmd);
	if (!s || s->forget_us)
		return answer_no_site(cmd->site);
	if (s->ended)
		return answer_no(HV_REFUSED,
				 CMD("hvcluster site token") ", to pair the sites again",
				 "site %s has ended the pairing", s->name);
	return answer_ok(0);
}

struct answer admin_replica_add(struct cluster *c, const char *actor, const Hv__ReplicaAdd *cmd)
{
	if (*cmd->tag && !gate_open(c, GATE_TAGS))
		return answer_closed(gate_level(GATE_TAGS), gate_what(GATE_TAGS));
	if (gate_open(c, GATE_HOST_COPY) && copy_host_named(c, cmd))
		return admin_copy_add(c, actor, cmd);
	return (*cmd->tag ? replica_tag_add : add_vm)(c, actor, cmd);
}

static struct answer find_replica(struct cluster *c, const char *name, struct vm **ret)
{
	*ret = vm_find_name(c, name);
	if (!*ret)
		return answer_no_vm(name);
	if (!vm_replica(*ret) && !vm_copy_host(*ret))
		return answer_no(HV_NOT_FOUND, "hvcluster replica list",
				 "VM " SUBJECT " is not replicated", name);
	return answer_ok(0);
}

/* The other site looks at a refused link once a minute, but at a new one at once. */
static void offer_again(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	_cleanup_free_ char *link = hv_xasprintf("%.24s%08x", r->link, (uint32_t)c->index);

	note_end(c, vm); /* the former link may have been accepted meanwhile */
	text_set(&r->link, link);
	text_set_optional(&r->their_problem, NULL);
	r->since_index = c->index;
	r->heard = 0;
	r->disk_bytes = 0; /* other disks may be left out now */
}

static bool is_inherited(const struct replica_settings *s, const Hv__ReplicaMap *bridge)
{
	for (const struct replica_map *m = s->bridges; m && m < s->bridges + s->n_bridges; m++)
		if (strcmp(m->from, bridge->from) == 0 && strcmp(m->to, bridge->to) == 0)
			return !m->given;
	return false;
}

/* The command has the whole map, also if only another setting changes. */
static void change_settings(const struct cluster *c, struct replica_settings *s,
			    const Hv__ReplicaSettings *wanted)
{
	bool given[REPLICA_LIST_MAX] = {0};

	for (size_t i = 0; i < wanted->n_bridges && gate_open(c, GATE_REPLICA_REMAP); i++)
		given[i] = !is_inherited(s, wanted->bridges[i]);
	replica_settings_set(s, wanted, false);
	for (size_t i = 0; i < s->n_bridges; i++)
		s->bridges[i].given = given[i];
}

struct answer admin_replica_set(struct cluster *c, const char *actor, const Hv__ReplicaSet *cmd)
{
	struct vm *vm;
	struct answer a = find_replica(c, cmd->vm, &vm);
	struct vm_replica *r;
	bool was_paused;

	if (a.rc == HV_OK && *cmd->to_host && gate_open(c, GATE_NEW_COPY))
		return admin_copy_move(c, actor, cmd);
	if (vm_copy_host(vm))
		return admin_copy_set(c, actor, cmd);
	if (a.rc != HV_OK)
		return a;
	r = vm->replica;
	a = role_may_run(r->role) ? check_settings(cmd->settings) : answer_replica_role(c, vm);
	if (a.rc != HV_OK)
		return a;
	was_paused = r->settings.paused;
	if (cmd->settings)
		change_settings(c, &r->settings, cmd->settings);
	r->resyncs += cmd->resync;
	if (cmd->settings && r->offered && r->their_problem)
		offer_again(c, vm);
	r->progress_us = r->problem_us = c->now_us;
	vm_touch(c, vm);
	journal_why(c, SEV_NOTICE, "vm", vm->name, "replica",
		    cmd->resync			       ? "compared again"
		    : was_paused == r->settings.paused ? "changed"
		    : was_paused		       ? "resumed"
						       : "paused",
		    WHY(ADMIN, .subject = actor));
	return a;
}

struct answer admin_replica_remove(struct cluster *c, const char *actor,
				   const Hv__ReplicaRemove *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);
	struct vm *vm;
	struct answer a;

	if (*cmd->tag && gate_open(c, GATE_TAGS))
		return replica_tag_remove(c, actor, cmd->tag);
	a = find_replica(c, cmd->vm, &vm);
	if (vm_copy_host(vm))
		return admin_copy_remove(c, vm, cause, cmd->purge);
	if (a.rc != HV_OK || vm->replica->removed)
		return a;
	if (vm->replica->role == ROLE(HANDING_OVER) || vm->replica->role == ROLE(TAKING_OVER))
		return answer_replica_role(c, vm);
	replica_end(c, vm, cause);
	return a;
}

/* ---- offers */

static struct answer check_quota(const struct peer_site *s, uint64_t counted, uint64_t wanted)
{
	uint64_t quota = s->grant.quota_bytes, others = s->used_bytes - counted;

	if (quota && others >= quota)
		return answer_no(HV_LIMIT, NULL, "the quota is used up");
	if (quota && wanted > quota - others)
		return answer_no(HV_LIMIT, NULL,
				 "its disks have %llu MiB, and the quota leaves %llu MiB",
				 (unsigned long long)(wanted + 0xfffff) >> 20,
				 (unsigned long long)(quota - others) >> 20);
	return answer_ok(0);
}

/* The texts go to the other site, and so name nothing of this one but what it has offered. */
static struct answer check_offer(const struct cluster *c, const struct peer_site *s,
				 const Hv__ReplicaWord *word, const Hv__ReplicaAccept *cmd)
{
	const struct vm *same = cluster_vm(c, word->uuid);

	if (!s->grant.n_storages)
		return answer_no(
		    HV_REFUSED, NULL,
		    "no storage is granted; there: hvcluster site set %s --storage NAME", s->name);
	if (replica_is_reusable(same, s))
		return check_quota(s, same->replica->counted_bytes, word->disk_bytes);
	if (vm_is_replica_copy(same) && vm_replica_at(same, s))
		return answer_no(
		    HV_EXISTS, NULL,
		    "it has a replica from an earlier replication, which may be newer; "
		    "there: hvcluster vm remove %s --delete-disks",
		    same->name);
	if (same || cluster_vm_by_name(c, word->name))
		return answer_no(
		    HV_EXISTS, NULL, "it has a VM with this %s already; there: hvcluster %s",
		    same ? "UUID" : "name",
		    same ? "vm remove, if that is a former state of this VM" : "vm rename");
	if (c->sites.vms.count >= REPLICAS_MAX)
		return answer_no(HV_LIMIT, NULL, "it has the maximum of %u replicas", REPLICAS_MAX);
	if (!cmd->vm)
		return answer_no(HV_REFUSED, NULL, "%s",
				 *cmd->refusal ? cmd->refusal : "no reason");
	if (strcmp(cmd->vm->uuid, word->uuid) != 0 || replica_foreign_place(c, s, NULL, cmd->vm))
		return answer_no(HV_REFUSED, NULL, "the definition uses what is not granted");
	return check_quota(s, 0, word->disk_bytes);
}

static void note_refusal(struct cluster *c, struct peer_site *s, const Hv__ReplicaWord *word,
			 const char *why)
{
	const struct site_note *former = site_note_find(s, word->uuid);
	_cleanup_free_ char *text = stranger_text(why, REPLICA_PROBLEM_MAX);
	_cleanup_free_ char *cause = hv_xasprintf("VM %s: %s", word->name, text);
	struct site_note *note;

	if (!former)
		journal(c, SEV_NOTICE, "peer site", s->name, "offer", "refused", cause);
	note = site_note_make(s, word->uuid, word->link, word->name);
	if (!note)
		return;
	note->refusal = steal_ptr(text);
	note->retry_us = c->now_us + OFFER_RETRY_US;
}

/* The former copy stays whole until the first round, which sends only what differs from it. */
static void reuse_copy(struct cluster *c, struct vm *vm, const char *link)
{
	struct vm_replica *r = vm->replica;

	text_set(&r->link, link);
	r->since_index = c->index;
	r->their_term = 0;
	r->origin = r->closed = false;
}

/* A refusal is answered with an error, so that its repetitions leave no line in the journal. */
struct answer admin_replica_accept(struct cluster *c, const char *actor,
				   const Hv__ReplicaAccept *cmd)
{
	_cleanup_message_ Hv__ReplicaWord *word = word_clean(c, cmd->word);
	_cleanup_message_ Hv__KeepDuty *wanted = word ? replica_wanted(c, cmd->site, word) : NULL;
	struct peer_site *s = peer_site_get(c, cmd->site);
	_cleanup_free_ char *cause = NULL;
	Hv__VmAdd add;
	struct answer a;
	struct vm *vm;

	if (!wanted)
		return answer_no(HV_SUPERSEDED, NULL, "that offer needs no answer");
	a = check_offer(c, s, word, cmd);
	if (a.rc == HV_OK && !cluster_vm(c, word->uuid)) {
		add = *cmd->vm;
		add.started = add.restored = false;
		add.n_attributes = 0;
		add.project = (char *)"";
		add.disks = NULL;
		a = admin_vm_insert(c, actor, &add, false);
	}
	if (a.rc != HV_OK) {
		note_refusal(c, s, word, a.text);
		return a;
	}
	site_note_forget(s, word->uuid);
	vm = vm_get(c, word->uuid);
	if (vm_replica(vm))
		reuse_copy(c, vm, word->link);
	else
		replica_make(c, vm, s, word->link);
	if (word->disk_bytes)
		vm->replica->disk_bytes = vm->replica->counted_bytes = word->disk_bytes;
	cause = hv_xasprintf("offered by site %s", s->name);
	replica_move(c, vm, ROLE(COPY), word->term, SEV_NOTICE, cause);
	replica_hear(c, vm, word);
	return a;
}
