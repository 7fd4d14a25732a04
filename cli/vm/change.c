/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/change.h"

#include "base/size.h"
#include "cli/dry_run.h"
#include "cli/parse/commands.h"
#include "cli/image/lookup.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/parse/path_word.h"
#include "cli/query.h"
#include "cli/vm/secure_boot.h"
#include "cli/storage/storages.h"
#include "cli/storage/usage.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/task.h"
#include "proto/disk_size.h"
#include "proto/image_name.h"
#include "proto/message.h"
#include "proto/resource_keys.h"
#include "cli/parse/values.h"
#include "resource/state/level.h"

#include <jansson.h>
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
	return cli_task(cli, &task, data, done);
}

enum hv_rc change_send(struct cli *cli, const Hv__VmChange *change, size_t settings,
		       const char *done)
{
	_cleanup_message_ Hv__VmChange *owner = MESSAGE_NEW(vm_change);
	_cleanup_free_ char *verb = command_title(cli->command),
			    *help = hv_xasprintf("hvcluster help %s", verb);
	_cleanup_message_ Hv__VmSpec *common = MESSAGE_NEW(vm_spec);
	Hv__VmChange request = *change;

	for (size_t i = settings; i < cli->n_args && cli->args[i]; i++) {
		const char *word = cli->args[i], *value = strchr(word, '=');
		enum hv_rc rc = strcmp(word, "cpu_model=cluster") == 0
				    ? new_vm_cluster_cpu(cli, common)
				    : HV_OK;
		Hv__KeyValue *pair;

		if (rc != HV_OK)
			return rc;
		if (!value)
			return cli_fail(cli, HV_BAD_INPUT, help,
					SUBJECT " takes SETTING=VALUE, not " SUBJECT_CUT(80), verb,
					word);
		if (strcmp(word, "secure_boot=on") == 0)
			secure_boot_warn(cli, NULL);
		pair = MESSAGE_NEW(key_value);
		pair->key = hv_xstrndup(word, (size_t)(value - word));
		pair->value = strcmp(pair->key, "file") == 0 || strcmp(pair->key, "image") == 0
				  ? path_word_absolute(value + 1)
				  : hv_xstrdup(value + 1);
		MESSAGE_APPEND(owner, settings, pair);
	}
	if (cli->options.purge && !cli->options.delete_file)
		return cli_fail(cli, HV_USAGE, "hvcluster help disk remove",
				OPT("--purge") " needs " OPT("--delete"));
	request.verb = verb;
	request.cpu_xml = common->cpu_xml;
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

/* Each host may have a folder of this name, so only the new file shows whether it is shared. */
static void warn_of_unshared_disk(struct cli *cli, const char *word)
{
	_cleanup_free_ char *path = path_word_absolute(word);
	_cleanup_replies_ struct host_replies hosts = {0};

	if (!cli_file_ask(cli, path, &hosts))
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "it is not known whether the other hosts see %s", path);
	for (const struct host_reply *h = hosts.at; h < hosts.at + hosts.count; h++)
		if (!h->body)
			cli_notice(cli, NOTICE_NOT_CHECKED, "%s was not checked: %s", h->node,
				   h->text);
		else if (cli_file_is_missing(h->body))
			cli_notice(cli, NOTICE_NO_FAILOVER,
				   "%s does not see %s, so VM %s cannot fail over to it", h->node,
				   path, cli->args[0]);
}

/* NULL: clusterd has not told. */
static Hv__ControlResponse *ask_quietly(struct cli *cli, int body, ProtobufCMessage *query)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;

	return cli_ask_list_quietly(cli, body, query, &response) == HV_OK ? steal_ptr(response)
									  : NULL;
}

/* `body`: DISK_LIST or NIC_LIST. */
static Hv__ControlResponse *ask_devices(struct cli *cli, int body)
{
	Hv__DeviceListRequest query = HV__DEVICE_LIST_REQUEST__INIT;

	query.vm = (char *)cli->args[0];
	return ask_quietly(cli, body, &query.base);
}

static bool has_disk(const Hv__DiskListResponse *list, const char *target)
{
	for (size_t i = 0; i < list->n_disks; i++)
		if (strcmp(list->disks[i]->target, target) == 0)
			return true;
	return false;
}

