/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The plan of a recovery as text and as JSON. */
#include "cli/recover/plan.h"

#include "base/size.h"
#include "cli/config_backup/cmd_restore.h"
#include "cli/output/format.h"

static const char *const actions[] = {[RECOVER_RESTORE] = "restore",
				      [RECOVER_KEEP] = "keep",
				      [RECOVER_PRESENT] = "present",
				      [RECOVER_DEFINE] = "define",
				      [RECOVER_SKIP] = "skip"};

static const Hv__BackupPoint *point_of(const struct recovered_vm *vm)
{
	return vm->action == RECOVER_RESTORE ? vm->stored->point : NULL;
}

static void show_table(const struct recovery *r)
{
	_cleanup_(table_done) struct table t = {0};
	char made[FORMAT_LEN];

	table_init(&t, 2, "VM|ACTION|POINT|MADE|>SIZE|HOST|START|REMARK");
	for (const struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++) {
		const Hv__BackupPoint *p = point_of(vm);
		const bool by_record = vm->add && vm->definition == DEFINED_BY_RECORD;

		table_cell(&t, BOLD, "%s", vm->name);
		table_cell(&t, vm->action >= RECOVER_DEFINE ? YELLOW : PLAIN, "%s",
			   actions[vm->action]);
		table_cell(&t, PLAIN, "%s", p ? p->id : "");
		table_cell(&t, PLAIN, "%s",
			   p ? format_ago(made, point_wall_ms(p), format_now_ms()) : "");
		table_cell(&t, PLAIN, "%s", p ? HV_SIZE_TEXT(p->bytes) : "");
		table_cell(&t, PLAIN, "%s", vm->host ? vm->host : "");
		table_cell(&t, vm->ran && !recovered_starts(vm) ? YELLOW : PLAIN, "%s",
			   vm->is_template	  ? "template"
			   : recovered_starts(vm) ? "yes"
						  : "no");
		table_cell(&t, PLAIN, "%s%s%s", by_record ? "by its record" : "",
			   by_record && vm->remark.len ? "; " : "",
			   vm->remark.len ? vm->remark.data : "");
	}
	if (r->n_vms)
		table_print(&t, &r->cli->out);
}

void recovery_show_losses(const struct recovery *r)
{
	const struct out *out = &r->cli->out;
	const char *title = r->carried_out	      ? "Not back, beyond the plan"
			    : r->cli->options.if_lost ? "Would not come back"
						      : "Will not come back";

	for (size_t i = 0; i < json_array_size(r->losses); i++) {
		const char *object = "", *text = "", *command = "";
		_cleanup_free_ char *line = NULL;

		json_unpack(json_array_get(r->losses, i), "{ss ss ss}", "object", &object, "text",
			    &text, "command", &command);
		line = hv_xasprintf("%s: %s", object, text);
		if (json_object_get(r->told, line))
			continue;
		json_object_set_new(r->told, line, json_true());
		if (title)
			out_printf(out, BOLD, "\n%s:\n", title);
		title = NULL;
		out_printf(out, PLAIN, "  %s\n", line);
		out_printf(out, DIM, "    try: %s\n", command);
	}
	fflush(out->file);
}

void recovery_tell_newer(const struct recovery *r)
{
	for (const struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++)
		for (size_t i = 0; i < vm->n_newer; i++) {
			_cleanup_free_ char *command = state_command(vm->newer[i]);

			if (!json_object_get(r->told, command))
				inventory_tell(r->cli, vm->newer[i],
					       vm->action <= RECOVER_KEEP ? &vm->taken : NULL);
			json_object_set_new(r->told, command, json_true());
		}
}

static const char *location_of(const struct recovery *r)
{
	return r->source->target ? r->source->target->location : "";
}

