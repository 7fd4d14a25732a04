/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/change.h"

#include "cli/commands.h"
#include "cli/query.h"
#include "cli/vm/task.h"
#include "proto/message.h"
#include "proto/resource_keys.h"
#include "proto/size.h"

#include <string.h>

bool change_is_resource(const char *word)
{
#define X(key, help) strncmp(word, #key "=", sizeof(#key)) == 0 ||
	return RESOURCE_KEYS(X) false;
#undef X
}

/* The summary is the command as typed, without the VM. */
static enum hv_rc run_task(struct cli *cli, const char *kind, const ProtobufCMessage *data,
			   const char *done)
{
	_cleanup_free_ char *summary = command_title(cli->command);
	Hv__VmTask task = HV__VM_TASK__INIT;

	for (size_t i = 1; i < cli->n_args + cli->options.delete_file; i++) {
		_cleanup_free_ char *shorter = summary;

		summary =
		    hv_xasprintf("%s %s", shorter, i < cli->n_args ? cli->args[i] : "--delete");
	}
	task.name = (char *)cli->args[0];
	task.kind = (char *)kind;
	task.summary = summary;
	cli->options.wait = true;
	return cli_task(cli, &task, data, done);
}

enum hv_rc change_send(struct cli *cli, const Hv__VmChange *change, size_t settings,
		       const char *done)
{
	_cleanup_message_ Hv__VmChange *owner = MESSAGE_NEW(vm_change);
	_cleanup_free_ char *verb = command_title(cli->command),
			    *help = hv_xasprintf("hvcluster help %s", verb);
	Hv__VmChange request = *change;

	for (size_t i = settings; i < cli->n_args && cli->args[i]; i++) {
		const char *word = cli->args[i], *value = strchr(word, '=');
		Hv__KeyValue *pair;

		if (!value)
			return cli_fail(cli, HV_BAD_INPUT, help,
					"'%s' takes SETTING=VALUE, not '%.80s'", verb, word);
		pair = MESSAGE_NEW(key_value);
		pair->key = hv_xstrndup(word, (size_t)(value - word));
		pair->value = hv_xstrdup(value + 1);
		MESSAGE_APPEND(owner, settings, pair);
	}
	request.verb = verb;
	request.settings = owner->settings;
	request.n_settings = owner->n_settings;
	request.delete_file = cli->options.delete_file;
	request.force = cli->options.force;
	request.skip_hosts = cli->options.skip_host_check ||
			     !options_have(cli->command->options, OPT_SKIP_HOST_CHECK);
	return run_task(cli, "change", &request.base, done);
}

static enum hv_rc change_device(struct cli *cli, const char *device, const char *source)
{
	Hv__VmChange change = HV__VM_CHANGE__INIT;

	change.device = (char *)(device ? device : "");
	change.source = (char *)(source ? source : "");
	return change_send(cli, &change, device && source ? 3 : 2, "changed");
}

static bool lacks_file(const Hv__CanRunAnswer *answer)
{
	for (size_t i = 0; i < answer->n_obstacles; i++)
		if (strcmp(answer->obstacles[i]->kind, "file") == 0)
			return true;
	return false;
}

/* Each host may have a folder of this name, so only the new file shows whether it is shared. */
static void warn_of_unshared_disk(struct cli *cli, const char *path)
{
	_cleanup_message_ Hv__CanRunQuery *request = MESSAGE_NEW(can_run_query);
	const struct host_query query = {
	    .kind = HV_QUERY_CAN_RUN, .request = &request->base, .all = true, .quiet = true};
	_cleanup_replies_ struct host_replies hosts = {0};

	message_set(&request->xml, "<domain/>");
	request->running = true; /* the XML is taken as it is */
	MESSAGE_APPEND(request, files, hv_xstrdup(path));
	if (cli_query(cli, &query, &hosts) != HV_OK)
		cli_note(cli, "warning: it is not known whether the other hosts see %s", path);
	for (const struct host_reply *h = hosts.at; h < hosts.at + hosts.count; h++)
		if (!h->body)
			cli_note(cli, "warning: %s was not checked: %s", h->node, h->text);
		else if (lacks_file(h->body))
			cli_note(cli,
				 "warning: %s does not see %s, so VM %s cannot fail over to it",
				 h->node, path, cli->args[0]);
}

/* NULL: clusterd has not told. */
static Hv__ControlResponse *ask_quietly(struct cli *cli, int body, ProtobufCMessage *query)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;

	return cli_ask_list_quietly(cli, body, query, &response) == HV_OK ? steal_ptr(response)
									  : NULL;
}

static Hv__ControlResponse *ask_disks(struct cli *cli)
{
	Hv__DeviceListRequest query = HV__DEVICE_LIST_REQUEST__INIT;

	query.vm = (char *)cli->args[0];
	return ask_quietly(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &query.base);
}

static bool has_disk(const Hv__DiskListResponse *list, const char *target)
{
	for (size_t i = 0; i < list->n_disks; i++)
		if (strcmp(list->disks[i]->target, target) == 0)
			return true;
	return false;
}

/* The attribute backup_skip outlives a removed disk, and the next disk gets the same name. */
static void warn_of_skipped_disk(struct cli *cli, const Hv__DiskListResponse *before)
{
	_cleanup_response_ Hv__ControlResponse *after = ask_disks(cli), *shown = NULL;
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_free_ char *skip = NULL;

	query.name = (char *)cli->args[0];
	shown = ask_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base);
	for (size_t i = 0; after && shown && !skip && i < shown->vm_show->n_attributes; i++)
		if (strcmp(shown->vm_show->attributes[i]->key, "backup_skip") == 0)
			skip = hv_xstrdup(shown->vm_show->attributes[i]->value);
	for (char *rest = skip, *disk; (disk = strsep(&rest, ","));)
		if (has_disk(after->disk_list, disk) && !has_disk(before, disk))
			cli_note(cli,
				 "warning: backups leave out the new disk %s, because backup_skip "
				 "names it; change that with 'hvcluster vm set %s backup_skip=...'",
				 disk, cli->args[0]);
}

enum hv_rc cmd_device_add(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *before =
	    strcmp(cli->command->group, "disk") == 0 ? ask_disks(cli) : NULL;
	enum hv_rc rc = change_device(cli, NULL, cli->args[1]);

	if (rc == HV_OK && before)
		warn_of_skipped_disk(cli, before->disk_list);
	for (size_t i = 2; rc == HV_OK && i < cli->n_args; i++)
		if (strncmp(cli->args[i], "file=", strlen("file=")) == 0)
			warn_of_unshared_disk(cli, cli->args[i] + strlen("file="));
	return rc;
}

enum hv_rc cmd_device_change(struct cli *cli)
{
	return change_device(cli, cli->args[1], NULL);
}

enum hv_rc cmd_media_insert(struct cli *cli)
{
	return change_device(cli, cli->args[2], cli->args[1]);
}

enum hv_rc cmd_disk_resize(struct cli *cli)
{
	Hv__DiskResize resize = HV__DISK_RESIZE__INIT;
	_cleanup_free_ char *why = NULL;

	resize.device = (char *)cli->args[1];
	resize.relative = cli->args[2][0] == '+';
	if (!hv_parse_size(cli->args[2] + resize.relative, &resize.bytes, &why))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help disk resize", "%s", why);
	return run_task(cli, "resize", &resize.base, "changed");
}
