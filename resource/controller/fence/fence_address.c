/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/fence_address.h"

#include "resource/state/level.h"

#include <string.h>

/* Options that say which host an agent switches, each with its older name (fence-agents' fencing.py). */
static const char *const parts[][2] = {
    {"ip", "ipaddr"},	  {"ipport", "ipport"}, {"plug", "port"}, {"systems_uri", "systems-uri"},
    {"target", "target"}, {"uuid", "uuid"},
};

static const char *part_of_command(const Hv__FenceAdd *cmd, size_t part, const char *plug)
{
	for (size_t i = 0; i < cmd->n_options; i++)
		if (strcmp(cmd->options[i]->key, parts[part][0]) == 0 ||
		    strcmp(cmd->options[i]->key, parts[part][1]) == 0)
			return cmd->options[i]->value;
	return plug && strcmp(parts[part][0], "plug") == 0 ? plug : "";
}

static const char *part_of_device(const struct fence_device *d, size_t part)
{
	for (size_t i = 0; i < d->n_options; i++)
		if (strcmp(d->options[i].key, parts[part][0]) == 0 ||
		    strcmp(d->options[i].key, parts[part][1]) == 0)
			return d->options[i].value;
	return "";
}

static char lower(char c)
{
	return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

/* Host names mean the same in capitals. */
static bool same_text(const char *a, const char *b)
{
	while (*a && lower(*a) == lower(*b)) {
		a++;
		b++;
	}
	return lower(*a) == lower(*b);
}

static bool same(const struct fence_device *d, const Hv__FenceAdd *cmd, const char *plug)
{
	if (strcmp(d->agent, cmd->agent) != 0 || !*part_of_device(d, 0))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		if (!same_text(part_of_device(d, i), part_of_command(cmd, i, plug)))
			return false;
	return true;
}

const struct fence_device *fence_address_taken(const struct cluster *c, const struct node *n,
					       const Hv__FenceAdd *cmd, const char *plug,
					       const struct node **ret_owner)
{
	if (!gate_open(c, GATE_FENCE_TRUST))
		return NULL;
	for (size_t i = 0; i < c->n_nodes; i++)
		for (size_t k = 0; k < c->nodes[i]->n_devices; k++) {
			if (c->nodes[i] == n || !same(c->nodes[i]->devices[k], cmd, plug))
				continue;
			*ret_owner = c->nodes[i];
			return c->nodes[i]->devices[k];
		}
	return NULL;
}
