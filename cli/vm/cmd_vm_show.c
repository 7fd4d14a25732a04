/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text.h"
#include "cli/backups/lookup.h"
#include "cli/backups/status.h"
#include "cli/cli.h"
#include "cli/output/format.h"
#include "cli/replica/status.h"
#include "cli/output/show_protection.h"
#include "cli/stats/section.h"
#include "cli/storage/usage.h"
#include "cli/vm/change.h"
#include "cli/vm/labels.h"
#include "cli/vm/summary.h"
#include "resource/state/cluster.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>

/* ---------------------------------------------------------------- vm show, vm explain */

/* The words that an attribute takes, by key. An attribute that takes a number has none. */
static json_t *attribute_choices(void)
{
	json_t *object = json_object();

	for (size_t i = 0; i < vm_attribute_count(); i++) {
		json_t *list = json_array();

		for (char *word; (word = vm_attribute_choice(i, json_array_size(list))); free(word))
			json_array_append_new(list, json_text(word));
		json_object_set_new(object, vm_attribute_at(i)->key, list);
	}
	return object;
}

static json_t *vm_json(struct cli *cli, const Hv__VmShowResponse *r, bool statistics)
{
	json_t *object = json_of(&r->base), *help = json_object();
	_cleanup_free_ char *mark = *r->xml ? edit_mark(r->xml) : NULL;

	for (size_t i = 0; i < vm_attribute_count(); i++)
		json_object_set_new(help, vm_attribute_at(i)->key,
				    json_string(vm_attribute_at(i)->help));
	json_object_set_new(object, "attribute_help", help);
	json_object_set_new(object, "attribute_choices", attribute_choices());
	json_object_set_new(object, "edit_mark", json_string(mark ? mark : ""));
	if (!statistics)
		return object;
	summary_add_json(cli, r, object);
	return usage_vm_json(cli, r->vm->name,
			     stats_section_json(cli, r->vm->node, r->vm->name, object));
}

enum hv_rc cli_ask_vm(struct cli *cli, bool xml, bool explain, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__VmShowRequest show = HV__VM_SHOW_REQUEST__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	show.name = (char *)cli->args[0];
	show.xml = xml;
	show.explain = explain;
	request.body_case = HV__CONTROL_REQUEST__BODY_VM_SHOW;
	request.vm_show = &show;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_VM_SHOW, ret);
	if (rc != HV_OK)
		return rc;
	if (!(*ret)->vm_show->vm)
		return cli_fail(cli, HV_PROTOCOL, "hvcluster --version",
				"clusterd's answer has no VM in it");
	return HV_OK;
}

/* Also prints the answer with --json, or else a warning if the answer is stale. */
static enum hv_rc ask_vm(struct cli *cli, bool xml, bool explain, Hv__ControlResponse **ret)
{
	enum hv_rc rc = cli_ask_vm(cli, xml, explain, ret);

	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		json_show(cli, *ret, vm_json(cli, (*ret)->vm_show, !explain), false);
	else
		show_stale(cli, *ret);
	return HV_OK;
}

static void show_headline(const struct out *o, const Hv__VmInfo *vm)
{
	char ago[FORMAT_LEN];

	out_printf(o, BOLD, "%s", vm->name);
	fputs(" is ", o->file);
	out_printf(o, colour_of_state(vm->state), "%s", vm->state);
	if (*vm->node)
		out_printf(o, PLAIN, " on %s", vm->node);
	if (*vm->target)
		out_printf(o, PLAIN, ", on its way to %s", vm->target);
	if (vm->since_wall_ms)
		out_printf(o, PLAIN, ", since %s",
			   format_ago(ago, vm->since_wall_ms, format_now_ms()));
	fputc('\n', o->file);
	if (*vm->stopped_by)
		out_printf(o, PLAIN, "  by %s, %s%s%s\n", vm->stopped_by,
			   format_ago(ago, vm->stopped_wall_ms, format_now_ms()),
			   *vm->stop_reason ? ": " : "", vm->stop_reason);
}

