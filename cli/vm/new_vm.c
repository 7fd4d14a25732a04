/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/new_vm.h"

#include "base/text.h"
#include "base/text_decode.h"
#include "cli/dry_run.h"
#include "cli/file.h"
#include "cli/image/lookup.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "cli/query.h"
#include "cli/vm/secure_boot.h"
#include "cli/storage/storages.h"
#include "cli/vm/labels.h"
#include "cli/vm/task.h"
#include "proto/new_files.h"
#include "proto/redact.h"
#include "proto/storage_kind.h"
#include "proto/tags.h"

#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

#define TEXT_MAX 32768 /* user data and network configuration fit in a task's data together */

/* Links in an absolute path stay: they may lead to another place on each host. */
enum hv_rc new_vm_image(struct cli *cli, const char *path, char **field)
{
	_cleanup_free_ char *real = NULL;

	if (!path)
		return HV_OK;
	if (image_is_named(path) || image_is_bare_name(path)) {
		enum hv_rc rc = image_path(cli, NULL, path, &real);

		if (rc == HV_OK)
			message_set(field, real);
		return rc;
	}
	real = realpath(path, NULL);
	if (!real)
		return cli_fail(cli, HV_NOT_FOUND,
				"check the path, and that its storage is mounted",
				TYPED("%s") ": %s", path, strerror(errno));
	message_set(field, *path == '/' ? path : real);
	for (size_t len = strlen(*field); len && (*field)[len - 1] == '/'; len--)
		(*field)[len - 1] = '\0';
	return HV_OK;
}

enum hv_rc new_vm_text(struct cli *cli, const char *path, char **field)
{
	_cleanup_free_ char *text = NULL, *why = NULL;
	enum hv_rc rc;
	size_t len;

	if (!path)
		return HV_OK;
	rc = file_read(path, cli->in, TEXT_MAX, &text, &len, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, NULL, "%s", why);
	text_normalize(&text, &len);
	if (!len || strlen(text) != len)
		return cli_fail(cli, HV_BAD_INPUT, NULL, TYPED("%s") " is %s", path,
				len ? "not a text file" : "empty");
	message_set(field, text);
	return HV_OK;
}

enum hv_rc new_vm_setting(struct cli *cli, const char *key, char **ret)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__SettingsRequest settings = HV__SETTINGS_REQUEST__INIT;
	enum hv_rc rc;

	/* His project's storages take the place of these. */
	if (project_binds_caller(cli) &&
	    (strcmp(key, "vm_folder") == 0 || strcmp(key, "vm_storage") == 0))
		return HV_OK;
	request.body_case = HV__CONTROL_REQUEST__BODY_SETTINGS;
	request.settings = &settings;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_SETTINGS, &r);
	for (size_t i = 0; rc == HV_OK && !*ret && i < r->settings->n_settings; i++)
		if (strcmp(r->settings->settings[i]->key, key) == 0 &&
		    *r->settings->settings[i]->value)
			*ret = hv_xstrdup(r->settings->settings[i]->value);
	return rc;
}

static enum hv_rc choose_folder(struct cli *cli, Hv__VmSpec *spec)
{
	_cleanup_free_ char *usual = NULL;
	enum hv_rc rc = new_vm_setting(cli, "vm_folder", &usual);
	const char *folder = cli->options.folder ? cli->options.folder : usual;

	if (rc != HV_OK)
		return rc;
	if ((!folder || !*folder) && (*spec->rbd_place || spec->keeps_pools))
		return HV_OK; /* the host that plans the VM knows whether it needs one */
	if (!folder && new_vm_take_only_storage(cli, spec))
		return HV_OK;
	if (!folder || !*folder)
		return cli_fail(
		    cli, HV_USAGE,
		    CMD("hvcluster settings set vm_folder /srv/vms") COMMA_OR OPT(
			"--folder") " /srv/vms; for Ceph or local disks: " OPT("--storage NAME")
			COMMA_OR CMD("hvcluster settings set vm_storage NAME"),
		    "no folder or storage is named for the VM's disks");
	return new_vm_path(cli, folder, &spec->parent_folder);
}

