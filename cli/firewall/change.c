/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall add, set and remove, and the guards of `nic set`. */
#include "base/text.h"
#include "cli/dry_run.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/state/name_list.h"

/* Names may also stand between commas. clusterd refuses what is malformed or empty. */
static void read_names(const struct option_list *typed, bool are_tags, char ***items, size_t *count)
{
	struct name_list names = {0};

	for (size_t i = 0; i < typed->count; i++) {
		_cleanup_free_ char *words = hv_xstrdup(typed->items[i]);

		for (char *rest = words, *word; (word = strsep(&rest, ","));) {
			_cleanup_free_ char *tag = are_tags ? tags_parse(word) : NULL;

			name_list_add(&names, tag && *tag && !strchr(tag, ',') ? tag : word);
		}
	}
	*items = names.at;
	*count = names.count;
}

static Hv__FirewallParts *parts_of(const struct options *o, bool removed)
{
	const struct option_list *allow = removed ? &o->removed_allow : &o->allow;
	const struct option_list *deny = removed ? &o->removed_deny : &o->deny;
	const struct option_list *block = removed ? &o->removed_block : &o->block;
	const struct option_list *except = removed ? &o->removed_except : &o->except;
	Hv__FirewallParts *p = MESSAGE_NEW(firewall_parts);

	texts_set(&p->allow, &p->n_allow, (char *const *)allow->items, allow->count);
	texts_set(&p->deny, &p->n_deny, (char *const *)deny->items, deny->count);
	texts_set(&p->block, &p->n_block, (char *const *)block->items, block->count);
	texts_set(&p->except, &p->n_except, (char *const *)except->items, except->count);
	read_names(removed ? &o->removed_networks : &o->only_networks, false, &p->networks,
		   &p->n_networks);
	read_names(removed ? &o->excluded_tags : &o->tags, true, &p->tags, &p->n_tags);
	read_names(removed ? &o->removed_projects : &o->projects, false, &p->projects,
		   &p->n_projects);
	read_names(removed ? &o->excluded : &o->granted_vms, false, &p->vms, &p->n_vms);
	return p;
}

static enum hv_rc send_command(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("firewall group %s", cli->args[0]);

	return cli_command(
	    cli, command,
	    &(struct request_words){subject, done, "hvcluster firewall list", NULL, NULL});
}

static enum hv_rc try_group(struct cli *cli, Hv__FirewallSet *set)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_FIREWALL_TRY;
	request.firewall_try = set;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_FIREWALL_TRY, &r);
	if (rc != HV_OK)
		return rc;
	command.body_case = HV__COMMAND__BODY_FIREWALL_SET;
	command.firewall_set = set;
	rc = dry_run_try(
	    cli, &command,
	    (struct plan_trial){.as_view = true, .tells_obstacles = true, .warns = true});
	return dry_run_close(cli, r, rc);
}

static enum hv_rc send_group(struct cli *cli, bool adds)
{
	_cleanup_message_ Hv__FirewallSet *set = MESSAGE_NEW(firewall_set);
	const struct options *o = &cli->options;
	Hv__Command command = HV__COMMAND__INIT;

	message_set(&set->name, cli->args[0]);
	message_set(&set->description, o->description ? o->description : "");
	message_set(&set->incoming, o->incoming ? o->incoming : "");
	message_set(&set->outgoing, o->outgoing ? o->outgoing : "");
	set->adds = adds;
	set->replaces = o->replace;
	set->describes = o->description != NULL;
	set->added = parts_of(o, false);
	set->removed = parts_of(o, true);
	if (!adds && !set->replaces && !set->describes && !o->incoming && !o->outgoing &&
	    !hv__firewall_parts__get_packed_size(set->added) &&
	    !hv__firewall_parts__get_packed_size(set->removed))
		return cli_fail(cli, HV_USAGE, "hvcluster help firewall set",
				"no option says what to change");
	if (o->dry_run)
		return try_group(cli, set);
	command.body_case = HV__COMMAND__BODY_FIREWALL_SET;
	command.firewall_set = set;
	return send_command(cli, &command, adds ? "added" : "changed");
}

enum hv_rc cmd_firewall_add(struct cli *cli)
{
	return send_group(cli, true);
}

enum hv_rc cmd_firewall_set(struct cli *cli)
{
	return send_group(cli, false);
}

enum hv_rc cmd_firewall_remove(struct cli *cli)
{
	Hv__FirewallRemove body = HV__FIREWALL_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	body.name = (char *)cli->args[0];
	body.force = cli->options.force;
	command.body_case = HV__COMMAND__BODY_FIREWALL_REMOVE;
	command.firewall_remove = &body;
	return send_command(cli, &command, "removed");
}

/* Guards alone need no task, because they are not in the VM's definition. */
enum hv_rc cmd_nic_set(struct cli *cli)
{
	Hv__NicGuard body = HV__NIC_GUARD__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	for (size_t i = 2; i < cli->n_args; i++) {
		const char *guard = text_after(cli->args[i], "guard=");
		const char *value = guard ? guard : text_after(cli->args[i], "addresses=");

		if (!value)
			return cmd_device_change(cli);
		if (!*value)
			return cli_fail(cli, HV_BAD_INPUT, "guard=off, or addresses=none",
					TYPED("%s") " lacks its value", cli->args[i]);
		*(guard ? &body.guard : &body.addresses) = (char *)value;
	}
	body.name = (char *)cli->args[0];
	body.nic = (char *)cli->args[1];
	command.body_case = HV__COMMAND__BODY_NIC_GUARD;
	command.nic_guard = &body;
	return cli_change(cli, &command, "show", "changed");
}
