/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/kept_cache.h"

#include "base/text.h"
#include "clusterd/network/lease_index.h"
#include "clusterd/requests/kept_records.h"
#include "clusterd/requests/kind_verbs.h"
#include "clusterd/requests/need_question.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/given_addresses.h"
#include "proto/message.h"
#include "proto/volume_name.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/nic_guards.h"
#include "resource/state/record.h"
#include "resource/state/vm_news.h"

#include <ctype.h>

#define READS_A_TURN 32
/* Renewals before a pause, so that a stream of changes cannot keep a round from ending. */
#define RENEWALS_AT_LEAST 256

struct kept_vm {
	char *uuid, *name;
	uint64_t hash;			    /* of the VM, when it was read */
	uint8_t names[2][CONTENT_NAME_LEN]; /* of the XML and of its changes */
	uint64_t lease_hash;
	struct vm_leases leases;
	struct kept_list list, held;
	size_t n_defined; /* the rest of `held` is of its task and its snapshots */
	struct xpath_values bridges, macs, addresses;
	struct vm_nics nics;
	char *nic_guards;	       /* the attribute, when it was read */
	struct name_list address_keys; /* of `--ip` and `addresses=` */
	struct use **uses;
	size_t n_uses;
	ProtobufCBinaryData record;
};

enum use_kind { USE_ANY, USE_OWN, USE_MAC, USE_ADDRESS };

struct use {
	enum use_kind kind;
	const char *key;
	const struct kept_vm *vm; /* NULL comes first */
};

struct kept_cache *kept_cache_main(void)
{
	static struct kept_cache cache;

	return &cache;
}

static int by_uuid(const void *a, const void *b)
{
	return strcmp(((const struct kept_vm *)a)->uuid, ((const struct kept_vm *)b)->uuid);
}

static struct kept_vm *entry_of(const struct kept_cache *cache, const char *uuid)
{
	return set_find(&cache->vms, &(struct kept_vm){.uuid = (char *)uuid});
}

/* ---- the index */

static int by_key(const struct use *x, const struct use *y)
{
	return x->kind != y->kind ? (int)x->kind - (int)y->kind : strcmp(x->key, y->key);
}

static int by_use(const void *a, const void *b)
{
	const struct use *x = a, *y = b;
	int order = by_key(x, y);

	if (order || !x->vm || !y->vm)
		return order ? order : !y->vm - !x->vm;
	order = strcmp(x->vm->name, y->vm->name);
	return order ? order : by_uuid(x->vm, y->vm);
}

/* As kept_clash() compares. NULL: it clashes with nothing. */
static const char *key_of(const struct kept *k)
{
	return k->volume ? k->volume : k->kind == KEPT_BASE ? NULL : k->name;
}

static void add_use(struct kept_cache *cache, struct kept_vm *e, enum use_kind kind,
		    const char *key)
{
	_cleanup_free_ struct use *use = hv_xcalloc(1, sizeof(*use));

	*use = (struct use){kind, key, e};
	if (key && *key && set_add(&cache->uses, use))
		MESSAGE_APPEND(e, uses, steal_ptr(use));
}

static char *address_key(const char *bridge, const struct ip_address *ip, unsigned prefix)
{
	const struct ip_address first = ip_with_host_bits(*ip, prefix, false);

	return hv_xasprintf("%s %s/%u", bridge, ip_text(&first).text, prefix);
}

static void add_address_keys(struct kept_vm *e, const char *bridge, const struct name_list *texts)
{
	for (size_t i = 0; i < texts->count; i++) {
		struct ip_address ip;
		const unsigned prefix = subnet_or_address_read(texts->at[i], &ip);
		_cleanup_free_ char *key = prefix ? address_key(bridge, &ip, prefix) : NULL;

		if (key)
			name_list_add(&e->address_keys, key);
	}
}

static void read_addresses(struct kept_vm *e, const struct vm *vm)
{
	_cleanup_nic_guards_ struct nic_guards guards = {0};

	text_set_optional(&e->nic_guards, vm->firewall.nics);
	name_list_done(&e->address_keys);
	nic_guards_read(&vm->firewall, &guards);
	for (const struct vm_nic *nic = e->nics.at; nic < e->nics.at + e->nics.count; nic++) {
		add_address_keys(e, nic->bridge, &nic->given);
		if (*nic_guards_get(&guards, nic->mac)->mac)
			add_address_keys(e, nic->bridge,
					 &nic_guards_get(&guards, nic->mac)->addresses);
	}
}

