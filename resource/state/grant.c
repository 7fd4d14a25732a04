/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/grant.h"

#include "resource/state/cluster_priv.h"
#include "resource/state/state_fields.h"

int grant_compare(const struct grant *a, const struct grant *b)
{
	int order = strcmp(a->who, b->who);

	if (!order)
		order = strcmp(a->project, b->project);
	return order ? order : strcmp(a->uuid, b->uuid);
}

size_t grant_place(const struct cluster *c, const struct grant *like)
{
	size_t low = 0, high = c->projects.n_grants;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (grant_compare(&c->projects.grants[middle], like) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void grants_forget(struct cluster *c, const char *who, const char *project)
{
	for (size_t i = c->projects.n_grants; i-- > 0;) {
		struct grant *g = &c->projects.grants[i];

		if (who ? strcmp(g->who, who) == 0 : strcmp(g->project, project) == 0)
			record_list_remove(projects_touch(c)->grants, &c->projects.n_grants,
					   &record_grant, g);
	}
}
