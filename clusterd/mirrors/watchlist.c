/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/watchlist.h"

#include "base/text.h"
#include "clusterd/mirrors/rbd_hosts.h"
#include "clusterd/requests/underlay.h"
#include "proto/message.h"
#include "resource/placement/readiness.h"
#include "resource/state/device.h"
#include "resource/state/disk_array.h"
#include "resource/state/level.h"
#include "resource/state/lun.h"
#include "resource/state/network.h"
#include "resource/state/record.h"

#include <stdlib.h>
#include <string.h>

/* UUIDs, one after the other; the pointers for the message are made when it is sent. */
struct uuids {
	char (*items)[HV_UUID_LEN + 1];
	size_t count, cap;
};

/* A VM whose guest agent hypervisord is to ask. */
struct watched {
	char uuid[HV_UUID_LEN + 1];
	uint32_t heartbeat_s, idle_s;
	bool answered, awaited;
};

struct watchlist {
	struct watchlist_ops ops;
	void *user;
	struct uuids managed, incoming; /* as sent */
	Hv__HvStorages *storages;	/* as sent; NULL: none were */
	struct watched *guests;		/* as sent, ascending uuid */
	size_t n_guests;
	bool sent;
	uint64_t inventory; /* cluster_inventory() when `managed` and `storages` were made */
	enum arm_state arm;
	uint64_t seen_index; /* cluster_index() of the state that was compared last */
	bool storages_wait;  /* the VMs have been compared, but not their storage */
	uint64_t compare_us; /* when to compare the whole list; 0: nothing has changed */
	uint64_t renew_us;
	struct underlay_memory underlay;
	uint64_t networks_hash, devices_hash; /* of those that were sent; 0: none were */
	ProtobufCBinaryData rbd_hosts, paths; /* as sent */
	uint64_t paths_index;
};

static void uuids_add(struct uuids *l, const char *uuid)
{
	if (l->count == l->cap) {
		l->cap = l->cap ? 2 * l->cap : 16;
		l->items = hv_xrealloc(l->items, l->cap, sizeof(*l->items));
	}
	memcpy(l->items[l->count++], uuid, sizeof(*l->items));
}

static bool uuids_equal(const struct uuids *a, const struct uuids *b)
{
	return a->count == b->count &&
	       (!a->count || memcmp(a->items, b->items, a->count * sizeof(*a->items)) == 0);
}

static void uuids_take(struct uuids *to, struct uuids *from)
{
	free(to->items);
	*to = *from;
	memset(from, 0, sizeof(*from));
}

static char **pointers(const struct uuids *l)
{
	char **list = hv_xcalloc(l->count + 1, sizeof(*list));

	for (size_t i = 0; i < l->count; i++)
		list[i] = l->items[i];
	return list;
}

struct watchlist *watchlist_new(const struct watchlist_ops *ops, void *user)
{
	struct watchlist *w = hv_xcalloc(1, sizeof(*w));

	w->ops = *ops;
	w->user = user;
	return w;
}

void watchlist_free(struct watchlist *w)
{
	if (!w)
		return;
	free(w->managed.items);
	free(w->incoming.items);
	message_freep(&w->storages);
	free(w->guests);
	free(w->rbd_hosts.data);
	free(w->paths.data);
	free(w);
}

void watchlist_forget(struct watchlist *w)
{
	w->sent = w->storages_wait = false;
	w->networks_hash = w->devices_hash = 0;
	w->rbd_hosts.len = w->paths.len = 0;
	w->paths_index = 0;
}

#define FETCH_AHEAD 16

/* VM i. Thousands of VMs are spread over the memory, so the next ones are prefetched. */
static const struct vm *vm_at(const struct cluster *c, size_t i)
{
	size_t count = cluster_vm_count(c);

	if (i + 2 * FETCH_AHEAD < count) {
		const struct vm *far = cluster_vm_at(c, i + 2 * FETCH_AHEAD);

		__builtin_prefetch(&far->uuid);
		__builtin_prefetch(&far->managed);
	}
	if (i + FETCH_AHEAD < count) {
		__builtin_prefetch(cluster_vm_at(c, i + FETCH_AHEAD)->uuid);
		__builtin_prefetch(cluster_vm_at(c, i + FETCH_AHEAD)->storage);
	}
	return cluster_vm_at(c, i);
}

