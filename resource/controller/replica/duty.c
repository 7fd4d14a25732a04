/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who sends a VM and who keeps a copy, and the duties that follow for the hosts. */
#include "proto/message.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/replica.h"
#include "resource/state/network.h"
#include "resource/placement/fitness.h"
#include "resource/placement/replica_host.h"
#include "resource/state/record.h"

#define FROZEN_US (3600 * HV_US_PER_S) /* a guest at another site is frozen at most so often */

/* ---- the keeper */

static void drop_dead_keeper(struct cluster *c, struct vm *vm)
{
	const struct node *n = node_get(c, vm->replica->keeper);

	if (vm->replica->keeper && (!n || n->state == NODE_OFFLINE))
		replica_set_keeper(c, vm, 0);
}

static bool is_to_close(const struct cluster *c, const struct vm_replica *r)
{
	return r->role == ROLE(TAKING_OVER) || replica_is_overtaken(r) || replica_has_ended(c, r);
}

/* A copy that somebody has started by hand is stopped first. */
static bool needs_keeper(const struct vm *vm)
{
	bool deleting = vm->task && strcmp(vm->task->kind, "delete") == 0;

	return vm_is_replica_copy(vm) && !vm->replica->closed && !vm->node && !vm->stale_ops &&
	       !vm->removing && !deleting;
}

void replica_keeper_settle(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	hv_node_id node;

	drop_dead_keeper(c, vm);
	if (r->closed && !is_to_close(c, r) && !vm_in_task(vm) && !r->keeper) {
		r->closed = false;
		vm_touch(c, vm);
	}
	if (r->keeper && !r->releasing && !(needs_keeper(vm) && replica_keeper_stays(c, vm))) {
		r->releasing = true;
		r->keeper_serial = c->index;
		r->held = false;
		vm_touch(c, vm);
	}
	node = !r->keeper && needs_keeper(vm) && is_armed(c) ? replica_pick_keeper(c, vm) : 0;
	if (!node)
		return;
	replica_set_keeper(c, vm, node);
	/* In a folder that is not shared the copy exists on this host only. */
	if (fitness_may_have_local_disk(c, vm))
		vm->fitness.disk_host = node;
}

static void settle_hold(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	const struct backup_run *run = cluster_backup_run(c, vm->uuid);
	bool backup = run && run->verb == HV__BACKUP_WORK__VERB__READ && r->role == ROLE(COPY) &&
		      r->whole && (run->step_op || run->retry_us <= c->now_us);
	bool hold = vm_is_replica_copy(vm) && (backup || vm_in_task(vm)) && !r->closed &&
		    (r->hold || !is_to_close(c, r));

	if (hold == r->hold)
		return;
	r->hold = hold;
	r->held = false;
	r->want_frozen = hold && backup && (!r->frozen_us || r->frozen_us + FROZEN_US <= c->now_us);
	if (r->want_frozen)
		r->frozen_us = c->now_us;
	if (!r->releasing)
		r->keeper_serial = c->index;
	vm_touch(c, vm);
}

/* ---- the serial */

static uint64_t situation_of(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	const uint64_t facts[] = {vm->epoch, vm->node,	 vm_definition(vm), r->role,
				  r->term,   r->sender,	 r->keeper,	    r->releasing,
				  r->hold,   r->resyncs, r->keeper_serial,  is_to_close(c, r)};
	uint64_t h = record_hash_bytes(0, vm->name, strlen(vm->name));

	for (size_t i = 0; i < ARRAY_SIZE(facts); i++)
		h = record_mix(h, facts[i]);
	for (size_t i = 0; i < r->settings.n_skipped_disks && r->sender; i++)
		h = record_hash_bytes(h, r->settings.skipped_disks[i],
				      strlen(r->settings.skipped_disks[i]));
	return r->sender && replica_finds_overlays(c, vm) ? record_mix(h, 1) : h;
}

void replica_duty_settle(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;

	drop_dead_keeper(c, vm);
	settle_hold(c, vm);
	/* A keeper that has closed a copy asks the log whether its disks are whole, should it open again. */
	if (vm_is_replica_copy(vm) && is_to_close(c, r) && r->whole &&
	    r->whole_s != replica_date_s(r)) {
		r->whole_s = replica_date_s(r);
		vm_touch(c, vm);
	}
	if (vm_replica(vm) && replica_sender(c, vm, &r->sender))
		r->sender = 0;
	rounds_renew_serial(c, vm, r, situation_of(c, vm));
}

void rounds_renew_serial(struct cluster *c, struct vm *vm, struct vm_replica *r, uint64_t situation)
{
	if (situation == r->situation)
		return;
	r->situation = situation;
	r->serial = c->index;
	r->confirmed = r->last_whole = false;
	vm_touch(c, vm);
}

/* ---- for the hosts */

static ProtobufCBinaryData bytes_of(const char *hex)
{
	static const char digits[] = "0123456789abcdef";
	ProtobufCBinaryData bytes = {strspn(hex, digits) / 2, NULL};

	bytes.data = hv_xcalloc(bytes.len + 1, 1);
	for (size_t i = 0; i < 2 * bytes.len; i++)
		bytes.data[i / 2] =
		    (uint8_t)(bytes.data[i / 2] << 4 | (strchr(digits, hex[i]) - digits));
	return bytes;
}

