/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a VM has, and what the cluster knows of it: only the difference is said, and only of this
 * run. */
#include "clusterd/mirrors/definition_mirror.h"

#include "resource/state/level.h"
#include "tests/unit/small_cluster.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define UUID "00000000-0000-4000-8000-000000000001"

struct notes {
	unsigned said;
	char changes[32];
	uint64_t epoch;
	bool in_flight, refused;
};

static uint64_t note(void *user, const Hv__Event *ev)
{
	struct notes *n = user;

	if (n->refused)
		return 0;
	cr_assert_eq(ev->body_case, HV__EVENT__BODY_VM_DEFINITION);
	cr_assert_str_eq(ev->vm_definition->uuid, UUID);
	snprintf(n->changes, sizeof(n->changes), "%s", ev->vm_definition->changes);
	n->epoch = ev->vm_definition->epoch;
	return ++n->said;
}

static bool pending(void *user, uint64_t mark _unused_)
{
	return ((struct notes *)user)->in_flight;
}

/* The devices "" are those of the XML. */
static Hv__VmDefinition *compare(const struct cluster *c _unused_, const struct vm *vm _unused_,
				 const char *devices)
{
	Hv__VmDefinition *d = hv_xcalloc(1, sizeof(*d));

	hv__vm_definition__init(d);
	d->changes = hv_xstrdup(devices);
	d->text = hv_xstrdup("");
	return d;
}

static struct definition_mirror *mirror_new(struct notes *n)
{
	return definition_mirror_new(&(struct definition_mirror_ops){note, pending, compare}, n);
}

static void mirror_drop(struct definition_mirror **m)
{
	definition_mirror_free(*m);
}
#define _cleanup_mirror_ _cleanup_(mirror_drop)

static void raise_level(struct small *s, uint32_t level)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__RaiseFeature raise = HV__RAISE_FEATURE__INIT;

	raise.level = level;
	ev.body_case = HV__EVENT__BODY_RAISE_FEATURE;
	ev.raise_feature = &raise;
	small_step(s, &ev);
}

/* web runs on host1 or host2: where, is told. */
static struct small running(hv_node_id *ret_on)
{
	struct small s = small_online();

	small_vm_add(&s, "web", UUID, true);
	small_vm_runs(&s, "web");
	raise_level(&s, gate_level(GATE_VM_DEFINITION));
	*ret_on = cluster_vm_by_name(s.c, "web")->node;
	return s;
}

/* The state learns what was said last. */
static void learn(struct small *s, const struct notes *n, hv_node_id on)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__VmDefinition body = HV__VM_DEFINITION__INIT;

	body.node = on;
	body.uuid = UUID;
	body.epoch = n->epoch;
	body.changes = (char *)n->changes;
	ev.body_case = HV__EVENT__BODY_VM_DEFINITION;
	ev.vm_definition = &body;
	small_step(s, &ev);
}

Test(definition_mirror, only_what_differs_is_said)
{
	struct notes n = {0};
	hv_node_id on;
	_cleanup_small_ struct small s = running(&on);
	_cleanup_mirror_ struct definition_mirror *m = mirror_new(&n);

	definition_mirror_set(m, UUID, "");
	definition_mirror_reconcile(m, s.c, on, 1);
	cr_assert_eq(n.said, 0);
	definition_mirror_set(m, UUID, "overlay");
	definition_mirror_reconcile(m, s.c, on, 2);
	cr_assert(n.said == 1 && strcmp(n.changes, "overlay") == 0);
	learn(&s, &n, on);
	definition_mirror_reconcile(m, s.c, on, 3);
	cr_assert_eq(n.said, 1, "it is known");
}

Test(definition_mirror, what_was_not_taken_is_said_again)
{
	struct notes n = {.refused = true};
	hv_node_id on;
	_cleanup_small_ struct small s = running(&on);
	_cleanup_mirror_ struct definition_mirror *m = mirror_new(&n);
	uint64_t next;

	definition_mirror_set(m, UUID, "overlay");
	next = definition_mirror_reconcile(m, s.c, on, 1);
	cr_assert_eq(next, 1 + HV_US_PER_S);
	n.refused = false;
	next = definition_mirror_reconcile(m, s.c, on, next);
	cr_assert_eq(n.said, 1);
	definition_mirror_reconcile(m, s.c, on, next - 1);
	cr_assert_eq(n.said, 1, "not sooner");
	n.in_flight = true;
	definition_mirror_reconcile(m, s.c, on, next);
	cr_assert_eq(n.said, 1, "it is on its way");
	n.in_flight = false;
	definition_mirror_reconcile(m, s.c, on, next);
	cr_assert_eq(n.said, 2);
}

Test(definition_mirror, only_of_the_run_that_it_was_seen_in)
{
	struct notes n = {0};
	hv_node_id on;
	_cleanup_small_ struct small s = running(&on);
	_cleanup_mirror_ struct definition_mirror *m = mirror_new(&n);

	definition_mirror_set(m, UUID, "overlay");
	definition_mirror_reconcile(m, s.c, 3 - on, 1);
	cr_assert_eq(n.said, 0, "it runs elsewhere: a copy that arrives, or a stray one");
	definition_mirror_reconcile(m, s.c, on, 1);
	definition_mirror_set(m, UUID, "second");
	definition_mirror_ended(m, UUID);
	definition_mirror_reconcile(m, s.c, on, 1);
	cr_assert_str_eq(n.changes, "second", "seen right before its end");
	definition_mirror_forget(m, UUID);
	cr_assert_eq(definition_mirror_reconcile(m, s.c, on, HV_US_PER_S * 100), 0);
	cr_assert_eq(n.said, 2);
}

Test(definition_mirror, nothing_is_said_before_the_cluster_knows_the_event)
{
	struct notes n = {0};
	_cleanup_small_ struct small s = small_online();
	_cleanup_mirror_ struct definition_mirror *m = mirror_new(&n);

	small_vm_add(&s, "web", UUID, true);
	small_vm_runs(&s, "web");
	definition_mirror_set(m, UUID, "overlay");
	for (hv_node_id on = 1; on <= 2; on++)
		definition_mirror_reconcile(m, s.c, on, 1);
	cr_assert_eq(n.said, 0);
}
