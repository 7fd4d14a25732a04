/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/definition_mirror.h"

#include "base/base.h"
#include "resource/state/level.h"
#include "resource/state/set.h"

#include <string.h>

struct item {
	char uuid[HV_UUID_LEN + 1];
	char *devices;
	/* Ownership epoch of the run that the devices belong to; 0: not known yet. */
	uint64_t epoch;
	bool ended;
	bool compared; /* the devices were compared with the XML that `given` names */
	uint8_t given[CONTENT_NAME_LEN];
	Hv__VmDefinition *found; /* the difference; NULL: the texts cannot be compared */
	uint64_t mark, told_us;
};

struct definition_mirror {
	struct definition_mirror_ops ops;
	void *user;
	struct set items;
	uint32_t level; /* of the cluster: it decides what counts as a difference */
};

static int item_cmp(const void *a, const void *b)
{
	return strcmp(((const struct item *)a)->uuid, ((const struct item *)b)->uuid);
}

struct definition_mirror *definition_mirror_new(const struct definition_mirror_ops *ops, void *user)
{
	struct definition_mirror *m = hv_xcalloc(1, sizeof(*m));

	m->ops = *ops;
	m->user = user;
	set_init(&m->items, item_cmp);
	return m;
}

/* ---- the devices that were seen */

static struct item *find(const struct definition_mirror *m, const char *uuid)
{
	struct item key = {0};

	hv_assert(strlen(uuid) == HV_UUID_LEN);
	memcpy(key.uuid, uuid, HV_UUID_LEN + 1);
	return set_find(&m->items, &key);
}

static void drop_found(struct item *it)
{
	if (it->found)
		hv__vm_definition__free_unpacked(steal_ptr(it->found), NULL);
	it->compared = false;
}

static void drop(struct definition_mirror *m, struct item *it)
{
	set_remove(&m->items, it);
	drop_found(it);
	free(it->devices);
	free(it);
}

void definition_mirror_gone(struct definition_mirror *m)
{
	while (m->items.count)
		drop(m, m->items.items[m->items.count - 1]);
}

void definition_mirror_free(struct definition_mirror *m)
{
	if (!m)
		return;
	definition_mirror_gone(m);
	set_done(&m->items);
	free(m);
}

void definition_mirror_set(struct definition_mirror *m, const char *uuid, const char *devices)
{
	struct item *it;

	if (!hv_uuid_valid(uuid) || strlen(devices) > HV_XML_MAX)
		return;
	if (!*devices) {
		definition_mirror_forget(m, uuid);
		return;
	}
	it = find(m, uuid);
	if (!it) {
		it = hv_xcalloc(1, sizeof(*it));
		memcpy(it->uuid, uuid, HV_UUID_LEN + 1);
		set_add(&m->items, it);
	}
	if (it->ended)
		it->epoch = 0;
	it->ended = false;
	free(it->devices);
	it->devices = hv_xstrdup(devices);
	drop_found(it);
	it->told_us = 0;
}

void definition_mirror_ended(struct definition_mirror *m, const char *uuid)
{
	struct item *it = find(m, uuid);

	if (it)
		it->ended = true;
}

void definition_mirror_forget(struct definition_mirror *m, const char *uuid)
{
	struct item *it = find(m, uuid);

	if (it)
		drop(m, it);
}

/* ---- comparing */

static bool same_xml(const struct item *it, const struct vm *vm)
{
	return it->compared && memcmp(it->given, vm->xml->name, CONTENT_NAME_LEN) == 0;
}

/*
 * False: the devices are those of an earlier run, or the run is not known yet. A VM that was
 * removed and added again counts its epochs from the beginning.
 */
static bool know_run(struct item *it, const struct vm *vm, hv_node_id self)
{
	if (it->epoch != vm->epoch && !it->ended)
		it->epoch = vm->node == self && vm->state != VM_STARTING ? vm->epoch : 0;
	if (it->ended && it->compared && !same_xml(it, vm))
		return false;
	return it->epoch && it->epoch == vm->epoch && (!vm->node || vm->node == self);
}

/* False: this call has compared enough VMs. */
static bool compare(struct definition_mirror *m, const struct cluster *c, struct item *it,
		    const struct vm *vm, unsigned *budget)
{
	if (same_xml(it, vm))
		return true;
	if (!*budget)
		return false;
	--*budget;
	drop_found(it);
	it->found = m->ops.compare(c, vm, it->devices);
	it->compared = true;
	memcpy(it->given, vm->xml->name, CONTENT_NAME_LEN);
	return true;
}

static bool same(const struct item *it, const struct vm *vm)
{
	size_t len = vm->changes ? vm->changes->len : 0;

	return !it->found || (strlen(it->found->changes) == len &&
			      (!len || memcmp(it->found->changes, vm->changes->data, len) == 0));
}

bool definition_mirror_agrees(struct definition_mirror *m, const struct cluster *c,
			      const struct vm *vm, hv_node_id self)
{
	struct item *it = find(m, vm->uuid);
	unsigned budget = 1;

	if (!it || !know_run(it, vm, self))
		return false;
	return it->epoch <= vm->defined_epoch || (compare(m, c, it, vm, &budget) && same(it, vm));
}

static uint64_t propose(struct definition_mirror *m, struct item *it, hv_node_id self,
			uint64_t now_us)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__VmDefinition body = *it->found;

	if (it->mark && m->ops.pending(m->user, it->mark))
		return 0;
	if (it->told_us && now_us - it->told_us < DEFINITION_REPEAT_US)
		return it->told_us + DEFINITION_REPEAT_US;
	body.node = self;
	body.uuid = it->uuid;
	body.epoch = it->epoch;
	ev.body_case = HV__EVENT__BODY_VM_DEFINITION;
	ev.vm_definition = &body;
	it->mark = m->ops.propose(m->user, &ev);
	it->told_us = it->mark ? now_us : 0;
	return now_us + (it->mark ? DEFINITION_REPEAT_US : HV_US_PER_S);
}

static uint64_t reconcile_one(struct definition_mirror *m, const struct cluster *c, struct item *it,
			      const struct vm *vm, hv_node_id self, unsigned *budget,
			      uint64_t now_us)
{
	if (!know_run(it, vm, self))
		return 0;
	if (vm->task)
		return now_us + HV_US_PER_S;
	if (it->epoch <= vm->defined_epoch)
		return 0;
	if (!compare(m, c, it, vm, budget))
		return now_us + HV_US_PER_MS;
	return same(it, vm) ? 0 : propose(m, it, self, now_us);
}

uint64_t definition_mirror_reconcile(struct definition_mirror *m, const struct cluster *c,
				     hv_node_id self, uint64_t now_us)
{
	unsigned budget = DEFINITION_COMPARE_MAX;
	uint64_t next = 0;

	if (!gate_open(c, GATE_VM_DEFINITION))
		return 0;
	for (size_t i = 0; m->level != cluster_feature(c) && i < m->items.count; i++)
		if (!((struct item *)m->items.items[i])->ended)
			drop_found(m->items.items[i]);
	m->level = cluster_feature(c);
	for (size_t i = m->items.count; i-- > 0;) {
		struct item *it = m->items.items[i];
		const struct vm *vm = cluster_vm(c, it->uuid);
		uint64_t at = vm ? reconcile_one(m, c, it, vm, self, &budget, now_us) : 0;

		if (at && (!next || at < next))
			next = at;
		if (it->ended && (!vm || it->epoch != vm->epoch))
			drop(m, it);
	}
	return next;
}