static Hv__ReplicaPeer *peer_of(const struct peer_site *s)
{
	Hv__ReplicaPeer *peer = MESSAGE_NEW(replica_peer);

	message_set(&peer->name, s->name);
	peer->ca = bytes_of(s->ca);
	for (size_t i = 0; i < s->n_hosts; i++)
		MESSAGE_APPEND(peer, hosts, site_host_message(&s->hosts[i]));
	texts_set(&peer->addresses, &peer->n_addresses, s->addresses, s->n_addresses);
	return peer;
}

size_t site_peer_count(const struct cluster *c)
{
	return c->sites.n_peers;
}

Hv__ReplicaPeer *site_peer_at(const struct cluster *c, size_t i)
{
	return i < c->sites.n_peers ? peer_of(&c->sites.peers[i]) : NULL;
}

void replica_add_places(const struct cluster *c, const struct vm_replica *r,
			Hv__ReplicaMap ***places, size_t *count)
{
	*places = hv_xcalloc(r->settings.n_storages + 1, sizeof(**places));
	for (size_t i = 0; i < r->settings.n_storages; i++) {
		const struct replica_map *map = &r->settings.storages[i];
		const struct storage *s = cluster_storage_by_name(c, map->from);

		if (s)
			(*places)[(*count)++] = replica_map_message(s->place, map->to);
	}
}

Hv__SendDuty *rounds_send_duty(const struct cluster *c, const struct vm *vm,
			       const struct vm_replica *r)
{
	const struct replica_settings *s = &r->settings;
	Hv__SendDuty *send = MESSAGE_NEW(send_duty);

	send->live = vm->node != 0;
	send->confirmed = r->confirmed;
	send->interval_s = replica_interval_s(r);
	/* A shutdown does not wait for long. */
	send->bytes_per_s = r->awaited_us ? 0 : s->bytes_per_s;
	texts_set(&send->skipped_disks, &send->n_skipped_disks, s->skipped_disks,
		  s->n_skipped_disks);
	replica_add_places(c, r, &send->places, &send->n_places);
	for (size_t i = 0; i < s->n_bridges; i++) {
		const char *from = network_resolve(c, s->bridges[i].from);

		MESSAGE_APPEND(send, bridges, replica_map_message(from, s->bridges[i].to));
		if (s->bridges[i].given)
			MESSAGE_APPEND(send, remapped, hv_xstrdup(from));
	}
	send->freeze_timeout_s = vm_freeze_timeout_s(vm);
	send->resyncs = r->resyncs;
	send->check_source = r->source_damaged;
	send->find_overlays = replica_finds_overlays(c, vm);
	/* The serial makes each attempt's last round another one. */
	send->last_round = r->role == ROLE(HANDING_OVER) && !vm->node ? r->serial : 0;
	return send;
}

static Hv__KeepDuty *keep_duty(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	Hv__KeepDuty *keep = replica_grant(c, cluster_peer_site_by_ca(c, r->ca), vm);

	keep->ca = bytes_of(r->ca);
	keep->whole = r->whole_s != 0;
	keep->whole_s = r->whole_s;
	texts_set(&keep->skipped_disks, &keep->n_skipped_disks, r->settings.skipped_disks,
		  r->settings.n_skipped_disks);
	keep->hold = r->hold;
	keep->want_frozen = r->want_frozen;
	keep->close = is_to_close(c, r) && !r->hold;
	return keep;
}

size_t replica_vm_count(const struct cluster *c)
{
	return c->sites.vms.count + c->sites.copied.count;
}

const struct vm *replica_vm_at(const struct cluster *c, size_t i)
{
	if (i < c->sites.vms.count)
		return c->sites.vms.items[i];
	return i < replica_vm_count(c) ? c->sites.copied.items[i - c->sites.vms.count] : NULL;
}

Hv__ReplicaDuty *rounds_duty(const struct vm *vm, const struct vm_replica *r)
{
	Hv__ReplicaDuty *duty = MESSAGE_NEW(replica_duty);

	message_set(&duty->uuid, vm->uuid);
	message_set(&duty->name, vm->name);
	message_set(&duty->link, r->link);
	duty->serial = r->serial;
	duty->term = r->term;
	return duty;
}

Hv__ReplicaDuty *replica_duty(const struct cluster *c, const struct vm *vm, hv_node_id node)
{
	const struct vm_replica *r = vm->replica;
	Hv__ReplicaDuty *duty;

	if (vm->copy)
		return copy_duty(c, vm, node);
	if (!r || !node || (node != r->keeper && node != r->sender))
		return NULL;
	duty = rounds_duty(vm, r);
	duty->ended = !vm_replica(vm);
	if (node == r->keeper)
		duty->keep = r->releasing ? NULL : keep_duty(c, vm);
	else if (vm_replica(vm))
		duty->send = rounds_send_duty(c, vm, r);
	if (duty->send)
		duty->send->peer = peer_of(cluster_peer_site_by_ca(c, r->ca));
	return duty;
}
