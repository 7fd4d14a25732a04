/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/kind_verbs.h"

#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/views/views.h"
#include "proto/message.h"
#include "resource/controller/storage/storage_rules.h"
#include "resource/placement/storage.h"

/* ---- volumes with a path */

static enum hv_rc refuse_device(const struct storage *s, Hv__ControlResponse *r)
{
	return view_fail(r, HV_BAD_INPUT, "hvcluster image list",
			 "storage %s is a device, and images need a folder", s->name);
}

/* The host follows its links and backing files. */
static void add_file(Hv__ImageQuestion *q, Hv__KeptFile *file)
{
	MESSAGE_APPEND(q->need, others, file);
}

static const struct kind_verbs with_paths = {
    .refuse_images = refuse_device,
    .add_image_user = add_file,
};

/* ---- shared LUNs */

static const char *lun_layer_room(const struct storage *s)
{
	return s->full_size ? "the full size of each disk again"
			    : "a first part of each disk's new layer";
}

static const struct kind_verbs lun = {
    .refuse_images = refuse_device,
    .add_image_user = add_file,
    .layer_room = lun_layer_room,
};

/* ---- Ceph */

static enum hv_rc refuse_pool(const struct storage *s, Hv__ControlResponse *r)
{
	return view_fail(r, HV_REFUSED,
			 s->automatic ? "hvcluster help storage add" : "hvcluster upgrade",
			 "storage %s takes images once %s", s->name,
			 s->automatic ? "its pool is added" : "the upgrade is finished");
}

static void add_volume(Hv__ImageQuestion *q, Hv__KeptFile *file)
{
	MESSAGE_APPEND(q, kept, file);
}

/* Older hosts cannot read a place that is no path, so the brain cannot be left to refuse it. */
static enum hv_rc prepare_pool(const struct cluster *c, const Hv__StorageAdd *add,
			       struct command_plan *plan)
{
	enum gate gate = storage_rules_gate(storage_kind_find(add->kind));

	if (!gate_open(c, gate))
		return command_refuse_closed(c, gate, plan);
	if (add->blocklist && !gate_open(c, GATE_BLOCKLIST))
		return command_refuse_closed(c, GATE_BLOCKLIST, plan);
	command_plan_warn(plan, rbd_source_warning(c, add));
	return HV_OK;
}

static char *wait_warning(const struct storage *s, const struct node *n)
{
	return hv_xasprintf("this may wait, because storage '%s' cannot be used: %s", s->name,
			    storage_standing_text(s, n));
}

/* NULL: no online host has anything to say of the pool. */
static const char *pool_warning(const struct cluster *c, const struct storage *pool)
{
	bool degraded = false;

	for (size_t i = 0; i < pool->n_sights; i++) {
		const struct storage_sight *x = &pool->sights[i];
		const struct node *n = cluster_node(c, x->node);

		if (!x->works || !n || n->state != NODE_ONLINE)
			continue;
		if (x->text)
			return x->text;
		degraded |= x->redundancy > REDUNDANCY_FULL;
	}
	return degraded
		   ? "Ceph is degraded, and may not bear the loss of a server: see 'ceph status'"
		   : NULL;
}

static const struct kind_verbs ceph = {
    .clone_gate = &(const enum gate){GATE_RBD_CLONES},
    .refuse_images = refuse_pool,
    .add_image_user = add_volume,
    .prepare_add = prepare_pool,
    .keep_replaced = kept_add_disk,
    .wait_warning = wait_warning,
    .health_warning = pool_warning,
};

/* ---- all kinds */

static const struct kind_verbs *const own[STORAGE_KIND_COUNT] = {
    [STORAGE_KIND_RBD] = &ceph, [STORAGE_KIND_LVM] = &lun};

const struct kind_verbs *kind_verbs_of(enum storage_kind kind)
{
	return kind < STORAGE_KIND_COUNT && own[kind] ? own[kind] : &with_paths;
}

const struct kind_verbs *kind_verbs_at(const char *name)
{
	return kind_verbs_of(storage_kind_at(name));
}
