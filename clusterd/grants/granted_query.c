/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Host queries. Their replies do not pass clusterd: query-relay filters them. */
#include "base/plan_seal.h"
#include "base/text.h"
#include "clusterd/grants/granted.h"
#include "proto/granted.h"
#include "proto/image_name.h"
#include "proto/message.h"
#include "proto/new_files.h"

#define NO_UUID "00000000-0000-0000-0000-000000000000"

/* Never empty, which would mean all VMs. */
static void set_uuids(const struct view *v, char **field)
{
	_cleanup_message_ Hv__Sight *sight = sight_message(v, false);
	_cleanup_buffer_ struct buffer list = {0};

	for (size_t i = 0; i < sight->n_uuids; i++)
		if (!i || strcmp(sight->uuids[i - 1], sight->uuids[i]) != 0)
			buffer_join(&list, ",", "%s", sight->uuids[i]);
	message_set(field, list.len ? list.data : NO_UUID);
}

/* ---- backups */

/* A name means the caller's own VM, or his latest removed one: a namesake's backups are not his. */
static const char *own_uuid(const struct rights *r, const char *word)
{
	const struct vm *vm = cluster_vm_by_name(r->c, word);
	const struct projects *all = cluster_projects(r->c);
	const struct former_vm *latest = NULL;

	if (hv_uuid_valid(word))
		return rights_on_uuid(r, word) != NO_ROLE ? word : NULL;
	if (vm && rights_on_vm(r, vm) != NO_ROLE)
		return vm->uuid;
	for (size_t i = 0; i < all->n_former; i++) {
		const struct former_vm *f = &all->former[i];

		if (strcmp(f->name, word) == 0 && rights_on_uuid(r, f->uuid) > r->role &&
		    (!latest || f->index > latest->index))
			latest = f;
	}
	return latest ? latest->uuid : NULL;
}

static struct answer check_backups(const struct view *v, uint32_t kind, Hv__BackupQuery *asked)
{
	bool of_one = *asked->vm;
	const char *own = own_uuid(v->rights, asked->vm);
	_cleanup_free_ char *uuid = hv_xstrdup(own ? own : NO_UUID);
	struct answer a =
	    granted_fields(asked, "target,vm,point,spec,disks,drops_images,places,by_filesystem");

	if (a.rc != HV_OK)
		return a;
	if (!sight_has_target(v, asked->target))
		return answer_no(HV_NOT_FOUND, "hvcluster backups target list",
				 "there is no backup target " SUBJECT_CUT(64), asked->target);
	if (kind == HV_QUERY_BACKUP_LIST) {
		if (of_one)
			message_set(&asked->vm, uuid);
		else
			set_uuids(v, &asked->uuids);
		return a;
	}
	if (!own)
		return answer_no(HV_NOT_FOUND, "hvcluster backups list",
				 "there is no backup of " SUBJECT_CUT(64), asked->vm);
	if (rights_on_uuid(v->rights, uuid) < OWNER)
		return answer_no(HV_NOT_PERMITTED, GRANTED_HINT,
				 "only its owner may read the backups of VM " SUBJECT, asked->vm);
	message_set(&asked->vm, uuid);
	return kind == HV_QUERY_BACKUP_PLAN ? granted_restore(v, asked) : a;
}

/* ---- the others */

/* libvirt runs the emulator that a definition names, so even this check needs a sealed one. */
static struct answer check_can_run(Hv__CanRunQuery *asked)
{
	_cleanup_message_ Hv__VmFiles *files = steal_ptr(asked->planned);

	if (!files || !plan_seal_holds(asked->xml, files))
		return answer_not_granted("a definition that no host has planned");
	for (size_t i = 0; i < asked->n_new_files; i++) {
		const char *place = !i && *files->pool ? files->pool : new_folder_at(files, i);

		if (!place || strcmp(place, asked->new_files[i]) != 0)
			return answer_not_granted("a path");
	}
	return granted_fields(asked, "xml,new_files");
}

static struct answer check_images(const struct view *v, const Hv__ImageQuery *asked)
{
	bool known = !*asked->storage;

	for (size_t i = 0; i < v->rights->n_projects; i++)
		known |= image_is_listed(v->rights->projects[i]->images,
					 v->rights->projects[i]->n_images, asked->storage, NULL);
	return known ? answer_ok(0)
		     : answer_no(HV_NOT_FOUND, "hvcluster image list",
				 "your projects have no image in storage " SUBJECT_CUT(64),
				 asked->storage);
}

