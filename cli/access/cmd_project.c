/* SPDX-License-Identifier: GPL-2.0-or-later */
/* project add, set, remove, assign, release, list and show. */
#include "base/size.h"
#include "base/text.h"
#include "cli/backups/lookup.h"
#include "cli/dry_run.h"
#include "cli/output/fault.h"
#include "cli/output/format.h"
#include "cli/image/lookup.h"
#include "cli/output/notice.h"
#include "cli/access/project_limits.h"
#include "cli/access/projects.h"
#include "cli/parse/values.h"
#include "proto/device_names.h"
#include "proto/message.h"
#include "proto/new_files.h"
#include "proto/tags.h"
#include "resource/state/network.h"
#include "resource/state/project.h"

#include <inttypes.h>

#define HELP "hvcluster help project add"

/* clang-format off */
#define AMOUNT(field, member) #field, offsetof(Hv__ProjectAmounts, field), offsetof(struct options, member)
static const struct amount {
	const char *field;
	size_t in_message, in_options;
	const char *option, *title;
	bool in_mib;
} amounts[] = {
	{AMOUNT(vms, quota_vms), "--max-vms", "VMs", false},
	{AMOUNT(vcpus, quota_vcpus), "--max-vcpus", "vCPUs", false},
	{AMOUNT(memory_mib, quota_memory), "--max-memory", "memory", true},
	{AMOUNT(disk_mib, quota_disk), "--max-disk", "disk", true},
	{AMOUNT(snapshots, quota_snapshots), "--max-snapshots", "snapshots", false},
	{AMOUNT(snapshot_mib, quota_snapshot_data), "--max-snapshot-data", "snapshot data", true},
	{AMOUNT(backup_mib, quota_backups), "--max-backup-data", "backup data", true},
};
/* clang-format on */
#define COLUMNS "PROJECT|>VMS|>VCPUS|>MEMORY|>DISK|>SNAPSHOTS"

static bool is_data(const struct amount *a)
{
	return a->in_message >= offsetof(Hv__ProjectAmounts, snapshot_mib);
}

static uint64_t *amount_in(Hv__ProjectAmounts *m, const struct amount *a)
{
	return (uint64_t *)((char *)m + a->in_message);
}

static bool is_above(const Hv__ProjectInfo *p, const struct amount *a)
{
	return p->used && p->quota && *amount_in(p->used, a) > *amount_in(p->quota, a);
}

/* "3 of 5", or "3" without a limit. The caller frees. */
static char *use_text(const Hv__ProjectInfo *p, const struct amount *a)
{
	uint64_t used = p->used ? *amount_in(p->used, a) : 0;
	uint64_t limit = p->quota ? *amount_in(p->quota, a) : QUOTA_UNLIMITED;
	char one[FORMAT_LEN], other[FORMAT_LEN];

	if (!p->used || (!p->counts_data && is_data(a)))
		return hv_xstrdup("-");
	if (limit == QUOTA_UNLIMITED)
		return a->in_mib ? hv_xstrdup(format_mib(one, used))
				 : hv_xasprintf("%" PRIu64, used);
	return a->in_mib ? hv_xasprintf("%s of %s", format_mib(one, used), format_mib(other, limit))
			 : hv_xasprintf("%" PRIu64 " of %" PRIu64, used, limit);
}

/* ---- changes */

/* Joins the VM's networks that the project lacks to `list`. Returns the VM; NULL: it cannot be read. */
static Hv__ControlResponse *unlisted_networks(struct cli *cli, const Hv__ProjectInfo *p, char *name,
					      struct buffer *list)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	query.name = name;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r) !=
		HV_OK ||
	    !r->vm_show->vm)
		return NULL;
	for (size_t i = 0; i < r->vm_show->n_nics; i++) {
		const Hv__NicInfo *nic = r->vm_show->nics[i];

		if (!texts_have(p->networks, p->n_networks, nic->network) &&
		    !texts_have(p->own_networks, p->n_own_networks, nic->network))
			buffer_join(list, ", ", "network %s",
				    *nic->network ? nic->network : nic->source);
	}
	return steal_ptr(r);
}