/* The attribute backup_skip outlives a removed disk, and the next disk gets the same name. */
static void warn_of_skipped_disk(struct cli *cli, const Hv__DiskListResponse *before,
				 const Hv__DiskListResponse *after)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_free_ char *skip = NULL;
	bool alone;

	query.name = (char *)cli->args[0];
	shown = ask_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base);
	for (size_t i = 0; shown && !skip && i < shown->vm_show->n_attributes; i++)
		if (strcmp(shown->vm_show->attributes[i]->key, "backup_skip") == 0)
			skip = hv_xstrdup(shown->vm_show->attributes[i]->value);
	alone = skip && !strchr(skip, ',');
	for (char *rest = skip, *disk; (disk = strsep(&rest, ","));) {
		if (!has_disk(after, disk) || has_disk(before, disk))
			continue;
		cli_notice(cli, NOTICE_NOT_BACKED_UP,
			   "backups leave out the new disk %s, because backup_skip names it; "
			   "change that with " QUOTED_CMD("hvcluster vm set %s backup_skip=..."),
			   disk, cli->args[0]);
		if (alone)
			cli_advise(cli, "hvcluster vm set %s backup_skip=none", cli->args[0]);
	}
}

/* The item of `disk list` or `nic list` that is new; null unless there is exactly one. */
static json_t *new_device(const Hv__ControlResponse *before, const Hv__ControlResponse *after,
			  const char *list, const char *key)
{
	json_auto_t *old = json_of(response_body(before)), *now = json_of(response_body(after));
	json_t *found = NULL, *item, *other;
	size_t i, k, count = 0;

	json_array_foreach(json_object_get(now, list), i, item)
	{
		bool known = false;

		json_array_foreach(json_object_get(old, list), k, other)
		{
			known |=
			    json_equal(json_object_get(item, key), json_object_get(other, key));
		}
		found = known ? found : item;
		count += !known;
	}
	return count == 1 ? json_incref(found) : json_null();
}

/* An existing file: a path, or STORAGE:NAME. */
static enum hv_rc read_file_word(struct cli *cli, const char *word, char **ret)
{
	if (*image_compression_of(word))
		return cli_fail(
		    cli, HV_BAD_INPUT, "unpack it first; 'vm create --image' does so itself",
		    TYPED("%s") " is compressed, and a VM cannot use it as it is", word);
	if (image_is_named(word) || image_is_bare_name(word))
		return image_path(cli, cli->args[0], word, ret);
	*ret = path_word_absolute(word);
	return HV_OK;
}

/* `disk add` may lack its size. */
static size_t first_setting(const struct cli *cli)
{
	return strstr(cli->command->words, "[SIZE]") && strchr(cli->args[1], '=') ? 1 : 2;
}

static bool has_setting(const struct cli *cli, const char *start)
{
	for (size_t i = first_setting(cli); i < cli->n_args; i++)
		if (cli->args[i] && strncmp(cli->args[i], start, strlen(start)) == 0)
			return true;
	return false;
}

enum hv_rc cmd_device_add(struct cli *cli)
{
	bool disk = strcmp(cli->command->group, "disk") == 0;
	int body = disk ? HV__CONTROL_REQUEST__BODY_DISK_LIST : HV__CONTROL_REQUEST__BODY_NIC_LIST;
	_cleanup_response_ Hv__ControlResponse *before = ask_devices(cli, body), *after = NULL;
	_cleanup_free_ char *file = NULL;
	enum hv_rc rc = HV_OK;
	json_t *document;

