/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads VMs from the cluster: `vm show` has all but the sizes of disks, which a host measures. */
#include "base/size.h"
#include "base/text.h"
#include "cli/apply/firewall.h"
#include "cli/apply/origin.h"
#include "cli/apply/vm.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/storage/usage.h"
#include "cli/parse/values.h"
#include "cli/vm/order.h"
#include "proto/guest_os.h"
#include "proto/tags.h"

#define MANY_VMS 100
#define SHORT_TASKS "change,resize,rename,template,delete"

static json_t *number_or(uint64_t number, const char *word)
{
	return number ? json_integer((json_int_t)number) : json_string(word);
}

static json_t *rate_of(uint64_t bytes)
{
	return bytes ? value_of_size(bytes) : json_string("unlimited");
}

/* ---- devices */

static json_t *disk_object(const Hv__DiskInfo *d)
{
	json_t *disk = json_pack("{so so sb so so so}", "file", json_text(d->source), "format",
				 json_text(d->format), "readonly", d->readonly, "bus",
				 json_text(d->bus), "iops", number_or(d->iops, "unlimited"),
				 "throughput", rate_of(d->throughput));

	mark_usual(disk, "bus", value_is(d->bus, "virtio"));
	mark_usual(disk, "format",
		   !value_is(d->format, "raw") &&
		       (!value_is(d->format, "qcow2") || text_ends(d->source, ".qcow2")));
	json_object_set_new(disk, ".own", json_boolean(d->own_file));
	return disk;
}

static json_t *nic_object(const Hv__NicInfo *n)
{
	json_t *network = *n->network ? json_text(n->network)
			  : value_is(n->type, "network")
			      ? json_sprintf("network:%s", n->source)
			      : json_text(value_is(n->type, "bridge") ? n->source : "");
	json_t *nic =
	    json_pack("{so so so so so so so}", "network", network, ".bridge", json_text(n->source),
		      "mac", field_adopt(field_find(nic_fields, "mac"), n->mac), "model",
		      json_text(n->model), "link", json_text(n->link), "inbound",
		      rate_of(n->inbound), "outbound", rate_of(n->outbound));

	if (n->n_ips)
		json_object_set_new(nic, "ip",
				    n->gateway ? json_pack("[s]", "gateway")
					       : value_of_names(n->ips, n->n_ips));
	json_object_set_new(nic, ".ips", value_of_names(n->ips, n->n_ips));
	/* A gateway is a router by itself, which is the last of the list. */
	json_object_set_new(nic, "serves", value_of_names(n->serves, n->n_serves - n->gateway));
	value_sort(json_object_get(nic, "ip"));
	return nic;
}

static void add_devices(const Hv__VmShowResponse *r, json_t *vm)
{
	json_t *disks = json_object(), *nics = json_array(), *media = json_array(),
	       *drives = json_array();
	bool has_medium = false;

	for (size_t i = 0; i < r->n_drives; i++) {
		const Hv__DiskInfo *d = r->drives[i];
		const char *kind = disk_kind_shown(d);

		if (value_is(kind, "disk") || value_is(kind, "lun"))
			json_object_set_new(disks, d->target, disk_object(d));
		if (!value_is(kind, "cdrom"))
			continue;
		json_array_append_new(media, json_text(d->source));
		json_array_append_new(drives, json_text(d->target));
		has_medium |= *d->source != '\0';
	}
	for (size_t i = 0; i < r->n_nics; i++)
		json_array_append_new(nics, nic_object(r->nics[i]));
	json_object_update_new(
	    vm, json_pack("{so so so sI so}", "disks", disks, "nics", nics, "cdroms", media,
			  "drives", (json_int_t)json_array_size(drives), ".drives", drives));
	mark_usual(vm, "cdroms", !has_medium);
}

/* ---- sizes */

static void index_usage(const Hv__Usage *figures, json_t *into)
{
	for (size_t i = 0; figures && i < figures->n_disks; i++) {
		const Hv__DiskUsage *d = figures->disks[i];
		_cleanup_free_ char *key = hv_xasprintf("%s/%s", d->vm, d->target);

		if (d->size_bytes != FORMAT_NEVER)
			json_object_set_new(into, key,
					    json_pack("{so so}", "size",
						      value_of_size(d->size_bytes), "storage",
						      json_text(d->storage)));
	}
}

