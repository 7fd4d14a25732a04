/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_zone.h"

#include "base/text.h"
#include "clusterd/views/view_condition.h"
#include "proto/message.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/forecast/protection.h"
#include "resource/forecast/zone_loss.h"
#include "resource/placement/proof_time.h"
#include "resource/placement/rule.h"
#include "resource/placement/zone_spread.h"
#include "resource/state/zone.h"

#define NAMED_MAX 8 /* in a list */
#define WARNINGS_MAX 4

static bool has_witness(const struct view *v)
{
	return (v->seen.votes && v->seen.votes->device) || (v->list && v->list->device_ms);
}

/* ---- quorum and proof */

struct tally {
	uint64_t all, inside, left; /* hosts' votes; `left`: of members outside of the zone */
};

static struct tally tally_of(const struct cluster *c, const char *zone)
{
	struct tally t = {0};

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		t.all += n->votes;
		if (zone_same(n->zone, zone))
			t.inside += n->votes;
		else if (node_is_member(n))
			t.left += n->votes;
	}
	return t;
}

struct lack view_zone_quorum(const struct view *v, const char *zone, bool at_best)
{
	struct tally t = tally_of(v->c, zone);

	if (t.inside == t.all)
		return (struct lack){"it has all hosts", "put hosts into another zone"};
	if (t.inside && disk_witness_is_in(v->c, zone))
		return (struct lack){
		    "the disk witness fails with it, so the other host resets itself",
		    "use a storage in a third place: 'hvcluster quorum disk add STORAGE'"};
	if ((t.left || at_best) && view_outvotes_zone(v, zone, NULL, 0, at_best))
		return (struct lack){0};
	if (view_outvotes_zone(v, zone, NULL, 0, true))
		return (struct lack){"votes outside of it are missing now, so no quorum is left",
				     "bring them back: see 'hvcluster quorum'"};
	if (2 * t.inside > t.all)
		return (struct lack){
		    t.all % 2
			? "it has most votes, and a witness has none with an odd number of hosts"
			: "it has most votes, which no witness makes up for",
		    "use two zones with equally many hosts and a witness elsewhere, or three "
		    "zones"};
	if (zone_same(v->c->list.device_zone, zone))
		return (struct lack){"the witness fails with it, so no quorum is left",
				     "move the witness to a third place"};
	return (struct lack){"the other hosts have too few votes for a quorum",
			     "add a witness in a third place: 'hvcluster quorum device add HOST'"};
}

/* Without a majority of the hosts even an empty one must be proven off. */
static void judge_proof(const struct view *v, Hv__ZoneInfo *zone)
{
	struct tally t = tally_of(v->c, zone->name);

	for (size_t i = 0; i < v->c->n_nodes; i++) {
		const struct node *n = v->c->nodes[i];
		const char *remedy = "give the zone's hosts watchdogs: see 'hvcluster fence list'";

		if (!zone_same(n->zone, zone->name) || n->state == NODE_OFFLINE ||
		    (!n->vm_count && 2 * t.left > t.all) ||
		    (proof_without_devices(v->c, n) && !(node_drill_failures(n) & WAY_WATCHDOG)))
			continue;
		if (n->both_go_on || (v->c->n_nodes == 2 && !has_witness(v) && !n->witness))
			remedy = "add a witness, so that watchdogs count: 'hvcluster quorum device "
				 "add HOST'";
		else if (n->watch.watchdog_ms)
			remedy = "let its watchdog count: see fence_proof, 'hvcluster fence level' "
				 "and 'hvcluster drill'";
		zone_lack_add(zone, "proof",
			      hv_xasprintf("nothing proves %s off when the zone's fence devices "
					   "fail, too, so VMs wait for 'hvcluster fence confirm'",
					   n->name),
			      hv_xstrdup(remedy));
		return;
	}
}

static void judge_hosts(const struct view *v, Hv__ZoneInfo *zone)
{
	struct lack quorum = view_zone_quorum(v, zone->name, false);
	struct lack all = view_protection_basis(v).cluster;

	if (quorum.why)
		zone_lack_add(zone, "quorum", hv_xstrdup(quorum.why), hv_xstrdup(quorum.remedy));
	if (all.why && !quorum.why && zone->n_nodes)
		zone_lack_add(zone, "proof", hv_xstrdup(all.why), view_str(all.remedy));
	else
		judge_proof(v, zone);
}