static void add_uses(struct kept_cache *cache, struct kept_vm *e)
{
	for (size_t i = 0; i < e->held.count; i++) {
		add_use(cache, e, USE_ANY, key_of(&e->held.at[i]));
		if (e->held.at[i].use == KEPT_OWN)
			add_use(cache, e, USE_OWN, key_of(&e->held.at[i]));
	}
	for (size_t i = 0; i < e->macs.count; i++)
		add_use(cache, e, USE_MAC, e->macs.at[i]);
	for (size_t i = 0; i < e->address_keys.count; i++)
		add_use(cache, e, USE_ADDRESS, e->address_keys.at[i]);
}

static void drop_uses(struct kept_cache *cache, struct kept_vm *e)
{
	while (e->n_uses) {
		set_remove(&cache->uses, e->uses[--e->n_uses]);
		free(e->uses[e->n_uses]);
	}
	free(steal_ptr(e->uses));
}

static const char *user_at(const struct kept_cache *cache, struct use wanted, size_t n)
{
	size_t at = wanted.key ? set_lower(&cache->uses, &wanted) + n : cache->uses.count;
	const struct use *use = at < cache->uses.count ? cache->uses.items[at] : NULL;

	return use && by_key(use, &wanted) == 0 ? use->vm->uuid : NULL;
}

/* Readers of one ISO do not meet each other. */
const char *kept_cache_rival(const struct kept_cache *cache, const struct kept *k, size_t n)
{
	return user_at(cache, (struct use){k->use == KEPT_OWN ? USE_ANY : USE_OWN, key_of(k), NULL},
		       n);
}

const char *kept_cache_mac_user(const struct kept_cache *cache, const char *mac, size_t n)
{
	return user_at(cache, (struct use){USE_MAC, mac, NULL}, n);
}

const char *kept_cache_address_user(const struct kept_cache *cache, const char *bridge,
				    const struct ip_address *ip, unsigned prefix, size_t n)
{
	_cleanup_free_ char *key = address_key(bridge, ip, prefix);

	return user_at(cache, (struct use){USE_ADDRESS, key, NULL}, n);
}

/* ---- reading one VM */

/* A restore in place deletes its old images last. It cannot claim them: their pool may be gone. */
static void read_replaced(const struct vm_task *t, struct kept_list *ret)
{
	_cleanup_message_ Hv__VmFiles *files =
	    t && t->data && strcmp(t->kind, "replace") == 0
		? hv__vm_files__unpack(NULL, t->data->len, t->data->data)
		: NULL;
	const Hv__Replacement *r = files ? files->replacement : NULL;

	for (size_t i = 0; r && i < r->n_old_files; i++)
		if (kind_verbs_at(r->old_files[i])->keep_replaced)
			kind_verbs_at(r->old_files[i])->keep_replaced(r->old_files[i], ret);
}

static void read_undefined(const struct vm *vm, struct kept_list *ret)
{
	for (size_t i = 0; vm->task && i < vm->task->n_claims; i++)
		kept_add_disk(vm->task->claims[i], ret);
	read_replaced(vm->task, ret);
	for (size_t i = 0; i < vm->snapshots.n_files; i++) {
		const char *path = vm->snapshots.files[i].path;
		/* A revert would roll the image back, also a detached one. */
		_cleanup_free_ char *disk = volume_name_without_snapshot(path);

		kept_add_disk(disk, ret);
	}
}

static void read_given(const struct vm *vm, struct kept_list *ret)
{
	kept_read(vm->xml->data, vm->xml->len, ret);
	if (vm->changes)
		kept_read_changes(vm->changes->data, vm->changes->len, ret);
}

static void forget_definition(struct kept_vm *e)
{
	kept_list_done(&e->list);
	kept_list_done(&e->held);
	xpath_values_done(&e->bridges);
	xpath_values_done(&e->macs);
	xpath_values_done(&e->addresses);
	vm_nics_done(&e->nics);
}