void vm_expect(struct present *p, size_t count)
{
	_cleanup_usage_ struct usage u = {.error = ""};

	if (count < MANY_VMS || p->usage)
		return;
	usage_ask(p->cli, NULL, NULL, &u);
	p->usage = json_object();
	index_usage(u.figures, p->usage);
}

/* False: a disk is not in `usage`. */
static bool take_sizes(const json_t *usage, const char *name, json_t *disks)
{
	const char *target;
	bool whole = true;
	json_t *disk;

	json_object_foreach(disks, target, disk)
	{
		_cleanup_free_ char *key = hv_xasprintf("%s/%s", name, target);

		whole &= json_object_update(disk, json_object_get(usage, key)) == 0;
	}
	return whole;
}

static enum hv_rc add_sizes(struct present *p, const char *name, json_t *disks)
{
	_cleanup_usage_ struct usage u = {.error = ""};
	json_auto_t *own = json_object();
	enum hv_rc rc = HV_OK;
	const char *target;
	json_t *disk;

	if (!json_object_size(disks))
		return HV_OK;
	if (!take_sizes(p->usage, name, disks)) {
		if (p->lacks_sizes)
			usage_ask(p->cli, name, NULL, &u);
		else
			usage_ask_patiently(p->cli, name, &u);
		index_usage(u.figures, own);
		p->lacks_sizes |= !take_sizes(own, name, disks);
	}
	json_object_foreach(disks, target, disk)
	{
		const json_t *named = NULL;

		if (rc == HV_OK)
			rc = present_storage(p, text_at(disk, "storage"), &named);
		mark_usual(disk, "storage", !named);
		if (!*text_at(disk, "size"))
			cli_notice(p->cli, p->changes ? NOTICE_NOT_APPLIED : NOTICE_NOT_EXPORTED,
				   "the size and the storage of disk %s of VM %s are not known%s%s",
				   target, name, *u.error ? ": " : "", u.error);
	}
	return rc;
}

/* ---- the VM */

static void add_hardware(const Hv__VmShowResponse *r, json_t *vm)
{
	static const Hv__VmResources none = HV__VM_RESOURCES__INIT;
	const Hv__VmResources *res = r->resources ? r->resources : &none;
	const struct guest_os *os = guest_os_find(r->os) ? guest_os_find(r->os) : guest_os_at(0);
	json_t *boot = json_array();

	for (size_t i = 0; i < r->n_boot_order; i++)
		json_array_append_new(
		    boot, json_text(value_is(r->boot_order[i], "hd") ? "disk" : r->boot_order[i]));
	json_object_update_new(
	    vm, json_pack("{so so sI sI so so so ss so so sb sb so}", "memory",
			  value_of_size(res->memory_mib * HV_MIB), "max_memory",
			  value_of_size(res->max_memory_mib * HV_MIB), "vcpus",
			  (json_int_t)res->vcpus, "max_vcpus", (json_int_t)res->max_vcpus,
			  "cpu_weight", number_or(res->cpu_weight, "default"), "cpu_limit",
			  number_or(res->cpu_limit, "unlimited"), "io_weight",
			  number_or(res->io_weight, "default"), "os", os->name, "cpu_model",
			  json_text(text_starts(r->cpu, "host-") ? r->cpu : "cluster"), "firmware",
			  json_text(r->firmware), "secure_boot", r->secure_boot, "tpm",
			  *r->tpm != '\0', "boot", boot));
	json_object_set_new(vm, "hugepages",
			    field_adopt(field_find(vm_fields(), "hugepages"),
					*r->hugepages ? r->hugepages : "off"));
	mark_usual(vm, "hugepages", !tags_have("on,2M,1G", r->hugepages));
	mark_usual(vm, "max_memory", res->max_memory_mib == res->memory_mib);
	mark_usual(vm, "max_vcpus", res->max_vcpus == (os->hyperv ? 1 : 2) * res->vcpus);
	/* `vm create` gives Windows all three. */
	mark_usual(vm, "firmware", !os->secure && value_is(r->firmware, "bios"));
	mark_usual(vm, "secure_boot", !os->secure && !r->secure_boot);
	mark_usual(vm, "tpm", !os->secure && !*r->tpm);
}

