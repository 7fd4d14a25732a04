/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm create. */
#include "base/size.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "cli/storage/storages.h"
#include "cli/vm/new_vm.h"
#include "proto/guest_os.h"
#include "proto/storage_kind.h"
#include "cli/parse/values.h"

#include <jansson.h>

enum hv_rc new_vm_mib(struct cli *cli, const char *option, const char *text, unsigned least,
		      uint64_t *ret)
{
	const uint64_t bytes = value_bytes(text);

	if (bytes < least * HV_MIB)
		return cli_fail(cli, HV_BAD_INPUT, NULL,
				OPT("%s") " must be at least %uM, not " TYPED("%s"), option, least,
				text);
	*ret = (bytes + HV_MIB - 1) / HV_MIB;
	return HV_OK;
}

static enum hv_rc refuse_both(struct cli *cli, const char *one, const char *other)
{
	return cli_fail(cli, HV_USAGE, "leave one of them out", OPT("%s") " excludes " OPT("%s"),
			one, other);
}

/* The host that plans the VM checks the boot order. */
static enum hv_rc read_hardware(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	const struct guest_os *os = guest_os_find(o->os);

	hv_assert(os);
	if (o->bios && (o->uefi || o->secure_boot))
		return refuse_both(cli, "--bios", o->uefi ? "--uefi" : "--secure-boot");
	if (o->secure_boot && o->no_secure_boot)
		return refuse_both(cli, "--secure-boot", "--no-secure-boot");
	if (o->tpm && o->no_tpm)
		return refuse_both(cli, "--tpm", "--no-tpm");
	spec->uefi = o->uefi || o->secure_boot || (os->secure && !o->bios);
	spec->secure_boot = o->secure_boot || (os->secure && spec->uefi && !o->no_secure_boot);
	spec->tpm = o->tpm || (os->secure && !o->no_tpm);
	message_set(&spec->os, o->os ? os->name : "");
	message_set(&spec->disk_bus, o->disk_bus ? o->disk_bus : "");
	message_set(&spec->nic_model, o->nic_model ? o->nic_model : "");
	message_set(&spec->boot, o->boot ? o->boot : "");
	return HV_OK;
}

enum hv_rc new_vm_resources(struct cli *cli, const char *usual_memory, unsigned usual_vcpus,
			    Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	const struct guest_os *os = guest_os_find(spec->os);
	const char *memory = o->memory_size ? o->memory_size : usual_memory;
	enum hv_rc rc =
	    new_vm_mib(cli, "--memory", memory, NEW_VM_MEMORY_MIN_MIB, &spec->memory_mib);

	if (rc == HV_OK)
		rc = new_vm_mib(cli, "--max-memory", o->max_memory ? o->max_memory : memory,
				(unsigned)spec->memory_mib, &spec->max_memory_mib);
	spec->vcpus = o->vcpus ? o->vcpus : usual_vcpus;
	if (!o->vcpus && o->max_vcpus == 1)
		spec->vcpus = 1;
	/* Windows 10 and 11 take no added vCPUs. */
	spec->max_vcpus = o->max_vcpus ? o->max_vcpus : (os->hyperv ? 1 : 2) * spec->vcpus;
	if (spec->max_vcpus > NEW_VM_VCPUS_MAX)
		spec->max_vcpus = NEW_VM_VCPUS_MAX;
	if (rc == HV_OK && spec->max_vcpus < spec->vcpus)
		return cli_fail(cli, HV_BAD_INPUT, NULL, OPT("--max-vcpus") " must be at least %u",
				spec->vcpus);
	return rc;
}

static enum hv_rc read_resources(struct cli *cli, Hv__VmSpec *spec)
{
	const struct guest_os *os = guest_os_find(spec->os);

	return new_vm_resources(cli, os->memory, os->vcpus, spec);
}

enum hv_rc new_vm_disk_sizes(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = HV_OK;

	spec->disk_bytes = hv_xcalloc(o->disks.count + 1, sizeof(uint64_t));
	for (size_t i = 0; rc == HV_OK && i < o->disks.count; i++) {
		uint64_t mib = 0;

		rc = new_vm_mib(cli, "--disk", o->disks.items[i], 1, &mib);
		spec->disk_bytes[spec->n_disk_bytes++] = mib * HV_MIB;
	}
	return rc;
}

static enum hv_rc read_disks(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	enum hv_rc rc;

	if (!o->disks.count && !o->disk_images.count && !o->cdroms.count && !o->nets.count &&
	    !o->origin)
		return cli_fail(cli, HV_USAGE,
				OPT("--image FILE")
				    COMMA_OR OPT("--disk") " 40G " OPT("--cdrom ISO"),
				"the VM has nothing to boot from");
	rc = new_vm_disk_sizes(cli, spec);
	for (size_t i = 0; rc == HV_OK && i < o->disk_images.count; i++) {
		if (i)
			MESSAGE_APPEND(spec, more_images, hv_xstrdup(""));
		rc = new_vm_image(cli, o->disk_images.items[i],
				  i ? &spec->more_images[i - 1] : &spec->image);
	}
	return rc;
}

