/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `vm import FOLDER`: each VM of a datastore gets a dry run, and then the chosen ones that are ready are
 * imported in turn. As in bulk.c, a refusal does not stop the others.
 */
#include "cli/dry_run.h"
#include "cli/vm/import.h"

#include "base/plural.h"
#include "base/size.h"
#include "base/text.h"
#include "cli/output/capture.h"
#include "cli/output/format.h"
#include "proto/tags.h"

#define READY "ready"
#define IMPORTED "imported"
#define PRESENT "present"
#define SKIPPED "skipped"
#define REFUSED "refused"

static const char *text_at(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static bool has_result(const json_t *vm, const char *result)
{
	return strcmp(text_at(vm, "result"), result) == 0;
}

static void set_result(json_t *vm, const char *result, const char *text)
{
	json_t *copy = json_text(text);

	json_object_set_new(vm, "result", json_string(result));
	json_object_set_new(vm, "text", copy);
}

static const json_t *devices_of(const json_t *vm, const char *kind)
{
	return json_object_get(json_object_get(vm, "definition"), kind);
}

/* ---- one VM */

/* With `ret_task` this is a dry run, whose errors the table tells. */
static enum hv_rc run_one(struct cli *cli, json_t *vm, Hv__VmTask **ret_task, const json_t *earlier)
{
	const bool dry = ret_task;
	_cleanup_free_ char *path = hv_xstrdup(text_at(vm, "path")), *said = NULL;
	const struct options options = cli->options;
	const char *folder = cli->args[0];
	const struct out err = cli->err;
	struct capture capture;
	enum hv_rc rc;
	size_t len;

	cli->args[0] = path;
	cli->options.vm = NULL;
	cli->options.all = false;
	cli->options.dry_run = dry;
	cli->options.wait = !dry;
	cli->options.original_off |= dry && options.instant;
	if (dry)
		cli->err = (struct out){.file = open_memstream(&said, &len)};
	hv_assert(cli->err.file);
	capture_begin(cli, &capture);
	capture.json &= !dry; /* the warnings of a dry run stay with their VM */
	cli->task_held = ret_task;
	rc = import_run(cli, earlier);
	cli->task_held = NULL;
	capture_end(cli, &capture, vm);
	if (dry)
		fclose(cli->err.file);
	json_object_del(vm, "xml");
	cli->err = err;
	cli->options = options;
	cli->args[0] = folder;
	cli->exit_status = 0;
	return rc;
}

static void judge_needs(json_t *vm)
{
	_cleanup_buffer_ struct buffer texts = {0};
	const json_t *need;
	size_t i;

	json_array_foreach(json_object_get(vm, "needs"), i, need)
	{
		if (strcmp(text_at(need, "option"), "--new-identity") == 0) {
			json_object_del(vm, "error");
			set_result(vm, PRESENT, text_at(need, "text"));
			return;
		}
		buffer_join(&texts, "; ", "%s", text_at(need, "text"));
	}
	if (json_object_get(vm, "error"))
		buffer_join(&texts, "; ", "%s", text_at(json_object_get(vm, "error"), "text"));
	set_result(vm, texts.len ? REFUSED : READY, texts.len ? texts.data : "");
}

/* Would the command import a VM of this name? */
static bool is_chosen(const struct cli *cli, const char *name)
{
	return !cli->options.vm || (*name && tags_have(cli->options.vm, name));
}

static json_t *check_one(struct cli *cli, const char *folder, const char *name,
			 Hv__VmTask **ret_task, json_t *earlier)
{
	_cleanup_free_ char *path = path_join(folder, name);
	json_t *vm = json_pack("{so ss}", "path", json_text(path), "name", "");
	json_t *definition;

	/* Nothing tells which disks belong to one VM. */
	if (image_has_suffix(name, strlen(name), ".vhdx")) {
		set_result(vm, SKIPPED, "a disk of Hyper-V: import each VM's boot disk on its own");
		return vm;
	}
	run_one(cli, vm, ret_task, earlier);
	if (json_object_get(vm, "definition"))
		json_object_set(vm, "name",
				json_object_get(json_object_get(vm, "definition"), "name"));
	judge_needs(vm);
	definition = json_object_get(vm, "definition");
	/* --start or --instant would boot it, and --all has never taken one. */
	if (image_has_suffix(name, strlen(name), FOREIGN_VMX_TEMPLATE) &&
	    !has_result(vm, PRESENT) && !(cli->options.vm && is_chosen(cli, text_at(vm, "name")))) {
		json_object_del(vm, "error");
		set_result(vm, SKIPPED, "a template: import it with --vm NAME, or by its file");
	}
	if (has_result(vm, READY) && is_chosen(cli, text_at(vm, "name")))
		json_object_set(earlier, text_at(definition, "uuid"), definition);
	return vm;
}

/* A copy of a VM's folder has the same name and UUID, and only the user knows which is the current one. */
static void refuse_twins(json_t *vms)
{
	json_t *vm, *other;
	size_t i, k;

	json_array_foreach(vms, i, vm)
	{
		const char *uuid = text_at(json_object_get(vm, "definition"), "uuid");

		json_array_foreach(vms, k, other)
		{
			_cleanup_free_ char *text = NULL;

			if (k == i || !has_result(vm, READY) || has_result(other, SKIPPED) ||
			    has_result(other, PRESENT) ||
			    (strcmp(text_at(vm, "name"), text_at(other, "name")) != 0 &&
			     (!*uuid || strcmp(uuid, text_at(json_object_get(other, "definition"),
							     "uuid")) != 0)))
				continue;
			text = hv_xasprintf(
			    "%s has the same name or UUID: import the right one on its own",
			    text_at(other, "path"));
			set_result(vm, REFUSED, text);
		}
	}
}

/* ---- the choice */

/* All names are looked up first, so that a misspelt one changes nothing. */
static enum hv_rc choose(struct cli *cli, const json_t *all, json_t *chosen)
{
	_cleanup_free_ char *names = cli->options.vm ? hv_xstrdup(cli->options.vm) : NULL;
	json_auto_t *taken = json_object();
	json_t *vm;
	size_t i;

	if (!names)
		json_array_extend(chosen, (json_t *)all);
	for (char *rest = names, *name; rest && (name = strsep(&rest, ","));) {
		size_t before = json_array_size(chosen);

		if (json_object_get(taken, name))
			continue;
		json_object_set_new(taken, name, json_true());
		json_array_foreach(all, i, vm)
		{
			if (*name && strcmp(text_at(vm, "name"), name) == 0)
				json_array_append(chosen, vm);
		}
		if (json_array_size(chosen) == before)
			return cli_fail(cli, HV_NOT_FOUND,
					OPT("--dry-run") " without " OPT("--vm") " lists them",
					"%s has no VM " SUBJECT_CUT(
					    80) " that can be read; nothing was changed",
					cli->args[0], name);
	}
	return HV_OK;
}

static enum hv_rc check_options(struct cli *cli)
{
	const struct options *o = &cli->options;
	const char *single = cli->args[1]     ? "NAME"
			     : o->nets.count  ? "--net"
			     : o->disks.count ? "--disk"
			     : o->macs.count  ? "--mac"
					      : NULL;

	if (single)
		return cli_fail(cli, HV_USAGE,
				OPT("--map-net NAME=NETWORK") " for the networks; import a special "
							      "VM by its file",
				OPT("%s") " is for one VM, and %s is a folder", single,
				cli->args[0]);
	if (o->all && o->vm)
		return cli_fail(cli, HV_USAGE, "leave one of them out",
				OPT("--all") " excludes " OPT("--vm"));
	if (!o->dry_run && !o->all && !o->vm)
		return cli_fail(cli, HV_BAD_INPUT,
				OPT("--dry-run") " lists its VMs; then " ADD_OPT("--all")
				    COMMA_OR OPT("--vm") " NAME,NAME",
				"%s is a folder, and no VM of it is chosen", cli->args[0]);
	if (!o->dry_run && o->instant && !o->original_off)
		return cli_fail(
		    cli, HV_BAD_INPUT, ADD_OPT("--original-off"),
		    "the VMs would run on their originals' disks, so these must be off for good: "
		    "shut them down, and turn off their autostart and high availability");
	return HV_OK;
}

/* ---- the answer */

/* Each former network once, with the one that it becomes; that is empty while it is open. */
static json_t *networks_of(const json_t *vms)
{
	json_auto_t *seen = json_object();
	json_t *list = json_array();
	const json_t *vm, *nic;
	size_t i, k;

	json_array_foreach(vms, i, vm)
	{
		json_array_foreach(devices_of(vm, "nics"), k, nic)
		{
			_cleanup_free_ char *old = import_network_key(
			    text_at(nic, "source_network"), text_at(nic, "source_vlan"));

			if (!json_object_get(seen, old))
				json_array_append_new(list,
						      json_pack("{ss ss}", "source", old, "network",
								text_at(nic, "network")));
			json_object_set_new(seen, old, json_true());
		}
	}
	return list;
}

static void add_row(struct table *t, const json_t *vm, size_t folder_len)
{
	const json_t *disk;
	uint64_t bytes = 0;
	size_t i;

	json_array_foreach(devices_of(vm, "disks"), i, disk)
	{
		bytes += (uint64_t)json_integer_value(json_object_get(disk, "size_bytes"));
	}
	table_cell(t, PLAIN, "%s", *text_at(vm, "name") ? text_at(vm, "name") : "-");
	table_cell(t, PLAIN, "%s",
		   text_at(vm, "path") + strnlen(text_at(vm, "path"), folder_len + 1));
	table_cell(t, PLAIN, "%s", bytes ? HV_SIZE_TEXT(bytes) : "-");
	table_cell(t, has_result(vm, REFUSED) ? YELLOW : PLAIN, "%s%s%s", text_at(vm, "result"),
		   *text_at(vm, "text") ? ": " : "", text_at(vm, "text"));
}

static void show(const struct out *o, const char *folder, const json_t *vms, const json_t *networks)
{
	const json_t *item;
	struct table t;
	size_t i;

	table_init(&t, 0, "VM|FILE|>DISKS|RESULT");
	json_array_foreach(vms, i, item)
	{
		add_row(&t, item, strlen(folder));
	}
	table_print(&t, o);
	table_done(&t);
	table_init(&t, 0, "FORMER NETWORK|BECOMES");
	json_array_foreach(networks, i, item)
	{
		bool open = !*text_at(item, "network");

		table_cell(&t, PLAIN, "%s", text_at(item, "source"));
		table_cell(&t, open ? YELLOW : PLAIN, "%s",
			   open ? "(needs --map-net)" : text_at(item, "network"));
	}
	if (table_rows(&t)) {
		fputc('\n', o->file);
		table_print(&t, o);
	}
	table_done(&t);
}

static enum hv_rc report(struct cli *cli, const char *folder, json_t *vms,
			 const Hv__ControlResponse *response)
{
	json_auto_t *networks = networks_of(vms);
	size_t i, failed = 0;
	const json_t *vm;

	json_array_foreach(vms, i, vm)
	{
		failed += has_result(vm, REFUSED);
	}
	if (!cli->options.json)
		show(&cli->out, folder, vms, networks);
	/* A VM that is refused gives the same status, whatever the cause. */
	if (cli->options.dry_run &&
	    dry_run_try(cli, NULL, (struct plan_trial){.tells_obstacles = true}) != HV_OK)
		dry_run_ends(cli, HV_BAD_INPUT);
	if (cli->options.json)
		json_show(cli, response,
			  json_pack("{sO sO sI}", "vms", vms, "networks", networks, "failed",
				    (json_int_t)failed),
			  false);
	fflush(cli->out.file);
	if (failed && !cli->options.dry_run)
		out_printf(&cli->err, RED, "hvcluster: %zu of %zu VM%s not imported\n", failed,
			   json_array_size(vms), plural(json_array_size(vms)));
	if (failed)
		cli->exit_status = hv_rc_exit_status(HV_BAD_INPUT);
	return HV_OK;
}

static void import_one(struct cli *cli, json_t *vm)
{
	json_object_del(vm, "notices");
	if (run_one(cli, vm, NULL, NULL) != HV_OK) {
		set_result(vm, REFUSED, text_at(json_object_get(vm, "error"), "text"));
		return;
	}
	set_result(vm, IMPORTED, "");
	if (!cli->options.json)
		out_printf(&cli->out, PLAIN, "vm %s: imported\n", text_at(vm, "name"));
}

/* `tasks` has one for each of `all`, or NULL. */
static void hold_one(const json_t *vm, const json_t *all, Hv__VmTask **tasks)
{
	Hv__Command command = HV__COMMAND__INIT;

	command.body_case = HV__COMMAND__BODY_VM_TASK;
	for (size_t i = 0; i < json_array_size(all); i++) {
		command.vm_task = tasks[i];
		if (tasks[i] && json_array_get(all, i) == vm)
			dry_run_hold(&command);
	}
}

enum hv_rc import_folder(struct cli *cli, const char *folder, const struct host_replies *surveyed)
{
	const Hv__VmPlan *survey = surveyed->at[0].body;
	_cleanup_free_ Hv__VmTask **tasks = hv_xcalloc(survey->n_definitions, sizeof(*tasks));
	json_auto_t *all = json_array(), *chosen = json_array(), *earlier = json_object();
	enum hv_rc rc = check_options(cli);

	for (size_t i = 0; rc == HV_OK && i < survey->n_definitions; i++)
		json_array_append_new(
		    all, check_one(cli, folder, survey->definitions[i], &tasks[i], earlier));
	refuse_twins(all);
	if (rc == HV_OK)
		rc = choose(cli, all, chosen);
	for (size_t i = 0; rc == HV_OK && i < json_array_size(chosen); i++) {
		json_t *vm = json_array_get(chosen, i);

		if (has_result(vm, READY) && cli->options.dry_run)
			hold_one(vm, all, tasks);
		else if (has_result(vm, READY))
			import_one(cli, vm);
	}
	for (size_t i = 0; i < survey->n_definitions; i++)
		message_freep(&tasks[i]);
	return rc == HV_OK ? report(cli, folder, chosen, surveyed->response) : rc;
}
