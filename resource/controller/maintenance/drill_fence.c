/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of drill.h that fencing calls. */
#include "resource/controller/maintenance/drill.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/fence/member_fence.h"

#include <stdarg.h>

void drill_fault(struct cluster *c, enum hv_rc rc, const char *fmt, ...)
{
	struct drill *d = &c->roll.drill;
	_cleanup_free_ char *text = NULL;
	va_list ap;

	if (d->rc)
		return;
	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	d->rc = rc;
	d->fault = hv_xstrndup(text, HV_TEXT_MAX);
}

bool drill_has_struck(const struct cluster *c, const struct node *n)
{
	const struct roll *r = &c->roll;

	return drill_is_at(r, n->id, ROLL_STRIKING) ||
	       (r->still && drill_is_at(r, n->id, ROLL_CONFIRMING)) ||
	       (r->turn.boot &&
		(drill_is_at(r, n->id, ROLL_RECOVERING) || drill_is_at(r, n->id, ROLL_RETURNING)));
}

bool drill_spares_devices(const struct cluster *c, const struct node *n)
{
	return drill_has_struck(c, n) && c->roll.drill.by_watchdog && !c->roll.drill.rc &&
	       !n->fence_wanted;
}

/* A host that has left is fenced like any other. One that has not reports again what it runs. */
void drill_call_off(struct cluster *c, struct node *n)
{
	if (c->roll.drill.by_watchdog || !n->fence_wanted || n->away_index)
		return;
	member_fence_call_off(c, n, "the drill was called off");
}

/* The device may have switched something else. */
static void doubt_wiring(struct cluster *c, struct node *n)
{
	if (!c->roll.drill.by_watchdog && n->n_devices)
		fence_trust_took_host(c, n, n->devices[0]->level, false);
}

void drill_device_failed(struct cluster *c, struct node *n, const char *device, const char *text)
{
	drill_fault(c, HV_FAILED, "fence device '%s' did not switch %s off: %s", device, n->name,
		    text);
	doubt_wiring(c, n);
	drill_call_off(c, n);
}

void drill_disprove(struct cluster *c, struct node *n)
{
	n->drill_disproved |= c->roll.drill.by_watchdog ? WAY_WATCHDOG : WAY_DEVICE;
	n->drill_failures |= n->drill_disproved;
	doubt_wiring(c, n);
	node_touch(c, n);
}

bool drill_distrusts(const struct cluster *c, const struct node *n, enum drill_way way)
{
	return (n->drill_disproved & way) && !drill_has_struck(c, n);
}