static void read_definition(struct kept_vm *e, const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;
	bool joined = vm_xml(vm, &xml, &len, &why);
	_cleanup_doc_ xmlDocPtr doc = tree_read(joined ? xml : (const char *)vm->xml->data);

	forget_definition(e);
	if (joined)
		kept_read_doc(doc, &e->list);
	else
		read_given(vm, &e->list);
	if (vm->changes)
		read_given(vm, &e->held);
	else
		kept_read_doc(doc, &e->held);
	e->n_defined = e->held.count;
	e->bridges = xpath_all(doc, XPATH_BRIDGES);
	e->addresses = given_addresses_of(doc);
	e->nics = vm_nics_of(doc);
	e->macs = xpath_all(doc, "/domain/devices/interface/mac/@address");
	for (size_t i = 0; i < e->macs.count; i++)
		for (char *p = e->macs.at[i]; *p; p++)
			*p = (char)tolower((unsigned char)*p);
}

/* `vm` is NULL if it has gone. */
static void renew_record(struct kept_cache *cache, struct kept_vm *e, const struct vm *vm)
{
	ProtobufCBinaryData now = need_question_record(e->uuid, vm, &e->list);

	if (now.len != e->record.len || memcmp(now.data, e->record.data, now.len) != 0)
		kept_records_add(cache->records, now, e->record.len + (vm ? 0 : now.len));
	free(e->record.data);
	e->record = now;
}

static void renew_leases(struct kept_cache *cache, struct kept_vm *e, const struct vm *vm,
			 bool has_new_nics)
{
	const uint64_t before = e->lease_hash;
	_cleanup_free_ char *text =
	    hv_xasprintf("%s %s %s %s", vm->uuid, vm->name, vm->project ? vm->project : "",
			 vm->nic_addresses ? vm->nic_addresses : "");

	cache->leases_stamp -= e->lease_hash;
	e->lease_hash =
	    vm->project || vm->nic_addresses ? record_hash_bytes(0, text, strlen(text)) : 0;
	cache->leases_stamp += e->lease_hash;
	if (e->lease_hash == before && !has_new_nics)
		return;
	lease_index_drop(cache->leases, &e->leases);
	lease_index_add(cache->leases, vm, &e->nics, &e->bridges, &e->leases);
}

enum reading { UNCHANGED, RENEWED, PARSED };

static enum reading read_vm(struct kept_cache *cache, const struct vm *vm)
{
	struct kept_vm *e = entry_of(cache, vm->uuid);
	uint8_t names[2][CONTENT_NAME_LEN] = {0};
	bool parses;

	if (e && e->hash == vm->hash)
		return UNCHANGED;
	if (!e) {
		e = hv_xcalloc(1, sizeof(*e));
		e->uuid = hv_xstrdup(vm->uuid);
		set_add(&cache->vms, e);
	}
	memcpy(names[0], vm->xml->name, CONTENT_NAME_LEN);
	if (vm->changes)
		memcpy(names[1], vm->changes->name, CONTENT_NAME_LEN);
	parses = memcmp(names, e->names, sizeof(names)) != 0;
	memcpy(e->names, names, sizeof(names));
	e->hash = vm->hash;
	/* Most changes, such as those of a failover, leave the index as it is. */
	if (parses || vm->task || vm->snapshots.n_files || e->held.count > e->n_defined ||
	    strcmp(e->nic_guards ? e->nic_guards : "",
		   vm->firewall.nics ? vm->firewall.nics : "") != 0) {
		drop_uses(cache, e);
		cache->nics_stamp -= vm_nics_hash(&e->nics, e->uuid, e->name);
		text_set(&e->name, vm->name);
		if (parses)
			read_definition(e, vm);
		cache->nics_stamp += vm_nics_hash(&e->nics, e->uuid, e->name);
		read_addresses(e, vm);
		kept_list_cut(&e->held, e->n_defined);
		read_undefined(vm, &e->held);
		add_uses(cache, e);
	}
	renew_leases(cache, e, vm, parses);
	renew_record(cache, e, vm);
	return parses ? PARSED : RENEWED;
}

static void forget_vm(struct kept_cache *cache, struct kept_vm *e)
{
	if (!e)
		return;
	if (cache->records)
		renew_record(cache, e, NULL);
	drop_uses(cache, e);
	set_remove(&cache->vms, e);
	cache->nics_stamp -= vm_nics_hash(&e->nics, e->uuid, e->name);
	cache->leases_stamp -= e->lease_hash;
	lease_index_drop(cache->leases, &e->leases);
	name_list_done(&e->address_keys);
	free(e->nic_guards);
	forget_definition(e);
	free(e->record.data);
	free(e->name);
	free(e->uuid);
	free(e);
}

