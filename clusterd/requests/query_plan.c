/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/query_plan.h"

#include "clusterd/requests/carry_scope.h"
#include "clusterd/requests/exec_words.h"
#include "clusterd/requests/image_question.h"
#include "clusterd/requests/need_question.h"
#include "clusterd/requests/need_storages.h"
#include "clusterd/requests/network_use.h"
#include "clusterd/requests/revert_question.h"
#include "clusterd/requests/trash_question.h"
#include "clusterd/requests/usage_question.h"
#include "clusterd/requests/vm_xml.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/controller/access/quota.h"
#include "resource/controller/backup/salvage.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static void add_target(const struct view *v, const struct node *n, Hv__QueryPlan *plan)
{
	Hv__QueryTarget *target = MESSAGE_NEW(query_target);

	target->node = hv_xstrdup(n->name);
	target->self = n->id == v->self;
	if (n->state != NODE_ONLINE && n->state != NODE_JOINING)
		target->down = hv_xstrdup(node_state_name(n->state));
	MESSAGE_APPEND(plan, targets, target);
}

static enum hv_rc add_targets(const struct view *v, const Hv__QueryRequest *req,
			      Hv__QueryPlan *plan, Hv__ControlResponse *r)
{
	for (size_t i = 0; i < cluster_node_count(v->c) && plan->n_targets < HV_MAX_NODES; i++) {
		const struct node *n = cluster_node_at(v->c, i);
		bool named = *req->node ? strcmp(n->name, req->node) == 0 : n->id == v->self;

		if (req->all ? n->configured : named)
			add_target(v, n, plan);
	}
	if (plan->n_targets)
		return HV_OK;
	if (*req->node)
		return view_no_node(r, req->node);
	return view_fail(r, HV_NO_QUORUM, NULL, "this host knows no hosts yet");
}

static enum hv_rc add_owner(const struct view *v, const struct vm *vm, Hv__QueryPlan *plan,
			    Hv__ControlResponse *r)
{
	const struct node *owner = cluster_node(v->c, vm->node);
	_cleanup_free_ char *hint = hv_xasprintf(
	    "hvcluster vm %s %s", vm->intent == INTENT_STOPPED ? "show" : "explain", vm->name);

	if (!owner)
		return view_fail(r, vm->state == VM_PENDING ? HV_TRY_AGAIN : HV_REFUSED, hint,
				 "VM " SUBJECT " does not run: it is %s", vm->name,
				 vm_state_name(vm->state));
	add_target(v, owner, plan);
	return HV_OK;
}

static enum hv_rc add_usage(const struct view *v, const struct vm *vm, Hv__QueryPlan *plan,
			    Hv__ControlResponse *r)
{
	const struct node *host = NULL;
	enum hv_rc rc = usage_question(v, vm, plan->query, &host, r);

	if (rc == HV_OK)
		add_target(v, host, plan);
	return rc;
}

static enum hv_rc add_images(const struct view *v, const char *vm, Hv__QueryPlan *plan,
			     Hv__ControlResponse *r)
{
	const struct node *host = NULL;
	enum hv_rc rc = image_question(v, cluster_vm_by_name(v->c, vm), plan->query, &host, r);

	if (rc == HV_OK)
		add_target(v, host, plan);
	return rc;
}

/* A definition in the bare mount point would be hidden by the next mount. */
static void leave_on_host_if_lacking(const struct view *v, const struct vm *vm, Hv__Query *query)
{
	_cleanup_message_ Hv__LeaveDefinition *leave =
	    message_unpack(&hv__leave_definition__descriptor, query->body);
	const struct node *self = cluster_node(v->c, v->self);

	if (leave->undo || !self || !storage_lacking(v->c, vm, self, NULL))
		return;
	leave->on_host = true;
	free(query->body.data);
	query->body = message_pack(&leave->base);
}

static void add_local_places(const struct view *v, const struct vm *vm, Hv__Query *query)
{
	char *places[HV_MAX_VM_STORAGE];
	size_t count = local_places(v->c, vm, places);

	for (size_t i = 0; i < count; i++)
		MESSAGE_APPEND(query, local_places, hv_xstrdup(places[i]));
	query->scope = carry_scope_of(v->c, vm);
	/* The migration asks again, so a check need not wait for the definitions to be read. */
	if (v->kept && query->kind != HV_QUERY_LOCAL_DISKS)
		carry_scope_question(v->kept, v->c, vm, fitness_disk_host(vm), &query->need);
}

