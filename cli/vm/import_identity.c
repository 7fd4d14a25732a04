/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Is the VM of an import in the cluster already? The UUID alone does not tell, since a copy of a VM often
 * keeps it. To call a different VM present would lose it when its datastore is switched off.
 */
#include "cli/vm/import.h"

#include "proto/guest_identity.h"
#include "proto/text_digest.h"

enum kinship {
	SAME_VM,
	OTHER_VM,
	COPY_OR_SAME, /* another name, but the same MAC address */
};

static void drop_uuid_serial(Hv__ForeignVm *vm)
{
	size_t kept = 0;

	for (size_t i = 0; i < vm->n_smbios; i++) {
		const char *serial = text_after(vm->smbios[i], "serial=");

		if (serial && identity_serial_is_uuid(serial, vm->uuid))
			free(vm->smbios[i]);
		else
			vm->smbios[kept++] = vm->smbios[i];
	}
	vm->n_smbios = kept;
}

static void give_up_uuid(Hv__ForeignVm *vm)
{
	drop_uuid_serial(vm);
	message_set(&vm->uuid, "");
	message_set(&vm->source, "");
}

void import_read_identity(struct import *im)
{
	_cleanup_buffer_ struct buffer marks = {0};
	_cleanup_free_ char *digest = NULL;
	Hv__ForeignVm *vm = im->vm;

	buffer_printf(&marks, "%s %s", vm->uuid, vm->name);
	for (size_t i = 0; i < vm->n_nics; i++)
		buffer_printf(&marks, " %s", vm->nics[i]->mac);
	digest = text_digest(marks.data);
	message_set(&vm->source, *vm->uuid ? digest : "");
	if (!im->cli->options.new_identity)
		return;
	give_up_uuid(vm);
	for (size_t i = 0; i < vm->n_nics; i++)
		message_set(&vm->nics[i]->mac, "");
}

static void warn_of_macs(struct import *im, const char *other)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__DeviceListRequest query = HV__DEVICE_LIST_REQUEST__INIT;

	query.vm = (char *)other;
	if (cli_ask_list_quietly(im->cli, HV__CONTROL_REQUEST__BODY_NIC_LIST, &query.base, &r) !=
	    HV_OK)
		return;
	for (size_t i = 0; i < im->vm->n_nics; i++) {
		const char *mac = im->vm->nics[i]->mac, *network = im->networks[i];

		for (size_t k = 0;
		     *mac && !(network && strcmp(network, "none") == 0) && k < r->nic_list->n_nics;
		     k++)
			if (strcasecmp(mac, r->nic_list->nics[k]->mac) == 0)
				json_array_append_new(
				    im->warnings, json_sprintf("MAC address %s is that of VM %s: "
							       "--new-identity gives a new one",
							       mac, other));
	}
}

static bool has_macs(const Hv__ForeignVm *vm)
{
	for (size_t i = 0; i < vm->n_nics; i++)
		if (*vm->nics[i]->mac)
			return true;
	return false;
}

/* ---- a VM with the same UUID */

static bool has_mac(const Hv__ForeignVm *vm, const char *mac)
{
	for (size_t i = 0; *mac && i < vm->n_nics; i++)
		if (strcasecmp(vm->nics[i]->mac, mac) == 0)
			return true;
	return false;
}

/* Without a note, as after an import by 0.19.0, only another name with other addresses is another VM. */
static enum kinship kinship_of(const struct import *im, const char *name, const char *xml,
			       const Hv__NicListResponse *nics)
{
	bool same_name = strcmp(name, im->spec->name) == 0, same_mac = false;
	bool other_macs;

	for (size_t i = 0; i < nics->n_nics; i++)
		same_mac |= has_mac(im->vm, nics->nics[i]->mac);
	other_macs = !same_mac && nics->n_nics && has_macs(im->vm);
	if (!strstr(xml, IMPORT_NOTE))
		return other_macs && !same_name ? OTHER_VM : SAME_VM;
	if (strstr(xml, im->vm->source) || (same_name && !other_macs))
		return SAME_VM;
	return same_mac ? COPY_OR_SAME : OTHER_VM;
}

static enum hv_rc ask_kinship(struct import *im, const Hv__VmInfo *other, enum kinship *ret)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL, *nics = NULL;
	Hv__DeviceListRequest query = HV__DEVICE_LIST_REQUEST__INIT;
	const char *typed = im->cli->args[0];
	enum hv_rc rc;

	im->cli->args[0] = query.vm = other->name;
	rc = cli_ask_vm(im->cli, true, false, &shown);
	im->cli->args[0] = typed;
	if (rc == HV_OK)
		rc = cli_ask_list(im->cli, HV__CONTROL_REQUEST__BODY_NIC_LIST, &query.base, &nics);
	if (rc == HV_OK)
		*ret = kinship_of(im, other->name, shown->vm_show->xml, nics->nic_list);
	return rc;
}

