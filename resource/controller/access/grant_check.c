/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/access/grant_check.h"

#include "proto/granted.h"
#include "proto/sieve.h"
#include "resource/controller/admin.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/access/grant_network.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/task/fill.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/state/level.h"

#include <stdarg.h>

#define TASKS "create,clone,restore,untrash,replace,rename,delete,discard,change,resize,snapshot"

/* ---- refusals */

struct answer answer_not_granted(const char *fmt, ...)
{
	_cleanup_free_ char *what = NULL;
	va_list ap;

	va_start(ap, fmt);
	what = hv_xvasprintf(fmt, ap);
	va_end(ap);
	return answer_no(HV_NOT_PERMITTED, GRANTED_HINT, "no grant allows %s", what);
}

struct answer grant_check_vm(const struct rights *r, const char *name, enum role needed)
{
	const struct vm *vm = cluster_vm_by_name(r->c, name);
	enum role role = rights_on_vm(r, vm);

	if (!rights_know_vm(r, vm))
		return answer_no_vm(hv_name_valid(name) ? name : "?");
	if (role < needed)
		return answer_no(HV_NOT_PERMITTED, GRANTED_HINT,
				 "this needs the role %s on VM " SUBJECT ", and yours is %s",
				 role_name(needed), name, role_name(role));
	return answer_ok(0);
}

/* ---- what a command names */

bool grant_target_has(const struct vm *vm, const char *target)
{
	for (size_t i = 0; i < vm->backup.n_records; i++)
		if (strcmp(vm->backup.records[i].target, target) == 0)
			return true;
	return false;
}

/* A VM without a project may use the targets that have its backups. */
static struct answer check_target(const struct project *p, const struct vm *vm, const char *target)
{
	if (p ? project_lists(p, backup_targets, target) : grant_target_has(vm, target))
		return answer_ok(0);
	return answer_not_listed(p, "backup target", target);
}

/* Taking a tag away counts, too: the VM would leave the jobs and rules of that tag. */
static struct answer check_attributes(const struct cluster *c, const struct project *p,
				      const char *tags, Hv__KeyValue *const *pairs, size_t n)
{
	struct answer a = admin_check_attributes(c, pairs, n);
	_cleanup_free_ char *after = NULL, *both = NULL;

	for (size_t i = 0; a.rc == HV_OK && i < n; i++)
		if (!granted_key(pairs[i]->key))
			return answer_not_granted("the key %s", pairs[i]->key);
	for (size_t i = 0; a.rc == HV_OK && i < n; i++)
		if (strcmp(pairs[i]->key, "devices") == 0)
			a = vm_devices_check_listed(p, pairs[i]->value);
	if (a.rc != HV_OK)
		return a;
	after = tags_after_all(tags, pairs, n);
	both = tags_union(tags, after);
	EACH_TAG (tag, both)
		if (tags_have(tags, tag) != tags_have(after, tag) && !project_lists(p, tags, tag))
			return answer_not_listed(p, "tag", tag);
	return a;
}

/* The tags that a VM from the trash had here, and asks for again; or NULL. The caller frees. */
static char *returning_tags(const struct cluster *c, const Hv__VmTask *task)
{
	const Hv__VmAdd *add = task->create;
	const struct former_vm *former = cluster_former_vm(c, add->uuid);
	_cleanup_free_ char *asked = NULL, *others = NULL;

	if (!former || !former->tags || strcmp(task->kind, "untrash") != 0 ||
	    !gate_open(c, GATE_WHOLE_UNDO))
		return NULL;
	asked = tags_after_all(NULL, add->attributes, add->n_attributes);
	others = tags_without(former->tags, asked);
	return tags_without(former->tags, others);
}

static struct answer check_new_vm(const struct rights *r, const Hv__VmTask *task)
{
	const Hv__VmAdd *add = task->create;
	const struct project *p = cluster_project(r->c, add->project);
	const struct project *former = project_of_uuid(r->c, add->uuid);
	const struct vm *original = cluster_vm_by_name(r->c, task->other);
	_cleanup_free_ char *tags = NULL;
	struct answer a = answer_ok(0);

