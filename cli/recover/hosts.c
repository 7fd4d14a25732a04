/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pairs the lost cluster's hosts with the new ones, and renames them in the backup. */
#include "cli/recover/plan.h"

#define MAP_HINT SAME_WITH("--host FORMER=NEW")
#define MAP_WAY "the same command with --host FORMER=NEW" /* for the list of losses */

/* NULL: no host takes its place. */
static const char *new_name(const struct recovery *r, const char *former)
{
	const char *name = json_string_value(json_object_get(r->hosts, former));

	return name && *name ? name : NULL;
}

static enum hv_rc read_pair(struct recovery *r, const char *word)
{
	_cleanup_free_ char *former = hv_xstrndup(word, strcspn(word, "="));
	const char *is = strchr(word, '=');

	if (!is || !json_object_get(r->hosts, former))
		return cli_fail(r->cli, HV_BAD_INPUT,
				"the plan without " OPT("--host") ", which names the former hosts",
				OPT("--host") ": " SUBJECT_CUT(
				    80) " is not FORMER=NEW with a host of the lost cluster",
				word);
	if (new_name(r, former))
		return cli_fail(r->cli, HV_USAGE, "one of them", OPT("--host") " names %s twice",
				former);
	if (!cluster_node_by_name(r->now.c, is + 1))
		return cli_fail(r->cli, HV_NOT_FOUND, "hvcluster host list",
				OPT("--host") ": " SUBJECT_CUT(80) " has not joined this cluster",
				is + 1);
	json_object_set_new(r->hosts, former, json_string(is + 1));
	return HV_OK;
}

static bool is_taken(const struct recovery *r, const char *name)
{
	for (size_t i = 0; i < r->backup->n_nodes; i++) {
		const char *taken = new_name(r, r->backup->nodes[i]->name);

		if (taken && strcmp(taken, name) == 0)
			return true;
	}
	return false;
}

enum likeness { SAME_NAME, SAME_MACHINE, ANY_HOST };

static bool is_like(const Hv__BackupNode *former, const struct node *n, enum likeness by)
{
	if (by == SAME_MACHINE)
		return *former->host_uuid && n->setup.host_uuid &&
		       strcmp(former->host_uuid, n->setup.host_uuid) == 0;
	return by == ANY_HOST || strcmp(former->name, n->name) == 0;
}

/* In the order of joining. Returns the number of new pairs. */
static size_t pair_by(struct recovery *r, enum likeness by)
{
	size_t count = 0;

	for (size_t i = 0; i < r->backup->n_nodes; i++) {
		const Hv__BackupNode *former = r->backup->nodes[i];

		for (size_t k = 0; !new_name(r, former->name) && k < cluster_node_count(r->now.c);
		     k++) {
			const struct node *n = cluster_node_at(r->now.c, k);

			if (!n->configured || is_taken(r, n->name) || !is_like(former, n, by))
				continue;
			json_object_set_new(r->hosts, former->name, json_string(n->name));
			count++;
		}
	}
	return count;
}

/* ---- renaming */

/* A host without a successor keeps its name, unless that is another's now. */
static void rename_host(const struct recovery *r, char **field)
{
	_cleanup_free_ char *lost = hv_xasprintf("lost-%.50s", *field);

	if (new_name(r, *field))
		message_set(field, new_name(r, *field));
	else if (json_object_get(r->hosts, *field) && cluster_node_by_name(r->now.c, *field))
		message_set(field, lost);
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void rename_list(const struct recovery *r, char **names, size_t *count)
{
	size_t kept = 0;

	for (size_t i = 0; i < *count; i++) {
		rename_host(r, &names[i]);
		if (texts_have(names, kept, names[i]))
			free(names[i]);
		else
			names[kept++] = names[i];
	}
	*count = kept;
	if (kept)
		qsort((void *)names, kept, sizeof(*names), by_text);
}

static int by_node(const void *a, const void *b)
{
	return strcmp((*(Hv__HostUplink *const *)a)->node, (*(Hv__HostUplink *const *)b)->node);
}

static void rename_in_network(const struct recovery *r, Hv__NetworkAdd *add)
{
	size_t kept = 0;

	rename_list(r, add->hosts, &add->n_hosts);
	for (size_t i = 0; i < add->n_host_uplinks; i++)
		rename_host(r, &add->host_uplinks[i]->node);
	if (add->n_host_uplinks)
		qsort((void *)add->host_uplinks, add->n_host_uplinks, sizeof(void *), by_node);
	for (size_t i = 0; i < add->n_host_uplinks; i++)
		if (kept && by_node(&add->host_uplinks[kept - 1], &add->host_uplinks[i]) == 0)
			message_freep(&add->host_uplinks[i]);
		else
			add->host_uplinks[kept++] = add->host_uplinks[i];
	add->n_host_uplinks = kept;
}

static int by_place(const void *a, const void *b)
{
	return strcmp((*(Hv__DevicePlace *const *)a)->node, (*(Hv__DevicePlace *const *)b)->node);
}

static void rename_in_device(const struct recovery *r, Hv__DeviceAdd *add)
{
	size_t kept = 0;

	for (size_t i = 0; i < add->n_places; i++)
		rename_host(r, &add->places[i]->node);
	qsort((void *)add->places, add->n_places, sizeof(void *), by_place);
	for (size_t i = 0; i < add->n_places; i++)
		if (kept && by_place(&add->places[kept - 1], &add->places[i]) == 0)
			message_freep(&add->places[i]);
		else
			add->places[kept++] = add->places[i];
	add->n_places = kept;
}

static bool has_node(const Hv__RuleAdd *rule, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(rule->nodes[i]->node, name) == 0)
			return true;
	return false;
}