/*
 * While the cluster is disarmed with --ignore administrators start VMs by hand, so libvirt's hook
 * must not refuse them.
 */
static bool is_ours(const struct cluster *c, const struct vm *vm)
{
	return vm->managed && cluster_arm(c) != DISARMED_IGNORE;
}

static void send_managed(struct watchlist *w, const struct cluster *c)
{
	_cleanup_free_ char **list = NULL;
	Hv__HvManaged body = HV__HV_MANAGED__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	struct uuids now = {.cap = cluster_vm_count(c) + 1};

	now.items = hv_xcalloc(now.cap, sizeof(*now.items));
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = vm_at(c, i);

		if (is_ours(c, vm))
			uuids_add(&now, vm->uuid);
	}
	if (w->sent && uuids_equal(&w->managed, &now)) {
		free(now.items);
		return;
	}
	uuids_take(&w->managed, &now);
	list = pointers(&w->managed);
	body.uuids = list;
	body.n_uuids = w->managed.count;
	req.body_case = HV__HV_REQUEST__BODY_MANAGED;
	req.managed = &body;
	w->ops.request(w->user, &req);
}

static int by_path(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* The places of all storages and VMs, ascending, some twice. The caller frees the list only. */
static char **all_places(const struct cluster *c, size_t *ret_n)
{
	char **paths = hv_xcalloc(
	    cluster_vm_count(c) * HV_MAX_VM_STORAGE + cluster_storage_count(c) + 1, sizeof(*paths));
	size_t n = 0;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = vm_at(c, i);

		for (size_t k = 0; k < vm->n_storage; k++) {
			paths[n] = vm->storage[k];
			/* Most VMs have the same storage as the VM before. */
			n += !n || strcmp(paths[n - 1], paths[n]) != 0;
		}
	}
	for (size_t i = 0; i < cluster_storage_count(c); i++)
		paths[n++] = cluster_storage_at(c, i)->place;
	qsort(paths, n, sizeof(*paths), by_path);
	*ret_n = n;
	return paths;
}

static Hv__HvStorages *storages_of(const struct cluster *c, const struct node *self)
{
	Hv__HvStorages *list = MESSAGE_NEW(hv_storages);
	size_t n, others = 0;
	_cleanup_free_ char **paths = all_places(c, &n);

	list->pools_keep_files = gate_open(c, GATE_POOL_FILES);
	for (size_t i = 0; i < n; i++) {
		const struct storage *s = cluster_storage_of(c, paths[i]);
		bool own_place = s && strcmp(s->place, paths[i]) == 0;
		Hv__StorageAdd *item;

		if ((i && strcmp(paths[i - 1], paths[i]) == 0) ||
		    (s && self && !storage_is_for(s, self->name)) ||
		    (own_place ? list->n_storages : others++) >= HV_MAX_STORAGE)
			continue;
		MESSAGE_APPEND(list, paths, hv_xstrdup(paths[i]));
		if (!own_place)
			continue;
		item = MESSAGE_NEW(storage_add);
		item->kind = hv_xstrdup(storage_kind_name(s->kind));
		item->place = hv_xstrdup(s->place);
		item->source = hv_xstrdup(s->source ? s->source : "");
		item->key = hv_xstrdup(s->key ? s->key : "");
		texts_set(&item->former_sources, &item->n_former_sources, s->former_sources,
			  s->n_former_sources);
		MESSAGE_APPEND(list, storages, item);
	}
	return list;
}

