/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm import: one of our exports as it is, and a VM of another product by way of `vm create`'s spec. */
#include "cli/vm/import.h"

#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "proto/guest_os.h"

#include <ctype.h>
#include <inttypes.h>

void import_need(struct import *im, const char *option, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	json_array_append_new(
	    im->needs, json_pack("{so so}", "option", json_text(option), "text", json_text(text)));
}

void import_drop(struct import *im, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	MESSAGE_APPEND(im->vm, dropped, hv_xvasprintf(fmt, ap));
	va_end(ap);
}

static void import_done(struct import *im)
{
	for (size_t i = 0; i < ARRAY_SIZE(im->networks); i++)
		free(im->networks[i]);
	json_decref(im->needs);
	json_decref(im->warnings);
	json_decref(im->cli->json_extra);
	im->cli->json_extra = NULL;
}

/* ---- the machine */

/* "Photon OS" gives "Photon-OS". Empty for a title whose letters would be lost. */
static char *name_of(const char *title)
{
	char name[HV_NAME_MAX + 1] = "";
	size_t len = 0;

	for (const unsigned char *c = (const unsigned char *)title; *c && len < HV_NAME_MAX; c++) {
		if (*c >= 0x80)
			return hv_xstrdup("");
		if (isalnum(*c) || (len && strchr("._-", *c)))
			name[len++] = (char)*c;
		else if (len && name[len - 1] != '-')
			name[len++] = '-';
	}
	while (len && name[len - 1] == '-')
		name[--len] = '\0';
	return hv_xstrdup(name);
}

static char *list_vms(const Hv__VmPlan *survey)
{
	char *list = hv_xstrdup("");

	for (size_t i = 0; i < survey->n_foreign; i++) {
		_cleanup_free_ char *before = list;

		list = hv_xasprintf("%s%s'%.80s'", before, i ? ", " : "", survey->foreign[i]->name);
	}
	return list;
}

static enum hv_rc choose_vm(struct import *im)
{
	const char *wanted = im->cli->options.vm;
	_cleanup_free_ char *list = list_vms(im->survey);
	bool found = !wanted;

	im->vm = im->survey->foreign[0];
	for (size_t i = 0; !found && i < im->survey->n_foreign; i++) {
		_cleanup_free_ char *name = name_of(im->survey->foreign[i]->name);

		im->vm = im->survey->foreign[i];
		found = strcasecmp(wanted, im->vm->name) == 0 ||
			(*name && strcasecmp(wanted, name) == 0);
	}
	if (!found)
		return cli_fail(im->cli, HV_NOT_FOUND, OPT("--vm") " with one of these",
				"%s has no VM " SUBJECT_CUT(80) ", only %s", im->cli->args[0],
				wanted, list);
	if (!wanted && im->survey->n_foreign > 1)
		import_need(im, "--vm NAME", "the file has several VMs, to be imported in turn: %s",
			    list);
	return HV_OK;
}

static enum hv_rc choose_identity(struct import *im)
{
	_cleanup_free_ char *name = name_of(im->vm->name);

	if (!*im->spec->name)
		message_set(&im->spec->name, name);
	if (!*im->spec->name && *im->vm->name)
		import_need(im, "NAME", "no VM here can have the name '%.80s'", im->vm->name);
	else if (!*im->spec->name)
		import_need(im, "NAME", "the definition gives the VM no name");
	import_read_identity(im);
	return HV_OK;
}

/* A definition tells the firmware. A disk tells nothing, and a wrong guess would not boot. */
static enum hv_rc choose_firmware(struct import *im)
{
	const struct options *o = &im->cli->options;
	bool uefi = o->uefi || o->secure_boot, is_image = foreign_is_from(im->vm, FOREIGN_IMAGE);

