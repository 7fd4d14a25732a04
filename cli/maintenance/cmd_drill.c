/* SPDX-License-Identifier: GPL-2.0-or-later */
/* drill: plans a VM for each shared storage, and leaves the rest to the cluster. */
#include "base/size.h"
#include "base/utf8.h"
#include "cli/maintenance/cmd_roll.h"
#include "cli/confirm.h"
#include "cli/output/notice.h"
#include "cli/storage/storages.h"
#include "cli/vm/new_vm.h"
#include "proto/storage_kind.h"
#include "resource/controller/maintenance/drill.h"
#include "cli/parse/values.h"

#include <jansson.h>
#include <stdarg.h>
#include <sys/random.h>

#define DISK_MIB 16
#define LOWEST_PRIORITY (-1000000) /* no VM is preempted for a drill */

/* For people at once, and for --json in the key "warning". */
_printf_(2, 3) static void add_warning(struct cli *cli, const char *fmt, ...)
{
	const char *so_far = json_string_value(json_object_get(cli->json_extra, "warning"));
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	cli_notice(cli, NOTICE_DRILL_RISK, "%s", text);
	json_object_set_new(cli->json_extra, "warning",
			    json_sprintf("%s%s%s", so_far, *so_far ? "; " : "", utf8_clean(text)));
}

/* The guest is its firmware: QEMU opens and locks the empty disk as any other. */
static Hv__VmSpec *spec_for(const Hv__StorageItem *s)
{
	Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	uint16_t mark = 0;

	hv_assert(getrandom(&mark, sizeof(mark), 0) == sizeof(mark));
	spec->name = hv_xasprintf("drill-%.40s-%04x", s->name, mark);
	spec->memory_mib = spec->max_memory_mib = DRILL_VM_MIB;
	spec->vcpus = spec->max_vcpus = 1;
	spec->disk_bytes = hv_xcalloc(1, sizeof(*spec->disk_bytes));
	spec->disk_bytes[spec->n_disk_bytes++] = DISK_MIB * HV_MIB;
	new_vm_set_storage(spec, s);
	return spec;
}

static Hv__VmTask *task_for(const Hv__VmPlan *plan, const char *node)
{
	Hv__VmTask *task = MESSAGE_NEW(vm_task);

	message_set(&task->name, plan->name);
	message_set(&task->kind, "create");
	message_set(&task->summary, "create for a drill");
	message_set(&task->node, node);
	task->new_uuid = true;
	task->data = message_pack(&plan->files->base);
	task->create = MESSAGE_NEW(vm_add);
	task->create->priority = LOWEST_PRIORITY;
	message_set(&task->create->xml, plan->xml);
	return task;
}

static enum hv_rc plan_vm(struct cli *cli, const Hv__StorageItem *s, Hv__Drill *drill)
{
	_cleanup_message_ Hv__VmSpec *spec = spec_for(s);
	_cleanup_replies_ struct host_replies planned = {0};
	const struct host_query query = {
	    .kind = HV_QUERY_VM_PLAN, .node = drill->node, .request = &spec->base};
	enum hv_rc rc = cli_query_one(cli, &query, &planned);
	Hv__DrillVm *vm;

	if (rc != HV_OK)
		return rc;
	vm = MESSAGE_NEW(drill_vm);
	message_set(&vm->storage, s->name);
	vm->create = task_for(planned.at[0].body, drill->node);
	MESSAGE_APPEND(drill, vms, vm);
	return HV_OK;
}

static bool is_shared_by(const Hv__StorageItem *s, const char *node)
{
	bool own = false, other = false;

	for (size_t i = 0; i < s->n_hosts; i++) {
		bool is_own = strcmp(s->hosts[i]->node, node) == 0;

		own |= is_own && s->hosts[i]->usable;
		other |= !is_own && s->hosts[i]->usable;
	}
	return s->shared && own && other;
}

static bool takes_new_vms(const Hv__StorageItem *s)
{
	bool is_of_vm = storage_at_has(s->place, CAN_FOLDERS) && storage_is_vm_folder(s->place);

	return new_vm_fits_storage(s) && !is_of_vm;
}

