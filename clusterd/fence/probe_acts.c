/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/probe_acts.h"

#include "base/clock.h"
#include "base/condition.h"
#include "clusterd/clusterd_priv.h"
#include "fence/keeper/large_probes.h"
#include "resource/controller/fence/apart.h"

static bool reaches(void *user, const struct vm *vm)
{
	struct clusterd *d = user;

	return intake_reaches(d->intake, driver_cluster(d->driver), vm, mono_us());
}

struct listener_sight clusterd_probe_sight(struct clusterd *d)
{
	return (struct listener_sight){reaches, d};
}

/* By the listener alone, so that there is one alert. */
static void name_ailing_guests(struct clusterd *d)
{
	const struct cluster *c = driver_cluster(d->driver);

	condition_clear(CONDITION_DEAD_APART, NULL);
	condition_clear(CONDITION_HUNG_APART, NULL);
	for (size_t i = 0; driver_current(d->driver) && i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (!node_is_spared(n) || !node_set_has(&d->lease.heard, n->id) ||
		    apart_listener(c, n) != d->list.self)
			continue;
		for (size_t k = 0; k < n->owned.count; k++) {
			const struct vm *vm = n->owned.items[k];

			if (!n->off_order && listener_misses(c, &d->lease.report.lease, vm))
				condition_raise(CONDITION_DEAD_APART, vm->name, "on %s", n->name);
			if (listener_finds_hanging(c, &d->lease.report.lease, vm))
				condition_raise(CONDITION_HUNG_APART, vm->name, "on %s", n->name);
		}
	}
}

static const char *name_of(const struct clusterd *d, hv_node_id id)
{
	for (size_t i = 0; i < d->list.n_nodes; i++)
		if (d->list.nodes[i].id == id)
			return d->list.nodes[i].name;
	return "";
}

/* Also while nothing is decided, which this very fault brings about. */
static void name_small_ports(struct clusterd *d)
{
	struct large_verdicts v;

	large_probes_read(BOARD_FOLDER, &v);
	condition_clear(CONDITION_SMALL_MTU, NULL);
	for (size_t i = 0; i < v.count; i++) {
		const struct large_way *way = &v.ways[i];
		hv_node_id blamed = large_probes_blame(&v, way, d->list.self);

		if (!way->lost || !node_set_has(&d->lease.heard, way->from))
			continue;
		condition_raise(CONDITION_SMALL_MTU, name_of(d, blamed ? blamed : way->from),
				"its port%s%s on link %u drops packets of %u bytes",
				blamed ? "" : " or that of ",
				blamed ? "" : name_of(d, d->list.self), way->link, way->mtu);
	}
}

void clusterd_probe_conditions(struct clusterd *d)
{
	name_ailing_guests(d);
	name_small_ports(d);
}
