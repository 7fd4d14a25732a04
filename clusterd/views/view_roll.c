/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The latest roll, host by host. */
#include "clusterd/views/view_items.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/maintenance/roll_ceph.h"
#include "resource/controller/vm/switched_off.h"

#include <string.h>

static Hv__RollHost *host_info(const struct view *v, const struct roll *r,
			       const struct roll_host *h)
{
	Hv__RollHost *info = MESSAGE_NEW(roll_host);
	bool current = h == roll_current(r) && h->outcome == ROLL_HOST_PENDING;
	const struct progress_item *live = NULL;
	const char *state = roll_outcome_name(h->outcome);

	if (current && r->state == ROLL_RUNNING)
		state = roll_phase_name(r->phase);
	else if (current && r->state != ROLL_DONE)
		state = roll_state_name(r->state);
	else if (r->dry_run && h->outcome == ROLL_HOST_PENDING && h->finding)
		state = "ready";
	if (current && r->step_op && r->phase == ROLL_UPDATING && v->progress)
		live = progress_find(v->progress, r->step_op);
	info->name = view_str(h->name);
	info->state = view_str(state);
	info->rebooted = h->rebooted;
	info->needs_reboot =
	    h->reboot_left || (h == &r->hosts[r->at] && r->turn.boot && !r->drill.order);
	info->finding = view_str(h->finding);
	if (v->role == ADMIN) /* the program is root's, and may print secrets */
		info->output = view_str(live ? live->text : h->output);
	return info;
}

static char *text_with_warnings(const struct cluster *c)
{
	const struct roll *r = cluster_roll(c);
	const struct operation *op = cluster_op(c, r->op);
	_cleanup_free_ char *text = roll_text(c);
	_cleanup_free_ char *guests =
	    op && r->state != ROLL_RUNNING ? switched_off_warning(op) : NULL;
	_cleanup_free_ char *ceph =
	    r->state == ROLL_RUNNING || r->dry_run ? roll_ceph_warning(c) : NULL;

	return hv_xasprintf("%s%s%s%s%s", text, guests ? "; " : "", guests ? guests : "",
			    ceph ? "; " HV_WARNING : "", ceph ? ceph : "");
}

/* ---- the releases that the hosts run after a roll */

static bool is_older(const struct node *n, const struct node *than)
{
	return n->feature != than->feature ? n->feature < than->feature
					   : strverscmp(n->version, than->version) < 0;
}

static bool has_release(const struct node *n)
{
	return n->configured && n->version;
}

/* NULL: no host has told its release. */
static const struct node *newest_host(const struct cluster *c)
{
	const struct node *newest = NULL;

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (has_release(n) && (!newest || is_older(newest, n)))
			newest = n;
	}
	return newest;
}

static bool was_updated(const struct roll *r, const struct node *n)
{
	for (size_t i = 0; i < r->n_hosts; i++)
		if (r->hosts[i].node == n->id)
			return r->hosts[i].outcome == ROLL_HOST_DONE &&
			       r->reboot != HV__ROLL_REBOOT__REBOOT_ONLY;
	return false;
}

/* Plain text, as from roll_hint(). `behind`: names, each after a space; NULL: no host is. */
static char *upgrade_step(const char *behind, bool in_vain)
{
	if (!behind)
		return hv_xstrdup(
		    "'hvcluster upgrade finish' turns the new features on, and then no "
		    "host can go back. Otherwise that happens a day after the last "
		    "host's upgrade");
	if (!in_vain)
		return hv_xasprintf("'hvcluster roll%s'", behind);
	return hv_xasprintf("see with 'apt-cache policy hvcluster' there whether the source is "
			    "missing or stale, and with 'apt-mark showhold' whether the package is "
			    "held; then 'hvcluster roll%s'",
			    behind);
}

/*
 * apt ends well on a host that it has no new hvcluster for, so only the releases tell.
 * `info` has no hint yet.
 */
