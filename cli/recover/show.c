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
		table_cell(&t, PLAIN, "%s", vm->remark.len ? vm->remark.data : "");
	}
	if (r->n_vms)
		table_print(&t, &r->cli->out);
}

void recovery_show_losses(const struct recovery *r)
{
	const struct out *out = &r->cli->out;

	out_printf(out, BOLD, "\n%s:\n",
		   r->carried_out	     ? "Not back"
		   : r->cli->options.if_lost ? "Would not come back"
					     : "Will not come back");
	for (size_t i = 0; i < json_array_size(r->losses); i++) {
		const char *object = "", *text = "", *command = "";

		json_unpack(json_array_get(r->losses, i), "{ss ss ss}", "object", &object, "text",
			    &text, "command", &command);
		out_printf(out, PLAIN, "  %s: %s\n", object, text);
		out_printf(out, DIM, "    try: %s\n", command);
	}
	fflush(out->file);
}

void recovery_show(const struct recovery *r)
{
	_cleanup_buffer_ struct buffer hosts = {0};
	_cleanup_buffer_ struct buffer objects = {0};
	const struct out *out = &r->cli->out;
	char date[FORMAT_LEN];
	const char *former;
	json_t *name;

	out_printf(out, BOLD, "Cluster %s from %s\n", r->backup->cluster,
		   r->source->target->location);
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
	for (size_t i = 0; i < r->n_vms; i++)
		json_array_append_new(vms, json_of_vm(&r->vms[i]));
	return json_pack(
	    "{so so so sI sb sb so so sO so}", "cluster", json_text(r->backup->cluster), "target",
	    json_text(r->source->target->location), "configuration",
	    json_text(r->source->configuration), "wall_ms", (json_int_t)r->backup->wall_ms,
	    "if_lost", r->cli->options.if_lost, "carried_out", r->carried_out, "hosts", hosts,
	    "vms", vms, "losses", r->losses, "steps", restore_steps_json(&r->config));
}