/* False: it bans only hosts that are gone. Another rule without a host stays whole, and is skipped later. */
static bool rename_in_rule(struct recovery *r, Hv__RuleAdd *rule)
{
	_cleanup_free_ char *object = hv_xasprintf("rule %s", rule->name);
	bool shrinks = rule->kind == HV__RULE_KIND__RULE_BAN;
	size_t kept = 0;

	for (size_t i = 0; i < rule->n_nodes; i++)
		shrinks |= new_name(r, rule->nodes[i]->node) != NULL;
	for (size_t i = 0; i < rule->n_nodes; i++) {
		Hv__RuleNode *n = rule->nodes[i];
		bool goes = shrinks && !new_name(r, n->node);

		if (goes)
			recovery_loses(r, object, MAP_WAY, "loses host %s", n->node);
		rename_host(r, &n->node);
		if (goes || has_node(rule, kept, n->node))
			message_freep(&n);
		else
			rule->nodes[kept++] = n;
	}
	rule->n_nodes = kept;
	return kept || !shrinks;
}

/* False: a host of another name takes its place, and nobody knows where that one stands. */
static bool keeps_zone(struct recovery *r, const Hv__ZoneSet *set)
{
	_cleanup_free_ char *object = hv_xasprintf("zone of %s", set->node);
	const char *name = new_name(r, set->node);

	if (set->witness || (name && strcmp(name, set->node) == 0))
		return true;
	recovery_loses(r, object, "hvcluster host set HOST zone=ZONE",
		       "was %s, and another host may stand elsewhere", set->zone);
	return false;
}

static void rename_in_command(struct recovery *r, size_t at)
{
	Hv__Command *cmd = r->backup->commands[at];

	if (IS_COMMAND(cmd, FENCE_LEVEL))
		rename_host(r, &cmd->fence_level->node);
	else if (IS_COMMAND(cmd, FENCE_ADD))
		rename_host(r, cmd->fence_add->n_map ? &cmd->fence_add->map[0]->key
						     : &cmd->fence_add->node);
	else if (IS_COMMAND(cmd, STORAGE_ADD))
		rename_list(r, cmd->storage_add->hosts, &cmd->storage_add->n_hosts);
	else if (IS_COMMAND(cmd, NETWORK_ADD))
		rename_in_network(r, cmd->network_add);
	else if (IS_COMMAND(cmd, DEVICE_ADD))
		rename_in_device(r, cmd->device_add);
	else if (IS_COMMAND(cmd, REPLICA_ADD) && cmd->replica_add->to_host)
		rename_host(r, &cmd->replica_add->site);
	else if ((IS_COMMAND(cmd, RULE_ADD) && !rename_in_rule(r, cmd->rule_add)) ||
		 (IS_COMMAND(cmd, ZONE_SET) && !keeps_zone(r, cmd->zone_set)))
		recovery_drop_command(r, at);
}

static size_t count_successors(const struct recovery *r, const char *name)
{
	size_t count = 0;

	for (size_t i = 0; name && i < r->backup->n_nodes; i++) {
		const char *other = new_name(r, r->backup->nodes[i]->name);

		count += other && strcmp(other, name) == 0;
	}
	return count;
}

/* The device of another machine would report a host as off that still runs its VMs. */
static enum hv_rc check_fencing(struct recovery *r, bool guessed)
{
	for (size_t i = 0; i < r->backup->n_nodes; i++) {
		Hv__BackupNode *n = r->backup->nodes[i];

		if (count_successors(r, new_name(r, n->name)) < 2)
			continue;
		message_set(&n->host_uuid, "");
		guessed = true;
	}
	if (guessed && r->cli->options.same_fencing)
		return cli_fail(r->cli, HV_USAGE, MAP_HINT,
				OPT("--same-fencing") " needs to be told which one host takes the "
						      "place of each former one");
	return HV_OK;
}

enum hv_rc recovery_rename_hosts(struct recovery *r)
{
	const struct option_list *told = &r->cli->options.host_map;
	Hv__Backup *b = r->backup;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; i < b->n_nodes; i++)
		json_object_set_new(r->hosts, b->nodes[i]->name, json_string(""));
	for (size_t i = 0; rc == HV_OK && i < told->count; i++)
		rc = read_pair(r, told->items[i]);
	if (rc != HV_OK)
		return rc;
	pair_by(r, SAME_NAME);
	pair_by(r, SAME_MACHINE);
	rc = check_fencing(r, pair_by(r, ANY_HOST));
	for (size_t i = 0; i < b->n_nodes; i++) {
		_cleanup_free_ char *object = hv_xasprintf("host %s", b->nodes[i]->name);

		if (!new_name(r, b->nodes[i]->name))
			recovery_loses(r, object, "'hvcluster join' on a further host, or " MAP_WAY,
				       "no host takes its place");
		rename_host(r, &b->nodes[i]->name);
	}
	for (size_t i = 0; i < b->n_disk_hosts; i++)
		rename_host(r, &b->disk_hosts[i]->value);
	for (size_t i = b->n_commands; i-- > 0;)
		rename_in_command(r, i);
	return rc;
}
