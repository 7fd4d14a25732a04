/* SPDX-License-Identifier: GPL-2.0-or-later */
/* G3 of the law (law.h): what `status` and `vm list` say on each host, against the truth. */
#include "tests/sim/law_priv.h"

#include <string.h>

#define LOOKS 3 /* a host may have gone or come just before the first one */
#define LOOK_US (7 * SEC)

static bool is(const char *value, const char *word)
{
	return strcmp(value, word) == 0;
}

static bool works_with(struct law *l, const struct host *viewer, const struct host *h)
{
	return law_daemons_run(h) && law_daemons_run(viewer) && law_linked(l, viewer, h);
}

static size_t count_working(struct law *l, const struct host *viewer)
{
	size_t count = 0;

	LAW_EACH_HOST (l, h)
		count += works_with(l, viewer, h);
	return count;
}

/* Each of these returns what is wrong, or NULL. The caller frees. */

static char *wrong_host(struct law *l, struct host *viewer, const Hv__StatusResponse *s,
			const Hv__NodeInfo *n)
{
	const struct host *h = sim_host(&l->s, n->id);
	bool online = is(n->state, "online");
	/* A host without corosync hears only the other's lease-keeper. */
	bool can_tell = law_daemons_run(viewer) || !h->power || !law_linked(l, viewer, h);

	if (online && !works_with(l, viewer, h) && (can_tell || h == viewer))
		return hv_xasprintf("%s is online", h->name);
	if (!online && s->deciding && works_with(l, viewer, h))
		return hv_xasprintf("%s is %s, and it works", h->name, n->state);
	if (n->apart && !h->power)
		return hv_xasprintf("%s is apart, and it is off", h->name);
	return NULL;
}

/* Only libvirt and lease-keeper see a QEMU end. */
static bool is_watched(struct law *l, const struct host *viewer, const struct host *h)
{
	if (!h->power)
		return true;
	if (h == viewer || (works_with(l, viewer, h) && mind_current(viewer->proc.mind)))
		return vms_layer_well(&l->s, h->id);
	return law_keeper_runs(l, h) && law_keeper_runs(l, viewer) &&
	       law_keeper(l, viewer)->orders.on;
}

static char *wrong_guest(struct law *l, struct host *viewer, const Hv__StatusResponse *s,
			 const Hv__VmInfo *info)
{
	const struct host *named = law_host_named(l, info->node);
	const struct host *h = law_runs_on(l, vms_find(&l->s, info->uuid));
	bool running = is(info->state, "running"), has_refuge = false;

	if (running && named && h != named && is_watched(l, viewer, named))
		return hv_xasprintf("%s is running on %s", info->name, info->node);
	if (!running && h && s->deciding && works_with(l, viewer, h) && law_is_well(l, h))
		return hv_xasprintf("%s is %s, and it runs", info->name, info->state);
	LAW_EACH_HOST (l, other)
		has_refuge |=
		    other != h && works_with(l, viewer, other) && vms_layer_well(&l->s, other->id);
	if (is(info->protection, "protected") && (!has_refuge || l->disarmed))
		return hv_xasprintf("%s is protected", info->name);
	return NULL;
}

static char *wrong_summary(struct law *l, struct host *viewer, const Hv__StatusResponse *s)
{
	size_t working = count_working(l, viewer);
	bool all_well = true;

	LAW_EACH_HOST (l, h)
		all_well &= law_is_well(l, h);
	for (int vm = 0; vm < l->n_vms; vm++)
		all_well &= law_works_on(l, vm) != NULL;
	if ((s->quorate || s->deciding) && (!working || (l->s.n > 2 && 2 * working <= l->s.n)))
		return hv_xasprintf("it is quorate, with %zu hosts that work", working);
	if (!s->deciding && 2 * working > l->s.n)
		return hv_xasprintf("nothing is decided, with %zu hosts that work", working);
	if (!all_well && (is(s->health->code, "ok") || !s->health->step))
		return hv_xstrdup("nothing is to be done");
	return NULL;
}

static char *wrong_on(struct law *l, struct host *viewer)
{
	_cleanup_message_ Hv__ControlResponse *vms = NULL, *r = law_ask_status(l, viewer, &vms);
	_cleanup_free_ char *wrong = wrong_summary(l, viewer, r->status);

	for (size_t i = 0; !wrong && i < r->status->n_nodes; i++)
		wrong = wrong_host(l, viewer, r->status, r->status->nodes[i]);
	for (size_t i = 0; !wrong && i < vms->vm_list->n_vms; i++)
		wrong = wrong_guest(l, viewer, r->status, vms->vm_list->vms[i]);
	coverage_add(&l->s.result->coverage, "checked: status", 1);
	return wrong ? hv_xasprintf("%s says that %s", viewer->name, wrong) : NULL;
}

void law_check_status(struct law *l)
{
	LAW_EACH_HOST (l, h) {
		for (unsigned look = 1; process_runs(h) && !h->stays_former && !l->s.failed;
		     look++) {
			_cleanup_free_ char *wrong = wrong_on(l, h);

			if (!wrong)
				break;
			if (look == LOOKS)
				sim_fail(&l->s, "G3: %s", wrong);
			law_wait(l, LOOK_US);
		}
	}
}
