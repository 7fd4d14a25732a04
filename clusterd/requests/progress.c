/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/progress.h"

#include <stdio.h>

const struct progress_item *progress_find(const struct progress *p, hv_op_id op)
{
	for (size_t i = 0; p && op && i < PROGRESS_MAX; i++) {
		if (p->items[i].op == op)
			return &p->items[i];
	}
	return NULL;
}

void progress_set(struct progress *p, const Hv__Gossip *g)
{
	static const Hv__MigrationFigures none = HV__MIGRATION_FIGURES__INIT;
	struct progress_item *item = (struct progress_item *)progress_find(p, g->op);

	if (!item) {
		item = &p->items[p->next];
		p->next = (p->next + 1) % PROGRESS_MAX;
	}
	item->op = g->op;
	item->permille = g->permille > 1000 ? 1000 : g->permille;
	snprintf(item->text, sizeof(item->text), "%s", g->text ? g->text : "");
	item->codes = g->codes;
	item->migration = g->migration ? *g->migration : none;
	item->migration.base = none.base; /* a later release's fields are freed with `g` */
}
