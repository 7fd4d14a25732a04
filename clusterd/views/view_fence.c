/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether the nodes can be fenced, and what keeps them from it. */
#include "clusterd/views/view_disk_witness.h"
#include "clusterd/views/view_items.h"

#include "base/plural.h"
#include "fence/bmc_agent.h"
#include "resource/controller/fence/fence_trust.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- a device */

static bool way_counts(const struct view *v, const struct node *victim, const struct fence_path *p)
{
	const struct node *n = cluster_node(v->c, p->node);

	return n && n->configured && n != victim;
}

/* Has a node that is online now reached the device at its latest try? */
static bool device_able(const struct view *v, const struct node *n, const struct fence_device *d)
{
	for (size_t i = 0; i < d->n_paths; i++) {
		const struct node *by = cluster_node(v->c, d->paths[i].node);

		if (way_counts(v, n, &d->paths[i]) && by->state == NODE_ONLINE &&
		    d->paths[i].rc == HV_OK)
			return true;
	}
	return false;
}

/* What fencing the node, or using one level, would achieve now. */
enum ability {
	UNABLE,
	/* The devices work, but one only waits, and the level demands that the node is seen off. */
	NO_PROOF,
	WAITS, /* its success means that enough time has passed */
	SEES,
};

static enum ability level_ability(const struct view *v, const struct node *n, uint32_t level)
{
	bool any = false, waited = false;

	for (size_t i = 0; i < n->n_devices; i++) {
		const struct fence_device *d = n->devices[i];

		if (d->level != level)
			continue;
		if (!device_able(v, n, d) || !fence_trusts_level(n, level))
			return UNABLE;
		any = true;
		waited = waited || d->waited;
	}
	if (!any || !waited)
		return any ? SEES : UNABLE;
	return cluster_must_see(v->c, n, level) ? NO_PROOF : WAITS;
}

/* The best of the node's levels. */
static enum ability node_ability(const struct view *v, const struct node *n)
{
	enum ability best = UNABLE;

	for (uint32_t level = 1; level <= HV_MAX_FENCE_LEVELS; level++) {
		enum ability is = level_ability(v, n, level);

		best = is > best ? is : best;
	}
	return best;
}

bool view_can_be_fenced(const struct view *v, const struct node *n)
{
	return node_ability(v, n) >= WAITS || cluster_watchdog_proves(v->c, n);
}

bool view_is_only_cut_from_storage(const struct view *v, const struct node *n)
{
	for (size_t i = 0; i < n->n_devices && n->devices[i]->level == n->devices[0]->level; i++)
		if (!fence_agent_cuts_storage(n->devices[i]->agent))
			return false;
	return n->n_devices && cluster_node_count(v->c) > 1;
}

const char *view_fencing_word(const struct view *v, const struct node *n)
{
	enum ability is = node_ability(v, n);
	bool failed = false;

	if (!n->n_devices)
		return cluster_watchdog_proves(v->c, n) ? "watchdog" : "none";
	for (size_t i = 0; i < n->n_devices; i++)
		failed = failed || (n->devices[i]->tested && n->devices[i]->test_rc != HV_OK) ||
			 !fence_trusts_level(n, n->devices[i]->level);
	if (failed)
		return "test-failed";
	return is == WAITS || is == NO_PROOF ? "waited" : "ready";
}

Hv__FencePathInfo *view_path_info(const struct view *v, const struct fence_path *p)
{
	Hv__FencePathInfo *i = hv_xcalloc(1, sizeof(*i));

	hv__fence_path_info__init(i);
	i->node = view_str(view_node_name(v, p->node));
	i->ok = p->rc == HV_OK;
	i->wall_ms = p->wall_ms;
	return i;
}

/* ---- the cluster */

static void oldest_test(const struct node *n, Hv__StatusResponse *s)
{
	for (size_t i = 0; i < n->n_devices; i++) {
		uint64_t at = n->devices[i]->test_wall_ms;

		if (n->devices[i]->tested &&
		    (!s->fence_checked_wall_ms || at < s->fence_checked_wall_ms))
			s->fence_checked_wall_ms = at;
	}
}

void view_fence_summary(const struct view *v, Hv__StatusResponse *s)
{
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);
		enum ability is = node_ability(v, n);

		if (!n->configured)
			continue;
		s->fence_hosts++;
		oldest_test(n, s);
		if (is != UNABLE) {
			s->fence_able++;
			s->fence_waited += is != SEES;
		} else if (cluster_watchdog_proves(v->c, n)) {
			s->fence_able++;
			s->fence_by_watchdog++;
		}
	}
}

/* ---- warnings */

static void warn(char ***list, size_t *count, char *s)
{
	*list = hv_xrealloc(*list, *count + 1, sizeof(char *));
	(*list)[(*count)++] = s;
}

static void warn_quarantine(const struct view *v, const struct node *n, char ***list, size_t *count)
{
	uint64_t left_s =
	    n->quarantine_us > v->now_us ? (n->quarantine_us - v->now_us) / HV_US_PER_S : 0;
	_cleanup_free_ char *left =
	    n->quarantine_us ? hv_xasprintf("for another %" PRIu64 " min", left_s / 60 + 1)
			     : hv_xstrdup("until it is released");

	warn(list, count,
	     hv_xasprintf("HOST %s IS IN QUARANTINE and gets no VMs %s: it was fenced too "
			  "often; find out why, then run 'hvcluster host release %s'",
			  n->name, left, n->name));
}