static bool same_storages(const Hv__HvStorages *a, const Hv__HvStorages *b)
{
	bool same = a && a->n_paths == b->n_paths && a->n_storages == b->n_storages &&
		    a->pools_keep_files == b->pools_keep_files;

	for (size_t i = 0; same && i < a->n_paths; i++)
		same = strcmp(a->paths[i], b->paths[i]) == 0;
	for (size_t i = 0; same && i < a->n_storages; i++)
		same = strcmp(a->storages[i]->place, b->storages[i]->place) == 0 &&
		       a->storages[i]->n_former_sources == b->storages[i]->n_former_sources &&
		       strcmp(a->storages[i]->key, b->storages[i]->key) == 0 &&
		       strcmp(a->storages[i]->source, b->storages[i]->source) == 0;
	return same;
}

static void send_storages(struct watchlist *w, const struct cluster *c, hv_node_id self)
{
	_cleanup_message_ Hv__HvStorages *before = w->storages;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	w->storages = storages_of(c, cluster_node(c, self));
	if (w->sent && same_storages(before, w->storages))
		return;
	req.body_case = HV__HV_REQUEST__BODY_STORAGES;
	req.storages = w->storages;
	w->ops.request(w->user, &req);
}

static bool same_guests(const struct watchlist *w, const struct watched *now, size_t n)
{
	bool same = n == w->n_guests;

	for (size_t i = 0; same && i < n; i++)
		same = strcmp(now[i].uuid, w->guests[i].uuid) == 0 &&
		       now[i].heartbeat_s == w->guests[i].heartbeat_s &&
		       now[i].idle_s == w->guests[i].idle_s &&
		       now[i].answered == w->guests[i].answered &&
		       now[i].awaited == w->guests[i].awaited;
	return same;
}

static void say_guests(struct watchlist *w)
{
	_cleanup_free_ Hv__HvGuest *items = hv_xcalloc(w->n_guests + 1, sizeof(*items));
	_cleanup_free_ Hv__HvGuest **list = hv_xcalloc(w->n_guests + 1, sizeof(*list));
	Hv__HvGuests body = HV__HV_GUESTS__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	for (size_t i = 0; i < w->n_guests; i++) {
		list[i] = &items[i];
		hv__hv_guest__init(list[i]);
		list[i]->uuid = w->guests[i].uuid;
		list[i]->heartbeat_s = w->guests[i].heartbeat_s;
		list[i]->idle_s = w->guests[i].idle_s;
		list[i]->answered = w->guests[i].answered;
		list[i]->awaited = w->guests[i].awaited;
	}
	body.guests = list;
	body.n_guests = w->n_guests;
	req.body_case = HV__HV_REQUEST__BODY_GUESTS;
	req.guests = &body;
	w->ops.request(w->user, &req);
}

static int by_uuid(const void *a, const void *b)
{
	return strcmp(((const struct watched *)a)->uuid, ((const struct watched *)b)->uuid);
}

static void send_guests(struct watchlist *w, const struct cluster *c, hv_node_id self)
{
	size_t owned = cluster_node_vm_count(c, self), n = 0;
	struct watched *now = hv_xcalloc(owned + 1, sizeof(*now));

	for (size_t i = 0; i < owned; i++) {
		const struct vm *vm = cluster_node_vm_at(c, self, i);
		bool awaited = readiness_agent_awaited(c, vm);

		if ((!vm->guest.heartbeat_s && !awaited) || !is_ours(c, vm))
			continue;
		memcpy(now[n].uuid, vm->uuid, sizeof(now[n].uuid));
		/* Without a heartbeat of its own the guest must not count as lost. */
		now[n].heartbeat_s =
		    vm->guest.heartbeat_s ? vm->guest.heartbeat_s : READINESS_MAX_S;
		now[n].awaited = awaited;
		now[n].idle_s = vm->guest.heartbeat_idle_s;
		now[n++].answered = vm->guest.answered;
	}
	qsort(now, n, sizeof(*now), by_uuid);
	if (w->sent && same_guests(w, now, n)) {
		free(now);
		return;
	}
	free(w->guests);
	w->guests = now;
	w->n_guests = n;
	say_guests(w);
}