static void show_attributes(const struct out *o, const Hv__VmShowResponse *r)
{
	if (*r->lock)
		out_printf(o, YELLOW, "  locked: %s\n", r->lock);
	for (size_t i = 0; i < r->n_changed_attributes; i++) {
		const Hv__KeyValue *kv = r->changed_attributes[i];

		out_printf(o, PLAIN, "%s%s %s%s", i ? ", " : "  ", kv->key, kv->value,
			   i + 1 == r->n_changed_attributes ? "\n" : "");
	}
}

static void show_resources(const struct out *o, const Hv__VmResources *r)
{
	char buf[FORMAT_LEN];

	if (r->memory_mib < r->max_memory_mib)
		out_printf(o, PLAIN, "  the guest starts with %s of its memory\n",
			   format_mib(buf, r->memory_mib));
	if (r->vcpus < r->max_vcpus)
		out_printf(o, PLAIN, "  max_vcpus %u\n", r->max_vcpus);
	if (r->cpu_weight)
		out_printf(o, PLAIN, "  cpu_weight %u\n", r->cpu_weight);
	if (r->cpu_limit)
		out_printf(o, PLAIN, "  cpu_limit %u %% of one CPU\n", r->cpu_limit);
	if (r->io_weight)
		out_printf(o, PLAIN, "  io_weight %u\n", r->io_weight);
}

static void show_task(const struct out *o, const Hv__VmShowResponse *r)
{
	const Hv__TaskInfo *t = r->task;
	char buf[FORMAT_LEN];

	if (*r->vm->disk_host && !*r->vm->node)
		out_printf(o, PLAIN, "  local disks: on %s\n", r->vm->disk_host);
	if (r->next_mem_mib)
		out_printf(o, PLAIN, "  from its next start: memory %s, %u vCPU%s\n",
			   format_mib(buf, r->next_mem_mib), r->next_vcpus,
			   r->next_vcpus == 1 ? "" : "s");
	if (!t)
		return;
	snprintf(buf, sizeof(buf), ", %u %%", t->permille / 10);
	out_printf(o, YELLOW, "  task: %s; %sstep %s%s%s%s (operation %" PRIu64 ")\n", t->summary,
		   t->undoing ? "failed, at " : "", t->step, *t->node ? " on " : "", t->node,
		   t->permille ? buf : "", t->op);
}

static void show_changed(const struct out *o, const Hv__VmShowResponse *r)
{
	if (r->n_changed)
		out_printf(o, PLAIN,
			   "  changed since its definition was written; each start uses this:\n");
	for (size_t i = 0; i < r->n_changed; i++)
		out_wrapped(o, 4, r->changed[i]);
}

static void show_names(const struct out *o, const char *title, char **names, size_t n, bool more)
{
	_cleanup_free_ char *list = names_joined(names, n);
	_cleanup_free_ char *line = hv_xasprintf("%s %s%s", title, list, more ? ", and more" : "");

	if (n)
		out_wrapped(o, 2, line);
}

static void show_guest(const struct out *o, const Hv__VmShowResponse *r)
{
	char ago[FORMAT_LEN];

	if (*r->vm->guest && strcmp(r->vm->guest, "off") != 0)
		out_printf(o, *r->vm->guest_text ? YELLOW : PLAIN, "  guest: %s\n", r->vm->guest);
	if (*r->vm->guest_text)
		out_wrapped(o, 2, r->vm->guest_text);
	if (!r->reset_wall_ms)
		return;
	out_printf(o, r->reset_held ? RED : PLAIN,
		   "  guest reset %s, %u time%s within its window%s\n",
		   format_ago(ago, r->reset_wall_ms, format_now_ms()), r->resets,
		   r->resets == 1 ? "" : "s", r->reset_held ? ", which is the limit" : "");
	if (*r->evidence)
		out_printf(o, PLAIN, "  screenshot and log from before: %s on %s\n", r->evidence,
			   r->evidence_node);
}

