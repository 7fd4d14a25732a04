/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `disk list`, `nic list`, and the hardware in `vm show`: all from the VM's definition. */
#include "base/size.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/vm_xml.h"
#include "clusterd/views/cpu_loss.h"
#include "clusterd/views/view_firewall.h"
#include "clusterd/views/view_items.h"
#include "hypervisor/change/plan.h"
#include "hypervisor/definition/given_addresses.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/definition/huge_pages.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/origin.h"
#include "hypervisor/definition/pool_disk.h"
#include "proto/message.h"
#include "resource/state/network.h"

#include <stdio.h>
#include <string.h>

static xmlDocPtr definition_of(const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	return vm && vm_xml(vm, &xml, &len, &why) ? tree_read(xml) : NULL;
}

static unsigned long address_part(xmlNodePtr n, const char *name)
{
	return strtoul(tree_get(n, "address", name), NULL, 0);
}

static char *address_of(xmlNodePtr n)
{
	if (tree_is(n, "address", "type", "pci"))
		return hv_xasprintf("%02lx:%02lx.%lx", address_part(n, "bus"),
				    address_part(n, "slot"), address_part(n, "function"));
	if (tree_is(n, "address", "type", "drive"))
		return hv_xasprintf("%lu:%lu:%lu:%lu", address_part(n, "controller"),
				    address_part(n, "bus"), address_part(n, "target"),
				    address_part(n, "unit"));
	return view_str("");
}

static void add_limit(char **limits, const char *key, uint64_t value, bool bytes)
{
	_cleanup_free_ char *number = hv_xasprintf("%llu", (unsigned long long)value);
	_cleanup_free_ char *text =
	    hv_xasprintf("%s%s%s %s%s", *limits, **limits ? ", " : "", key,
			 bytes ? HV_SIZE_TEXT(value) : number, bytes ? "/s" : "");

	if (value)
		message_set(limits, text);
}

static Hv__DiskInfo *disk_info(const struct cluster *c, xmlNodePtr n, const struct kept_list *kept)
{
	const struct kept *k = kept_find(kept, device_source(n));
	Hv__DiskInfo *d = MESSAGE_NEW(disk_info);

	d->target = view_str(device_key(n));
	d->device = view_str(*tree_get(n, NULL, "device") ? tree_get(n, NULL, "device") : "disk");
	d->bus = view_str(tree_get(n, "target", "bus"));
	d->address = address_of(n);
	d->format = view_str(tree_get(n, "driver", "type"));
	d->source = view_str(device_source(n));
	d->readonly = tree_child(n, "readonly") != NULL;
	d->shareable = tree_child(n, "shareable") != NULL;
	d->own_file = (k && (kept_dies_with_vm(k) || pool_disk_may_die_with_vm(k))) ||
		      (disk_is_own(n) && rbd_storage_of(c, disk_image(n)));
	d->iops = tree_number(tree_child(tree_child(n, "iotune"), "total_iops_sec"));
	d->throughput = tree_number(tree_child(tree_child(n, "iotune"), "total_bytes_sec"));
	message_set(&d->limits, d->readonly ? "read-only" : "");
	add_limit(&d->limits, "iops", d->iops, false);
	add_limit(&d->limits, "throughput", d->throughput, true);
	return d;
}

static Hv__NicInfo *nic_info(const struct cluster *c, const struct vm *vm, xmlNodePtr n,
			     size_t number)
{
	const struct network *net = cluster_network_on(c, tree_get(n, "source", "bridge"));
	Hv__NicInfo *nic = MESSAGE_NEW(nic_info);
	xmlNodePtr bandwidth = tree_child(n, "bandwidth");

	nic->number = (uint32_t)number;
	nic->mac = view_str(device_key(n));
	nic->type = view_str(tree_get(n, NULL, "type"));
	nic->source = view_str(device_source(n));
	nic->network = view_str(net ? net->name : "");
	nic->model = view_str(tree_get(n, "model", "type"));
	nic->address = address_of(n);
	nic->link = view_str(tree_is(n, "link", "state", "down") ? "down" : "up");
	nic->inbound = strtoull(tree_get(bandwidth, "inbound", "average"), NULL, 10) * 1024;
	nic->outbound = strtoull(tree_get(bandwidth, "outbound", "average"), NULL, 10) * 1024;
	add_limit(&nic->limits, "inbound", nic->inbound, true);
	add_limit(&nic->limits, "outbound", nic->outbound, true);
	view_nic_guard(c, vm, nic);
	return nic;
}

enum hv_rc view_disk_list(const struct view *v, const Hv__DeviceListRequest *req,
			  Hv__ControlResponse *r)
{
	const struct vm *vm = cluster_vm_by_name(v->c, req->vm);
	_cleanup_doc_ xmlDocPtr doc = definition_of(vm);
	_cleanup_kept_ struct kept_list kept = {0};
	struct view_budget budget = {.left = VIEW_BYTES};

	if (!vm)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(64), req->vm);
	r->body_case = HV__CONTROL_RESPONSE__BODY_DISK_LIST;
	r->disk_list = MESSAGE_NEW(disk_list_response);
	kept_read_doc(doc, &kept);
	TREE_EACH (n, tree_section(doc, "devices")) {
		if (tree_is_element(n, "disk"))
			view_add(&budget, &r->disk_list->disks, &r->disk_list->n_disks,
				 disk_info(v->c, n, &kept));
	}
	return HV_OK;
}