static const char *why_not_own(const Hv__VmInfo *vm)
{
	if (value_is(vm->role, "none"))
		return "it is a template that you may only clone";
	if (value_is(vm->state, "copy") || value_is(vm->state, "superseded"))
		return "another site has it, and this is its replica";
	return "";
}

static const char *why_foreign(const Hv__VmShowResponse *r)
{
	return r->tests_replica ? "it is a test of a replica" : why_not_own(r->vm);
}

static void add_circumstances(const Hv__VmShowResponse *r, json_t *vm)
{
	bool existed =
	    origin_is_marked(r->xml) || flag_at(json_object_get(vm, ".origin"), "existing_disks");
	bool awaited = r->task && (r->provisional || tags_have(SHORT_TASKS, r->task->kind));
	json_t *needs = json_array();

	for (size_t i = 0; i < r->n_rules; i++)
		if (rule_is_dependency(r->rules[i]))
			json_array_append_new(needs,
					      json_pack("[oo]", json_text(r->rules[i]->vms[0]),
							json_text(r->rules[i]->vms[1])));
	json_object_set_new(vm, ".never_started", json_boolean(!r->has_run && !*r->vm->stopped_by));
	json_object_set_new(vm, ".has_site", json_boolean(r->replica && *r->replica->site));
	json_object_set_new(vm, ".marked", json_boolean(origin_is_marked(r->xml)));
	json_object_update_new(
	    vm, json_pack("{sb sb sb sb sI so}", ".active", *r->vm->node != '\0', ".has_run",
			  r->has_run, ".unproven", r->restored || (existed && !r->has_run),
			  ".provisional", r->provisional, ".awaits",
			  (json_int_t)(awaited ? r->task->op : 0), ".needs", needs));
	json_object_update_new(vm, json_pack("{sb sb so so}", ".snapshots", r->vm->snapshots != 0,
					     ".host_copy", r->replica && *r->replica->copy_host,
					     ".not_removed", json_text(r->why_not_removed),
					     ".not_deleted", json_text(r->why_not_deleted)));
	if (*why_foreign(r))
		json_object_set_new(vm, ".foreign", json_string(why_foreign(r)));
}

static json_t *vm_object(const Hv__VmShowResponse *r)
{
	json_auto_t *notes = json_text(r->notes);
	json_t *vm = json_pack("{so ss sb so so}", "uuid", json_text(r->vm->uuid), "state",
			       value_is(r->vm->intent, "started") ? "running" : "stopped",
			       "is_template", value_is(r->vm->state, "template"), "tags",
			       value_of_names(r->vm->tags, r->vm->n_tags), "notes",
			       value_trimmed(json_string_value(notes)));

	for (size_t i = 0; i < r->n_attributes; i++) {
		const struct config_field *f = field_find(vm_fields(), r->attributes[i]->key);

		if (f)
			json_object_set_new(vm, f->name, field_adopt(f, r->attributes[i]->value));
	}
	json_object_set_new(vm, "project", json_text(r->vm->project));
	json_object_set_new(vm, ".role", json_text(r->vm->role));
	add_hardware(r, vm);
	if (*text_at(vm, "devices") && !is_at(vm, "devices", "none"))
		mark_usual(vm, "live_migration", false);
	add_devices(r, vm);
	vm_firewall_read(r, vm);
	origin_read(r->origin, r->xml, vm);
	add_circumstances(r, vm);
	if (*r->xml)
		json_object_set_new(vm, "xml", origin_exported_xml(r->xml));
	return vm;
}

