/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/shares.h"

#include "base/sorted.h"
#include "clusterd/firewall/message.h"
#include "proto/firewall_change.h"
#include "proto/message.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/firewall.h"
#include "resource/state/network.h"
#include "resource/state/record.h"
#include "resource/state/state_fields.h"
#include "resource/state/vm_news.h"

#define KEY_WORDS 4
#define FETCH_AHEAD 16
#define STALE_STEP 1024 /* by which their list grows */
#define SHARES_A_TURN 256
#define SHARES_AT_LEAST 32		      /* also in a turn that is spent */
#define SHARE_BYTES_MAX (HV_HV_FRAME_MAX / 8) /* also ends a part */
#define ALL_BYTES_MAX                                                                              \
	((size_t)HV_HV_FRAME_MAX / 4 * 3) /* beyond it the whole message is measured */

struct vm_share {
	char uuid[HV_UUID_LEN + 1]; /* empty: the networks' */
	bool is_stale;
	uint64_t stamp;
	uint64_t key_bits[KEY_WORDS]; /* a bit for each key, which spares most looks at `keys` */
	uint64_t *keys;
	size_t n_keys;
	ProtobufCBinaryData packed; /* empty: it adds nothing */
};

struct sent_group {
	char *name;
	uint64_t hash;
};

/* One way in which the groups use a key. */
struct key_use {
	uint64_t key, how;
};

static uint64_t hash_of(const char *text)
{
	return record_hash_bytes(1, text, strlen(text));
}

/* "vm:web@lan" counts as "vm:web". */
static uint64_t key_hash(const char *key)
{
	return record_hash_bytes(1, key, strcspn(key, "@"));
}

static void set_bit(uint64_t bits[KEY_WORDS], uint64_t key)
{
	bits[key / 64 % KEY_WORDS] |= UINT64_C(1) << key % 64;
}

