/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica set, pause, resume, resync and remove. */
#include "cli/replica/settings.h"

#include "cli/output/notice.h"
#include "cli/query.h"
#include "cli/replica/replicas.h"
#include "cli/parse/types.h"
#include "cli/vm/labels.h"
#include "proto/message.h"
#include "resource/state/replica.h"
#include "cli/parse/values.h"

/* ---- the options */

static enum hv_rc read_time(struct cli *cli, const char *option, const char *text, uint32_t *ret)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf(OPT("%s") " 30s" COMMA_OR OPT("%s") " 5m", option, option);
	_cleanup_free_ char *why = NULL;
	int64_t s = 0;

	if (type_read_duration(text, 1000, &s, &why) && s >= REPLICA_INTERVAL_MIN_S &&
	    s <= REPLICA_INTERVAL_MAX_S) {
		*ret = (uint32_t)s;
		return HV_OK;
	}
	return cli_fail(cli, HV_BAD_INPUT, hint,
			OPT("%s") " takes a time from %ds to %dh, not " SUBJECT_CUT(80), option,
			REPLICA_INTERVAL_MIN_S, REPLICA_INTERVAL_MAX_S / 3600, text);
}

static size_t count_unless_none(const struct option_list *list)
{
	return list->count == 1 && strcmp(list->items[0], "none") == 0 ? 0 : list->count;
}

/* An option that was given replaces the whole map. */
static enum hv_rc read_map(struct cli *cli, const char *option, const struct option_list *given,
			   Hv__ReplicaMap ***map, size_t *n)
{
	if (!given->count)
		return HV_OK;
	while (*n)
		message_freep(&(*map)[--*n]);
	*map = hv_xrealloc(*map, given->count, sizeof(void *));
	for (size_t i = 0; i < count_unless_none(given); i++) {
		const char *pair = given->items[i], *equals = strchr(pair, '=');
		Hv__ReplicaMap *entry;

		if (!equals || equals == pair || !equals[1])
			return cli_fail(cli, HV_BAD_INPUT,
					"the name at this site, '=', and the name at the other one",
					OPT("%s") " takes FROM=TO, not " SUBJECT_CUT(80), option,
					pair);
		entry = (*map)[(*n)++] = MESSAGE_NEW(replica_map);
		entry->from = hv_xstrndup(pair, (size_t)(equals - pair));
		entry->to = hv_xstrdup(equals + 1);
		for (size_t k = 0; k < i; k++)
			if (strcmp((*map)[k]->from, entry->from) == 0)
				return cli_fail(cli, HV_BAD_INPUT, "one of them",
						"%s names " SUBJECT_CUT(80) " twice", option,
						entry->from);
	}
	return HV_OK;
}

static void read_skipped_disks(const struct option_list *given, Hv__ReplicaSettings *s)
{
	while (given->count && s->n_skipped_disks)
		free(s->skipped_disks[--s->n_skipped_disks]);
	for (size_t i = 0; i < count_unless_none(given); i++)
		MESSAGE_APPEND(s, skipped_disks, hv_xstrdup(given->items[i]));
}

enum hv_rc replica_read_settings(struct cli *cli, Hv__ReplicaSettings *s)
{
	const struct options *o = &cli->options;
	enum hv_rc rc =
	    o->interval ? read_time(cli, "--interval", o->interval, &s->interval_s) : HV_OK;

	if (o->max_loss && strcmp(o->max_loss, "none") == 0)
		s->max_loss_s = 0;
	else if (rc == HV_OK && o->max_loss)
		rc = read_time(cli, "--max-loss", o->max_loss, &s->max_loss_s);
	if (rc != HV_OK)
		return rc;
	if (o->bandwidth)
		s->bytes_per_s = value_bytes(o->bandwidth);
	if (o->after_outage) {
		s->starts_unasked = strcmp(o->after_outage, "start") == 0;
		if (s->starts_unasked)
			cli_notice(cli, NOTICE_RUNS_TWICE,
				   "if the other site takes the VM over during an "
				   "outage of this one, it runs at both until the sites talk");
	}
	read_skipped_disks(&o->disks, s);
	rc = read_map(cli, "--storage", &o->storage_map, &s->storages, &s->n_storages);
	return rc == HV_OK ? read_map(cli, "--bridge", &o->bridge_map, &s->bridges, &s->n_bridges)
			   : rc;
}

/* ---- the commands */

static enum hv_rc send_change(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("replica %s", cli->args[0]);
	const struct request_words words = {subject, done, "hvcluster replica list", NULL, NULL};
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	return rc == HV_OK ? cli_command(cli, command, &words) : rc;
}

/* Without settings the disks are compared. */
static enum hv_rc send_set(struct cli *cli, Hv__ReplicaSettings *settings, const char *done)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__ReplicaSet set = HV__REPLICA_SET__INIT;

	set.vm = (char *)cli->args[0];
	set.settings = settings;
	set.resync = !settings;
	command.body_case = HV__COMMAND__BODY_REPLICA_SET;
	command.replica_set = &set;
	return send_change(cli, &command, done);
}