/* A disk that is on no overlay has taken the name of the snapshot's disk since. */
static enum hv_rc add_layers(struct present *p, const char *name, json_t *disks)
{
	Hv__VmSnapshotsRequest query = HV__VM_SNAPSHOTS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	query.vm = (char *)name;
	rc = present_look(p, HV__CONTROL_REQUEST__BODY_VM_SNAPSHOTS, &query.base, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->vm_snapshots->n_snapshots; i++) {
		const Hv__VmSnapshotInfo *s = r->vm_snapshots->snapshots[i];

		for (size_t k = 0; k < s->n_disks; k++) {
			json_t *disk = json_object_get(disks, s->disks[k]->target);

			if (vm_file_is_overlay(text_at(disk, "file"), s->disks[k]->target))
				json_object_set_new(map_at(disk, ".layers"), s->disks[k]->file,
						    json_true());
		}
	}
	return rc;
}

enum hv_rc vm_fetch(struct present *p, const char *name, bool sizes, json_t **ret)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	query.name = (char *)name;
	query.xml = p->admin;
	rc = present_look(p, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r);
	if (rc != HV_OK || !r || !r->vm_show->vm)
		return rc;
	*ret = vm_object(r->vm_show);
	if (r->vm_show->provisional || *why_foreign(r->vm_show))
		return HV_OK;
	if (p->changes && flag_at(*ret, ".snapshots"))
		rc = add_layers(p, name, json_object_get(*ret, "disks"));
	if (rc != HV_OK || !sizes)
		return rc;
	return add_sizes(p, name, json_object_get(*ret, "disks"));
}

static enum hv_rc list_names(struct present *p, bool all, json_t **ret)
{
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = PRESENT_ASK(p, VM_LIST, &query, &r);

	*ret = json_object();
	for (size_t i = 0; rc == HV_OK && i < r->vm_list->n_vms; i++)
		if (all || !*why_not_own(r->vm_list->vms[i]))
			json_object_set_new(*ret, r->vm_list->vms[i]->name,
					    json_text(r->vm_list->vms[i]->uuid));
	return rc;
}

enum hv_rc vm_list_names(struct present *p, json_t **ret)
{
	return list_names(p, true, ret);
}

enum hv_rc vm_list_own(struct present *p, json_t **ret)
{
	return list_names(p, false, ret);
}

bool vm_tags_are_used(struct present *p, const json_t *tags)
{
	Hv__TagListRequest query = HV__TAG_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_free_ char *wanted = value_word(tags);

	if (*wanted && cli_ask_list_quietly(p->cli, HV__CONTROL_REQUEST__BODY_TAG_LIST, &query.base,
					    &r) != HV_OK)
		return true;
	for (size_t i = 0; r && i < r->tag_list->n_tags; i++)
		if (r->tag_list->tags[i]->vms && tags_have(wanted, r->tag_list->tags[i]->name))
			return true;
	return false;
}

static enum hv_rc export_vm(struct present *p, const char *name, bool is_named, json_t *into)
{
	json_auto_t *vm = NULL;
	enum hv_rc rc = vm_fetch(p, name, true, &vm);

	if (flag_at(vm, ".provisional") && !is_named)
		cli_notice(p->cli, NOTICE_NOT_EXPORTED, "VM %s is left out: it is still being made",
			   name);
	else if (vm)
		json_object_set(into, name, vm);
	if (xml_lacks_secrets(text_at(vm, "xml")))
		cli_notice(p->cli, NOTICE_NOT_EXPORTED,
			   "the xml of VM %s has stars in place of its secrets", name);
	return rc;
}

enum hv_rc vm_fetch_section(struct present *p, const char *name, json_t *into)
{
	json_auto_t *names = NULL;
	enum hv_rc rc = name ? export_vm(p, name, true, into) : vm_list_names(p, &names);
	const char *listed;
	json_t *uuid;

	vm_expect(p, json_object_size(names));
	json_object_foreach(names, listed, uuid)
	{
		rc = rc == HV_OK ? export_vm(p, listed, false, into) : rc;
	}
	if (rc == HV_OK && !p->admin && json_object_size(into) && p->cli->n_args < 2)
		cli_notice(p->cli, NOTICE_NOT_EXPORTED,
			   "only an administrator gets the VMs' xml, which another cluster needs "
			   "to add them");
	return rc;
}