static void send_incoming(struct watchlist *w, const struct cluster *c, hv_node_id self,
			  uint64_t now_us)
{
	_cleanup_free_ char **list = NULL;
	Hv__HvIncoming body = HV__HV_INCOMING__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	struct uuids now = {0};

	for (size_t i = 0; i < cluster_op_count(c); i++) {
		const struct operation *op = cluster_op_at(c, i);

		if (op->kind == OP_VM_MIGRATE && op->state == OP_RUNNING && op->target == self)
			uuids_add(&now, op->vm);
	}
	if (w->sent && uuids_equal(&w->incoming, &now) && (!now.count || now_us < w->renew_us)) {
		free(now.items);
		return;
	}
	uuids_take(&w->incoming, &now);
	list = pointers(&w->incoming);
	body.uuids = list;
	body.n_uuids = w->incoming.count;
	body.label = gate_open(c, GATE_ALL_KEPT);
	req.body_case = HV__HV_REQUEST__BODY_INCOMING;
	req.incoming = &body;
	w->ops.request(w->user, &req);
	w->renew_us = now_us + WATCHLIST_RENEW_US;
}

static uint64_t networks_hash(const struct cluster *c, const Hv__Underlay *u)
{
	uint64_t hash = record_hash_bytes(cluster_networks_hash(c), u->name, strlen(u->name) + 1);

	for (size_t i = 0; i < u->n_peers; i++)
		hash = record_hash_bytes(hash, u->peers[i], strlen(u->peers[i]) + 1);
	return record_hash_bytes(hash, u->address, strlen(u->address) + 1) | 1;
}

void watchlist_send_networks(struct watchlist *w, const struct cluster *c,
			     const struct nodelist *list)
{
	const struct node *n = cluster_node(c, list->self);
	_cleanup_message_ Hv__Underlay *underlay = underlay_describe(&w->underlay, c, list);
	_cleanup_message_ Hv__HvNetworks *body = NULL;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	uint64_t hash = networks_hash(c, underlay);

	if (!n || hash == w->networks_hash)
		return;
	w->networks_hash = hash;
	body = MESSAGE_NEW(hv_networks);
	body->node = hv_xstrdup(n->name);
	body->underlay = steal_ptr(underlay);
	for (size_t i = 0; i < cluster_network_count(c); i++) {
		MESSAGE_APPEND(body, networks, network_command(cluster_network_at(c, i)));
		body->networks[i]->vni = cluster_network_at(c, i)->vni;
	}
	req.body_case = HV__HV_REQUEST__BODY_NETWORKS;
	req.networks = body;
	w->ops.request(w->user, &req);
}

void watchlist_send_devices(struct watchlist *w, const struct cluster *c, hv_node_id self)
{
	const struct node *n = cluster_node(c, self);
	_cleanup_message_ Hv__HvNamedDevices *body = NULL;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	uint64_t hash = cluster_devices_hash(c) | 1;

	if (!n || !n->configured || hash == w->devices_hash)
		return;
	w->devices_hash = hash;
	body = MESSAGE_NEW(hv_named_devices);
	for (size_t i = 0; i < cluster_device_count(c); i++)
		if (*named_device_addresses(cluster_device_at(c, i), n->name))
			MESSAGE_APPEND(body, devices,
				       named_device_command(cluster_device_at(c, i), n->name));
	req.body_case = HV__HV_REQUEST__BODY_NAMED_DEVICES;
	req.named_devices = body;
	w->ops.request(w->user, &req);
}

/* Also notes it as sent. */
static bool is_news(ProtobufCBinaryData *sent, const ProtobufCMessage *body)
{
	_cleanup_free_ uint8_t *before = sent->data;
	const size_t len = sent->len;

	*sent = message_pack(body);
	return len != sent->len || (len && memcmp(before, sent->data, len) != 0);
}

