/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/proof_time.h"

#include "base/text.h"
#include "fence/witness.h"
#include "resource/state/level.h"

#define FORMER_PROOF_S 20 /* before GATE_PROOF_TIME: to notice the loss, and for the device */
#define COMMITS_MS 2000	  /* of the view and of the proof */
#define GIVE_UP_MS 1000	  /* the commit that ends a lease */
/* A fencing that took more passes over the devices has measured their outage, and not their pace. */
#define PASSES_MAX 3

bool proof_time_is_news(const struct cluster *c, uint32_t detect_ms)
{
	return detect_ms && detect_ms != c->detect_ms && gate_open(c, GATE_PROOF_TIME);
}

/*
 * A host that is apart writes on, and sends no rounds (controller/fence/apart.h). Without a limit, one whose
 * guests work is not given up, so no failover follows from that fault alone.
 */
static uint64_t apart_ms(const struct cluster *c, const struct tuning *t)
{
	if (!gate_open(c, GATE_DIRECT_LEASE))
		return 0;
	return (t->apart_limit_us ? t->apart_limit_us : t->apart_grace_us) / HV_US_PER_MS +
	       GIVE_UP_MS;
}

/* Until the host counts as lost. The rounds also end when only clusterd does. */
static uint64_t notice_ms(const struct cluster *c, const struct tuning *t)
{
	uint64_t grace_ms = t->manager_grace_us / HV_US_PER_MS;
	uint64_t ms = c->detect_ms + apart_ms(c, t);

	return ms > grace_ms ? ms : grace_ms;
}

/* The time that a disk witness adds to notice_ms(): it breaks a tie after apart_grace_s. */
static uint64_t tie_ms(const struct tuning *t)
{
	uint64_t us = WITNESS_YIELD_US + WITNESS_SLOW_US;

	if (t->apart_limit_us && t->apart_limit_us < t->apart_grace_us)
		us += t->apart_grace_us - t->apart_limit_us;
	return us / HV_US_PER_MS;
}

static uint32_t delays_s(const struct node *n)
{
	uint32_t s = 0;

	for (size_t i = 0; i < n->n_devices; i++)
		s += n->devices[i]->delay_s + n->devices[i]->delay_random_s;
	return s;
}

/* A member follows the setting at once; an absent host keeps its figures. */
static uint64_t watchdog_ms(const struct node *n, uint32_t outage_ms)
{
	struct timing t = n->watch;

	if (!n->away_index || t.outage_ms < outage_ms)
		t.outage_ms = outage_ms;
	return timing_deadline_us(&t, false) / HV_US_PER_MS;
}

/* Each device may take its whole time-out. Retries count if the host's latest fencing needed them. */
static uint64_t devices_ms(const struct cluster *c, const struct node *n)
{
	uint64_t pass_ms = 0, took_ms = n->fence_took_us / HV_US_PER_MS, most_ms;

	for (size_t i = 0; i < n->n_devices; i++)
		pass_ms += 1000ULL * (n->devices[i]->timeout_s ? n->devices[i]->timeout_s
							       : c->tuning.fence_timeout_s);
	most_ms = PASSES_MAX * (pass_ms + 2 * c->tuning.fence_retry_us / HV_US_PER_MS);
	if (took_ms > most_ms)
		return most_ms;
	return took_ms > pass_ms ? took_ms : pass_ms;
}

bool proof_without_devices(const struct cluster *c, const struct node *n)
{
	return cluster_watchdog_proves(c, n) && !(n->drill_disproved & WAY_WATCHDOG);
}

bool proof_device_outlives_host(const struct fence_device *d)
{
	static const char *const power_strips[] = {
	    "fence_apc",  "fence_cyberpower", "fence_eaton",   "fence_emerson",	  "fence_eps",
	    "fence_ipdu", "fence_netio",      "fence_raritan", "fence_tripplite", "fence_wti"};

	for (size_t i = 0; i < ARRAY_SIZE(power_strips); i++)
		if (text_starts(d->agent, power_strips[i]))
			return true;
	return !d->same_uuid && (d->shared || d->waited || d->unfence);
}

uint32_t proof_time_s(const struct cluster *c, hv_node_id host, const struct tuning *t)
{
	static const struct node removed;
	const struct node *n = cluster_node(c, host) ? cluster_node(c, host) : &removed;
	uint32_t outage_ms = t->network_outage_ms;
	uint64_t patience_ms = TIMING_WORST_MS(timing_patience_ms(outage_ms)), ms;

	if (!gate_open(c, GATE_PROOF_TIME)) {
		ms = n->watch.watchdog_ms ? watchdog_ms(n, outage_ms) : patience_ms;
		return FORMER_PROOF_S + delays_s(n) + (uint32_t)(ms / 1000);
	}
	/* The watchdog overtakes slow devices. Fast ones do not help: a power cut silences a BMC. */
	if (proof_without_devices(c, n))
		ms = watchdog_ms(n, outage_ms);
	else
		ms = patience_ms + devices_ms(c, n);
	if (n->witness)
		ms += tie_ms(t);
	if (c->n_nodes % 2 == 0 && n->n_devices) /* two halves may fence each other */
		ms += c->tuning.fence_priority_delay_us / HV_US_PER_MS;
	return delays_s(n) + (uint32_t)((notice_ms(c, t) + ms + COMMITS_MS + 999) / 1000);
}