/* An owner's clone may only join the project's networks. */
static void warn_of_templates(struct cli *cli, const Hv__ProjectInfo *p)
{
	for (size_t i = 0; i < p->n_templates; i++) {
		_cleanup_buffer_ struct buffer lacking = {0};
		Hv__ControlResponse *r = unlisted_networks(cli, p, p->templates[i], &lacking);

		response_freep(&r);
		if (lacking.len)
			cli_notice(cli, NOTICE_COMMAND_WARNING,
				   "template %s is on %s, which project %s does not list: %s",
				   p->templates[i], lacking.data, cli->args[0],
				   p->n_networks || p->n_own_networks
				       ? "its owners must choose another network for each clone"
				       : "its owners cannot clone it until the project has a named "
					 "network");
	}
}

/* Its new owners get what the VM has, such as a way into another team's network. */
static void warn_of_unlisted(struct cli *cli, const Hv__ProjectInfo *p, char *name)
{
	_cleanup_buffer_ struct buffer kept = {0};
	_cleanup_response_ Hv__ControlResponse *r = unlisted_networks(cli, p, name, &kept);

	if (!r)
		return;
	for (size_t i = 0; i < r->vm_show->vm->n_tags; i++)
		if (!texts_have(p->tags, p->n_tags, r->vm_show->vm->tags[i]))
			buffer_join(&kept, ", ", "tag %s", r->vm_show->vm->tags[i]);
	if (kept.len)
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "%s keeps what project %s does not list: %s", name, p->name, kept.data);
}

static void warn_of_units(struct cli *cli, const Hv__ProjectInfo *p)
{
	for (size_t i = 0; i < p->n_devices && i < p->n_used_devices; i++) {
		_cleanup_free_ char *name = hv_xstrdup(p->devices[i]);
		uint32_t limit = device_wish_split(name, UINT32_MAX);
		uint32_t used = device_wished(p->used_devices[i], name);

		if (used > limit)
			cli_notice(cli, NOTICE_ABOVE_QUOTA,
				   "project %s is above its quota of device %s, with %u of %u: its "
				   "VMs go on, but get no more",
				   p->name, name, used, limit);
	}
}

static void warn_of_excess(struct cli *cli, const Hv__Command *command)
{
	Hv__ProjectListRequest query = HV__PROJECT_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	query.name = (char *)cli->args[0];
	query.checks_limits = true;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &query.base, &r) !=
		HV_OK ||
	    !r->project_list->n_projects)
		return;
	for (const struct amount *a = amounts; a < amounts + ARRAY_SIZE(amounts); a++) {
		_cleanup_free_ char *use = use_text(r->project_list->projects[0], a);

		if (is_above(r->project_list->projects[0], a))
			cli_notice(cli, NOTICE_ABOVE_QUOTA,
				   "project %s is above its quota of %s, with %s: %s", query.name,
				   a->title, use,
				   value_is(a->field, "backup_mib")
				       ? "jobs go on, but 'vm backup' is refused"
				       : "its VMs go on, but get no more");
	}
	project_limits_warn(cli, r->project_list->projects[0]);
	warn_of_units(cli, r->project_list->projects[0]);
	if (cli->options.templates.count || cli->options.nets.count)
		warn_of_templates(cli, r->project_list->projects[0]);
	if (cli->options.quota_snapshot_data && r->project_list->projects[0]->unmeasured_vms)
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "%u of the VMs of project %s are not measured; " QUOTED_CMD(
			       "hvcluster project assign") " does that",
			   r->project_list->projects[0]->unmeasured_vms, query.name);
	if (command->body_case == HV__COMMAND__BODY_PROJECT_ASSIGN)
		for (size_t i = 0; i < command->project_assign->n_vms; i++)
			warn_of_unlisted(cli, r->project_list->projects[0],
					 command->project_assign->vms[i]);
}