static Hv__HvPaths *paths_of(const struct cluster *c, const struct node *self)
{
	Hv__HvPaths *body = MESSAGE_NEW(hv_paths);

	body->index = cluster_arrays_index(c);
	for (size_t i = 0; i < cluster_array_count(c); i++) {
		Hv__HvArray *item = MESSAGE_NEW(hv_array);

		item->array = disk_array_command(cluster_array_at(c, i));
		item->index = cluster_array_at(c, i)->index;
		MESSAGE_APPEND(body, arrays, item);
	}
	for (size_t i = 0; i < cluster_lun_count(c); i++) {
		const struct lun *l = cluster_lun_at(c, i);
		const struct storage *s = cluster_storage_by_name(c, l->storage);
		Hv__HvPathCount *count;

		if (self && !storage_is_for(s, self->name))
			continue;
		count = MESSAGE_NEW(hv_path_count);
		message_set(&count->place, s->place);
		message_set(&count->source, s->source);
		count->paths = self ? lun_path_count(l, self->id) : 0;
		count->epoch = l->paths_epoch;
		MESSAGE_APPEND(body, counts, count);
	}
	return body;
}

void watchlist_send_paths(struct watchlist *w, const struct cluster *c, hv_node_id self)
{
	_cleanup_message_ Hv__HvPaths *body = NULL;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	if (w->paths_index == cluster_index(c))
		return;
	w->paths_index = cluster_index(c);
	body = paths_of(c, cluster_node(c, self));
	if (!is_news(&w->paths, &body->base))
		return;
	req.body_case = HV__HV_REQUEST__BODY_PATHS;
	req.paths = body;
	w->ops.request(w->user, &req);
}

void watchlist_send_rbd_hosts(struct watchlist *w, const struct cluster *c, bool current)
{
	_cleanup_message_ Hv__RbdHostsList *body =
	    current ? rbd_hosts_of(c) : MESSAGE_NEW(rbd_hosts_list);
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	if (!is_news(&w->rbd_hosts, &body->base))
		return;
	req.body_case = HV__HV_REQUEST__BODY_RBD_HOSTS;
	req.rbd_hosts = body;
	w->ops.request(w->user, &req);
}

/* Comparing thousands of VMs takes long, and they seldom change. */
static bool same_inventory(const struct watchlist *w, const struct cluster *c)
{
	return w->sent && w->inventory == cluster_inventory(c) && w->arm == cluster_arm(c);
}

/*
 * Returns when to go on, 0: hypervisord knows all. Comparing thousands of VMs takes milliseconds,
 * so their storage waits for the next turn of the loop.
 */
static uint64_t compare(struct watchlist *w, const struct cluster *c, hv_node_id self,
			uint64_t now_us)
{
	if (!w->storages_wait && !same_inventory(w, c)) {
		w->inventory = cluster_inventory(c);
		w->arm = cluster_arm(c);
		send_managed(w, c);
		w->storages_wait = true;
		if (w->sent)
			return now_us + 1;
	}
	if (w->storages_wait ||
	    (w->storages && w->storages->pools_keep_files != gate_open(c, GATE_POOL_FILES)))
		send_storages(w, c, self);
	w->storages_wait = false;
	send_guests(w, c, self);
	return !w->sent || same_inventory(w, c) ? 0 : now_us + WATCHLIST_GATHER_US;
}

uint64_t watchlist_reconcile(struct watchlist *w, const struct cluster *c, hv_node_id self,
			     uint64_t now_us)
{
	bool changed = !w->sent || w->seen_index != cluster_index(c);

	if (changed || (w->incoming.count && now_us >= w->renew_us))
		send_incoming(w, c, self, now_us);
	if (changed && !w->compare_us)
		w->compare_us = w->sent ? now_us + WATCHLIST_GATHER_US : now_us;
	if (w->compare_us && now_us >= w->compare_us)
		w->compare_us = compare(w, c, self, now_us);
	w->sent = true;
	w->seen_index = cluster_index(c);
	if (w->compare_us)
		return w->compare_us;
	return w->incoming.count ? w->renew_us : 0;
}