/* The same at each import of this VM, so that a repeated one finds it. */
static void spare_uuid(const Hv__ForeignVm *vm, char ret[HV_UUID_LEN + 1])
{
	const char *d = vm->source;

	snprintf(ret, HV_UUID_LEN + 1, "%.8s-%.4s-4%.3s-8%.3s-%.12s", d, d + 8, d + 13, d + 17,
		 d + 20);
}

static void take_spare_uuid(struct import *im, const char *holder)
{
	char uuid[HV_UUID_LEN + 1];

	spare_uuid(im->vm, uuid);
	import_drop(im, "the UUID %s, which the different VM %s has, too: the guest sees %s",
		    im->vm->uuid, holder, uuid);
	message_set(&im->vm->uuid, uuid);
}

static const Hv__VmInfo *holder_of(const Hv__VmListResponse *list, const char *uuid)
{
	for (size_t i = 0; i < list->n_vms; i++)
		if (strcmp(list->vms[i]->uuid, uuid) == 0)
			return list->vms[i];
	return NULL;
}

/* Up to 0.19.0 a VM of VMware got the bytes of its UUID in the other order. */
static enum hv_rc find_kin(struct import *im, const Hv__VmListResponse *list,
			   const Hv__VmInfo **ret, enum kinship *ret_kinship)
{
	const Hv__VmInfo *holder = holder_of(list, im->vm->uuid);
	char uuid[HV_UUID_LEN + 1];
	enum hv_rc rc = HV_OK;

	spare_uuid(im->vm, uuid);
	*ret = holder_of(list, uuid);
	*ret_kinship = SAME_VM;
	if (*ret)
		return HV_OK;
	identity_swap_uuid(im->vm->uuid, uuid);
	*ret = foreign_is_from(im->vm, FOREIGN_VMX) ? holder_of(list, uuid) : NULL;
	if (*ret)
		rc = ask_kinship(im, *ret, ret_kinship);
	if (rc != HV_OK || (*ret && *ret_kinship != OTHER_VM))
		return rc;
	*ret = holder;
	return holder ? ask_kinship(im, holder, ret_kinship) : HV_OK;
}

/* A folder refuses two VMs with one UUID unless this tells them apart. */
static void avoid_earlier(struct import *im)
{
	const json_t *other = json_object_get(im->earlier, im->vm->uuid), *nic;
	const char *name = json_string_value(json_object_get(other, "name"));
	size_t i;

	if (!name || strcmp(name, im->spec->name) == 0)
		return;
	json_array_foreach(json_object_get(other, "nics"), i, nic)
	{
		if (has_mac(im->vm, json_string_value(json_object_get(nic, "mac"))))
			return;
	}
	take_spare_uuid(im, name);
}

/* The cluster would tell the same, but not in a dry run, and without the option that helps. */
static enum hv_rc compare_uuid(struct import *im, const Hv__VmListResponse *list)
{
	const Hv__VmInfo *other;
	enum kinship kinship;
	enum hv_rc rc = find_kin(im, list, &other, &kinship);
	bool same_name = other && strcmp(other->name, im->spec->name) == 0;

	if (rc != HV_OK)
		return rc;
	if (!other) {
		avoid_earlier(im);
	} else if (kinship == OTHER_VM) {
		take_spare_uuid(im, other->name);
	} else if (foreign_is_from(im->vm, FOREIGN_OVF) && im->cli->args[1] && !same_name) {
		import_drop(im, "the UUID, which VM %s has: this copy gets a new one", other->name);
		give_up_uuid(im->vm); /* an appliance is there to be imported many times */
	} else if (kinship == COPY_OR_SAME && im->cli->options.dry_run) {
		import_need(
		    im, "NAME --new-identity",
		    "VM '%s' has the same UUID and MAC address, but came from an original of "
		    "another name, so this may be a copy",
		    other->name);
	} else if (im->cli->options.dry_run) {
		import_need(im, "--new-identity", "VM '%s' has the same UUID", other->name);
	} else if (!same_name) {
		return cli_fail(im->cli, HV_EXISTS, ADD_OPT("--new-identity") " for a second copy",
				"VM " SUBJECT " has the uuid %s already", other->name, other->uuid);
	}
	return HV_OK;
}

enum hv_rc import_compare_identity(struct import *im)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	enum hv_rc rc = cli_ask_list(im->cli, HV__CONTROL_REQUEST__BODY_VM_LIST, &query.base, &r);

	for (size_t i = 0; rc == HV_OK && im->cli->options.dry_run && i < r->vm_list->n_vms; i++) {
		const Hv__VmInfo *other = r->vm_list->vms[i];

		if (strcmp(other->name, im->spec->name) == 0)
			import_need(im, "NAME", "there is a VM '%s' already", other->name);
		if (has_macs(im->vm))
			warn_of_macs(im, other->name);
	}
	return rc == HV_OK && *im->vm->uuid ? compare_uuid(im, r->vm_list) : rc;
}