static void add_releases(const struct cluster *c, Hv__RollResponse *info)
{
	const struct node *newest = newest_host(c);
	_cleanup_buffer_ struct buffer behind = {0}, names = {0};
	_cleanup_free_ char *text = NULL;
	bool in_vain = false;

	for (size_t i = 0; newest && i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (!has_release(n) || !is_older(n, newest))
			continue;
		buffer_printf(&behind, "%s%s (%s)", behind.data ? ", " : "", n->name, n->version);
		buffer_printf(&names, " %s", n->name);
		in_vain |= was_updated(cluster_roll(c), n);
	}
	if (!behind.data && !(newest && cluster_trial_us(c)))
		return;
	text = info->text;
	if (behind.data)
		info->text = hv_xasprintf("%s; %shvcluster %s does not run yet on %s", text,
					  in_vain ? HV_WARNING : "", newest->version, behind.data);
	else
		info->text =
		    hv_xasprintf("%s; every host runs hvcluster %s", text, newest->version);
	info->hint = upgrade_step(names.data, in_vain);
}

static Hv__DrillPhase *add_phase(Hv__RollResponse *info, const char *phase, char *text,
				 uint64_t forecast_us, uint64_t measured_us)
{
	Hv__DrillPhase *p = MESSAGE_NEW(drill_phase);

	p->phase = view_str(phase);
	p->text = text;
	p->forecast_ms = (forecast_us + HV_US_PER_MS - 1) / HV_US_PER_MS;
	p->measured_ms = (measured_us + HV_US_PER_MS - 1) / HV_US_PER_MS;
	MESSAGE_APPEND(info, drill_phases, p);
	return p;
}

static void add_drill(Hv__RollResponse *info, const struct drill *d, const char *host)
{
	Hv__DrillPhase *p;

	info->drill = view_str(d->by_watchdog ? "watchdog" : "device");
	p = add_phase(info, "lost", hv_xasprintf("%s has left the cluster", host),
		      d->lost_forecast_us, d->lost_us);
	if (!d->lost_us && d->back_us)
		p->note = view_str("it was back before the others noticed");
	p = add_phase(info, "proven", hv_xasprintf("%s is proven off", host), d->proven_forecast_us,
		      d->proven_us);
	if (d->proven_us && d->proven_us == d->back_us)
		p->note = view_str("by its return; a dead host takes the time of the forecast");
	for (size_t i = 0; i < d->n_vms; i++) {
		const struct drill_vm *vm = &d->vms[i];

		p = add_phase(info, "running", hv_xasprintf("the VM on %s runs again", vm->storage),
			      vm->forecast_us, vm->running_us);
		p->storage = view_str(vm->storage);
		p->note = view_str(vm->note);
	}
	add_phase(info, "back", hv_xasprintf("%s has booted and is back", host), 0, d->back_us);
}

enum hv_rc view_roll(const struct view *v, const Hv__RollRequest *req _unused_,
		     Hv__ControlResponse *response)
{
	const struct roll *r = cluster_roll(v->c);
	const struct roll_host *current = r->state == ROLL_DONE ? NULL : roll_current(r);
	Hv__RollResponse *info = MESSAGE_NEW(roll_response);
	_cleanup_free_ char *hint = roll_hint(v->c);

	response->body_case = HV__CONTROL_RESPONSE__BODY_ROLL;
	response->roll = info;
	info->state = view_str(roll_state_name(r->state));
	info->phase = view_str(current ? roll_phase_name(r->phase) : NULL);
	info->current = view_str(current ? current->name : NULL);
	info->text = text_with_warnings(v->c);
	info->hint = view_str(hint);
	info->op = r->op;
	info->rc = r->rc;
	info->done = r->at;
	info->dry_run = r->dry_run;
	if (r->state == ROLL_DONE && !r->dry_run && !r->drill.order && !hint)
		add_releases(v->c, info);
	if (r->drill.order && r->n_hosts)
		add_drill(info, &r->drill, r->hosts[0].name);
	for (size_t i = 0; i < r->n_hosts; i++)
		MESSAGE_APPEND(info, hosts, host_info(v, r, &r->hosts[i]));
	return HV_OK;
}

char *view_roll_warning(const struct view *v)
{
	const struct roll *r = cluster_roll(v->c);
	_cleanup_free_ char *text = NULL, *hint = NULL;

	if (r->state != ROLL_STOPPED || !roll_has_acted(r))
		return NULL;
	text = roll_text(v->c);
	hint = roll_hint(v->c);
	return hv_xasprintf("a rolling update has stopped: %s; %s", text, hint);
}