enum hv_rc view_nic_list(const struct view *v, const Hv__DeviceListRequest *req,
			 Hv__ControlResponse *r)
{
	const struct vm *vm = cluster_vm_by_name(v->c, req->vm);
	_cleanup_doc_ xmlDocPtr doc = definition_of(vm);
	struct view_budget budget = {.left = VIEW_BYTES};

	if (!vm)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(64), req->vm);
	r->body_case = HV__CONTROL_RESPONSE__BODY_NIC_LIST;
	r->nic_list = MESSAGE_NEW(nic_list_response);
	TREE_EACH (n, tree_section(doc, "devices")) {
		if (tree_is_element(n, "interface"))
			view_add(&budget, &r->nic_list->nics, &r->nic_list->n_nics,
				 nic_info(v->c, vm, n, r->nic_list->n_nics + 1));
	}
	return HV_OK;
}

static Hv__VmResources *resources_info(xmlDocPtr doc)
{
	struct resources r = resources_of(doc);
	Hv__VmResources *info = MESSAGE_NEW(vm_resources);

	info->memory_mib = r.memory;
	info->max_memory_mib = r.max_memory;
	info->vcpus = (uint32_t)r.vcpus;
	info->max_vcpus = (uint32_t)r.max_vcpus;
	info->cpu_weight = (uint32_t)r.cpu_weight;
	info->cpu_limit = (uint32_t)r.cpu_limit;
	info->io_weight = (uint32_t)r.io_weight;
	return info;
}

/* The device whose boot order is the next after *order; NULL: there is none. */
static xmlNodePtr next_boot_device(xmlNodePtr devices, unsigned long *order)
{
	unsigned long after = *order;
	xmlNodePtr found = NULL;

	TREE_EACH (n, devices) {
		unsigned long own = strtoul(tree_get(n, "boot", "order"), NULL, 10);

		if (own > after && (!found || own < *order)) {
			found = n;
			*order = own;
		}
	}
	return found;
}

static void add_boot_order(xmlNodePtr os, xmlNodePtr devices, Hv__VmShowResponse *show)
{
	unsigned long order = 0;

	TREE_NAMED (n, os, "boot")
		MESSAGE_APPEND(show, boot_order, view_str(tree_get(n, NULL, "dev")));
	for (xmlNodePtr n; (n = next_boot_device(devices, &order));)
		MESSAGE_APPEND(show, boot_order,
			       view_str(*device_key(n) ? device_key(n) : (const char *)n->name));
	if (!show->n_boot_order && !tree_child(os, "kernel"))
		MESSAGE_APPEND(show, boot_order, view_str("hd")); /* libvirt's default */
}

static char *cpu_of(xmlNodePtr cpu)
{
	const char *mode = tree_get(cpu, NULL, "mode");
	_cleanup_xml_ char *model =
	    tree_child(cpu, "model") ? tree_content(tree_child(cpu, "model")) : NULL;

	return view_str(*mode && strcmp(mode, "custom") != 0 ? mode : model);
}

void view_vm_hardware(const struct view *v, const struct vm *vm, struct view_budget *b,
		      Hv__VmShowResponse *show)
{
	_cleanup_doc_ xmlDocPtr doc = definition_of(vm);
	xmlNodePtr os = tree_section(doc, "os"), devices = tree_section(doc, "devices");
	const struct hardware hardware = hardware_of(doc);
	_cleanup_values_ struct xpath_values given = given_addresses_of(doc);
	_cleanup_vm_nics_ struct vm_nics nics = vm_nics_of(doc);
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *origin = origin_of(doc);
	_cleanup_free_ char *loss = cpu_loss_of(v->c, vm, doc);

	show->origin = view_str(origin);
	b->left -= strlen(show->origin) < b->left ? strlen(show->origin) : b->left;
	show->resources = resources_info(doc);
	show->machine = view_str(tree_get(os, "type", "machine"));
	show->hugepages = view_str(huge_pages_word(doc));
	show->cpu = cpu_of(tree_section(doc, "cpu"));
	show->cpu_loss = view_str(loss);
	show->tpm = view_str(hardware.tpm);
	show->os = view_str(hardware.os);
	show->firmware = view_str(hardware.uefi ? "uefi" : "bios");
	show->secure_boot = hardware.secure_boot;
	add_boot_order(os, devices, show);
	view_given_addresses(v->c, vm, &nics, &given, &show->given_addresses,
			     &show->n_given_addresses);
	kept_read_doc(doc, &kept);
	TREE_NAMED (n, devices, "disk")
		view_add(b, &show->drives, &show->n_drives, disk_info(v->c, n, &kept));
	TREE_NAMED (n, devices, "interface")
		view_add(b, &show->nics, &show->n_nics, nic_info(v->c, vm, n, show->n_nics + 1));
}
