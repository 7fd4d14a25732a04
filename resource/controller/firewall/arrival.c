/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The groups and guards of a new VM: made, cloned, restored, imported, replicated, or out of the trash.
 *
 * A VM comes with all groups that it had. It names those that do not select it here, and so stays closed
 * if one is missing (F6).
 */
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/task/trash.h"
#include "resource/state/journal.h"

static Hv__VmFiles *files_of(const Hv__VmTask *task)
{
	Hv__VmFiles *files = message_unpack(&hv__vm_files__descriptor, task->data);

	return files ? files : MESSAGE_NEW(vm_files);
}

bool firewall_draft_source(const struct cluster *c, const Hv__VmTask *task, struct vm *ret)
{
	_cleanup_message_ Hv__VmFiles *files = files_of(task);
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);
	const char *uuid = back ? back->uuid : files->backup ? files->backup->uuid : "";
	const struct vm *vm =
	    *task->other ? cluster_vm_by_name(c, task->other) : cluster_vm(c, uuid);
	const struct former_vm *former = cluster_former_vm(c, uuid);

	if (vm)
		firewall_draft(vm, ret);
	else if (former)
		firewall_draft(&(struct vm){.name = former->name,
					    .tags = former->tags,
					    .project = former->project,
					    .firewall = former->firewall},
			       ret);
	return vm || former;
}

/* A value of a later release may be unreadable. */
static void take_pairs(struct vm_firewall *f, char *const *keys, char *const *values, size_t count)
{
	bool readable = true;

	for (size_t i = 0; i < count; i++)
		if (attribute_is_firewall(keys[i]) && *values[i])
			readable &= vm_firewall_put(f, keys[i], values[i]);
	if (!readable)
		vm_firewall_name(f, FIREWALL_UNKNOWN, true);
}

static void take_stored(struct vm_firewall *f, const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);
	const Hv__BackupSource *point = back ? back->record->attributes : files->backup;
	const Hv__ExportedFirewall *e = files->firewall;

	if (point && point->n_attribute_keys == point->n_attribute_values)
		take_pairs(f, point->attribute_keys, point->attribute_values,
			   point->n_attribute_keys);
	else if (e)
		take_pairs(f, (char *[]){"firewall", "guard", "nic_guards"},
			   (char *[]){e->groups, e->guard, e->nics}, 3);
}

/* The VM no longer names a group that selects it, unless `before` did. */
static void drop_selecting(const struct cluster *c, struct vm *vm, const struct vm *before)
{
	_cleanup_name_list_ struct name_list named = name_list_read(vm->firewall.groups);

	for (size_t i = named.count; i-- > 0;)
		if (firewall_selects(cluster_firewall_group(c, named.at[i]), vm) &&
		    !firewall_is_named(named.at[i], before))
			name_list_remove(&named, named.at[i]);
	vm_firewall_set_groups(&vm->firewall, &named);
}

static bool same_project(const struct vm *a, const struct vm *b)
{
	return strcmp(a->project ? a->project : "", b->project ? b->project : "") == 0;
}

/* An owner's VM gets what the administrators have set for its source last, not what an old backup has (F5). */
static void bind_to_source(const struct cluster *c, const struct vm *source, struct vm *vm)
{
	const struct vm bound = {.tags = source->tags,
				 .project = source->is_template ? NULL : source->project,
				 .firewall = source->firewall};
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, &bound);
	char *own = steal_ptr(vm->firewall.groups);

	vm_firewall_copy(&vm->firewall, &source->firewall);
	free(vm->firewall.groups);
	vm->firewall.groups = own;
	firewall_drop_groups_of(&vm->firewall, NULL);
	for (size_t i = 0; i < groups.count; i++)
		if (firewall_belongs_to(groups.at[i], NULL))
			vm_firewall_name(&vm->firewall, groups.at[i], true);
	EACH_TAG (tag, source->tags) {
		_cleanup_free_ char *more = tags_union(vm->tags, tag);

		if (firewall_tag_user(c, tag, FIREWALL_DENIES))
			text_set(&vm->tags, more);
	}
}

bool firewall_has_entry_in(const struct nic_guards *nics, const char *xml)
{
	for (; nics->count && *xml; xml++)
		if (nic_guards_get(nics, xml) != &nics->other)
			return true;
	return false;
}

