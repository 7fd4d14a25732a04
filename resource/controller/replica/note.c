/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Notes on a replication that has ended at this site. The other site may fail over before it hears of
 * the end, so the note keeps the former replica until that site has acknowledged the end.
 */
#include "proto/message.h"
#include "resource/controller/replica/replica.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

/* A failover that began after the end was heard has set `removed`, and makes a VM of its own. */
bool replica_is_unaware(const struct vm_replica *r)
{
	if (r->role == ROLE(TAKING_OVER) || r->role == ROLE(TAKEN))
		return !r->absent || !r->removed;
	return !r->absent || r->offered;
}

/* All that a superseded VM needs for the way back. */
static void copy_essentials(struct vm_replica *to, const struct vm_replica *from)
{
	_cleanup_message_ Hv__ReplicaSettings *settings =
	    replica_settings_message(&from->settings, false);

	replica_settings_set(&to->settings, settings, false);
	for (size_t i = 0; i < from->settings.n_bridges; i++)
		to->settings.bridges[i].given = from->settings.bridges[i].given;
	to->role = from->role;
	to->term = from->term;
	to->origin = from->origin;
	to->disk_bytes = from->disk_bytes;
	to->whole = from->whole;
	to->age_ms = from->age_ms;
	to->age_us = from->age_us;
	to->age_wall_ms = from->age_wall_ms;
}

static void keep_former(const struct cluster *c, struct site_note *note, const struct vm_replica *r)
{
	struct vm_replica *former = hv_xcalloc(1, sizeof(*former));

	former->site = hv_xstrdup(r->site);
	former->ca = hv_xstrdup(r->ca);
	former->link = hv_xstrdup(r->link);
	former->since_index = c->index;
	former->removed = r->absent && !r->offered; /* by the other site, which has no say then */
	copy_essentials(former, r);
	note->former = former;
	note->n_former = 1;
}

void note_end(struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	struct peer_site *s = peer_site_of(c, r);
	const struct site_note *earlier = s ? site_note_find(s, vm->uuid) : NULL;
	bool taken = r->role == ROLE(TAKEN) && r->their_role != ROLE(SUPERSEDED);
	bool awaits =
	    gate_open(c, GATE_FAILOVER_WAIT) && role_may_run(r->role) && replica_is_unaware(r);
	struct site_note *note;

	if (!s || (!taken && (!awaits || s->n_notes >= REPLICAS_MAX)))
		return;
	/* An earlier note has hidden this link from the other site. */
	if (!taken && earlier && (earlier->term || earlier->former))
		return;
	note = site_note_make(s, vm->uuid, r->link, vm->name);
	if (note && taken)
		note->term = r->term;
	if (note && awaits)
		keep_former(c, note, r);
}

/* ---- the other site's word */

static bool is_overtaken(const struct vm_replica *former, const Hv__ReplicaWord *word)
{
	struct vm_replica heard = *former;

	heard.their_role = word->role;
	heard.their_term = word->term;
	return word->unaware && replica_is_overtaken(&heard);
}

enum note_fate note_fate(const struct site_note *note, uint64_t asked_at,
			 const Hv__ReplicaWord *word)
{
	bool ours = word && strcmp(word->link, note->link) == 0;
	bool awaits = ours && note->former && word->unaware;

	if (awaits && is_overtaken(note->former, word))
		return NOTE_OVERTAKEN;
	if (note->former && asked_at < note->former->since_index)
		return NOTE_STAYS;
	if (!ours)
		return NOTE_DONE;
	if (!note->term && !note->former)
		return word->offered ? NOTE_STAYS : NOTE_DONE;
	/* Both sites have a note, and "taken" must be heard before it goes. */
	if (word->role == ROLE(NONE))
		return awaits && note->term ? NOTE_STAYS : NOTE_DONE;
	if (!note->term)
		return awaits ? NOTE_STAYS : NOTE_DONE;
	if (word->role != ROLE(SUPERSEDED) && word->term <= note->term)
		return NOTE_STAYS;
	return awaits ? NOTE_TAKEN_HEARD : NOTE_DONE;
}

/* Why the VM cannot become a superseded replica of that site; NULL: it can. */
static const char *revival_obstacle(const struct cluster *c, const struct peer_site *s,
				    const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;

	if (s->forget_us)
		return "that site was removed here";
	if (!vm->managed)
		return "the VM is not managed";
	if (vm_is_made_or_deleted(vm) || vm->removing)
		return "the VM is being created or removed";
	if (r && (r->keeper || !(role_may_run(r->role) || role_sends(r->role))))
		return "the VM has gone to a third site";
	if (!r && c->sites.vms.count >= REPLICAS_MAX)
		return "the cluster has the maximum of replicas";
	return NULL;
}

/* The VM gets its former replica back, which the word then supersedes like any other. */
static void revive(struct cluster *c, struct peer_site *s, struct vm *vm,
		   const Hv__ReplicaWord *word)
{
	const char *obstacle = revival_obstacle(c, s, vm);
	_cleanup_free_ char *cause = hv_xasprintf(
	    "site %s has taken the VM over before it heard that the replication had ended%s%s",
	    s->name, obstacle ? ". It may run at both sites, and is not stopped here: " : "",
	    obstacle ? obstacle : "");

	if (obstacle) {
		journal(c, SEV_ERROR, "vm", vm->name, "replica", "split", cause);
		return;
	}
	if (vm_replica(vm) && vm->replica->role == ROLE(HANDING_OVER))
		replica_call_off(c, vm, HV_SUPERSEDED, cause);
	if (vm_replica(vm))
		replica_end(c, vm, cause);
	copy_essentials(replica_make(c, vm, s, word->link), site_note_find(s, vm->uuid)->former);
	journal(c, SEV_NOTICE, "vm", vm->name, "none", replica_role_name(vm->replica->role), cause);
	replica_hear(c, vm, word);
}

void note_hear(struct cluster *c, struct peer_site *s, uint64_t asked_at, const char *uuid,
	       const Hv__ReplicaWord *word)
{
	struct site_note *note = (struct site_note *)site_note_find(s, uuid);
	enum note_fate fate = note ? note_fate(note, asked_at, word) : NOTE_STAYS;
	struct vm *vm = vm_get(c, uuid);

	if (fate == NOTE_OVERTAKEN && vm)
		revive(c, s, vm, word);
	if (fate == NOTE_TAKEN_HEARD)
		note->term = 0;
	else if (fate != NOTE_STAYS)
		site_note_forget(s, uuid);
}