/* ---- the hosts */

static const char *place_of(const Hv__VmFiles *files)
{
	return *files->pool ? files->pool : files->folder;
}

/* Returns the number of obstacles. A `copy` of a VM starts without a medium, as its original does. */
static size_t list_obstacles(struct cli *cli, const struct host_reply *host, bool copy, FILE *out)
{
	const Hv__CanRunAnswer *answer = host->body;
	size_t count = 0;

	if (!answer) {
		cli_notice(cli, NOTICE_NOT_CHECKED, "%s was not checked: %s", host->node,
			   host->text);
		return 0;
	}
	for (size_t i = 0; i < answer->n_obstacles; i++) {
		const Hv__Obstacle *obstacle = answer->obstacles[i];

		if (copy && strcmp(obstacle->kind, "medium") == 0) {
			cli_notice(cli, NOTICE_VM_OBSTACLE,
				   "on %s %s, so the VM starts with an empty drive there",
				   host->node, obstacle->text);
			continue;
		}
		fprintf(out, "%son %s %s", ftell(out) ? "; " : "", host->node, obstacle->text);
		count++;
	}
	return count;
}

static bool has_obstacle(const Hv__CanRunAnswer *answer, const char *kind)
{
	for (size_t i = 0; answer && i < answer->n_obstacles; i++)
		if (strcmp(answer->obstacles[i]->kind, kind) == 0)
			return true;
	return false;
}

/* Does a named network of the VM leave the host out? */
static bool is_excluded(const Hv__CanRunAnswer *answer)
{
	return has_obstacle(answer, "excluded");
}

static bool places_exclude(struct cli *cli, const Hv__CanRunQuery *request, const char *node,
			   const char *maker)
{
	for (size_t i = 0; i < request->n_new_files; i++)
		if (cli_storage_excludes(cli, request->new_files[i], node, maker))
			return true;
	return false;
}

static const char *remedy(const struct host_replies *hosts, bool is_new)
{
	for (size_t i = 0; is_new && i < hosts->count; i++)
		if (has_obstacle(hosts->at[i].body, "network"))
			return OPT("--net") " with a network of " QUOTED_CMD(
			    "hvcluster network list") OR_ELSE
			    "fix that" COMMA_OR ADD_OPT("--force") " to go on without those hosts";
	for (size_t i = 0; is_new && i < hosts->count; i++)
		if (has_obstacle(hosts->at[i].body, "medium"))
			return "copy the ISO into a storage with " QUOTED_CMD(
			    "hvcluster image add FILE") ", and give its STORAGE:NAME" OR_ELSE
			    ADD_OPT("--force") " to go on without those hosts";
	return "fix that" COMMA_OR ADD_OPT("--force") " to go on without those hosts";
}

/* New local disks must lie on the host that has the VM's other local files. NULL: the maker will do. */
static const char *host_of_other_files(struct cli *cli, const Hv__CanRunQuery *request,
				       const struct host_replies *hosts, const char *maker)
{
	const char *able = NULL;
	bool lacks = false;

	for (const struct host_reply *h = hosts->at; maker && h < hosts->at + hosts->count; h++) {
		const Hv__CanRunAnswer *answer = h->body;

		if (strcmp(h->node, maker) == 0)
			lacks = has_obstacle(answer, "file");
		else if (answer && !answer->n_obstacles)
			able = h->node;
	}
	return lacks && able && places_exclude(cli, request, able, maker) &&
		       !places_exclude(cli, request, able, able)
		   ? able
		   : NULL;
}