	if (!is_image && (uefi || o->bios || o->tpm))
		return cli_fail(
		    im->cli, HV_USAGE,
		    "leave it out, and use " QUOTED_CMD("hvcluster vm set") " after the import",
		    OPT("--uefi") ", " OPT("--bios") ", " OPT("--secure-boot") " and " OPT(
			"--tpm") " apply only to a disk without a definition");
	if (uefi && o->bios)
		return cli_fail(
		    im->cli, HV_USAGE, "leave one of them out",
		    OPT("--bios") " excludes " OPT("--uefi") " and " OPT("--secure-boot"));
	if (!is_image)
		return HV_OK;
	if (!uefi && !o->bios)
		import_need(
		    im, "--uefi|--bios",
		    "a disk does not tell the firmware: Hyper-V's generation 2 has UEFI, and "
		    "generation 1 a BIOS");
	if (!o->os)
		import_need(im, "--os SYSTEM",
			    "a disk does not tell whether it has Linux or Windows");
	im->vm->uefi = uefi;
	im->vm->secure_boot = o->secure_boot;
	im->vm->tpm = o->tpm;
	if (uefi)
		import_drop(im, FOREIGN_NVRAM_LOST);
	return HV_OK;
}

static enum hv_rc choose_machine(struct import *im)
{
	const struct options *o = &im->cli->options;
	const Hv__ForeignVm *vm = im->vm;
	const struct guest_os *os = guest_os_find(o->os ? o->os : vm->os);
	_cleanup_free_ char *memory = hv_xasprintf("%" PRIu64 "M", vm->memory_mib);
	bool has_memory = vm->memory_mib >= NEW_VM_MEMORY_MIN_MIB;
	bool has_vcpus = vm->vcpus && vm->vcpus <= NEW_VM_VCPUS_MAX;

	if (!os)
		return cli_fail(
		    im->cli, HV_BAD_INPUT, "hvcluster vm systems",
		    "the definition's system " SUBJECT_CUT(40) " is not known: give " OPT("--os"),
		    vm->os);
	if (!vm->memory_mib && !o->memory_size)
		import_need(im, "--memory SIZE", "the file does not tell the VM's memory");
	else if (!has_memory && !o->memory_size)
		import_need(im, "--memory SIZE", "the definition's %" PRIu64 " MiB are too little",
			    vm->memory_mib);
	if (!vm->vcpus && !o->vcpus)
		import_need(im, "--vcpus N", "the file does not tell the number of vCPUs");
	else if (!has_vcpus && !o->vcpus)
		import_need(im, "--vcpus N",
			    "the definition has %u vCPUs, and a VM may have 1 to %d", vm->vcpus,
			    NEW_VM_VCPUS_MAX);
	message_set(&im->spec->os, os->name);
	if (!*vm->clock)
		message_set(&im->vm->clock, os->hyperv ? "localtime" : "utc");
	im->spec->uefi = vm->uefi;
	im->spec->secure_boot = vm->secure_boot;
	im->spec->tpm = vm->tpm;
	return new_vm_resources(im->cli, has_memory ? memory : os->memory,
				has_vcpus ? vm->vcpus : os->vcpus, im->spec);
}

/* With another number of vCPUs the sockets stay if they can, as with `vm set`. */
static enum hv_rc choose_topology(struct import *im)
{
	Hv__ForeignVm *vm = im->vm;
	Hv__VmSpec *spec = im->spec;
	uint64_t all = (uint64_t)vm->sockets * vm->cores * vm->threads;

	if (!all)
		return HV_OK;
	if (all != spec->vcpus &&
	    (spec->vcpus != vm->vcpus || all < spec->vcpus || all > NEW_VM_VCPUS_MAX)) {
		uint32_t sockets = vm->sockets, threads = vm->threads;

		if (spec->vcpus % (sockets * threads))
			vm->sockets = vm->threads = 1;
		vm->cores = spec->vcpus / (vm->sockets * vm->threads);
		all = spec->vcpus;
		if (sockets != vm->sockets || threads != vm->threads)
			import_drop(im,
				    "the topology (sockets=%u, threads=%u), which does not fit %u "
				    "vCPUs: the VM gets one socket",
				    sockets, threads, spec->vcpus);
	}
	if (spec->max_vcpus < all)
		spec->max_vcpus = (uint32_t)all;
	if (vm->threads && vm->cores)
		spec->max_vcpus -=
		    spec->max_vcpus % (vm->threads * (vm->sockets > 1 ? vm->cores : 1));
	return HV_OK;
}