/* ---- all VMs */

static void begin(struct kept_cache *cache)
{
	if (cache->records)
		return;
	set_init(&cache->vms, by_uuid);
	set_init(&cache->uses, by_use);
	cache->records = kept_records_new();
	cache->leases = lease_index_new();
}

/* Goes on where it has paused. Only a whole round without a pause ends it, since VMs change meanwhile. */
static bool read_all(struct kept_cache *cache, const struct cluster *c)
{
	const size_t count = cluster_vm_count(c);

	for (size_t n = 0, reads = 0, renewals = 0; n < count; n++) {
		enum reading did;

		cache->next = (cache->next + 1) % count;
		did = read_vm(cache, c->by_uuid.items[cache->next]);
		if (did == PARSED && ++reads > READS_A_TURN)
			return false;
		if ((did == PARSED || (did == RENEWED && ++renewals % RENEWALS_AT_LEAST == 0)) &&
		    cache->must_pause && cache->must_pause())
			return false;
	}
	for (size_t i = cache->vms.count; i-- > 0 && cache->vms.count > cluster_vm_count(c);)
		if (!cluster_vm(c, ((struct kept_vm *)cache->vms.items[i])->uuid))
			forget_vm(cache, cache->vms.items[i]);
	return true;
}

static bool read_news(struct kept_cache *cache, const struct cluster *c, size_t count)
{
	for (size_t age = 0, reads = 0; age < count; age++) {
		const struct vm *vm = cluster_vm(c, vm_news_at(c, age));

		if (!vm)
			forget_vm(cache, entry_of(cache, vm_news_at(c, age)));
		else if (read_vm(cache, vm) == PARSED && ++reads > READS_A_TURN)
			return false;
	}
	return true;
}

bool kept_cache_fill(struct kept_cache *cache, const struct cluster *c)
{
	size_t count;

	begin(cache);
	cache->whole = cache->whole && vm_news_since(c, cache->stamp, &count)
			   ? read_news(cache, c, count)
			   : read_all(cache, c);
	cache->stamp = vm_news_stamp(c);
	return cache->whole;
}

const struct kept_list *kept_cache_read(struct kept_cache *cache, const struct cluster *c,
					const struct vm *vm)
{
	if (!kept_cache_fill(cache, c))
		read_vm(cache, vm);
	return kept_cache_of(cache, vm);
}

const struct kept_list *kept_cache_of(const struct kept_cache *cache, const struct vm *vm)
{
	return &entry_of(cache, vm->uuid)->list;
}

const struct kept_list *kept_cache_held(const struct kept_cache *cache, const char *uuid)
{
	return &entry_of(cache, uuid)->held;
}

const struct xpath_values *kept_cache_bridges(const struct kept_cache *cache, const struct vm *vm)
{
	return &entry_of(cache, vm->uuid)->bridges;
}

const struct xpath_values *kept_cache_macs(const struct kept_cache *cache, const struct vm *vm)
{
	return &entry_of(cache, vm->uuid)->macs;
}

const struct xpath_values *kept_cache_addresses(const struct kept_cache *cache, const struct vm *vm)
{
	return &entry_of(cache, vm->uuid)->addresses;
}

const struct vm_nics *kept_cache_nics(const struct kept_cache *cache, const struct vm *vm)
{
	static const struct vm_nics none;
	const struct kept_vm *e = entry_of(cache, vm->uuid);

	return e ? &e->nics : &none;
}

char *kept_cache_records(struct kept_cache *cache, uint64_t *ret_bytes)
{
	if (kept_records_begin(cache->records))
		for (size_t i = 0; i < cache->vms.count; i++)
			kept_records_add(cache->records,
					 ((struct kept_vm *)cache->vms.items[i])->record, 0);
	return kept_records_path(cache->records, ret_bytes);
}

void kept_cache_done(struct kept_cache *cache)
{
	kept_records_free(steal_ptr(cache->records));
	while (cache->vms.count)
		forget_vm(cache, cache->vms.items[cache->vms.count - 1]);
	set_done(&cache->vms);
	set_done(&cache->uses);
	lease_index_free(cache->leases);
	*cache = (struct kept_cache){0};
}