static enum hv_rc ask_settings(struct cli *cli, Hv__ReplicaSettings **ret)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = replicas_ask(cli, cli->args[0], &r);

	*ret = rc == HV_OK ? steal_ptr(r->replica_list->vms[0]->settings) : NULL;
	if (!*ret)
		*ret = MESSAGE_NEW(replica_settings);
	return rc;
}

enum hv_rc cmd_replica_set(struct cli *cli)
{
	_cleanup_message_ Hv__ReplicaSettings *s = NULL;
	const struct options *o = &cli->options;
	enum hv_rc rc;

	if (!o->interval && !o->bandwidth && !o->after_outage && !o->max_loss && !o->disks.count &&
	    !o->storage_map.count && !o->bridge_map.count)
		return cli_fail(cli, HV_USAGE, "hvcluster help replica set",
				"'replica set' needs an option that says what to change");
	rc = ask_settings(cli, &s);
	if (rc == HV_OK)
		rc = replica_read_settings(cli, s);
	if (rc == HV_OK)
		rc = send_set(cli, s, "changed");
	if (rc == HV_OK && o->storage_map.count && s->n_storages)
		cli_notice(cli, NOTICE_COPY_MOVES,
			   "the replica moves in the background. Disks that it had before a "
			   "failover or a new 'replica add' stay where they are");
	return rc;
}

static enum hv_rc set_paused(struct cli *cli, bool paused, const char *done)
{
	_cleanup_message_ Hv__ReplicaSettings *s = NULL;
	enum hv_rc rc = ask_settings(cli, &s);

	s->paused = paused;
	return rc == HV_OK ? send_set(cli, s, done) : rc;
}

enum hv_rc cmd_replica_pause(struct cli *cli)
{
	return set_paused(cli, true, "paused; the replica stays as it is, and grows older");
}

enum hv_rc cmd_replica_resume(struct cli *cli)
{
	return set_paused(cli, false, "resumed");
}

enum hv_rc cmd_replica_resync(struct cli *cli)
{
	return send_set(cli, NULL, "the disks will be compared with the replica");
}

enum hv_rc replica_send_tag(struct cli *cli, Hv__Command *command, char **tag, const char *done)
{
	_cleanup_free_ char *list = NULL, *subject = NULL;
	enum hv_rc rc = labels_selecting_tags(cli, &list);

	if (rc != HV_OK)
		return rc;
	if (strchr(list, ','))
		return cli_fail(cli, HV_USAGE, "one command for each tag",
				"a replication has one tag");
	*tag = list;
	subject = hv_xasprintf("tag %s", list);
	return cli_command(
	    cli, command, &(struct request_words){subject, done, "hvcluster tag list", NULL, NULL});
}

static enum hv_rc check_damage(struct cli *cli, const char *vm, const char *hint)
{
	_cleanup_response_ Hv__ControlResponse *list = NULL;
	enum hv_rc rc = replicas_ask(cli, NULL, &list);
	const Hv__ReplicaInfo *r = rc == HV_OK ? replica_named(list->replica_list, vm) : NULL;

	if (!r || !r->source_damaged || !replica_is_on_host(r) ||
	    !(r->whole || r->in_doubt || *r->former_host))
		return rc;
	return cli_fail(
	    cli, HV_REFUSED, hint,
	    "the replica of VM " SUBJECT " may be all that is left: its own disks are damaged", vm);
}

/* The brain refuses for a host that is away. A host of an older release cannot be asked. */
static enum hv_rc check_own_disks(struct cli *cli, const char *vm)
{
	const struct host_query query = {.kind = HV_QUERY_LOCAL_DISKS, .vm = vm, .quiet = true};
	_cleanup_free_ char *hint =
	    hv_xasprintf("stop the VM, then " QUOTED_CMD("hvcluster replica failover %s") "; " OPT(
			     "--force") " deletes the replica",
			 vm);
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = cli_query_one(cli, &query, &replies);
	const Hv__LocalDisks *disks = rc == HV_OK ? replies.at[0].body : NULL;

	if (disks ? !*disks->missing : !replies.count || (rc != HV_IO && rc != HV_TIMEOUT))
		return disks ? check_damage(cli, vm, hint) : HV_OK;
	return cli_fail(cli, HV_REFUSED, hint,
			"the replica of VM " SUBJECT " may be all that is left: %s%s %s", vm,
			replies.at[0].node, disks ? " lacks" : ":",
			disks ? disks->missing : replies.at[0].text);
}

enum hv_rc cmd_replica_remove(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__ReplicaRemove remove = HV__REPLICA_REMOVE__INIT;

	if (!cli->n_args == !cli->options.tags.count)
		return cli_fail(cli, HV_USAGE, "hvcluster help replica remove",
				"'replica remove' needs VM, or else " OPT("--tag"));
	command.body_case = HV__COMMAND__BODY_REPLICA_REMOVE;
	command.replica_remove = &remove;
	if (!cli->n_args)
		return replica_send_tag(cli, &command, &remove.tag,
					"selects no more VMs; those that are replicated stay so");
	remove.vm = (char *)cli->args[0];
	remove.purge = cli->options.purge;
	if (!cli->options.force && hv_name_valid(remove.vm) &&
	    check_own_disks(cli, remove.vm) != HV_OK)
		return HV_REFUSED;
	return send_change(
	    cli, &command,
	    "removed; no disk is deleted at either site, but a replica on a host is");
}
