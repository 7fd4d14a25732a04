/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The protection that a trial's commands take away. The votes are not known here. */
#include "clusterd/views/view_protection.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/effects/comparison.h"
#include "resource/forecast/setback.h"
#include "resource/placement/rule.h"

/* A host says only later that it has left the disk witness. */
static bool is_leaving_witness(const struct cluster *c, const struct node *n)
{
	return n->witness && disk_witness_peer(c, n->id) && !c->list.device &&
	       disk_witness_obstacle(c, cluster_setting(c, DISK_WITNESS));
}

static bool can_be_fenced(const struct cluster *c, hv_node_id id)
{
	const struct view v = {.c = c, .current = true, .now_us = cluster_now_us(c)};
	struct node n = *cluster_node(c, id);

	n.both_go_on |= is_leaving_witness(c, &n);
	return view_can_be_fenced(&v, &n);
}

/* The reason that no forecast knows, or NULL. */
static const char *own_lack(const struct cluster *c, const struct vm *vm)
{
	if (cluster_node_count(c) < 2)
		return "the cluster has only one host";
	if (cluster_arm(c) != ARMED)
		return "the cluster is disarmed";
	if (!vm->managed)
		return "it is not managed, so the cluster would not restart it";
	return can_be_fenced(c, vm->node) ? NULL : "its host cannot be fenced";
}

static void add_setback(struct comparison *cmp)
{
	struct image *before = brain_encode(cmp->before);
	struct image *after = brain_encode(cmp->after);
	struct setback s = setback_between(before, after, &(struct effort){0});

	if (!s.vms)
		comparison_gives_up(cmp, TOPIC_PROTECTION);
	for (size_t i = 0; s.vms && i < s.vms->vms.count; i++) {
		const struct exposed_vm *x = s.vms->vms.items[i];
		const struct vm *is = cluster_vm_by_name(cmp->after, x->name);

		if (is && vm_is_up(is) && !own_lack(cmp->after, is))
			comparison_add(cmp, (struct found_effect){.kind = EFFECT_VM_UNPROTECTED,
								  .vm = x->name,
								  .detail = x->why});
	}
	if (s.survive)
		comparison_add(
		    cmp, (struct found_effect){.kind = EFFECT_SURVIVE_BROKEN, .detail = s.survive});
	setback_done(&s);
	image_unref(before);
	image_unref(after);
}

void compare_protection(struct comparison *cmp)
{
	EACH_KEPT_VM (cmp, was, is)
		if (vm_is_up(was) && vm_is_up(is) && !own_lack(cmp->before, was) &&
		    own_lack(cmp->after, is))
			comparison_add(cmp,
				       (struct found_effect){.kind = EFFECT_VM_UNPROTECTED,
							     .vm = is->name,
							     .detail = own_lack(cmp->after, is)});
	if (setback_is_affordable(cmp->after))
		add_setback(cmp);
	else
		comparison_gives_up(cmp, TOPIC_PROTECTION);
}