/* ---- the command */

static enum hv_rc ask_host(struct cli *cli, const Hv__VmSpec *spec, struct host_replies *ret)
{
	return cli_query_one(
	    cli, &(struct host_query){.kind = HV_QUERY_VM_PLAN, .request = &spec->base}, ret);
}

static enum hv_rc refuse_needs(struct import *im)
{
	_cleanup_free_ char *text = hv_xasprintf("%s cannot be imported yet:", im->cli->args[0]);
	_cleanup_free_ char *hint = hv_xstrdup("add");
	const json_t *need;
	size_t i;

	json_array_foreach(im->needs, i, need)
	{
		_cleanup_free_ char *former_text = steal_ptr(text), *former_hint = steal_ptr(hint);

		text = hv_xasprintf("%s\n  %s", former_text,
				    json_string_value(json_object_get(need, "text")));
		hint = hv_xasprintf("%s %s", former_hint,
				    json_string_value(json_object_get(need, "option")));
	}
	return cli_fail(im->cli, HV_BAD_INPUT, hint, "%s", text);
}

static enum hv_rc plan_vm(struct import *im, struct host_replies *ret)
{
	enum hv_rc rc = new_vm_complete(im->cli, im->spec);

	if (rc == HV_OK)
		rc = import_place_overlays(im);
	if (rc == HV_OK)
		rc = new_vm_cluster_cpu(im->cli, im->spec);
	if (rc != HV_OK)
		return rc;
	import_give_devices(im);
	rc = ask_host(im->cli, im->spec, ret);
	if (rc != HV_OK)
		return rc;
	import_list_originals(im, ret->at[0].body);
	return import_check_room(im, ret->at[0].body);
}

static enum hv_rc refuse_use(const struct import *im)
{
	return cli_fail(im->cli, HV_REFUSED, NULL, "the original is in use: %s", im->vm->in_use);
}

/* The report comes first, so that it is there whatever stands in the way. */
static enum hv_rc dry_run(struct import *im, const struct new_vm *how,
			  const struct host_replies *surveyed)
{
	_cleanup_replies_ struct host_replies planned = {0};
	struct cli *cli = im->cli;
	const Hv__VmPlan *plan = NULL;
	enum hv_rc rc = HV_OK;

	if (!cli->options.json)
		import_show(&cli->out, cli->json_extra);
	if (import_is_in_use(im))
		return refuse_use(im);
	if (json_array_size(im->needs))
		cli->exit_status = hv_rc_exit_status(HV_BAD_INPUT);
	else if ((rc = plan_vm(im, &planned)) == HV_OK)
		plan = planned.at[0].body;
	if (!plan && rc == HV_OK && !cli->task_held)
		dry_run_unknown(UINT32_MAX);
	if (plan)
		rc = new_vm_check_hosts(cli, plan->xml, plan->files, planned.at[0].node);
	if (plan && rc == HV_OK)
		rc = new_vm_hold(cli, how, im->spec->archive, plan, &planned);
	if (rc == HV_OK && !cli->task_held) /* else a folder's VMs are tried together */
		dry_run_ends(cli,
			     dry_run_try(cli, NULL, (struct plan_trial){.tells_obstacles = true}));
	if (rc == HV_OK && cli->options.json)
		json_show(
		    cli, surveyed->response,
		    json_pack("{ss ss}", "name", im->spec->name, "xml", plan ? plan->xml : ""),
		    false);
	return rc;
}