enum hv_rc new_vm_storage(struct cli *cli, Hv__VmSpec *spec)
{
	const char *name = cli->options.new_storage;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = name ? cli_check_name(cli, "storage", name) : HV_OK;
	_cleanup_free_ char *usual = NULL;
	const Hv__StorageItem *s;

	if (!name && !cli->options.folder) {
		rc = new_vm_setting(cli, "vm_storage", &usual);
		name = usual;
	}
	if (name && rc == HV_OK)
		rc = cli_storages(cli, name, false, &r);
	if (!r || rc != HV_OK || !r->storage_list->n_storages)
		return rc;
	s = r->storage_list->storages[0];
	if (storage_at_has(s->place, CAN_FOLDERS))
		return cli->options.folder
			   ? cli_fail(cli, HV_USAGE, "leave one of them out",
				      OPT("--storage") " with a folder excludes " OPT("--folder"))
			   : new_vm_path(cli, s->place, &spec->parent_folder);
	if (!new_vm_fits_storage(s))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster storage list",
				"storage %s is neither a folder nor a Ceph pool that was added",
				name);
	new_vm_set_storage(spec, s);
	return HV_OK;
}

static enum hv_rc read_media(struct cli *cli, Hv__VmSpec *spec)
{
	const struct option_list *media = &cli->options.cdroms;
	enum hv_rc rc = media->count ? new_vm_image(cli, media->items[0], &spec->cdrom) : HV_OK;

	for (size_t i = 1; rc == HV_OK && i < media->count; i++) {
		MESSAGE_APPEND(spec, more_cdroms, hv_xstrdup(""));
		rc = new_vm_image(cli, media->items[i], &spec->more_cdroms[i - 1]);
	}
	return rc;
}

enum hv_rc new_vm_cluster_cpu(struct cli *cli, Hv__VmSpec *spec)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__CpuRequest cpu = HV__CPU_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_CPU;
	request.cpu = &cpu;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_CPU, &response);
	if (rc != HV_OK)
		return rc;
	message_set(&spec->cpu_xml, response->cpu->xml);
	if (!*spec->cpu_xml)
		cli_notice(cli, NOTICE_VM_OBSTACLE,
			   "the cluster has no common CPU model (" QUOTED_CMD(
			       "hvcluster cpu") "): the VM gets QEMU's default");
	return HV_OK;
}

enum hv_rc new_vm_name(struct cli *cli, const char *name, Hv__VmSpec *spec)
{
	message_set(&spec->name, name);
	return cli_check_name(cli, "VM", name);
}

/* The task would start the VM where the cluster likes, so the start is a command of its own. */
static enum hv_rc create_and_start_on_host(struct cli *cli, Hv__VmSpec *spec)
{
	const struct new_vm vm = {"create", "created", .start_on = cli->options.on};
	bool waits = cli->options.wait;
	enum hv_rc rc;

	if (cli->options.dry_run)
		return new_vm_begin(cli, &vm, spec);
	cli->json_held = json_array();
	cli->options.wait = true;
	rc = new_vm_begin(cli, &vm, spec);
	if (rc != HV_OK)
		return json_release(cli, rc);
	cli->options.wait = waits;
	cli->options.force = false; /* a forced start is something else */
	rc = cmd_vm_start(cli);
	if (rc != HV_OK)
		cli_notice(cli, NOTICE_PARTLY_DONE, "VM %s is created, but has not started on %s",
			   cli->args[0], cli->options.on);
	return json_release(cli, rc);
}

enum hv_rc cmd_vm_create(struct cli *cli)
{
	static enum hv_rc (*const readers[])(struct cli *, Hv__VmSpec *) = {
	    read_hardware, read_resources,     read_disks,	new_vm_storage,
	    read_media,	   cloud_network_read, cloud_init_read, new_vm_cluster_cpu};
	const struct new_vm vm = {"create", "created", .start = !cli->options.stopped};
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_choice_ struct project_choice choice = {0};
	enum hv_rc rc = new_vm_name(cli, cli->args[0], spec);

	if (rc == HV_OK)
		rc = project_choose(cli, NULL, &choice);
	for (size_t i = 0; rc == HV_OK && i < ARRAY_SIZE(readers); i++)
		rc = readers[i](cli, spec);
	if (rc == HV_OK && cli->options.on && vm.start)
		return create_and_start_on_host(cli, spec);
	return rc == HV_OK ? new_vm_begin(cli, &vm, spec) : rc;
}
