/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/prepare_setting.h"

#include "clusterd/requests/prepare_login.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/placement/copy_takeover.h"
#include "resource/state/level.h"
#include "resource/state/login_factor.h"
#include "resource/state/migration_link.h"

#include <stdlib.h>
#include <string.h>

#define NAMED_VMS 20

/* Takes `more`. */
static void add_warning(struct command_plan *plan, const char *separator, char *more)
{
	char *all = plan->warning ? hv_xasprintf("%s%s%s", plan->warning, separator, more)
				  : hv_xstrdup(more);

	free(plan->warning);
	free(more);
	plan->warning = all;
}

/* ---- network_outage_s */

static enum hv_rc check_watchdog(const struct node *n, struct command_plan *plan)
{
	for (size_t i = 0; i < n->n_conditions; i++) {
		const struct condition *it = n->conditions + i;

		if (strcmp(it->code, "watchdog-unsafe") != 0 &&
		    strcmp(it->code, "watchdog-unfed") != 0)
			continue;
		plan->text = hv_xasprintf("%s cannot ride out an outage: %s", n->name, it->text);
		command_plan_hint(plan, "%s", it->remedy);
		return HV_REFUSED;
	}
	return HV_OK;
}

static void warn_of_delay(const struct cluster *c, uint32_t outage_ms, struct command_plan *plan)
{
	bool at_once = cluster_node_count(c) > 2 &&
		       strcmp(cluster_setting(c, "majority_fences_at_once"), "on") == 0;
	uint64_t proof_us = 0;

	add_warning(plan, "; ",
		    hv_xasprintf("%s a lost host is not fenced for %u s",
				 at_once ? "failovers by watchdog begin later: except by a "
					   "majority that has kept its quorum,"
					 : "every failover begins later, also after a power cut:",
				 timing_patience_ms(outage_ms) / 1000));
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);
		struct timing t = n->watch;

		t.outage_ms = outage_ms;
		if (cluster_watchdog_proves(c, n) && timing_deadline_us(&t, false) > proof_us)
			proof_us = timing_deadline_us(&t, false);
	}
	if (proof_us)
		add_warning(plan, ", ",
			    hv_xasprintf("and its watchdog proves it off after %llu s",
					 (unsigned long long)(proof_us / HV_US_PER_S)));
}

static void warn_of_copies(const struct cluster *c, const struct tuning *t,
			   struct command_plan *plan)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const struct host_copy *k = vm->copy;
		uint32_t least_s;

		if (!k || !k->host || !k->max_loss_s)
			continue;
		least_s = copy_least_loss_with_s(c, k->source, replica_interval_s(&k->rounds), t);
		if (least_s <= k->max_loss_s || ++count > NAMED_VMS)
			continue;
		if (count == 1)
			add_warning(plan, "; ",
				    hv_xstrdup("these VMs need a higher --max-loss to fail over to "
					       "their replicas"));
		add_warning(plan, count > 1 ? ", " : ": ",
			    hv_xasprintf("%s (%u s, has %u s)", vm->name, least_s, k->max_loss_s));
	}
	if (count > NAMED_VMS)
		add_warning(plan, " ", hv_xasprintf("and %zu more", count - NAMED_VMS));
}

static void warn_of_absent(const struct node *n, uint32_t outage_ms, struct command_plan *plan)
{
	if (n->away_index && n->state != NODE_OFFLINE && n->watch.watchdog_ms &&
	    n->watch.outage_ms != outage_ms)
		add_warning(plan, "; ",
			    hv_xasprintf("%s is away, and its watchdog keeps %u s until it is back",
					 n->name, n->watch.outage_ms / 1000));
}

static enum hv_rc prepare_outage(const struct cluster *c, uint32_t outage_ms,
				 struct command_plan *plan)
{
	for (size_t i = 0; outage_ms > cluster_network_outage_ms(c) && i < cluster_node_count(c);
	     i++)
		if (check_watchdog(cluster_node_at(c, i), plan) != HV_OK)
			return HV_REFUSED;
	if (outage_ms) {
		struct tuning t = c->tuning;

		t.network_outage_ms = outage_ms;
		warn_of_delay(c, outage_ms, plan);
		warn_of_copies(c, &t, plan);
	}
	for (size_t i = 0; i < cluster_node_count(c); i++)
		warn_of_absent(cluster_node_at(c, i), outage_ms, plan);
	return HV_OK;
}