static void show_vm(struct cli *cli, const Hv__VmShowResponse *r)
{
	const struct out *o = &cli->out;
	const Hv__VmInfo *vm = r->vm;
	char buf[FORMAT_LEN];

	show_headline(o, vm);
	if (*vm->reason)
		out_wrapped(o, 2, vm->reason);
	out_printf(o, PLAIN, "  desired state: %s; memory %s, %u vCPU%s, priority %d", vm->intent,
		   format_mib(buf, vm->mem_mib), vm->vcpus, vm->vcpus == 1 ? "" : "s",
		   vm->priority);
	if (r->stop_timeout_s)
		out_printf(o, PLAIN, ", has %u s to shut down", r->stop_timeout_s);
	out_printf(o, PLAIN, "\n  uuid %s\n", vm->uuid);
	show_vm_labels(o, r);
	show_names(o, "thin clone of", r->templates, r->n_templates, false);
	show_names(o, "thin clones:", r->thin_clones, r->n_thin_clones, r->more_thin_clones);
	for (size_t i = 0; i < r->n_originals; i++)
		out_printf(o, YELLOW,
			   "  disk %s still needs the original %s, until it is moved%s%s\n",
			   r->originals[i]->disk, r->originals[i]->file,
			   *r->originals[i]->move_to ? " to " : "", r->originals[i]->move_to);
	if (r->resources)
		show_resources(o, r->resources);
	show_vm_protection(o, vm);
	show_task(o, r);
	show_attributes(o, r);
	show_names(o, "firewall groups:", r->firewall_groups, r->n_firewall_groups, false);
	if (*r->firewall_problem)
		out_printf(o, RED, "  %s\n", r->firewall_problem);
	show_changed(o, r);
	show_guest(o, r);
	if (vm->attempts)
		out_printf(o, YELLOW, "  %u start%s failed in a row\n", vm->attempts,
			   vm->attempts == 1 ? "" : "s");
	if (vm->retry_in_ms)
		out_printf(o, YELLOW, "  tried again in %s\n",
			   format_duration(buf, vm->retry_in_ms));
	if (vm->op)
		out_printf(o, PLAIN, "  operation %" PRIu64 " is at work on it\n", vm->op);
	summary_show(cli, r);
	usage_show_vm(cli, r);
	backups_show_vm(o, r->backup);
	replica_show_vm(o, r->replica);
	stats_section_show(cli, vm->node, vm->name);
	if (r->n_rules) {
		out_printf(o, BOLD, "\nRules\n");
		show_rules(cli, r->rules, r->n_rules, 2);
	}
	if (r->n_events) {
		out_printf(o, BOLD, "\nWhat happened\n");
		show_events(cli, r->events, r->n_events, 2);
	}
}

enum hv_rc cmd_vm_show(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = ask_vm(cli, cli->options.xml, false, &response);

	if (rc != HV_OK || cli->options.json)
		return rc;
	if (!cli->options.xml) {
		show_vm(cli, response->vm_show);
		return HV_OK;
	}
	if (cli->out.terminal)
		out_text(&cli->out, PLAIN, response->vm_show->xml);
	else
		fputs(response->vm_show->xml, cli->out.file); /* unchanged, for `vm add` */
	return HV_OK;
}

static void show_placement(const struct out *o, const Hv__VmShowResponse *r)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 2, "HOST|FITS|>SCORE|WHY");
	for (size_t i = 0; i < r->n_placement; i++) {
		const Hv__PlacementLine *p = r->placement[i];

		table_cell(&t, p->chosen ? BOLD : PLAIN, "%s%s", p->node, p->chosen ? " *" : "");
		table_cell(&t, p->fits ? GREEN : RED, "%s", p->fits ? "yes" : "no");
		if (p->fits)
			table_cell(&t, PLAIN, "%" PRId64, p->score);
		else
			table_cell(&t, PLAIN, "%s", "");
		table_cell(&t, PLAIN, "%s", p->why);
	}
	if (!table_rows(&t))
		return;
	out_printf(o, BOLD, "\nWhere it could be started now");
	out_printf(o, DIM, "  (the lowest score wins: *)\n");
	table_print(&t, o);
}

enum hv_rc cmd_vm_explain(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = ask_vm(cli, false, true, &response);
	const Hv__VmShowResponse *r;

	if (rc != HV_OK || cli->options.json)
		return rc;
	r = response->vm_show;
	show_headline(&cli->out, r->vm);
	for (size_t i = 0; i < r->n_explain; i++)
		out_wrapped(&cli->out, 2, r->explain[i]);
	show_placement(&cli->out, r);
	if (r->n_events) {
		out_printf(&cli->out, BOLD, "\nWhat happened\n");
		show_events(cli, r->events, r->n_events, 2);
	}
	return HV_OK;
}