	if (!*add->project)
		return answer_not_granted("a new VM without a project");
	if (!rights_know_project(r, p))
		return answer_no(HV_NOT_FOUND, "hvcluster project list",
				 "there is no project " SUBJECT,
				 hv_name_valid(add->project) ? add->project : "?");
	if (rights_on_project(r, p->name) < OWNER)
		return answer_no(HV_NOT_PERMITTED, GRANTED_HINT,
				 "a new VM needs the role owner on project %s", p->name);
	if (add->priority)
		return answer_not_granted("a priority");
	if (cluster_former_vm(r->c, add->uuid) && rights_on_uuid(r, add->uuid) < OWNER)
		return answer_not_granted("the UUID %s", add->uuid);
	if (former && former != p)
		return answer_no(HV_NOT_PERMITTED, OPT("--as NAME") ", for a new VM",
				 "the VM and its backups belong to another project");
	if (*task->other &&
	    !(original && original->is_template && project_lists(p, templates, original->uuid)))
		a = grant_check_vm(r, task->other, OWNER);
	if (a.rc == HV_OK)
		a = admin_check_attributes(r->c, add->attributes, add->n_attributes);
	if (a.rc != HV_OK)
		return a;
	tags = returning_tags(r->c, task);
	return check_attributes(r->c, p, tags, add->attributes, add->n_attributes);
}

static struct answer check_task(const struct rights *r, const Hv__VmTask *task)
{
	const struct vm *vm = cluster_vm_by_name(r->c, task->name);
	struct answer a =
	    task->create ? check_new_vm(r, task) : grant_check_vm(r, task->name, OWNER);

	if (a.rc == HV_OK && (!tags_have(TASKS, task->kind) || (*task->other && !task->create)))
		return answer_not_granted("the task '%.40s'", task->kind);
	/* Other projects' clones may lie on it. */
	if (a.rc == HV_OK && vm && vm->is_template && strcmp(task->kind, "replace") == 0 &&
	    gate_open(r->c, GATE_RECOVERY))
		return answer_not_granted("the restore of a template");
	return a.rc == HV_OK && !task->create ? fill_check_owner(r->c, task) : a;
}

/* Not what the cluster does with his VM, such as a migration or a job's backup. */
static struct answer check_cancel(const struct rights *r, hv_op_id id)
{
	const struct operation *op = cluster_op(r->c, id);
	const struct backup_run *run = op ? cluster_backup_run_of(r->c, id) : NULL;
	const struct vm *vm = op && op->vm ? cluster_vm(r->c, op->vm) : NULL;
	enum role role = op ? rights_on_uuid(r, op->vm) : NO_ROLE;

	if (role == NO_ROLE)
		return answer_no(HV_NOT_FOUND, "hvcluster op list", "there is no operation %llu",
				 (unsigned long long)id);
	if (role >= OWNER &&
	    (op->state != OP_RUNNING ||
	     (run ? !*run->job && run->verb == HV__BACKUP_WORK__VERB__READ
		  : vm && vm->task && vm->task->op == id && tags_have(TASKS, vm->task->kind))))
		return answer_ok(0);
	return answer_not_granted("you to cancel operation %llu", (unsigned long long)id);
}

static struct answer check_grace(uint32_t seconds)
{
	return seconds > GRANTED_GRACE_MAX_S
		   ? answer_not_granted("more than %d s for a shutdown", GRANTED_GRACE_MAX_S)
		   : answer_ok(0);
}

static struct answer check_words(const struct cluster *c, const Hv__Command *cmd,
				 const struct vm *vm)
{
	const struct project *p = cluster_project(c, vm->project);

	switch ((int)cmd->body_case) {
	case HV__COMMAND__BODY_VM_START:
		return *cmd->vm_start->node || cmd->vm_start->force
			   ? answer_not_granted("a chosen host or a forced start")
			   : answer_ok(0);
	case HV__COMMAND__BODY_VM_STOP:
		return check_grace(cmd->vm_stop->timeout_s);
	case HV__COMMAND__BODY_VM_RESTART:
		return check_grace(cmd->vm_restart->timeout_s);
	case HV__COMMAND__BODY_VM_BACKUP:
		return check_target(p, vm, cmd->vm_backup->target);
	case HV__COMMAND__BODY_VM_SET:
		return check_attributes(c, p, vm->tags, cmd->vm_set->attributes,
					cmd->vm_set->n_attributes);
	case HV__COMMAND__BODY_VM_REMOVE:
		return answer_no(HV_NOT_PERMITTED, OPT("--delete-disks"), GRANTED_REMOVAL);
	default:
		return answer_ok(0);
	}
}