/* ---- the others */

static void warn_of_grace(const struct cluster *c, uint32_t grace_ms, struct command_plan *plan)
{
	uint32_t least_ms = timing_patience_ms(cluster_network_outage_ms(c));

	if (grace_ms && grace_ms < least_ms)
		plan->warning = hv_xasprintf(
		    "a host without quorum still waits %u s, because of network_outage_s",
		    least_ms / 1000);
}

static void warn_of_time_apart(const struct cluster *c, const char *key, uint32_t seconds,
			       struct command_plan *plan)
{
	struct tuning t = c->tuning;

	if (strcmp(key, "apart_grace_s") == 0)
		t.apart_grace_us = seconds * HV_US_PER_S;
	else if (strcmp(key, "apart_limit_s") == 0)
		t.apart_limit_us = seconds * HV_US_PER_S;
	else
		return;
	warn_of_copies(c, &t, plan);
}

static void warn_of_limit(const struct cluster *c, const Hv__SettingSet *set,
			  struct command_plan *plan)
{
	const char *work = setting_limited_work(set->key);

	if (work && *set->value && !cluster_setting_is_set(c, set->key))
		plan->warning = hv_xasprintf(
		    "there was no limit so far. Now %s fails after this time, even while it makes "
		    "progress; 'hvcluster settings set %s=' lifts the limit",
		    work, set->key);
}

/* Not a refusal: `apply` and a restore may name the witness before the second host has joined. */
static void warn_of_witness(const struct cluster *c, const char *name, struct command_plan *plan)
{
	const char *why = *name ? disk_witness_obstacle(c, name) : NULL;

	if (why)
		plan->warning = hv_xasprintf("the disk witness is not used: %s", why);
}

static enum hv_rc check_migration_network(const struct cluster *c, const Hv__SettingSet *set,
					  struct command_plan *plan)
{
	const struct node *n = migration_setting_refuser(c, set->key, set->value);

	if (!n)
		return HV_OK;
	plan->text =
	    hv_xasprintf("%s has no address in %s on an interface with a link; it has %.200s",
			 n->name, set->value, n->setup.addresses);
	command_plan_hint(plan, "give %s such an address, and repeat this after 15 s", n->name);
	return HV_REFUSED;
}

enum hv_rc prepare_setting_set(const struct cluster *c, const Hv__SettingSet *set,
			       struct command_plan *plan)
{
	uint32_t number = (uint32_t)strtoul(set->value, NULL, 10);
	const char *why;

	if (setting_check(set->key, set->value, &why) != HV_OK)
		return HV_OK; /* the brain refuses it */
	if (strcmp(set->key, "network_outage_s") == 0 && gate_open(c, GATE_NETWORK_OUTAGE))
		return prepare_outage(c, number * 1000, plan);
	if (strcmp(set->key, "quorum_loss_grace_ms") == 0)
		warn_of_grace(c, number, plan);
	if (strcmp(set->key, "survive") == 0 && !number && c->tuning.survive_zone)
		plan->warning =
		    hv_xstrdup("admission control stays on for the loss of a zone or a host, "
			       "until 'hvcluster settings set survive_zone=off'");
	if (strcmp(set->key, "quorum_loss") == 0 && strcmp(set->value, "ignore") == 0)
		plan->warning = hv_xstrdup(QUORUM_IGNORED_WARNING);
	if (strcmp(set->key, DISK_WITNESS) == 0)
		warn_of_witness(c, set->value, plan);
	if (strcmp(set->key, FACTOR_SETTING) == 0 && gate_open(c, GATE_FACTORS))
		warn_of_second_factor(c, set->value, plan);
	warn_of_limit(c, set, plan);
	warn_of_time_apart(c, set->key, number, plan);
	return check_migration_network(c, set, plan);
}