/* In a new cluster the folder for VMs is no storage yet. */
static enum hv_rc plan_in_vm_folder(struct cli *cli, Hv__Drill *drill)
{
	_cleanup_free_ char *folder = NULL;
	enum hv_rc rc = new_vm_setting(cli, "vm_folder", &folder);

	if (rc != HV_OK || !folder)
		return rc;
	storage_place_tidy(folder);
	return plan_vm(cli, &(Hv__StorageItem){.name = (char *)"vm_folder", .place = folder},
		       drill);
}

static enum hv_rc plan_vms(struct cli *cli, Hv__Drill *drill)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_storages(cli, NULL, false, &r);

	for (size_t i = 0; rc == HV_OK && i < r->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = r->storage_list->storages[i];

		if (!is_shared_by(s, drill->node))
			continue;
		if (!takes_new_vms(s))
			add_warning(cli, "storage %s is not tested: no VM can be made there",
				    s->name);
		else if (drill->n_vms == DRILL_VMS_MAX)
			add_warning(cli, "storage %s is not tested: a drill has at most %d VMs",
				    s->name, DRILL_VMS_MAX);
		else
			rc = plan_vm(cli, s, drill);
	}
	if (rc == HV_OK && !r->storage_list->n_storages)
		rc = plan_in_vm_folder(cli, drill);
	return rc;
}

static Hv__DrillWay way_of(const char *choice)
{
	if (!choice)
		return HV__DRILL_WAY__DRILL_AS_FENCED;
	return value_is(choice, "device") ? HV__DRILL_WAY__DRILL_BY_DEVICE
					  : HV__DRILL_WAY__DRILL_BY_WATCHDOG;
}

enum hv_rc drill_loses(struct cli *cli, struct loss *loss)
{
	_cleanup_response_ Hv__ControlResponse *host = NULL;
	enum hv_rc rc = cli_ask_node(cli, &host);

	if (rc != HV_OK || cli->options.dry_run)
		return rc;
	loss_add(loss, "Host %s is drained, and then switched off or reset without a shutdown.",
		 cli->args[0]);
	if (way_of(cli->options.drill_by) != HV__DRILL_WAY__DRILL_BY_WATCHDOG)
		loss_add(loss,
			 "If its fence device is wired to another host, that one loses its power.");
	return HV_OK;
}

/* The state knows only the cluster's VMs. A host that does not answer may run others. */
static bool hosts_are_idle(struct cli *cli)
{
	Hv__StatsQuery stats = HV__STATS_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_STATS, .request = &stats.base, .all = true, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	bool idle;

	stats.vms = stats.brief = true;
	idle = cli_query(cli, &query, &replies) == HV_OK;
	for (size_t i = 0; idle && i < replies.count; i++) {
		const Hv__HostStats *host = replies.at[i].body;

		idle = host && !host->n_vms;
	}
	return idle;
}

static void plan_wiring(struct cli *cli, Hv__Drill *drill)
{
	drill->trust_wiring = cli->options.trust_wiring;
	drill->hosts_idle = !drill->trust_wiring && hosts_are_idle(cli);
	if (drill->trust_wiring || drill->hosts_idle)
		add_warning(cli,
			    "%sa fence device is used even if it is not known to be that of %s, "
			    "and a wrong one cuts another machine's power",
			    drill->hosts_idle ? "no guest runs, so " : "", drill->node);
}

enum hv_rc cmd_drill(struct cli *cli)
{
	_cleanup_message_ Hv__Drill *drill = MESSAGE_NEW(drill);
	json_auto_t *extra = json_pack("{ss}", "warning", "");
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "host", cli->args[0]);

	cli->json_extra = extra;
	message_set(&drill->node, cli->args[0]);
	drill->dry_run = cli->options.dry_run;
	drill->host_timeout_s = cli->options.host_timeout_s;
	drill->way = way_of(cli->options.drill_by);
	if (rc == HV_OK)
		rc = confirm_script(cli);
	if (rc == HV_OK)
		rc = plan_vms(cli, drill);
	if (rc == HV_OK && drill->way != HV__DRILL_WAY__DRILL_BY_WATCHDOG)
		plan_wiring(cli, drill);
	command.body_case = HV__COMMAND__BODY_DRILL;
	command.drill = drill;
	if (rc == HV_OK)
		rc = roll_send_and_follow(cli, &command);
	cli->json_extra = NULL;
	return rc;
}
