/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_failover_note.h"

#include "clusterd/views/view_now.h"
#include "proto/message.h"
#include "resource/state/failover.h"

static char *text_of(const struct failover *f, const Hv__FailoverNote *n)
{
	const char *vms = n->vms == 1 ? "VM" : "VMs";

	if (!f->fenced_us && f->done)
		return hv_xasprintf("not fenced: %s", f->proof ? f->proof : "there was no need");
	if (!f->fenced_us)
		return hv_xasprintf("%u %s for the host to be fenced", n->vms,
				    n->vms == 1 ? "VM waits" : "VMs wait");
	if (!n->vms)
		return hv_xstrdup("it ran no VM");
	if (n->restarted == n->vms)
		return hv_xasprintf("%u %s restarted", n->vms, vms);
	return hv_xasprintf("%u of %u %s restarted%s", n->restarted, n->vms, vms,
			    f->done ? "" : " so far");
}

static Hv__FailoverNote *note_of(const struct view *v, const struct failover *f)
{
	Hv__FailoverNote *n = MESSAGE_NEW(failover_note);
	bool missing = false;

	n->id = f->id;
	n->node = view_str(f->victim_name ? f->victim_name : view_node_name(v, f->victim));
	n->wall_ms = f->wall_ms - view_failover_delay_us(v, f) / HV_US_PER_MS;
	n->vms = (uint32_t)f->n_vms;
	for (size_t i = 0; i < f->n_vms; i++) {
		n->restarted += f->vms[i].running_us != 0;
		missing = missing || (!f->vms[i].running_us && f->vms[i].result != HV_CANCELLED);
	}
	n->severity = view_str(missing && (f->fenced_us || !f->done) ? "error" : "warning");
	n->text = text_of(f, n);
	return n;
}

void view_failover_notes(const struct view *v, Hv__StatusResponse *s)
{
	for (size_t i = cluster_failover_count(v->c); i-- > 0;)
		if (failover_is_shown(cluster_failover_at(v->c, i)))
			MESSAGE_APPEND(s, unacknowledged_failovers,
				       note_of(v, cluster_failover_at(v->c, i)));
	s->unacknowledged_earlier = cluster_failovers_unseen(v->c);
}