	if (strcmp(cli->command->name, "attach") == 0 && !has_setting(cli, "storage="))
		rc = read_file_word(cli, cli->args[1], &file);
	if (rc != HV_OK)
		return rc;
	cli->json_held = json_array();
	if (first_setting(cli) == 1)
		rc = change_send(cli, &(Hv__VmChange)HV__VM_CHANGE__INIT, 1, "changed");
	else
		rc = change_device(cli, NULL, file ? file : cli->args[1]);
	after = rc == HV_OK && before ? ask_devices(cli, body) : NULL;
	document = json_array_get(cli->json_held, 0);
	if (document)
		json_object_set_new(document, cli->command->group,
				    after ? new_device(before, after, disk ? "disks" : "nics",
						       disk ? "target" : "mac")
					  : json_null());
	rc = json_release(cli, rc);
	if (after && disk)
		warn_of_skipped_disk(cli, before->disk_list, after->disk_list);
	for (size_t i = 0; after && disk && i < after->disk_list->n_disks; i++)
		if (!has_disk(before->disk_list, after->disk_list->disks[i]->target))
			cli_storage_warn_of_backups(cli, after->disk_list->disks[i]->source,
						    file || has_setting(cli, "storage=") ||
							has_setting(cli, "file="));
	for (size_t i = first_setting(cli); rc == HV_OK && i < cli->n_args; i++)
		if (strncmp(cli->args[i], "file=", strlen("file=")) == 0)
			warn_of_unshared_disk(cli, cli->args[i] + strlen("file="));
	return rc;
}

/* From this level on the cluster takes it back (resource/controller/network/nic_undo.c). */
static bool keeps_refused_guard(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	return cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &r) == HV_OK &&
	       r->status->feature < gate_level(GATE_SUBNETS);
}

/* A disk gets another name with its bus. */
enum hv_rc cmd_device_change(struct cli *cli)
{
	const int body = HV__CONTROL_REQUEST__BODY_DISK_LIST;
	_cleanup_response_ Hv__ControlResponse *before =
	    has_setting(cli, "bus=") ? ask_devices(cli, body) : NULL;
	enum hv_rc rc = change_device(cli, cli->args[1], NULL);
	_cleanup_response_ Hv__ControlResponse *after =
	    rc == HV_OK && before ? ask_devices(cli, body) : NULL;

	if (after)
		warn_of_skipped_disk(cli, before->disk_list, after->disk_list);
	if (rc != HV_OK && !dry_run_is_on() &&
	    (has_setting(cli, "guard=") || has_setting(cli, "addresses=")) &&
	    keeps_refused_guard(cli))
		cli_notice(
		    cli, NOTICE_PARTLY_DONE,
		    "if a host has refused, the new guard and addresses hold all the same, and "
		    "may cut the guest off: see " QUOTED_CMD("hvcluster nic list %s"),
		    cli->args[0]);
	return rc;
}

enum hv_rc cmd_media_insert(struct cli *cli)
{
	_cleanup_free_ char *file = NULL;
	enum hv_rc rc = read_file_word(cli, cli->args[1], &file);

	return rc == HV_OK ? change_device(cli, cli->args[2], file) : rc;
}

/* A trial runs no step on a host. It gets the growth that the host would find, for the quota. */
static void measure_for_trial(struct cli *cli, Hv__DiskResize *resize)
{
	_cleanup_usage_ struct usage u = {.error = ""};

	usage_ask(cli, cli->args[0], NULL, &u);
	for (size_t i = 0; u.figures && i < u.figures->n_disks; i++) {
		const Hv__DiskUsage *d = u.figures->disks[i];

		if (strcmp(d->target, resize->device) != 0 || d->size_bytes == FORMAT_NEVER)
			continue;
		if (disk_size_rounded(resize->bytes) < d->size_bytes)
			dry_run_obstacle(cli, HV_REFUSED, NULL, DISK_SHRINKS, resize->device,
					 HV_SIZE_TEXT(d->size_bytes));
		resize->bytes = resize->bytes > d->size_bytes ? resize->bytes - d->size_bytes : 0;
		resize->relative = true;
		return;
	}
	if (!u.figures)
		cli_notice(
		    cli, NOTICE_NOT_COMPUTED,
		    "no host has measured the disk, so the command may still be refused if the "
		    "disk would shrink or exceed a quota");
}

enum hv_rc cmd_disk_resize(struct cli *cli)
{
	Hv__DiskResize resize = HV__DISK_RESIZE__INIT;

	resize.device = (char *)cli->args[1];
	resize.relative = cli->args[2][0] == '+';
	resize.bytes = value_bytes(cli->args[2] + resize.relative);
	if (dry_run_is_on() && !resize.relative)
		measure_for_trial(cli, &resize);
	return run_task(cli, "resize", &resize.base, "changed");
}