static enum hv_rc add_vm(const struct view *v, const Hv__QueryRequest *req, Hv__QueryPlan *plan,
			 Hv__ControlResponse *r)
{
	const struct vm *vm = cluster_vm_by_name(v->c, req->vm);
	bool of_local_disks =
	    req->kind == HV_QUERY_CARRY_CHECK || req->kind == HV_QUERY_LOCAL_DISKS;
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	if (!vm)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list", "there is no VM " SUBJECT,
				 req->vm);
	if (req->kind == HV_QUERY_LOCAL_DISKS && !(vm->copy && copy_may_be_whole(vm->copy)))
		return view_fail(r, HV_NOT_FOUND, NULL, "the VM has no complete replica on a host");
	/* Another host would miss the files that a takeover by its replica brings. */
	if (req->kind == HV_QUERY_CAN_START && local_place(v->c, vm) && !local_host(v->c, vm))
		return view_fail(r, HV_NODE_LOST, NULL, "the host of the VM's disks is not online");
	plan->query->vm = hv_xstrdup(vm->name);
	plan->query->uuid = hv_xstrdup(vm->uuid);
	if (req->kind == HV_QUERY_SEED && usage_check_reach(v, vm, r) != HV_OK)
		return HV_NODE_LOST;
	if (req->kind == HV_QUERY_USAGE)
		return add_usage(v, vm, plan, r);
	if (req->kind == HV_QUERY_MOVE_CHECK || of_local_disks)
		add_local_places(v, vm, plan->query);
	if (req->kind == HV_QUERY_LEAVE_DEFINITION)
		leave_on_host_if_lacking(v, vm, plan->query);
	if (query_kind_has(req->kind, QUERY_XML)) {
		if (!vm_xml(vm, &xml, &len, &why))
			return view_fail(r, HV_BAD_XML, NULL, "%s", why);
		plan->query->xml = hv_xstrndup(xml, len);
	}
	if (req->kind == HV_QUERY_DISK_TOTAL)
		quota_snapshot_files(v->c, vm, true, &plan->query->snapshot_files,
				     &plan->query->n_snapshot_files);
	if (req->kind == HV_QUERY_REVERT_NEEDS && !revert_question(v->c, vm, plan->query))
		return view_fail(r, HV_NOT_FOUND, NULL, "the VM has no such snapshot");
	if ((req->kind == HV_QUERY_DISK_TOTAL || req->kind == HV_QUERY_SEED ||
	     req->kind == HV_QUERY_REVERT_NEEDS) &&
	    usage_host(v, vm, NULL)) {
		add_target(v, usage_host(v, vm, NULL), plan);
		return HV_OK;
	}
	if ((req->kind == HV_QUERY_LEAVE_DEFINITION || req->kind == HV_QUERY_VM_PLAN ||
	     req->kind == HV_QUERY_CAN_START || of_local_disks) &&
	    local_host(v->c, vm)) {
		add_target(v, local_host(v->c, vm), plan);
		return HV_OK;
	}
	return req->all || *req->node || query_kind_has(req->kind, QUERY_HERE)
		   ? add_targets(v, req, plan, r)
		   : add_owner(v, vm, plan, r);
}

static bool make_need(const struct view *v, const Hv__QueryRequest *req, const struct vm *vm,
		      const Hv__AddCheck *add, Hv__NeedQuestion **ret)
{
	if (req->all)
		return need_question_of_template(v->kept, v->c, vm, ret);
	if (vm && req->only_reads)
		return need_question_of_reader(v->kept, v->c, vm, ret);
	return need_question_of_writer(v->kept, v->c, vm, add, ret);
}