static enum hv_rc project_send(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("project %s", cli->args[0]);
	enum hv_rc rc = cli_check_name(cli, "project", cli->args[0]);

	if (rc == HV_OK)
		rc = cli_command(
		    cli, command,
		    &(struct request_words){subject, done, "hvcluster project list", NULL, NULL});
	if (rc == HV_OK)
		warn_of_excess(cli, command);
	return rc;
}

static enum hv_rc read_limit(struct cli *cli, const struct amount *a, Hv__ProjectSet *set)
{
	const char *text = *(const char *const *)((const char *)&cli->options + a->in_options);
	uint64_t *limit = amount_in(set->quota, a), bytes = 0;
	_cleanup_free_ char *why = NULL;
	int64_t number = 0;

	if (!text)
		return HV_OK;
	MESSAGE_APPEND(set, given, hv_xstrdup(a->field));
	if (value_is(text, "unlimited"))
		*limit = QUOTA_UNLIMITED;
	else if (a->in_mib && hv_parse_size(text, &bytes, &why))
		*limit = disk_mib_of(bytes);
	else if (!a->in_mib && hv_parse_number(text, 0, UINT32_MAX, &number))
		*limit = (uint64_t)number;
	else
		return cli_fail(cli, HV_BAD_INPUT, HELP,
				OPT("%s") " takes %s, or 'unlimited', not " SUBJECT_CUT(40),
				a->option, a->in_mib ? "a size such as 64G" : "a whole number",
				text);
	return HV_OK;
}

static enum hv_rc read_max_networks(struct cli *cli, Hv__ProjectSet *set)
{
	int64_t number = 0;

	if (!hv_parse_number(cli->options.max_networks, 0, NETWORKS_MAX, &number))
		return cli_fail(
		    cli, HV_BAD_INPUT, HELP,
		    OPT("--max-networks") " takes a number from 0 to %d, not " SUBJECT_CUT(40),
		    NETWORKS_MAX, cli->options.max_networks);
	MESSAGE_APPEND(set, given, hv_xstrdup("max_networks"));
	set->max_networks = (uint32_t)number;
	return HV_OK;
}

static void read_list(Hv__ProjectSet *set, const char *field, const struct option_list *typed,
		      char ***items, size_t *count)
{
	if (typed->count)
		MESSAGE_APPEND(set, given, hv_xstrdup(field));
	if (typed->count == 1 && value_is(typed->items[0], "none"))
		return;
	for (size_t i = 0; i < typed->count; i++) {
		_cleanup_free_ char *words = hv_xstrdup(typed->items[i]);

		for (char *rest = words, *word; (word = strsep(&rest, ","));) {
			char *tag = items == &set->tags ? tags_parse(word) : NULL;

			*items = hv_xrealloc(*items, *count + 1, sizeof(char *));
			(*items)[(*count)++] = tag ? tag : hv_xstrdup(word);
		}
	}
}

/* The brain knows no files, and judges only the form. */
static enum hv_rc check_image(struct cli *cli, const char *id)
{
	_cleanup_replies_ struct host_replies found = {0};

	return strchr(id, ':') && !text_ends(id, ":*") ? image_find(cli, NULL, id, &found) : HV_OK;
}

static enum hv_rc show_plan(struct cli *cli, const Hv__Command *command)
{
	const Hv__ProjectSet *set = command->project_set;
	Hv__ProjectListRequest query = HV__PROJECT_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ProjectInfo wanted = HV__PROJECT_INFO__INIT;
	enum hv_rc rc = cli_check_name(cli, "project", set->name);
	bool exists = false;

	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &query.base, &r);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < r->project_list->n_projects; i++)
		if (strcmp(r->project_list->projects[i]->name, set->name) == 0) {
			wanted = *r->project_list->projects[i];
			exists = true;
		}
	if (cli->options.nets.count) {
		wanted.networks = set->networks;
		wanted.n_networks = set->n_networks;
	}
	if (cli->options.templates.count) {
		wanted.templates = set->templates;
		wanted.n_templates = set->n_templates;
	}
	warn_of_templates(cli, &wanted);
	rc = dry_run_try(cli, command,
			 (struct plan_trial){.as_view = true, .tells_obstacles = true});
	/* A project that does not exist has always given this status here. */
	return dry_run_close(cli, r, exists == set->adds ? HV_REFUSED : rc);
}