/* "UUID=PROJECT," for each VM. Never empty, which would mean all. */
static void set_uuids_with_projects(const struct view *v, char **field)
{
	_cleanup_message_ Hv__Sight *sight = sight_message(v, false);
	_cleanup_buffer_ struct buffer list = {0};

	for (size_t i = 0; i < sight->n_uuids; i++) {
		const struct project *p = project_of_uuid(v->c, sight->uuids[i]);

		buffer_printf(&list, "%s=%s,", sight->uuids[i], p ? p->name : "");
	}
	message_set(field, list.len ? list.data : NO_UUID);
}

/* The host compares the UUID and the project with those of the entry. */
static struct answer check_trash(const struct view *v, uint32_t kind, Hv__TrashQuery *asked)
{
	struct answer a = granted_fields(asked, "ids,vm,uuid,macs,name,partly,swap");

	if (a.rc != HV_OK)
		return a;
	set_uuids_with_projects(v, &asked->uuids);
	if (kind == HV_QUERY_TRASH_LIST || rights_on_uuid(v->rights, asked->uuid) >= OWNER)
		return a;
	return answer_not_granted("this entry of the trash");
}

static struct answer check_body(const struct view *v, const Hv__QueryRequest *req, void *body)
{
	switch (req->kind) {
	case HV_QUERY_LOAD:
		return sight_has_uuid(v, text_after(((Hv__LoadQuery *)body)->subject, "vm "))
			   ? answer_ok(0)
			   : answer_not_granted("the load of anything but your VMs");
	case HV_QUERY_ACTIONS:
		set_uuids(v, &((Hv__ActionQuery *)body)->uuids);
		return answer_ok(0);
	case HV_QUERY_IMAGE_LIST:
		return check_images(v, body);
	case HV_QUERY_FIREWALL:
		return granted_fields(body, "index");
	case HV_QUERY_NETWORKS:
	case HV_QUERY_ADDRESSES:
	case HV_QUERY_STORAGE_SPACE:
		return granted_fields(body, "");
	case HV_QUERY_STATS:
		return granted_fields(body, "vms,brief,watched");
	case HV_QUERY_BACKUP_LIST:
	case HV_QUERY_BACKUP_PLAN:
	case HV_QUERY_BACKUP_FILES:
		return check_backups(v, req->kind, body);
	case HV_QUERY_TRASH_LIST:
	case HV_QUERY_TRASH_PLAN:
	case HV_QUERY_TRASH_EMPTY:
		return check_trash(v, req->kind, body);
	case HV_QUERY_VM_PLAN:
		return *req->node || req->all ? answer_not_granted("a chosen host")
					      : granted_spec(v, req->vm, body);
	case HV_QUERY_CAN_RUN:
		return check_can_run(body);
	default:
		return *req->vm ? answer_ok(0) : answer_not_granted("this question about all VMs");
	}
}

struct answer granted_query(const struct view *v, Hv__QueryRequest *req, enum role needed)
{
	_cleanup_message_ ProtobufCMessage *body =
	    message_unpack(query_kind_find(req->kind)->request, req->body);
	bool of_template = (req->kind == HV_QUERY_VM_PLAN || req->kind == HV_QUERY_USAGE) &&
			   rights_offer_template(v->rights, cluster_vm_by_name(v->c, req->vm));
	struct answer a = granted_fields(body, "*");

	if (a.rc == HV_OK && *req->vm && !of_template)
		a = grant_check_vm(v->rights, req->vm, needed);
	if (a.rc == HV_OK)
		a = check_body(v, req, body);
	if (a.rc == HV_OK) {
		free(req->body.data);
		req->body = message_pack(body);
	}
	return a;
}

void granted_query_plan(const struct view *v, Hv__QueryPlan *plan)
{
	uint32_t kind = plan->query->kind;

	if (!v->rights || v->role == ADMIN)
		return;
	if (kind == HV_QUERY_VM_PLAN || kind == HV_QUERY_BACKUP_PLAN ||
	    kind == HV_QUERY_TRASH_PLAN) {
		plan->seal_key = plan_seal_key();
		plan->seal_key.data = hv_xmemdup(plan->seal_key.data, plan->seal_key.len);
	} else if (view_is_member(v) && kind != HV_QUERY_CAN_RUN &&
		   !query_kind_has(kind, QUERY_GUEST)) { /* those are about his own VM alone */
		plan->sight =
		    sight_message(v, kind == HV_QUERY_ACTIONS || kind == HV_QUERY_START_CHECK);
	}
}

char *granted_query_uuid(const Hv__Query *query)
{
	_cleanup_message_ Hv__BackupQuery *asked =
	    query->kind == HV_QUERY_BACKUP_FILES
		? message_unpack(&hv__backup_query__descriptor, query->body)
		: NULL;

	if (asked)
		return hv_xstrdup(asked->vm);
	return query_kind_has(query->kind, QUERY_GUEST) ? hv_xstrdup(query->uuid) : NULL;
}