/* HV_NOT_FOUND spares the host a query that has nothing to ask. */
static enum hv_rc add_need(const struct view *v, const Hv__QueryRequest *req, Hv__QueryPlan *plan,
			   Hv__ControlResponse *r)
{
	_cleanup_message_ Hv__AddCheck *add =
	    req->kind == HV_QUERY_ADD_CHECK ? message_unpack(&hv__add_check__descriptor, req->body)
					    : NULL;
	const struct vm *vm = add ? NULL : cluster_vm_by_name(v->c, req->vm);
	const struct node *host = cluster_node(v->c, v->self);

	if (host && v->kept && !make_need(v, req, vm, add, &plan->query->need))
		return view_fail(r, HV_TRY_AGAIN, SAME_COMMAND " again",
				 "clusterd is still reading the VMs' definitions");
	if (!plan->query->need)
		return view_fail(r, HV_NOT_FOUND, NULL, "there is no file to check");
	if (add && !add->n_overlays) {
		char *file = kept_cache_records(v->kept, &plan->kept_bytes);

		if (!file)
			return view_fail(r, HV_FAILED, SAME_COMMAND " on another host",
					 "clusterd cannot list the VMs' files: %s",
					 strerror(errno));
		plan->kept_file = file;
	}
	if (req->all)
		return add_targets(v, req, plan, r);
	host = local_host(v->c, vm) ? local_host(v->c, vm)
				    : need_storages_host(v->c, plan->query->need, host);
	need_storages_add(v->c, plan->query->need, host);
	add_target(v, host, plan);
	return HV_OK;
}

/* Lets a change be checked before it is stored. Stored secrets never go to another location. */
static void fill_secrets(const struct view *v, Hv__BackupTarget *changed)
{
	const struct backup_target *t = cluster_backup_target(v->c, changed->name);

	if (!t || strcmp(t->location, changed->location) != 0)
		return;
	if (!*changed->password && t->former_password)
		message_set(&changed->former_password, t->former_password);
	if (!*changed->password)
		message_set(&changed->password, t->password);
	if (!*changed->secret_key)
		message_set(&changed->secret_key, t->secret_key);
}

/* A viewer may list backups, so only the administrator's queries may name a location. */
static enum hv_rc add_backup_target(const struct view *v, Hv__Query *query, Hv__ControlResponse *r)
{
	_cleanup_message_ Hv__BackupQuery *asked =
	    message_unpack(&hv__backup_query__descriptor, query->body);
	const struct backup_target *t = cluster_backup_target(v->c, asked->target);
	_cleanup_free_ char *none = backup_no_target_text(v->c, asked->target);
	bool recovers = query->kind == HV_QUERY_BACKUP_INVENTORY ||
			query->kind == HV_QUERY_BACKUP_CONFIGURATION;

	if (query->kind != HV_QUERY_BACKUP_TARGET &&
	    ((asked->new_target && !recovers) || asked->create))
		return view_fail(r, HV_BAD_INPUT, NULL, "the query is malformed");
	if (asked->new_target)
		backup_target_add_proxy(v->c, asked->new_target);
	if (asked->new_target && recovers) {
		query->backup_target = steal_ptr(asked->new_target);
		return HV_OK;
	}
	if (asked->new_target) {
		fill_secrets(v, asked->new_target);
		free(query->body.data);
		query->body = message_pack(&asked->base);
		return HV_OK;
	}
	if (!t)
		return view_fail(r, HV_NOT_FOUND, "hvcluster backups target list", "%s", none);
	query->backup_target = backup_target_for_host(v->c, t);
	if (query->kind == HV_QUERY_BACKUP_PLAN)
		salvage_targets(v->c, asked->salvage, &query->other_targets,
				&query->n_other_targets);
	return HV_OK;
}

static bool request_valid(const struct query_kind *kind, const Hv__QueryRequest *req)
{
	_cleanup_message_ ProtobufCMessage *body = message_unpack(kind->request, req->body);

	/* A host of a later release would obey unknown fields, and the audit trail lack them. */
	if (!body || ((kind->flags & QUERY_AUDITED) && body->n_unknown_fields))
		return false;
	if ((kind->flags & QUERY_GUEST) && (!*req->vm || *req->node || req->all))
		return false;
	if (kind->number == HV_QUERY_REVERT_NEEDS && !*req->vm)
		return false;
	if ((kind->flags & QUERY_STREAM) && req->all)
		return false;
	return (!*req->vm || hv_name_valid(req->vm)) && (!*req->node || hv_name_valid(req->node));
}

/* `vm add` names no storages, and means the cluster's. False: none is local, so no host need be asked. */
static bool add_storages(const struct view *v, Hv__Query *query)
{
	_cleanup_message_ Hv__LocalDisksQuery *asked =
	    message_unpack(&hv__local_disks_query__descriptor, query->body);

	if (!asked || asked->n_places)
		return true;
	query->scope = carry_scope_of(v->c, NULL);
	return query->scope;
}