enum hv_rc new_vm_check_hosts(struct cli *cli, const char *xml, const Hv__VmFiles *files,
			      const char *maker)
{
	_cleanup_message_ Hv__CanRunQuery *request = MESSAGE_NEW(can_run_query);
	const struct host_query query = {
	    .kind = HV_QUERY_CAN_RUN, .request = &request->base, .all = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	_cleanup_free_ char *text = NULL;
	bool copy = files && (*files->source_sum || files->backup);
	size_t len, unable = 0, excluded = 0;
	const char *holder;
	enum hv_rc rc;
	FILE *out;

	/* A template never runs, and the hosts would miss the very disks that it gets back. */
	for (size_t i = 0; files && i < files->n_files; i++)
		if (*files->files[i]->base_path)
			return HV_OK;
	message_set(&request->xml, xml);
	if (files && *files->seal)
		request->planned = message_copy(&files->base);
	if (files)
		MESSAGE_APPEND(request, new_files, hv_xstrdup(place_of(files)));
	for (size_t i = 1; files && new_folder_at(files, i); i++)
		MESSAGE_APPEND(request, new_files, hv_xstrdup(new_folder_at(files, i)));
	rc = cli_query(cli, &query, &hosts);
	if (rc != HV_OK)
		return rc;
	holder = host_of_other_files(cli, request, &hosts, maker);
	if (holder)
		return cli_fail(
		    cli, HV_REFUSED, SAME_COMMAND " on that host, or a shared storage",
		    "the new disks would be local to %s, but the VM needs a file that only %s has",
		    maker, holder);
	out = open_memstream(&text, &len);
	hv_assert(out);
	for (size_t i = 0; i < hosts.count; i++)
		excluded += is_excluded(hosts.at[i].body);
	for (size_t i = 0; i < hosts.count; i++) {
		const Hv__CanRunAnswer *answer = hosts.at[i].body;

		if (is_excluded(answer) && excluded < hosts.count)
			continue;
		if (!files || !answer || !answer->n_obstacles ||
		    !places_exclude(cli, request, hosts.at[i].node, maker))
			unable += list_obstacles(cli, &hosts.at[i], copy, out) > 0;
	}
	fclose(out);
	if (unable && !cli->options.force)
		return cli_fail(cli, HV_REFUSED, remedy(&hosts, files != NULL),
				"%s host can run the VM: %s",
				unable + excluded >= hosts.count ? "no" : "not every", text);
	if (unable)
		cli_notice(cli, NOTICE_VM_OBSTACLE, "%s", text);
	return HV_OK;
}

static bool is_lack_of_host(const Hv__Obstacle *o)
{
	return tags_have("network,device,cpu,machine", o->kind);
}

enum hv_rc new_vm_check_lacks(struct cli *cli, const char *name, const char *xml, bool must_start)
{
	Hv__CanRunQuery request = HV__CAN_RUN_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_CAN_RUN, .request = &request.base, .all = true, .quiet = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	_cleanup_buffer_ struct buffer lacks = {0};
	bool has_host = false;

	request.xml = (char *)xml;
	if (cli_query(cli, &query, &hosts) != HV_OK)
		return HV_OK;
	for (const struct host_reply *h = hosts.at; h < hosts.at + hosts.count; h++) {
		const Hv__CanRunAnswer *answer = h->body;
		const size_t before = lacks.len;

		for (size_t i = 0; answer && !is_excluded(answer) && i < answer->n_obstacles; i++)
			if (is_lack_of_host(answer->obstacles[i]))
				buffer_join(&lacks, "; ", "on %s %s", h->node,
					    answer->obstacles[i]->text);
		has_host |= answer && !is_excluded(answer) && lacks.len == before;
	}
	if (lacks.len && must_start && !has_host)
		return cli_fail(cli, HV_REFUSED,
				"provide that" OR_ELSE SAME_WITHOUT("--start") ", then " CMD(
				    "hvcluster vm edit VM"),
				"no host can run VM " SUBJECT " as it was then: %s", name,
				lacks.data);
	if (lacks.len)
		cli_notice(cli, NOTICE_VM_OBSTACLE, "VM %s cannot start on %s host: %s", name,
			   has_host ? "every" : "any", lacks.data);
	return HV_OK;
}

/* ---- the task */

const char *new_vm_attribute(const Hv__BackupSource *point, const char *key)
{
	for (size_t i = 0; i < point->n_attribute_keys && i < point->n_attribute_values; i++)
		if (strcmp(point->attribute_keys[i], key) == 0)
			return point->attribute_values[i];
	return NULL;
}

/* A test failover gets no tags: jobs, rules and bulk commands are not meant for it. */
static enum hv_rc give_labels(struct cli *cli, const struct new_vm *vm, const Hv__VmPlan *plan,
			      struct labels *labels, Hv__VmAdd *add)
{
	const Hv__BackupSource *point = plan->files->backup;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_free_ char *tags = NULL;
	enum hv_rc rc;

	if (point)
		return labels_for_new_vm(cli, new_vm_attribute(point, "tags"),
					 new_vm_attribute(point, "notes"), labels, add);
	if (!vm->original)
		return labels_for_new_vm(cli, plan->tags, plan->notes, labels, add);
	rc = cli_ask_vm(cli, false, false, &r);
	if (rc != HV_OK)
		return rc;
	if (!vm->tests_replica)
		tags = labels_tags_of(r->vm_show->vm->tags, r->vm_show->vm->n_tags);
	return labels_for_new_vm(cli, tags, r->vm_show->notes, labels, add);
}

static enum hv_rc send_task(struct cli *cli, const struct new_vm *vm, const char *from,
			    const Hv__VmPlan *plan, const struct host_reply *planner)
{
	_cleanup_free_ char *summary = hv_xasprintf("%s%s%s in %s", vm->kind, *from ? " from " : "",
						    from, place_of(plan->files));
	_cleanup_free_ char *done = hv_xasprintf("%s%s", vm->done, vm->start ? " and started" : "");
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;
	_cleanup_labels_ struct labels labels = {0};
	enum hv_rc rc = give_labels(cli, vm, plan, &labels, &add);

	if (rc != HV_OK)
		return rc;
	plan->files->start = vm->start;
	plan->files->force = cli->options.force;
	add.xml = plan->xml;
	add.priority = cli->options.priority;
	task.name = plan->name;
	task.kind = (char *)vm->kind;
	task.summary = summary;
	task.create = &add;
	task.new_uuid = !plan->files->keeps_identity;
	task.node = (char *)planner->node;
	task.tests_replica = vm->tests_replica;
	if (vm->original)
		task.other = (char *)vm->original;
	return cli_task(cli, &task, &plan->files->base, done);
}

/* cloud-init compares MAC addresses in small letters. */
void new_vm_take_mac(const struct cli *cli, Hv__VmSpec *spec, size_t i)
{
	if (i >= cli->options.macs.count || !*cli->options.macs.items[i])
		return;
	message_set(&spec->macs[i], cli->options.macs.items[i]);
	for (char *c = spec->macs[i]; *c; c++)
		*c = (char)tolower((unsigned char)*c);
}

static enum hv_rc read_origin(struct cli *cli, Hv__VmSpec *spec)
{
	enum hv_rc rc = new_vm_text(cli, cli->options.origin, &spec->origin);

	if (rc == HV_OK && !notes_valid(spec->origin))
		return cli_fail(cli, HV_BAD_INPUT, NULL,
				OPT("--origin") " takes plain text of at most %u bytes", NOTES_MAX);
	return rc;
}

enum hv_rc new_vm_complete(struct cli *cli, Hv__VmSpec *spec)
{
	enum hv_rc rc = cloud_init_read_network(cli, spec);

	if (rc == HV_OK)
		rc = read_origin(cli, spec);
	while (spec->n_macs < cli->options.macs.count) {
		MESSAGE_APPEND(spec, macs, hv_xstrdup(""));
		new_vm_take_mac(cli, spec, spec->n_macs - 1);
	}
	for (size_t i = 0; i < cli->options.nets.count; i++)
		MESSAGE_APPEND(spec, networks, hv_xstrdup(cli->options.nets.items[i]));
	if (rc == HV_OK && !*spec->parent_folder)
		rc = choose_folder(cli, spec);
	if (rc == HV_OK)
		cli_storage_warn_of_backups(cli, spec->parent_folder,
					    cli->options.folder || cli->options.new_storage);
	return rc;
}

static enum hv_rc ask_for_plan(struct cli *cli, const char *original, Hv__VmSpec *spec,
			       struct host_replies *ret)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	enum hv_rc rc =
	    original && !*spec->source_xml ? cli_ask_vm(cli, true, false, &shown) : HV_OK;

	if (rc != HV_OK)
		return rc;
	spec->keeps_pools = original && !cli->options.new_storage;
	if (shown)
		message_set(&spec->source_xml, shown->vm_show->xml);
	return cli_query_one(cli,
			     &(struct host_query){.kind = HV_QUERY_VM_PLAN,
						  .vm = original ? cli->args[0] : NULL,
						  .node = cli->options.on,
						  .request = &spec->base},
			     ret);
}