/* A device that may switch off another host is the worst fault of all. */
static bool warn_wrong(const struct view *v, const struct node *n, const struct fence_device *d,
		       char ***list, size_t *count)
{
	if (d->other)
		warn(
		    list, count,
		    hv_xasprintf("THE FENCE DEVICE %s OF HOST %s IS THAT OF %s: it says so itself, "
				 "and proves nothing about %s. Check its address, then run "
				 "'hvcluster fence test %s'",
				 d->name, n->name, view_node_name(v, d->other), n->name, n->name));
	else if (d->said == SAID_OFF)
		warn(list, count,
		     hv_xasprintf("THE FENCE DEVICE %s OF HOST %s IS NOT ITS OWN: it reported %s "
				  "as off while that host was running, so it proves nothing. Check "
				  "its address and plug, then run 'hvcluster fence test %s'",
				  d->name, n->name, n->name, n->name));
	else if (d->doubt)
		warn(
		    list, count,
		    hv_xasprintf(
			"THE FENCE DEVICE %s OF HOST %s MAY BE THAT OF %s, which vanished while "
			"the device was used: the device waits until it is known what became of %s",
			d->name, n->name, view_node_name(v, d->doubt),
			view_node_name(v, d->doubt)));
	else if (d->said == SAID_NOTHING && n->state == NODE_ONLINE)
		warn(list, count,
		     hv_xasprintf("HOST %s CANNOT BE FENCED with %s: this device has not yet "
				  "reported that %s is on%s%s",
				  n->name, d->name, n->name,
				  d->test_text && *d->test_text ? ": " : "",
				  d->test_text ? d->test_text : ""));
	else
		return false;
	return true;
}

static void warn_device(const struct view *v, const struct node *n, const struct fence_device *d,
			char ***list, size_t *count)
{
	char by[HV_TEXT_MAX / 4] = "";
	bool told = false;

	if (warn_wrong(v, n, d, list, count))
		return;
	for (size_t i = 0; i < d->n_paths; i++) {
		const struct fence_path *p = &d->paths[i];
		size_t len = strlen(by);

		if (p->rc == HV_OK || !way_counts(v, n, p))
			continue;
		snprintf(by + len, sizeof(by) - len, "%s%s", len ? ", " : "",
			 view_node_name(v, p->node));
		told = told || (p->wall_ms == d->test_wall_ms && d->test_rc == p->rc);
	}
	if (*by)
		warn(list, count,
		     hv_xasprintf("HOST %s CANNOT BE FENCED with %s by %s: %s", n->name, d->name,
				  by,
				  told && d->test_text && *d->test_text
				      ? d->test_text
				      : "the latest test failed ('hvcluster fence test' tries "
					"again)"));
}

static void warn_node(const struct view *v, const struct node *n, char ***list, size_t *count)
{
	if (node_drill_failures(n))
		warn(list, count,
		     hv_xasprintf("HOST %s HAS FAILED ITS DRILL, so its VMs may not fail over: "
				  "remove the cause, then 'hvcluster drill %s --by %s'",
				  n->name, n->name,
				  node_drill_failures(n) & WAY_DEVICE ? "device" : "watchdog"));
	if (n->quarantined)
		warn_quarantine(v, n, list, count);
	if (n->log_lost_us)
		warn(list, count,
		     hv_xasprintf(
			 "HOST %s CANNOT WRITE THE CLUSTER'S LOG: its disk is full, fails "
			 "or hangs ('journalctl -u clusterd' there says which). Its VMs "
			 "migrate away, those on local disks only by 'hvcluster host drain'. Make "
			 "room; or repair the disk, then restart clusterd there",
			 n->name));
	if (n->braked)
		warn(list, count,
		     hv_xasprintf("HOST %s IS NOT FENCED YET: %s", n->name,
				  n->reason.text ? n->reason.text : ""));
	if (n->state == NODE_ONLINE && n->unfence_tries)
		warn(list, count,
		     hv_xasprintf("%s gets no VMs, because its fence device has not unfenced "
				  "it (%u attempt%s): see 'hvcluster events'",
				  n->name, n->unfence_tries, plural(n->unfence_tries)));
	for (size_t i = 0; i < n->n_devices; i++)
		warn_device(v, n, n->devices[i], list, count);
	if (n->both_go_on && !n->n_devices) {
		_cleanup_free_ char *text = view_watchdog_text(v, n);

		warn(list, count, hv_xasprintf("host %s: %s", n->name, text ? text : ""));
	}
	if (node_ability(v, n) == NO_PROOF && !cluster_watchdog_proves(v->c, n))
		warn(list, count,
		     hv_xasprintf("the fence devices of %s only wait and do not see it off, which "
				  "its fence level or fence_proof demands: if it is lost, its VMs "
				  "wait for 'hvcluster fence confirm %s'",
				  n->name, n->name));
}

void view_fence_warnings(const struct view *v, size_t most, char ***list, size_t *count)
{
	for (size_t i = 0; i < cluster_node_count(v->c) && *count < most; i++)
		warn_node(v, cluster_node_at(v->c, i), list, count);
}