void recovery_show(const struct recovery *r)
{
	_cleanup_buffer_ struct buffer hosts = {0};
	_cleanup_buffer_ struct buffer objects = {0};
	const struct out *out = &r->cli->out;
	char date[FORMAT_LEN];
	const char *former;
	json_t *name;

	if (*r->backup->cluster)
		out_printf(out, BOLD, "Cluster %s from %s\n", r->backup->cluster,
			   r->source->target ? location_of(r) : "its storages");
	if (*r->cluster_id && r->n_clusters)
		out_printf(out, PLAIN, "Records of the cluster with the id %s%s\n", r->cluster_id,
			   recovery_goes_back(r) ? " are not taken" : "");
	if (*r->source->configuration)
		out_printf(out, PLAIN, "Configuration %s of %s\n", r->source->configuration,
			   format_date(date, r->backup->wall_ms));
	json_object_foreach(r->hosts, former, name)
	{
		if (json_string_length(name) && strcmp(former, json_string_value(name)) != 0)
			buffer_join(&hosts, ", ", "%s takes the place of %s",
				    json_string_value(name), former);
	}
	if (hosts.len)
		out_printf(out, PLAIN, "Hosts: %s\n", hosts.data);
	for (size_t i = 0; i < r->config.n_steps; i++)
		if (r->config.steps[i].action == RESTORE_ADD &&
		    !IS_COMMAND(r->config.steps[i].command, VM_ADD) &&
		    !IS_COMMAND(r->config.steps[i].command, PROJECT_ASSIGN))
			buffer_join(&objects, ", ", "%s", r->config.steps[i].object);
	if (objects.len)
		out_printf(out, PLAIN, "Comes back: %s\n", objects.data);
	out_printf(out, PLAIN, "\n");
	show_table(r);
	recovery_show_losses(r);
}

static json_t *json_of_findings(const struct recovered_vm *vm)
{
	static const char *const sources[] = {[UNDEFINED] = "",
					      [DEFINED_BY_CONFIGURATION] = "configuration",
					      [DEFINED_BY_POINT] = "point",
					      [DEFINED_BY_RECORD] = "record"};
	json_t *newer = json_array();

	for (size_t i = 0; i < vm->n_newer; i++) {
		_cleanup_free_ char *text = state_words(vm->newer[i]),
				    *command = state_command(vm->newer[i]);

		json_array_append_new(newer,
				      json_pack("{ss ss}", "text", text, "command", command));
	}
	return json_pack("{ss so sb sO so}", "definition", sources[vm->definition], "record",
			 json_text(vm->record ? vm->record->found->file : ""), "lost", vm->is_lost,
			 "host_uses", vm->host_uses, "newer", newer);
}

static json_t *json_of_clusters(const struct recovery *r)
{
	json_t *all = json_array();

	for (const struct recorded_cluster *c = r->clusters; c && c < r->clusters + r->n_clusters;
	     c++)
		json_array_append_new(all, json_pack("{so so sI sb}", "id", json_text(c->id),
						     "name", json_text(c->name), "records",
						     (json_int_t)c->records, "selected",
						     strcmp(c->id, r->cluster_id) == 0));
	return all;
}

static json_t *json_of_vm(const struct recovered_vm *vm)
{
	const Hv__BackupPoint *p = point_of(vm);

	return json_pack("{so so sb ss so sI sI so sb so so}", "name", json_text(vm->name), "uuid",
			 json_text(vm->uuid), "is_template", vm->is_template, "action",
			 actions[vm->action], "point", json_text(p ? p->id : ""), "point_wall_ms",
			 (json_int_t)(p ? point_wall_ms(p) : 0), "bytes",
			 (json_int_t)(p ? p->bytes : 0), "node",
			 json_text(vm->host ? vm->host : ""), "starts", recovered_starts(vm),
			 "remark", json_text(vm->remark.len ? vm->remark.data : ""), "failure",
			 json_text(vm->failure ? vm->failure : ""));
}

json_t *recovery_json(const struct recovery *r)
{
	json_t *hosts = json_array(), *vms = json_array(), *name;
	const char *former;

	json_object_foreach(r->hosts, former, name)
	{
		json_array_append_new(hosts, json_pack("{ss sO}", "former", former, "node", name));
	}
	for (size_t i = 0; i < r->n_vms; i++) {
		json_array_append_new(vms, json_of_vm(&r->vms[i]));
		json_object_update_new(json_array_get(vms, i), json_of_findings(&r->vms[i]));
	}
	return json_pack("{so so so sI sb sb so so sO so so so}", "cluster",
			 json_text(r->backup->cluster), "target", json_text(location_of(r)),
			 "configuration", json_text(r->source->configuration), "wall_ms",
			 (json_int_t)r->backup->wall_ms, "if_lost", r->cli->options.if_lost,
			 "carried_out", r->carried_out, "hosts", hosts, "vms", vms, "losses",
			 r->losses, "steps", restore_steps_json(&r->config), "cluster_id",
			 json_text(r->cluster_id), "clusters", json_of_clusters(r));
}