enum hv_rc query_plan_fill(const struct view *v, const Hv__QueryRequest *req, Hv__QueryPlan *plan,
			   Hv__ControlResponse *r)
{
	const struct query_kind *kind = query_kind_find(req->kind);

	if (!kind)
		return view_fail(r, HV_PROTOCOL,
				 "use the program " SHELL_CMD("hvcluster") " of the same version",
				 "this query is not known to this version of clusterd");
	if (!request_valid(kind, req))
		return view_fail(r, HV_BAD_INPUT, NULL, "the query is malformed");
	plan->query = MESSAGE_NEW(query);
	plan->query->kind = req->kind;
	plan->query->actor = view_str(v->actor);
	if (req->body.len)
		plan->query->body =
		    (ProtobufCBinaryData){req->body.len, hv_xmemdup(req->body.data, req->body.len)};
	network_resolve_query(v->c, plan->query);
	if (kind->request == &hv__backup_query__descriptor) {
		enum hv_rc rc = add_backup_target(v, plan->query, r);

		if (rc != HV_OK)
			return rc;
	}
	if (req->kind == HV_QUERY_ADD_CHECK || req->kind == HV_QUERY_START_CHECK)
		return add_need(v, req, plan, r);
	if (kind->request == &hv__trash_query__descriptor) {
		enum hv_rc rc = trash_question(v, plan->query, r);

		return rc == HV_OK ? add_targets(v, req, plan, r) : rc;
	}
	if (kind->request == &hv__image_query__descriptor)
		return add_images(v, req->vm, plan, r);
	if (req->kind == HV_QUERY_USAGE && !*req->vm)
		return add_usage(v, NULL, plan, r);
	if (req->kind == HV_QUERY_LOCAL_DISKS && !*req->vm && !add_storages(v, plan->query))
		return view_fail(r, HV_NOT_FOUND, NULL, "the cluster has no local storage");
	return *req->vm ? add_vm(v, req, plan, r) : add_targets(v, req, plan, r);
}

/* ---- the audit trail */

static char *describe(const Hv__Query *query)
{
	if (query->kind == HV_QUERY_GUEST_EXEC)
		return exec_words_of(query->body);
	if (query->kind == HV_QUERY_CONSOLE_WRITE)
		return hv_xstrdup("console with keyboard");
	if (query->kind == HV_QUERY_DISPLAY)
		return hv_xstrdup("screen with keyboard and mouse");
	/* Viewers read the events, and the keys may be a password. */
	if (query->kind == HV_QUERY_SEND_KEYS)
		return hv_xstrdup("key presses");
	hv_assert(query->kind == HV_QUERY_GUEST_TIME_SYNC);
	return hv_xstrdup("clock synchronisation");
}

Hv__Command *query_plan_audit(const Hv__QueryPlan *plan)
{
	Hv__Command *cmd = MESSAGE_NEW(command);

	if (query_kind_find(plan->query->kind)->request == &hv__trash_query__descriptor) {
		cmd->body_case = HV__COMMAND__BODY_TRASH_NOTE;
		cmd->trash_note = trash_question_note(plan->query);
		return cmd;
	}
	if (plan->query->kind == HV_QUERY_IMAGE_REMOVE) {
		cmd->body_case = HV__COMMAND__BODY_IMAGE_CHANGE;
		cmd->image_change = MESSAGE_NEW(image_change);
		cmd->image_change->storage = hv_xstrdup(plan->query->images->storages[0]->name);
		cmd->image_change->name = hv_xstrdup(plan->query->images->name);
		cmd->image_change->remove = true;
		return cmd;
	}
	cmd->body_case = HV__COMMAND__BODY_GUEST_ACCESS;
	cmd->guest_access = MESSAGE_NEW(guest_access);
	cmd->guest_access->name = hv_xstrdup(plan->query->vm);
	cmd->guest_access->what = describe(plan->query);
	cmd->guest_access->summary = plan->query->kind == HV_QUERY_GUEST_EXEC
					 ? exec_words_summary(plan->query->body)
					 : describe(plan->query);
	return cmd;
}
