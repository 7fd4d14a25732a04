/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Canonical text of the state, for traces and for comparing: no secrets, no sentences. */
#include "resource/brain.h"

#include "resource/state/cluster_priv.h"
#include "resource/state/state_fields.h"

static void dump(struct record_text *t, const char *what, const struct record *type,
		 const void *item)
{
	record_print(t, "%s", what);
	record_dump(t, type, item);
	record_print(t, "\n");
}

char *brain_dump(const struct cluster *c)
{
	struct record_text t = {0};

	dump(&t, "cluster", &record_cluster, c);
	for (size_t i = 0; i < c->n_settings; i++)
		record_print(&t, "setting %s=%s\n", c->settings[i].key, c->settings[i].value);
	for (size_t i = 0; i < c->n_nodes; i++)
		dump(&t, "node", &record_node, c->nodes[i]);
	for (size_t i = 0; i < c->vms.count; i++)
		dump(&t, "vm", &record_vm, c->vms.items[i]);
	for (size_t i = 0; i < c->n_rules; i++)
		dump(&t, "rule", &record_rule, c->rules[i]);
	for (size_t i = 0; i < c->storages.count; i++)
		dump(&t, "storage", &record_storage, c->storages.items[i]);
	for (size_t i = 0; i < c->ops.count; i++)
		dump(&t, "op", &record_operation, c->ops.items[i]);
	return t.s;
}
