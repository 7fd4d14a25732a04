/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/identity.h"

#include "base/file.h"
#include "base/text.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define NO_NAME "-" /* corosync.conf need not name the cluster */
_Static_assert(HV_NAME_MAX == 63, "the length that fscanf() is told");

/* Fills in names and ids only. False: the file is missing or cannot be read. */
static bool read_identity(const char *state_dir, struct nodelist *ret)
{
	_cleanup_free_ char *path = path_join(state_dir, "identity");
	FILE *f = fopen(path, "re");
	char name[HV_NAME_MAX + 1];
	bool good;

	*ret = (struct nodelist){0};
	if (!f)
		return false;
	good =
	    fscanf(f, "cluster %63[^\n] node %u %63s nodes", ret->cluster, &ret->self, name) == 3;
	while (good && ret->n_nodes < HV_MAX_NODES &&
	       fscanf(f, "%u", &ret->nodes[ret->n_nodes].id) == 1) {
		if (ret->nodes[ret->n_nodes].id == ret->self)
			memcpy(ret->nodes[ret->n_nodes].name, name, sizeof(name));
		ret->n_nodes++;
	}
	fclose(f);
	if (strcmp(ret->cluster, NO_NAME) == 0)
		ret->cluster[0] = '\0';
	return good;
}

static const char *own_name(const struct nodelist *list)
{
	for (size_t i = 0; i < list->n_nodes; i++)
		if (list->nodes[i].id == list->self)
			return list->nodes[i].name;
	return "";
}

static bool same_ids(const struct nodelist *a, const struct nodelist *b)
{
	bool same = a->n_nodes == b->n_nodes;

	for (size_t i = 0; same && i < a->n_nodes; i++)
		same = a->nodes[i].id == b->nodes[i].id;
	return same;
}

static bool is_another(const struct nodelist *was, const struct nodelist *now)
{
	if (now->n_nodes < 2)
		return false;
	return was->self != now->self ||
	       (strcmp(was->cluster, now->cluster) != 0 &&
		strcmp(own_name(was), own_name(now)) != 0 && !same_ids(was, now));
}

char *identity_changed(const char *state_dir, const struct nodelist *now)
{
	struct nodelist was;

	if (!read_identity(state_dir, &was) || !is_another(&was, now))
		return NULL;
	return hv_xasprintf("node %u '%s' of cluster '%s'", was.self, own_name(&was), was.cluster);
}

bool identity_keep(const char *state_dir, const struct nodelist *now)
{
	_cleanup_free_ char *path = path_join(state_dir, "identity");
	_cleanup_buffer_ struct buffer text = {0};

	buffer_printf(&text, "cluster %s\nnode %u %s\nnodes",
		      now->cluster[0] ? now->cluster : NO_NAME, now->self, own_name(now));
	for (size_t i = 0; i < now->n_nodes; i++)
		buffer_printf(&text, " %u", now->nodes[i].id);
	buffer_printf(&text, "\n");
	return file_replace(path, text.data, text.len, NULL);
}
