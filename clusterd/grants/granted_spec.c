/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks an owner's request for a plan. The host opens the files that it names, so they must be
 * those of one of his projects. The task is held to its own project later (granted_use.c).
 */
#include "base/text.h"
#include "clusterd/grants/granted.h"
#include "proto/message.h"
#include "resource/state/cluster_cpu.h"
#include "resource/state/network.h"

#define PLACE_FIELDS                                                                               \
	"name,parent_folder,rbd_place,rbd_source,keeps_pools,networks,link_down,source_xml"
#define NEW_VM_FIELDS                                                                              \
	PLACE_FIELDS ",memory_mib,max_memory_mib,vcpus,max_vcpus,disk_bytes,user_data,"            \
		     "network_config,macs,addresses,origin,os"
#define CREATE_FIELDS                                                                              \
	NEW_VM_FIELDS                                                                              \
	",image,more_images,cdrom,more_cdroms,uefi,cpu_xml,disk_bus,nic_model,secure_boot,tpm,"    \
	"boot"
#define CLONE_FIELDS NEW_VM_FIELDS ",thin,live,snapshot"

static const struct storage *own_storage(const struct rights *r, const char *place)
{
	const struct storage *s = cluster_storage_by_place(r->c, place);

	for (size_t i = 0; s && i < r->n_projects; i++)
		if (project_lists(r->projects[i], storages, s->name))
			return s;
	return NULL;
}

static struct answer check_image(const struct rights *r, const char *path)
{
	bool listed = !*path;

	for (size_t i = 0; !listed && i < r->n_projects; i++)
		listed = granted_image(r->c, r->projects[i], path);
	return listed ? answer_ok(0) : answer_not_granted("the image %.200s", path);
}

static bool is_own_network(const struct rights *r, const char *name)
{
	for (size_t i = 0; i < r->n_projects; i++)
		if (project_may_use(r->projects[i], cluster_network(r->c, name)))
			return true;
	return false;
}

static struct answer check_places(const struct rights *r, Hv__VmSpec *spec)
{
	const struct storage *pool = own_storage(r, spec->rbd_place);

	if ((*spec->rbd_place && !pool) ||
	    (*spec->parent_folder && !own_storage(r, spec->parent_folder)))
		return answer_no(
		    HV_NOT_PERMITTED,
		    OPT("--storage") " with one of " QUOTED_CMD("hvcluster project list"),
		    "the place for the disks is no storage of your projects");
	message_set(&spec->rbd_source, pool && pool->source ? pool->source : "");
	for (size_t i = 0; i < spec->n_networks; i++)
		if (!is_own_network(r, spec->networks[i]))
			return answer_no(HV_NOT_PERMITTED, "hvcluster network list",
					 "your projects may not use the network " SUBJECT_CUT(64),
					 spec->networks[i]);
	return answer_ok(0);
}

static struct answer set_source(const struct vm *vm, Hv__VmSpec *spec)
{
	_cleanup_free_ char *xml = granted_xml_of(vm);

	if (!xml)
		return answer_no(HV_NOT_FOUND, "hvcluster vm list", "the VM has no definition");
	message_set(&spec->source_xml, xml);
	return answer_ok(0);
}

static bool is_snapshot(const Hv__ClonedSnapshot *s, const Hv__VmSnapshotInfo *info)
{
	bool same = strcmp(s->name, info->name) == 0 && s->n_disks == info->n_disks &&
		    strcmp(s->definition_file, info->definition_file) == 0 &&
		    strcmp(s->definition_hash, info->definition_hash) == 0;

	for (size_t i = 0; same && i < s->n_disks; i++)
		same = strcmp(s->disks[i]->name, info->disks[i]->target) == 0 &&
		       strcmp(s->disks[i]->source, info->disks[i]->file) == 0 &&
		       strcmp(s->disks[i]->source_format, info->disks[i]->format) == 0;
	return same;
}

static struct answer check_clone(const struct view *v, const struct vm *vm, Hv__VmSpec *spec)
{
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	const Hv__VmSnapshotsRequest request = {.vm = vm->name};
	bool known = !spec->snapshot;

	if (!known && view_vm_snapshots(v, &request, r) == HV_OK)
		for (size_t i = 0; i < r->vm_snapshots->n_snapshots; i++)
			known |= is_snapshot(spec->snapshot, r->vm_snapshots->snapshots[i]);
	if (!known)
		return answer_no(HV_TRY_AGAIN, SAME_COMMAND " again",
				 "the snapshots of VM " SUBJECT " have changed", vm->name);
	return set_source(vm, spec);
}

static struct answer check_create(const struct view *v, Hv__VmSpec *spec)
{
	struct cluster_cpu cpu;
	_cleanup_free_ char *cpu_xml = cluster_cpu(v->c, &cpu) ? cluster_cpu_xml(v->c) : NULL;
	struct answer a = check_image(v->rights, spec->image);

	message_set(&spec->cpu_xml, cpu_xml ? cpu_xml : "");
	message_set(&spec->source_xml, "");
	if (a.rc == HV_OK)
		a = check_image(v->rights, spec->cdrom);
	for (size_t i = 0; a.rc == HV_OK && i < spec->n_more_images; i++)
		a = check_image(v->rights, spec->more_images[i]);
	for (size_t i = 0; a.rc == HV_OK && i < spec->n_more_cdroms; i++)
		a = check_image(v->rights, spec->more_cdroms[i]);
	return a;
}

struct answer granted_spec(const struct view *v, const char *original, Hv__VmSpec *spec)
{
	const struct vm *vm = cluster_vm_by_name(v->c, original);
	struct answer a = granted_fields(spec, vm ? CLONE_FIELDS : CREATE_FIELDS);

	if (a.rc != HV_OK)
		return a;
	if (!hv_name_valid(spec->name)) /* without one the copy would be the original's twin */
		return answer_no(HV_BAD_INPUT, NULL, "the new VM has no valid name");
	/* --ip draws random ones for cloud-init. The task is refused if another VM has one of them. */
	for (size_t i = 0; i < spec->n_macs; i++)
		if (!*spec->network_config || !text_starts(spec->macs[i], "52:"))
			return answer_not_granted("a chosen MAC address");
	a = check_places(v->rights, spec);
	if (a.rc != HV_OK)
		return a;
	return vm ? check_clone(v, vm, spec) : check_create(v, spec);
}

struct answer granted_restore(const struct view *v, Hv__BackupQuery *asked)
{
	struct answer a = granted_fields(asked->spec, PLACE_FIELDS);
	Hv__RestorePlaces *places = asked->places;
	size_t kept = 0;

	if (a.rc == HV_OK && places)
		a = granted_fields(places, "keeps,storages");
	if (a.rc == HV_OK)
		a = check_places(v->rights, asked->spec);
	if (a.rc != HV_OK)
		return a;
	for (size_t i = 0; places && i < places->n_storages; i++)
		if (own_storage(v->rights, places->storages[i]->place))
			places->storages[kept++] = places->storages[i];
		else
			message_freep(&places->storages[i]);
	if (places)
		places->n_storages = kept;
	return *asked->spec->source_xml ? set_source(cluster_vm(v->c, asked->vm), asked->spec) : a;
}