static enum hv_rc import_foreign(struct cli *cli, const struct new_vm *how, Hv__VmSpec *spec,
				 const struct host_replies *surveyed, const json_t *earlier)
{
	static enum hv_rc (*const choosers[])(struct import *) = {
	    choose_vm,		choose_identity,	  choose_firmware,
	    choose_machine,	choose_topology,	  import_choose_disks,
	    import_choose_nics, import_choose_boot_order, import_compare_identity,
	    import_choose_word};
	_cleanup_(import_done) struct import im = {.cli = cli,
						   .survey = surveyed->at[0].body,
						   .spec = spec,
						   .earlier = earlier,
						   .needs = json_array(),
						   .warnings = json_array()};
	_cleanup_replies_ struct host_replies planned = {0};
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < ARRAY_SIZE(choosers); i++)
		rc = choosers[i](&im);
	if (rc != HV_OK)
		return rc;
	cli->json_extra = import_report(&im);
	if (cli->options.dry_run)
		return dry_run(&im, how, surveyed);
	if (import_is_in_use(&im))
		return refuse_use(&im);
	if (json_array_size(im.needs))
		return refuse_needs(&im);
	rc = plan_vm(&im, &planned);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < im.vm->n_dropped; i++)
		cli_notice(cli, NOTICE_DROPPED, "dropped: %s", im.vm->dropped[i]);
	import_tell_way_back(&im);
	return new_vm_carry_out(cli, how, spec->archive, planned.at[0].body, &planned);
}

static enum hv_rc import_export(struct cli *cli, const struct new_vm *how, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	const struct {
		const char *name;
		bool given;
	} foreign[] = {{"--disk", o->disks.count},
		       {"--vm", o->vm},
		       {"--profile", o->profile},
		       {"--memory", o->memory_size},
		       {"--vcpus", o->vcpus},
		       {"--os", o->os},
		       {"--disk-bus", o->disk_bus},
		       {"--nic-model", o->nic_model},
		       {"--instant", o->instant},
		       {"--map-net", o->net_map.count},
		       {"--mac", o->macs.count},
		       {"--uefi", o->uefi},
		       {"--bios", o->bios},
		       {"--secure-boot", o->secure_boot},
		       {"--tpm", o->tpm}};

	for (size_t i = 0; i < ARRAY_SIZE(foreign); i++)
		if (foreign[i].given)
			return cli_fail(
			    cli, HV_USAGE, "leave it out, and change the VM after the import",
			    OPT("%s") " does not apply to a file of 'vm export'", foreign[i].name);
	if (!*spec->name && (o->network_config || o->new_identity))
		return cli_fail(cli, HV_USAGE, "hvcluster vm import FILE NAME",
				OPT("%s") " applies only to a VM with a new name",
				o->network_config ? "--network-config" : "--new-identity");
	spec->trust = o->trust;
	return new_vm_begin(cli, how, spec);
}

enum hv_rc import_run(struct cli *cli, const json_t *earlier)
{
	const struct new_vm how = {"import", "imported",
				   .start = cli->options.start || cli->options.instant};
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_replies_ struct host_replies surveyed = {0};
	_cleanup_choice_ struct project_choice choice = {0};
	enum hv_rc rc = cli->args[1] ? cli_check_name(cli, "VM", cli->args[1]) : HV_OK;
	const Hv__VmPlan *survey;

	message_set(&spec->name, cli->args[1] ? cli->args[1] : "");
	message_set(&spec->profile, cli->options.profile ? cli->options.profile : "");
	spec->survey = true;
	if (rc == HV_OK)
		rc = import_read_instant(cli, spec);
	if (rc == HV_OK)
		rc = new_vm_path(cli, cli->args[0], &spec->archive);
	if (rc == HV_OK)
		rc = project_choose(cli, NULL, &choice);
	if (rc == HV_OK)
		rc = new_vm_storage(cli, spec);
	if (rc == HV_OK)
		rc = ask_host(cli, spec, &surveyed);
	if (rc != HV_OK)
		return rc;
	spec->survey = false;
	survey = surveyed.at[0].body;
	if (survey->n_definitions)
		return import_folder(cli, spec->archive, &surveyed);
	if (cli->options.all)
		return cli_fail(cli, HV_USAGE, "leave it out",
				OPT("--all") " applies only to a folder");
	return survey->n_foreign ? import_foreign(cli, &how, spec, &surveyed, earlier)
				 : import_export(cli, &how, spec);
}

enum hv_rc cmd_vm_import(struct cli *cli)
{
	return import_run(cli, NULL);
}
