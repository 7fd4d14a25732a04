/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster's certificates, and the VMs with Secure Boot. The client asks the hosts what those lack. */
#include "clusterd/views/view_items.h"

#include "clusterd/requests/usage_question.h"
#include "hypervisor/definition/firmware_files.h"
#include "hypervisor/definition/hardware.h"
#include "clusterd/requests/vm_xml.h"
#include "proto/message.h"
#include "resource/placement/local_disks.h"
#include "resource/state/boot_certificate.h"
#include "resource/state/level.h"

#include <string.h>

/* For one page, so that the main loop goes on. */
#define PARSED_MAX 32
#define SEARCHED_MAX 1000

static bool may_have_secure_boot(const struct vm *vm)
{
	const char *xml = vm->xml ? (const char *)vm->xml->data : "";

	return (strstr(xml, "secure") || strstr(xml, "firmware")) && !vm_is_replica_copy(vm) &&
	       !(vm->task && vm->task->provisional);
}

static void add_vm(const struct view *v, const struct vm *vm, Hv__SecureBootResponse *page)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	_cleanup_message_ Hv__FirmwareFiles *files = NULL;
	_cleanup_doc_ xmlDocPtr doc = NULL;
	const char *local = local_host_name(v->c, vm);
	const struct node *host = usage_host(v, vm, NULL);
	Hv__BootVm *item;
	size_t len;

	if (!vm_xml(vm, &xml, &len, &why))
		return;
	doc = tree_read(xml);
	files = doc && hardware_of(doc).secure_boot ? firmware_files(xml, len) : NULL;
	if (!files)
		return;
	item = MESSAGE_NEW(boot_vm);
	item->name = view_str(vm->name);
	item->node = view_str(local ? local : host ? host->name : "");
	item->files = message_pack(&files->base);
	item->nvram_template = view_str(hardware_template_of(doc));
	MESSAGE_APPEND(page, vms, item);
}

static void add_page(const struct view *v, const char *after, Hv__SecureBootResponse *page)
{
	size_t at = cluster_vm_lower_bound(v->c, after), end = at + SEARCHED_MAX, parsed = 0;

	for (; at < cluster_vm_count(v->c) && at < end && parsed < PARSED_MAX; at++) {
		if (!may_have_secure_boot(cluster_vm_at(v->c, at)))
			continue;
		add_vm(v, cluster_vm_at(v->c, at), page);
		parsed++;
	}
	page->more = at < cluster_vm_count(v->c);
	if (page->more)
		page->next = view_str(cluster_vm_at(v->c, at - 1)->name);
}

enum hv_rc view_secure_boot(const struct view *v, const Hv__SecureBootRequest *req,
			    Hv__ControlResponse *r)
{
	_cleanup_message_ Hv__BootCertificateAdd *all = cluster_boot_certificates(v->c);
	const struct vm *vm = cluster_vm_by_name(v->c, req->vm);
	Hv__SecureBootResponse *page;

	if (*req->vm && !vm)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list", "there is no VM " SUBJECT,
				 hv_name_valid(req->vm) ? req->vm : "?");
	r->body_case = HV__CONTROL_RESPONSE__BODY_SECURE_BOOT;
	r->secure_boot = page = MESSAGE_NEW(secure_boot_response);
	page->upgrading = !gate_open(v->c, GATE_SECURE_BOOT);
	for (size_t i = 0; !*req->after && i < all->n_certificates; i++)
		MESSAGE_APPEND(page, certificates, steal_ptr(all->certificates[i]));
	if (vm)
		add_vm(v, vm, page);
	else if (!req->without_vms)
		add_page(v, req->after, page);
	return HV_OK;
}