/* ---- one zone */

/* False: the zone has hosts, and all of them are gone. */
static bool add_members(const struct view *v, Hv__ZoneInfo *zone)
{
	bool lives = false;

	zone->witness =
	    zone_same(v->c->list.device_zone, zone->name) || disk_witness_is_in(v->c, zone->name);
	for (size_t i = 0; i < v->c->n_nodes; i++) {
		const struct node *n = v->c->nodes[i];

		if (!n->configured || !zone_same(n->zone, zone->name))
			continue;
		MESSAGE_APPEND(zone, nodes, hv_xstrdup(n->name));
		lives |= node_is_member(n) || n->state == NODE_MANAGER_DOWN;
	}
	for (size_t i = 0; i < cluster_storage_count(v->c) && zone->n_storages < NAMED_MAX; i++)
		if (zone_same(cluster_storage_at(v->c, i)->zone, zone->name))
			MESSAGE_APPEND(zone, storages,
				       hv_xstrdup(cluster_storage_at(v->c, i)->name));
	return lives || !zone->n_nodes;
}

/* NULL: the forecast is outdated. */
static const Hv__ZoneInfo *forecast_of(const struct view *v, const char *zone)
{
	if (!v->protection || !(v->protection_fresh || v->protection_recent))
		return NULL;
	for (size_t i = 0; i < v->protection->n_zones; i++)
		if (zone_same(v->protection->zones[i]->name, zone))
			return v->protection->zones[i];
	return NULL;
}

/* The forecast knows no conditions, and a VM that one leaves unprotected does not outlive its zone. */
static void judge_conditions(const struct view *v, const struct node *n, Hv__ZoneInfo *zone)
{
	for (size_t i = 0; i < n->owned.count && !zone->n_lacks; i++) {
		const struct vm *vm = n->owned.items[i];
		struct lack lack = view_vm_condition(v, n, vm);

		if (lack.why && vm_is_up(vm))
			zone_lack_add(
			    zone, "placement",
			    hv_xasprintf("VM %s is not protected: %s", vm->name, lack.why),
			    hv_xstrdup(lack.remedy))
			    ->vms = 1;
	}
}

Hv__ZoneInfo *view_zone(const struct view *v, const char *zone, bool known)
{
	const Hv__ZoneInfo *forecast = forecast_of(v, zone);
	Hv__ZoneInfo *info = MESSAGE_NEW(zone_info);

	info->name = hv_xstrdup(zone);
	if (!add_members(v, info) || !v->current) {
		info->verdict = hv_xstrdup(v->current ? "lost" : "unknown");
		return info;
	}
	judge_hosts(v, info);
	for (size_t i = 0; forecast && i < forecast->n_lacks; i++)
		MESSAGE_APPEND(info, lacks, message_copy(&forecast->lacks[i]->base));
	for (size_t i = 0; i < v->c->n_nodes; i++)
		if (zone_same(v->c->nodes[i]->zone, zone))
			judge_conditions(v, v->c->nodes[i], info);
	info->verdict = hv_xstrdup(info->n_lacks       ? "not-survived"
				   : forecast && known ? "survived"
						       : "unknown");
	return info;
}

char *view_zone_lack_text(const Hv__ZoneInfo *zone, const Hv__ZoneLack *lack)
{
	_cleanup_free_ char *vms = lack->vms > 1 ? hv_xasprintf(", %u VMs", lack->vms) : NULL;

	return hv_xasprintf("the cluster would not outlive zone %s (%s%s): %s", zone->name,
			    lack->aspect, vms ? vms : "", lack->text);
}

/* ---- what is taken for granted */

static void add_name(struct buffer *b, size_t *count, const char *kind, const char *name)
{
	if ((*count)++ < NAMED_MAX)
		buffer_join(b, ", ", "%s%s", kind, name);
}