/* With new MAC addresses a VM gets the guards of all former NICs, and none of their IP addresses. */
static void fold_entries(struct vm_firewall *f, const char *xml)
{
	_cleanup_nic_guards_ struct nic_guards nics = {0};
	_cleanup_free_ char *guards = NULL;

	if (!nic_guards_read(f, &nics) || firewall_has_entry_in(&nics, xml))
		return;
	guards = firewall_guards_text(nics.other.guards);
	vm_firewall_put(f, "guard", guards);
	vm_firewall_put(f, "nic_guards", "none");
}

/* Returns whether the VM keeps guards that an administrator has lifted in part. */
static bool draft_of_task(const struct cluster *c, const Hv__VmTask *task, bool by_owner,
			  struct vm *vm)
{
	_cleanup_message_ Hv__VmFiles *files = files_of(task);
	_cleanup_draft_ struct vm source = {0};
	const bool known = firewall_draft_source(c, task, &source);
	const bool trusted = !by_owner || source.is_template;

	if (*task->other)
		vm_firewall_copy(&vm->firewall, &source.firewall);
	else
		take_stored(&vm->firewall, files);
	if (task->tests_replica) { /* it gets no tags */
		free(vm->firewall.groups);
		vm->firewall.groups = firewall_carried(c, &source);
	}
	if (*task->other && source.project && !same_project(&source, vm))
		firewall_drop_groups_of(&vm->firewall, source.project);
	if (by_owner && known)
		bind_to_source(c, &source, vm);
	if (trusted)
		fold_entries(&vm->firewall, task->create->xml);
	drop_selecting(c, vm, &source);
	return trusted;
}

bool firewall_draft_new(const struct cluster *c, const Hv__Command *cmd, struct vm *ret)
{
	const Hv__VmTask *task = cmd->body_case == HV__COMMAND__BODY_VM_TASK ? cmd->vm_task : NULL;
	const Hv__VmAdd *add = cmd->body_case == HV__COMMAND__BODY_VM_ADD ? cmd->vm_add
			       : task					  ? task->create
									  : NULL;
	const struct former_vm *former = add ? cluster_former_vm(c, add->uuid) : NULL;
	bool keeps_guard = true;

	if (!add)
		return false;
	ret->name = hv_xstrdup(add->name);
	ret->tags = tags_after_all(NULL, add->attributes, add->n_attributes);
	text_set_optional(&ret->project, !*add->project && former ? former->project : add->project);
	if (task)
		keeps_guard = draft_of_task(c, task, cmd->grantee && *cmd->grantee, ret);
	else if (former && !add->restored)
		vm_firewall_copy(&ret->firewall, &former->firewall);
	for (size_t i = 0; add->restored && i < add->n_attributes; i++)
		vm_firewall_put(&ret->firewall, add->attributes[i]->key, add->attributes[i]->value);
	if (!ret->project || add->restored)
		return true;
	if (former && strcmp(former->project, ret->project) == 0) {
		/* Its backup may be older than its guards. */
		if (!ret->firewall.guard && former->firewall.guard)
			vm_firewall_put(&ret->firewall, "guard", former->firewall.guard);
	} else if (firewall_guards_projects(c) && !(keeps_guard && ret->firewall.guard)) {
		vm_firewall_put(&ret->firewall, "guard", "on");
	}
	return true;
}

void firewall_arrive(struct cluster *c, const struct vm *draft)
{
	struct vm *vm = vm_find_name(c, draft->name);

	if (!vm)
		return;
	vm_set_tags(c, vm, draft->tags);
	firewall_store(c, vm, &draft->firewall);
}

void firewall_follow(struct cluster *c, struct vm *vm, const Hv__ReplicaWord *word)
{
	_cleanup_draft_ struct vm draft = {0};
	_cleanup_free_ char *lacked = firewall_first_lacking(c, vm), *lacks = NULL, *cause = NULL;

	/* A site without the firewall says nothing of it, and must not clear it. */
	if (!texts_have(word->attribute_keys, word->n_attribute_keys, "firewall"))
		return;
	firewall_draft(vm, &draft);
	vm_firewall_done(&draft.firewall);
	take_pairs(&draft.firewall, word->attribute_keys, word->attribute_values,
		   word->n_attribute_keys);
	drop_selecting(c, &draft, vm);
	firewall_store(c, vm, &draft.firewall);
	lacks = firewall_first_lacking(c, vm);
	if (!lacks || lacked)
		return;
	cause = hv_xasprintf("it lacks group %s here, and would pass no packet after a failover",
			     lacks);
	journal(c, SEV_WARNING, "vm", vm->name, "firewall", "closed", cause);
}