static int by_uuid(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void outdate(struct firewall_shares *s, struct vm_share *share)
{
	if (share->is_stale)
		return;
	share->is_stale = true;
	if (s->n_stale % STALE_STEP == 0)
		s->stale = hv_xrealloc(s->stale, s->n_stale + STALE_STEP, sizeof(*s->stale));
	s->stale[s->n_stale++] = share;
}

static struct vm_share *share_of(struct firewall_shares *s, const char *uuid)
{
	const bool is_last = s->all.count && by_uuid(s->all.items[s->all.count - 1], uuid) < 0;
	struct vm_share *share = is_last ? NULL : set_find(&s->all, uuid);

	if (share)
		return share;
	share = hv_xcalloc(1, sizeof(*share));
	memcpy(share->uuid, uuid, strlen(uuid));
	set_add(&s->all, share);
	outdate(s, share);
	return share;
}

/* ---- VMs */

static uint64_t stamp_of(const struct kept_cache *kept, const struct vm *vm)
{
	return record_mix(vm->firewall_hash, hash_of(vm->name)) +
	       (kept ? vm_nics_hash(kept_cache_nics(kept, vm), vm->uuid, vm->name) : 0);
}

/* `vm` is NULL if it has gone. */
static void look_at_vm(struct firewall_shares *s, const struct kept_cache *kept, const char *uuid,
		       const struct vm *vm)
{
	struct vm_share *share = vm ? share_of(s, uuid) : set_find(&s->all, uuid);

	if (share && !share->is_stale && (!vm || share->stamp != stamp_of(kept, vm)))
		outdate(s, share);
}

static void look_at_all_vms(struct firewall_shares *s, const struct cluster *c,
			    const struct kept_cache *kept)
{
	for (size_t i = 0; i < c->by_uuid.count; i++) { /* in the order of the shares */
		const struct vm *vm = c->by_uuid.items[i];

		look_at_vm(s, kept, vm->uuid, vm);
	}
	for (size_t i = 0; s->all.count > cluster_vm_count(c) + 1 && i < s->all.count; i++) {
		struct vm_share *share = s->all.items[i];

		if (*share->uuid && !cluster_vm(c, share->uuid))
			outdate(s, share);
	}
}

/* ---- groups */

static int by_use(const void *a, const void *b)
{
	const struct key_use *x = a, *y = b;

	if (x->key != y->key)
		return x->key < y->key ? -1 : 1;
	return (x->how > y->how) - (x->how < y->how);
}

/* It matters which group selects a VM, and whether one exists that it names, but not which has it as a peer. */
static struct key_use *uses_of(const struct firewall *f, size_t *ret_count)
{
	struct key_use *all = hv_xcalloc(f->uses.count + f->n_groups + 1, sizeof(*all));
	size_t count = 0;

	for (size_t i = 0; i < f->uses.count; i++) {
		const struct firewall_use *use = f->uses.items[i];

		all[count++] = (struct key_use){
		    key_hash(use->key),
		    record_mix(hash_of(use->how == FIREWALL_SELECTS ? use->group->name : use->key),
			       use->how)};
	}
	for (size_t i = 0; i < f->n_groups; i++)
		all[count++] = (struct key_use){hash_of(f->groups[i].name), 0};
	qsort(all, count, sizeof(*all), by_use);
	*ret_count = 0;
	for (size_t i = 0; i < count; i++)
		if (!i || by_use(&all[i], &all[*ret_count - 1]) != 0)
			all[(*ret_count)++] = all[i];
	return all;
}

static void outdate_by_keys(struct firewall_shares *s, const uint64_t *keys, size_t count)
{
	uint64_t bits[KEY_WORDS] = {0};

	for (size_t i = 0; i < count; i++)
		set_bit(bits, keys[i]);
	for (size_t n = 0; count && n < s->all.count; n++) {
		struct vm_share *share = s->all.items[n];
		uint64_t common = 0;

		if (n + FETCH_AHEAD < s->all.count) {
			const struct vm_share *later = s->all.items[n + FETCH_AHEAD];

			__builtin_prefetch(&later->key_bits[0]);
			__builtin_prefetch(&later->key_bits[KEY_WORDS - 1]);
		}
		for (size_t k = 0; k < KEY_WORDS; k++)
			common |= share->key_bits[k] & bits[k];
		for (size_t k = 0; common && k < share->n_keys; k++) {
			const size_t at = LOWER_BOUND(i, count, keys[i] < share->keys[k]);

			if (at < count && keys[at] == share->keys[k])
				outdate(s, share);
		}
	}
}

static void look_at_groups(struct firewall_shares *s, const struct firewall *f)
{
	_cleanup_free_ struct key_use *was = s->uses;
	const size_t n_was = s->n_uses;
	_cleanup_free_ uint64_t *changed = NULL;
	size_t count = 0;

	s->uses = uses_of(f, &s->n_uses);
	changed = hv_xcalloc(n_was + s->n_uses + 1, sizeof(*changed));
	for (size_t i = 0, k = 0; i < n_was || k < s->n_uses;) {
		const int order = i == n_was	   ? 1
				  : k == s->n_uses ? -1
						   : by_use(&was[i], &s->uses[k]);

		if (order)
			changed[count++] = order < 0 ? was[i].key : s->uses[k].key;
		i += order <= 0;
		k += order >= 0;
	}
	outdate_by_keys(s, changed, count);
}

/* ---- looking */

/* Of what all shares depend on. Never 0. */
static uint64_t common_hash_of(const struct cluster *c, const struct kept_cache *kept)
{
	const struct firewall *f = cluster_firewall(c);
	const uint64_t ways = (kept ? 1 : 0) | (f->uses.count ? 2 : 0) | (f->n_groups ? 4 : 0);

	return record_mix(record_mix(cluster_networks_hash(c), cluster_feature(c)), ways) | 1;
}

void firewall_shares_look(struct firewall_shares *s, const struct cluster *c,
			  const struct kept_cache *kept, bool settled)
{
	const bool is_first = !s->common_hash;
	const uint64_t common_hash = common_hash_of(c, kept);
	const bool changes_all = common_hash != s->common_hash;
	size_t count;

	if (is_first) {
		set_init(&s->all, by_uuid);
		share_of(s, "");
	}
	for (size_t i = 0; changes_all && i < s->all.count; i++)
		outdate(s, s->all.items[i]);
	s->common_hash = common_hash;
	if (is_first || s->groups_hash != cluster_firewall(c)->hash)
		look_at_groups(s, cluster_firewall(c));
	s->groups_hash = cluster_firewall(c)->hash;
	if (changes_all || !vm_news_since(c, s->vms_stamp, &count))
		look_at_all_vms(s, c, kept);
	else
		for (size_t age = 0; age < count; age++)
			look_at_vm(s, kept, vm_news_at(c, age), cluster_vm(c, vm_news_at(c, age)));
	if (settled)
		firewall_shares_keep_up(s, c);
}

void firewall_shares_keep_up(struct firewall_shares *s, const struct cluster *c)
{
	s->vms_stamp = vm_news_stamp(c);
}

/* ---- renewing */

static void note_keys(struct vm_share *share, const struct cluster *c, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	_cleanup_name_list_ struct name_list keys = firewall_keys_of(vm, &groups);

	share->keys = hv_xrealloc(share->keys, keys.count + groups.count + 1, sizeof(*share->keys));
	share->n_keys = 0;
	memset(share->key_bits, 0, sizeof(share->key_bits));
	for (size_t i = 0; i < keys.count; i++)
		share->keys[share->n_keys++] = key_hash(keys.at[i]);
	for (size_t i = 0; i < groups.count; i++)
		share->keys[share->n_keys++] = hash_of(groups.at[i]);
	for (size_t i = 0; i < share->n_keys; i++)
		set_bit(share->key_bits, share->keys[i]);
}

static size_t weight_of(ProtobufCBinaryData packed)
{
	return packed.len > SHARE_BYTES_MAX ? ALL_BYTES_MAX + 1 : packed.len;
}

static void share_free(struct vm_share *share)
{
	free(share->packed.data);
	free(share->keys);
	free(share);
}

/* Returns the bytes that it has added. */
static size_t replace(struct firewall_shares *s, struct vm_share *share, const Hv__FilterShare *now,
		      Hv__HvFirewallChange *to)
{
	const ProtobufCBinaryData was = share->packed, is = message_pack(&now->base);
	const bool is_empty = !now->vm && !now->n_peers;

	if (is_empty ? !was.len : is.len == was.len && memcmp(is.data, was.data, is.len) == 0) {
		free(is.data);
		return 0;
	}
	share->packed.len = is_empty ? 0 : is.len;
	share->packed.data = is_empty ? NULL : hv_xmemdup(is.data, is.len);
	s->weight += weight_of(share->packed) - weight_of(was);
	if (was.len)
		firewall_shares_append(&to->gone, &to->n_gone, was);
	else
		free(was.data);
	firewall_shares_append(&to->come, &to->n_come, is);
	return was.len + is.len;
}

void firewall_shares_renew(struct firewall_shares *s, const struct cluster *c,
			   const struct kept_cache *kept, bool (*must_pause)(void),
			   Hv__HvFirewallChange *to)
{
	const bool has_groups = cluster_firewall(c)->n_groups;

	for (size_t made = 0, seen = 0, bytes = 0;
	     s->n_stale && made < SHARES_A_TURN && bytes < SHARE_BYTES_MAX &&
	     (++seen <= SHARES_AT_LEAST || !must_pause || !must_pause());) {
		struct vm_share *share = s->stale[--s->n_stale];
		const struct vm *vm = *share->uuid ? cluster_vm(c, share->uuid) : NULL;
		_cleanup_message_ Hv__FilterShare *now = firewall_share(c, kept, share->uuid);

		bytes += replace(s, share, now, to);
		made += has_groups || kept;
		share->is_stale = false;
		share->stamp = vm ? stamp_of(kept, vm) : 0;
		if (vm && has_groups)
			note_keys(share, c, vm);
		if (vm || !*share->uuid)
			continue;
		set_remove(&s->all, share);
		share_free(share);
	}
}

void firewall_shares_renew_groups(struct firewall_shares *s, const struct cluster *c,
				  Hv__HvFirewallChange *to)
{
	const struct firewall *f = cluster_firewall(c);
	_cleanup_free_ struct sent_group *was = s->groups;
	const size_t n_was = s->n_groups;
	size_t k = 0;

	s->groups = hv_xcalloc(f->n_groups + 1, sizeof(*s->groups));
	s->n_groups = f->n_groups;
	for (size_t i = 0; i < f->n_groups; i++) {
		const struct firewall_group *g = &f->groups[i];
		const uint64_t hash = record_hash(g->n_networks ? cluster_networks_hash(c) : 0,
						  &record_firewall_group, g);
		bool is_known;

		while (k < n_was && strcmp(was[k].name, g->name) < 0)
			MESSAGE_APPEND(to, gone_groups, was[k++].name);
		is_known = k < n_was && strcmp(was[k].name, g->name) == 0;
		if (!is_known || was[k].hash != hash)
			MESSAGE_APPEND(to, groups, firewall_group_message(c, g));
		s->groups[i] =
		    (struct sent_group){is_known ? was[k++].name : hv_xstrdup(g->name), hash};
	}
	while (k < n_was)
		MESSAGE_APPEND(to, gone_groups, was[k++].name);
}

bool firewall_shares_are_too_large(const struct firewall_shares *s)
{
	return s->weight > ALL_BYTES_MAX;
}

void firewall_shares_forget(struct firewall_shares *s)
{
	for (size_t i = 0; i < s->all.count; i++) {
		struct vm_share *share = s->all.items[i];

		share->packed.len = 0;
		outdate(s, share);
	}
	s->weight = 0;
	while (s->n_groups)
		free(s->groups[--s->n_groups].name);
}

void firewall_shares_done(struct firewall_shares *s)
{
	for (size_t i = 0; i < s->all.count; i++)
		share_free(s->all.items[i]);
	set_done(&s->all);
	for (size_t i = 0; i < s->n_groups; i++)
		free(s->groups[i].name);
	free(s->groups);
	free(s->stale);
	free(s->uses);
	*s = (struct firewall_shares){0};
}