static struct answer check_on_vm(const struct rights *r, const Hv__Command *cmd, enum role needed)
{
	const ProtobufCMessage *body = (const ProtobufCMessage *)cmd->vm_start; /* of a union */
	const ProtobufCFieldDescriptor *first = body->descriptor->fields;
	const char *unlisted = sieve_unlisted(
	    body, "name,node,force,timeout_s,reason,target,full,attributes,stop_first");
	const char *name;
	struct answer a;

	hv_assert(strcmp(first->name, "name") == 0);
	name = *(char *const *)((const char *)body + first->offset);
	a = grant_check_vm(r, name, needed);
	if (a.rc != HV_OK)
		return a;
	return unlisted ? answer_not_granted("%s", unlisted)
			: check_words(r->c, cmd, cluster_vm_by_name(r->c, name));
}

struct answer grant_check(const struct cluster *c, const Hv__Command *cmd)
{
	const struct request_kind kind = {HV__CONTROL_REQUEST__BODY_COMMAND,
					  .command = cmd->body_case};
	_cleanup_rights_ struct rights r = {0};
	const struct access_token *token;
	struct answer a;

	if (!cmd->grantee || !*cmd->grantee)
		return answer_ok(0);
	token = cluster_access_token_by_hash(c, cmd->grantee);
	if (!token)
		return answer_no(HV_BAD_TOKEN, GRANTED_HINT, "the token was revoked");
	if (role_granted(&kind) == ADMIN)
		return answer_not_granted("this command");
	rights_init(&r, c, token);
	if (cmd->body_case == HV__COMMAND__BODY_FIREWALL_SET)
		return firewall_grant_group(&r, cmd->firewall_set->name, cmd->firewall_set);
	if (cmd->body_case == HV__COMMAND__BODY_FIREWALL_REMOVE)
		return firewall_grant_group(&r, cmd->firewall_remove->name, NULL);
	if (cmd->body_case == HV__COMMAND__BODY_NETWORK_ADD ||
	    cmd->body_case == HV__COMMAND__BODY_NETWORK_REMOVE)
		return grant_check_network(&r, cmd);
	if (cmd->body_case == HV__COMMAND__BODY_OP_CANCEL)
		return check_cancel(&r, cmd->op_cancel->op);
	a = cmd->body_case == HV__COMMAND__BODY_VM_TASK ? check_task(&r, cmd->vm_task)
							: check_on_vm(&r, cmd, role_granted(&kind));
	return a.rc == HV_OK && gate_open(c, GATE_FIREWALL) ? firewall_grant_vm(c, cmd) : a;
}

void grant_settle(struct cluster *c, const Hv__Command *cmd)
{
	const struct vm *original;
	struct vm *vm;

	if (!cmd->grantee || !*cmd->grantee || cmd->body_case != HV__COMMAND__BODY_VM_TASK ||
	    !cmd->vm_task->create || !cmd->vm_task->new_uuid)
		return;
	original = cluster_vm_by_name(c, cmd->vm_task->other);
	vm = vm_find_name(c, cmd->vm_task->create->name);
	if (!vm || (original && original->is_template))
		return;
	if (vm->priority > 0)
		vm_attribute_set(c, vm, "priority", "0");
	if (vm->memory_priority > 0)
		vm_attribute_set(c, vm, "memory_priority", "0");
	if (vm->stop_timeout_s > GRANTED_GRACE_MAX_S) {
		_cleanup_free_ char *seconds = hv_xasprintf("%d", GRANTED_GRACE_MAX_S);

		vm_attribute_set(c, vm, "stop_timeout_s", seconds);
	}
}