enum hv_rc new_vm_begin(struct cli *cli, const struct new_vm *vm, Hv__VmSpec *spec)
{
	const char *from = vm->original ? vm->original : *spec->image ? spec->image : spec->archive;
	_cleanup_replies_ struct host_replies planned = {0};
	enum hv_rc rc = new_vm_complete(cli, spec);

	if (rc == HV_OK)
		rc = ask_for_plan(cli, vm->original, spec, &planned);
	return rc == HV_OK ? new_vm_carry_out(cli, vm, from, planned.at[0].body, &planned) : rc;
}

enum hv_rc new_vm_hold(struct cli *cli, const struct new_vm *vm, const char *from,
		       const Hv__VmPlan *plan, const struct host_replies *planned)
{
	enum hv_rc rc = dry_run_go_on(send_task(cli, vm, from, plan, &planned->at[0]));
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;

	if (rc != HV_OK || !vm->start_on)
		return rc;
	start.name = plan->name;
	start.node = (char *)vm->start_on;
	command.body_case = HV__COMMAND__BODY_VM_START;
	command.vm_start = &start;
	return dry_run_go_on(dry_run_hold(&command));
}

enum hv_rc new_vm_show_plan(struct cli *cli, const Hv__VmPlan *plan,
			    const struct host_replies *planned, bool tells_obstacles)
{
	const struct out out = cli->out;
	enum hv_rc refusal;

	if (project_binds_caller(cli))
		redact_xml(plan->xml, strlen(plan->xml), NULL);
	if (!cli->options.json) {
		fprintf(out.file, "%s\n", plan->xml);
		fflush(out.file);
		cli->out = cli->err; /* scripts take all of the output for the XML */
	}
	refusal = dry_run_try(cli, NULL, (struct plan_trial){.tells_obstacles = tells_obstacles});
	cli->out = out;
	if (cli->options.json)
		json_show(cli, planned->response,
			  json_pack("{ss ss ss}", "name", plan->name, "xml", plan->xml, "refusal",
				    refusal ? hv_rc_name(refusal) : ""),
			  false);
	return dry_run_ends(cli, refusal);
}

enum hv_rc new_vm_carry_out(struct cli *cli, const struct new_vm *vm, const char *from,
			    const Hv__VmPlan *plan, const struct host_replies *planned)
{
	enum hv_rc rc = new_vm_check_hosts(cli, plan->xml, plan->files, planned->at[0].node);

	if (rc != HV_OK)
		return rc;
	if (!plan->files->backup && strstr(plan->xml, " secure=\"yes\""))
		secure_boot_warn(cli, planned->at[0].node);
	if (!cli->options.dry_run || cli->options.given[OPT_TRIAL] || cli->task_held)
		return send_task(cli, vm, from, plan, &planned->at[0]);
	rc = new_vm_hold(cli, vm, from, plan, planned);
	return rc == HV_OK ? new_vm_show_plan(cli, plan, planned, true) : rc;
}