static enum hv_rc send_values(struct cli *cli, bool adds)
{
	_cleanup_message_ Hv__ProjectSet *set = MESSAGE_NEW(project_set);
	const struct options *o = &cli->options;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = HV_OK;

	message_set(&set->name, cli->args[0]);
	set->adds = adds;
	set->quota = MESSAGE_NEW(project_amounts);
	if (o->description) {
		MESSAGE_APPEND(set, given, hv_xstrdup("description"));
		message_set(&set->description, o->description);
	}
	for (size_t i = 0; rc == HV_OK && i < ARRAY_SIZE(amounts); i++)
		rc = read_limit(cli, &amounts[i], set);
	if (rc == HV_OK && o->max_networks)
		rc = read_max_networks(cli, set);
	read_list(set, "networks", &o->nets, &set->networks, &set->n_networks);
	read_list(set, "storages", &o->granted_storages, &set->storages, &set->n_storages);
	read_list(set, "templates", &o->templates, &set->templates, &set->n_templates);
	read_list(set, "images", &o->images, &set->images, &set->n_images);
	read_list(set, "backup_targets", &o->targets, &set->backup_targets, &set->n_backup_targets);
	read_list(set, "tags", &o->tags, &set->tags, &set->n_tags);
	read_list(set, "devices", &o->project_devices, &set->devices, &set->n_devices);
	for (size_t i = 0; rc == HV_OK && i < set->n_images; i++)
		rc = check_image(cli, set->images[i]);
	if (rc == HV_OK)
		rc = project_limits_read(cli, set);
	if (!adds && !set->n_given)
		return cli_fail(cli, HV_USAGE, "hvcluster help project set",
				"no option says what to change");
	command.body_case = HV__COMMAND__BODY_PROJECT_SET;
	command.project_set = set;
	if (rc == HV_OK && o->dry_run)
		return show_plan(cli, &command);
	return rc == HV_OK ? project_send(cli, &command, adds ? "added" : "changed") : rc;
}

enum hv_rc cmd_project_add(struct cli *cli)
{
	return send_values(cli, true);
}

enum hv_rc cmd_project_set(struct cli *cli)
{
	return send_values(cli, false);
}

enum hv_rc cmd_project_remove(struct cli *cli)
{
	Hv__ProjectRemove body = HV__PROJECT_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_PROJECT_REMOVE;
	command.project_remove = &body;
	return project_send(cli, &command, "removed");
}

/* `project` NULL: the words are VMs that leave their projects. */
static enum hv_rc send_vms(struct cli *cli, const char *project)
{
	_cleanup_message_ Hv__ProjectAssign *assign = MESSAGE_NEW(project_assign);
	_cleanup_free_ char *names = NULL, *text = NULL;
	Hv__Command command = HV__COMMAND__INIT;

	for (size_t i = project ? 1 : 0; i < cli->n_args; i++) {
		enum hv_rc rc = cli_check_name(cli, "VM", cli->args[i]);

		if (rc != HV_OK)
			return rc;
		MESSAGE_APPEND(assign, vms, hv_xstrdup(cli->args[i]));
		if (project)
			MESSAGE_APPEND(assign, disks,
				       project_measure(cli, cli->args[i], NULL, NULL));
	}
	message_set(&assign->project, project ? project : "");
	command.body_case = HV__COMMAND__BODY_PROJECT_ASSIGN;
	command.project_assign = assign;
	names = names_joined(assign->vms, assign->n_vms);
	text = hv_xasprintf("%s %s", project ? "given" : "vm", names);
	if (project)
		return project_send(cli, &command, text);
	return cli_command(
	    cli, &command,
	    &(struct request_words){text, "released", "hvcluster vm list", NULL, NULL});
}

enum hv_rc cmd_project_assign(struct cli *cli)
{
	return send_vms(cli, cli->args[0]);
}

enum hv_rc cmd_project_release(struct cli *cli)
{
	return send_vms(cli, NULL);
}