char *view_zone_assumptions(const struct view *v)
{
	_cleanup_buffer_ struct buffer names = {0};
	size_t count = 0;

	if (has_witness(v) && !v->c->list.device_zone)
		add_name(&names, &count, "", "the witness");
	for (size_t i = 0; i < cluster_storage_count(v->c); i++) {
		const struct storage *it = cluster_storage_at(v->c, i);

		if (!it->zone && storage_kind_has(it->kind, CAN_SHARE))
			add_name(&names, &count, "storage ", it->name);
	}
	for (size_t i = 0; i < v->c->n_nodes; i++)
		if (!v->c->nodes[i]->zone && v->c->nodes[i]->configured)
			add_name(&names, &count, "", v->c->nodes[i]->name);
	if (count > NAMED_MAX)
		buffer_printf(&names, " and %zu more", count - NAMED_MAX);
	return count ? hv_xasprintf("Without a zone, and assumed to survive: %s.", names.data)
		     : NULL;
}

/* ---- a cut between two zones */

/* False: the members are not in exactly two zones. The first zone has the lowest node id. */
static bool find_sides(const struct cluster *c, const char *sides[2])
{
	sides[0] = sides[1] = NULL;
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		size_t side = sides[0] && !zone_same(sides[0], n->zone);

		if (!node_is_member(n))
			continue;
		if (!n->zone || (sides[side] && !zone_same(sides[side], n->zone)))
			return false;
		sides[side] = n->zone;
	}
	return sides[1] != NULL;
}

/* A witness that hears both halves chooses the lowest node id (tie_breaker in corosync-qdevice(8)). */
static char *cut_text(const struct view *v)
{
	const char *sides[2];
	bool first, second;

	if (!v->current || !find_sides(v->c, sides))
		return NULL;
	first = view_outvotes_zone(v, sides[1], NULL, 0, false);
	second = view_outvotes_zone(v, sides[0], NULL, 0, false);
	if (!first && !second)
		return hv_xstrdup("A cut between the zones leaves neither with a quorum.");
	if (first && second && v->c->nodes[0]->witness)
		return hv_xstrdup("After a cut between the zones the disk witness lets one go on.");
	if (first && second && (!has_witness(v) || v->c->nodes[0]->both_go_on))
		return hv_xstrdup("After a cut between the zones each tries to fence the other.");
	return hv_xasprintf("A cut between the zones is like the loss of zone %s: zone %s %s.",
			    sides[first], sides[!first],
			    first && second
				? "has the lowest node id, which a witness prefers by default"
				: "keeps the quorum");
}

/* ---- the status */

/* Labels may serve only to spread VMs. So a broken promise warns, and a layout that can never work. */
static bool add_warning(const struct view *v, const Hv__ZoneInfo *zone, Hv__StatusResponse *s)
{
	bool promised = v->c->tuning.survive_zone;
	_cleanup_free_ char *text = NULL;

	if (!zone->n_lacks || (!promised && !view_zone_quorum(v, zone->name, true).why))
		return false;
	text = view_zone_lack_text(zone, zone->lacks[0]);
	MESSAGE_APPEND(s, warnings,
		       hv_xasprintf("%s%s", promised ? "survive=zone does not hold: " : "", text));
	return true;
}

static char *unspread_text(const struct cluster *c)
{
	_cleanup_buffer_ struct buffer names = {0};
	size_t count = 0;

	for (size_t i = 0; i < c->n_rules; i++)
		if (zone_spread_missed(c, c->rules[i]))
			add_name(&names, &count, "", c->rules[i]->name);
	if (count > NAMED_MAX)
		buffer_printf(&names, " and %zu more", count - NAMED_MAX);
	return count ? hv_xasprintf("'apart' rules whose VMs all run in one zone: %s.", names.data)
		     : NULL;
}

static void add_notes(const struct view *v, Hv__StatusResponse *s)
{
	char *notes[] = {view_zone_assumptions(v), cut_text(v), unspread_text(v->c)};

	for (size_t i = 0; i < ARRAY_SIZE(notes); i++)
		if (notes[i])
			MESSAGE_APPEND(s, zone_notes, notes[i]);
}

void view_zones(const struct view *v, struct view_budget *b, Hv__StatusResponse *s)
{
	size_t warnings = 0;

	for (const char *name = NULL; (name = zone_after(v->c, name));) {
		Hv__ZoneInfo *zone = view_zone(v, name, !s->protection_unknown_total);

		if (warnings < WARNINGS_MAX)
			warnings += add_warning(v, zone, s);
		view_add(b, &s->zones, &s->n_zones, zone);
	}
	if (s->n_zones)
		add_notes(v, s);
}