/* ---- project list, project show */

static bool any_limits_data(const Hv__ProjectListResponse *list)
{
	for (size_t i = 0; i < list->n_projects; i++) {
		const Hv__ProjectInfo *p = list->projects[i];

		if (p->counts_data && p->quota &&
		    (p->quota->snapshot_mib != QUOTA_UNLIMITED ||
		     p->quota->backup_mib != QUOTA_UNLIMITED))
			return true;
	}
	return false;
}

/* The columns of data come only with such a quota, because scripts may count the columns. */
static void show_table(struct cli *cli, const Hv__ProjectListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};
	bool data = any_limits_data(list);

	table_init(&t, 0,
		   data ? COLUMNS "|>SNAPSHOT DATA|>BACKUP DATA|DESCRIPTION"
			: COLUMNS "|DESCRIPTION");
	for (size_t i = 0; i < list->n_projects; i++) {
		const Hv__ProjectInfo *p = list->projects[i];

		table_cell(&t, BOLD, "%s", p->name);
		for (const struct amount *a = amounts; a < amounts + ARRAY_SIZE(amounts); a++) {
			_cleanup_free_ char *use = use_text(p, a);

			if (data || !is_data(a))
				table_cell(&t, is_above(p, a) ? RED : PLAIN, "%s", use);
		}
		table_cell(&t, PLAIN, "%s", p->description);
	}
	table_print(&t, &cli->out);
	for (size_t i = 0; i < list->n_projects; i++) {
		_cleanup_free_ char *limits = project_limits_text(list->projects[i]);

		if (limits)
			out_printf(&cli->out, PLAIN,
				   "%s: limits for each disk, interface and VM: %s\n",
				   list->projects[i]->name, limits);
	}
	for (size_t i = 0; i < list->n_projects; i++)
		if (list->projects[i]->unmeasured_vms)
			out_printf(&cli->out, YELLOW,
				   "%s: the disks of %u of its VMs are not measured; 'hvcluster "
				   "project assign' does that\n",
				   list->projects[i]->name, list->projects[i]->unmeasured_vms);
	if (!list->n_projects)
		out_printf(&cli->out, PLAIN, "No projects. Add one: " HELP "\n");
}

static void show_list(const struct out *o, const char *title, char *const *items, size_t count)
{
	_cleanup_free_ char *names = names_joined(items, count);

	out_printf(o, PLAIN, "  %s: %s\n", title, count ? names : "none");
}

static void show_lists(const struct out *o, const Hv__ProjectInfo *p)
{
	out_printf(o, PLAIN, "\nIts owners may use:\n");
	show_list(o, "networks", p->networks, p->n_networks);
	if (p->n_own_networks || p->max_networks) {
		_cleanup_free_ char *title =
		    hv_xasprintf("its private networks (quota %u)", p->max_networks);

		show_list(o, title, p->own_networks, p->n_own_networks);
	}
	show_list(o, "storages", p->storages, p->n_storages);
	show_list(o, "templates", p->templates, p->n_templates);
	show_list(o, "images", p->images, p->n_images);
	show_list(o, "backup targets", p->backup_targets, p->n_backup_targets);
	show_list(o, "tags", p->tags, p->n_tags);
	if (p->n_devices)
		show_list(o, "devices", p->devices, p->n_devices);
	if (p->n_used_devices)
		show_list(o, "devices that its VMs ask for", p->used_devices, p->n_used_devices);
}

enum hv_rc cmd_project_list(struct cli *cli)
{
	Hv__ProjectListRequest all = HV__PROJECT_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc =
	    cli->n_args ? project_ask_with_limits(cli, cli->args[0], &r)
			: cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_PROJECT_LIST, &all.base, &r);

	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, r, json_of(&r->project_list->base), false);
		return HV_OK;
	}
	show_stale(cli, r);
	show_table(cli, r->project_list);
	if (cli->n_args) {
		show_lists(&cli->out, r->project_list->projects[0]);
		project_limits_warn(cli, r->project_list->projects[0]);
	}
	return HV_OK;
}
