/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The data of an owner's tasks. Roles, tags and attributes are judged by grant_check(). */
#include "base/plan_seal.h"
#include "base/text.h"
#include "clusterd/grants/granted.h"
#include "clusterd/requests/clash.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/network_use.h"
#include "clusterd/requests/project_limits.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/limits.h"
#include "proto/change.pb-c.h"
#include "proto/granted.h"
#include "proto/message.h"
#include "proto/snapshot.pb-c.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/task/swap.h"
#include "resource/state/level.h"
#include "resource/state/network.h"

#define TASK_FIELDS "name,kind,data,summary,purge"
#define UUID_AS_NAME "a UUID as a name" /* commands for backups would mistake it for another VM */
#define CHANGES                                                                                    \
	"vm set,disk add,disk set,disk remove,media insert,media eject,nic add,nic set,nic remove"

/* ---- new and restored VMs */

static const struct task_kind *kind_of_plan(const Hv__VmFiles *files)
{
	if (files->from_trash.len)
		return files->replacement ? &task_replace : &task_untrash;
	if (files->backup)
		return files->replacement ? &task_replace : &task_restore;
	return *files->source_sum ? &task_clone : &task_create;
}

static const char *sealed_xml(const Hv__VmTask *task, const Hv__VmFiles *files)
{
	return files->replacement ? files->replacement->xml : task->create ? task->create->xml : "";
}

/* NULL: the command has none. */
static Hv__VmFiles *sealed_plan(const Hv__Command *cmd)
{
	const Hv__VmTask *task =
	    *cmd->grantee && cmd->body_case == HV__COMMAND__BODY_VM_TASK ? cmd->vm_task : NULL;
	const struct task_kind *kind = task ? task_kind_find(task->kind) : NULL;
	_cleanup_message_ Hv__VmFiles *files = kind && kind->data == &hv__vm_files__descriptor
						   ? message_unpack(kind->data, task->data)
						   : NULL;

	return files && *files->seal ? steal_ptr(files) : NULL;
}

static void repack(Hv__VmTask *task, const Hv__VmFiles *files)
{
	free(task->data.data);
	task->data = message_pack(&files->base);
}

void granted_drop_false_seal(Hv__Command *cmd)
{
	_cleanup_message_ Hv__VmFiles *files = sealed_plan(cmd);

	if (!files || plan_seal_holds(sealed_xml(cmd->vm_task, files), files))
		return;
	message_set(&files->seal, "");
	repack(cmd->vm_task, files);
}

void granted_seal_again(Hv__Command *cmd)
{
	_cleanup_message_ Hv__VmFiles *files = sealed_plan(cmd);

	if (!files)
		return;
	plan_seal(plan_seal_key(), sealed_xml(cmd->vm_task, files), files);
	repack(cmd->vm_task, files);
}

static struct answer check_seal(const struct task_kind *kind, Hv__VmTask *task, Hv__VmFiles *files)
{

	if (!*files->seal || kind_of_plan(files) != kind || !task->create == !files->replacement ||
	    !*task->other == (kind == &task_clone))
		return answer_not_granted("a definition that no host has planned");
	if (!plan_seal_holds(sealed_xml(task, files), files))
		return answer_no(HV_NOT_PERMITTED, SAME_COMMAND " again",
				 "the VM's plan was changed, or clusterd has restarted meanwhile");
	message_set(&files->seal, "");
	repack(task, files);
	task->new_uuid = task->create && !files->keeps_identity;
	return answer_ok(0);
}

static char *brought_tags(const struct vm *original, const Hv__BackupSource *point)
{
	for (size_t i = 0; point && i < point->n_attribute_keys && i < point->n_attribute_values;
	     i++)
		if (strcmp(point->attribute_keys[i], "tags") == 0)
			return point->attribute_values[i];
	return original ? original->tags : NULL;
}

/* The owner has not asked for the tags that come along, so they are no cause for a refusal. Returns a warning. */
static char *drop_tags(const struct cluster *c, const struct vm *source, const char *brought,
		       const char *own, Hv__VmAdd *add)
{
	const struct project *p = cluster_project(c, add->project);
	_cleanup_free_ char *dropped = NULL;

	for (size_t i = 0; i < add->n_attributes; i++) {
		Hv__KeyValue *pair = add->attributes[i];
		_cleanup_free_ char *tags =
		    strcmp(pair->key, "tags") == 0 ? tags_parse(pair->value) : NULL;
		_cleanup_free_ char *rest = NULL;

		EACH_TAG (tag, tags) {
			if (tags_have(brought, tag) && !tags_have(own, tag) &&
			    (!project_lists(p, tags, tag) ||
			     (!tags_have(source->tags, tag) &&
			      firewall_tag_user(c, tag, FIREWALL_ANY_USE)))) {
				_cleanup_free_ char *fewer = dropped;

				dropped = tags_union(fewer, tag);
			}
		}
		rest = tags && dropped ? tags_without(tags, dropped) : NULL;
		if (rest)
			message_set(&pair->value, *rest ? rest : "none");
	}
	return dropped
		   ? hv_xasprintf("the project does not allow these tags, so the VM lacks them, "
				  "and their backup jobs, rules and replication: %s",
				  dropped)
		   : NULL;
}

/* The VM whose backup or entry of the trash the files come from; malloc'ed, or NULL. */
static char *former_uuid(const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);

	if (back)
		return hv_xstrdup(back->uuid);
	return files->backup ? hv_xstrdup(files->backup->uuid) : NULL;
}

/* Returns a warning. */
static char *complete_new_vm(const struct cluster *c, Hv__VmTask *task, const Hv__VmFiles *files)
{
	_cleanup_free_ char *uuid = former_uuid(files);
	const struct project *former = uuid ? project_of_uuid(c, uuid) : NULL;
	const struct former_vm *same =
	    files->from_trash.len && files->keeps_identity && gate_open(c, GATE_WHOLE_UNDO)
		? cluster_former_vm(c, uuid ? uuid : "")
		: NULL;
	_cleanup_draft_ struct vm source = {0};

	if (!*task->create->project && former)
		message_set(&task->create->project, former->name);
	firewall_draft_source(c, task, &source);
	return drop_tags(c, &source,
			 files->from_trash.len
			     ? files->tags
			     : brought_tags(cluster_vm_by_name(c, task->other), files->backup),
			 same ? same->tags : NULL, task->create);
}

/* A sealed plan may be older than the caller's present rights. */
static struct answer check_point(const struct cluster *c, const Hv__Command *cmd,
				 const Hv__VmFiles *files)
{
	_cleanup_free_ char *uuid = former_uuid(files);
	const struct vm *vm = uuid ? cluster_vm(c, uuid) : NULL;
	_cleanup_rights_ struct rights r = {0};

	rights_init(&r, c, cluster_access_token_by_hash(c, cmd->grantee));
	if (!uuid || rights_on_uuid(&r, uuid) < OWNER)
		return answer_not_granted("this %s",
					  files->backup ? "backup" : "entry of the trash");
	/* Only root can ask the other sites (cli/backups/restore_sites.h). */
	if (files->backup && cluster_peer_sites(c)->n_peers &&
	    (files->replacement ? vm && !vm->node && (files->start || files->instant)
				: files->keeps_identity))
		return answer_no(
		    HV_NOT_PERMITTED, OPT("--as NAME") ", for a new VM" OR_ELSE GRANTED_HINT,
		    "a paired site may run this VM, which only an administrator can check");
	return answer_ok(0);
}

/* The devices of a VM in another project are not this one's, unless it is a template for this one. */
static const struct vm *model_of(const struct cluster *c, const struct project *p,
				 const Hv__VmTask *task, const Hv__VmFiles *files)
{
	_cleanup_free_ char *uuid = former_uuid(files);
	const struct vm *vm = uuid ? cluster_vm(c, uuid) : cluster_vm_by_name(c, task->other);

	return vm && (cluster_project(c, vm->project) == p || project_lists(p, templates, vm->uuid))
		   ? vm
		   : NULL;
}

static struct answer check_plan(const struct cluster *c, const Hv__Command *cmd,
				const Hv__VmFiles *files)
{
	const Hv__VmTask *task = cmd->vm_task;
	const struct vm *vm = task->create ? NULL : cluster_vm_by_name(c, task->name);
	const struct project *p =
	    cluster_project(c, task->create ? task->create->project : vm->project);
	const char *xml = task->create ? task->create->xml : files->replacement->xml;
	struct answer a =
	    files->backup || files->from_trash.len ? check_point(c, cmd, files) : answer_ok(0);
	_cleanup_free_ char *same_mac = clash_mac(c, vm ? vm->uuid : "", xml);

	if (a.rc != HV_OK)
		return a;
	if (task->create && cluster_vm_by_name(c, task->name))
		return answer_no(HV_EXISTS, "another name", "the name " SUBJECT " is taken",
				 task->name);
	if (task->create && hv_uuid_valid(task->name))
		return answer_not_granted(UUID_AS_NAME);
	if (same_mac)
		return answer_not_granted("a MAC address that another VM has");
	return granted_definition(c, p, model_of(c, p, task, files), xml, files);
}

/* ---- changes */

static bool is_own_disk(const struct vm *vm, const char *target, bool if_missing)
{
	_cleanup_free_ char *xml = granted_xml_of(vm);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	xmlNodePtr disk = device_find(doc, target);

	return disk && tree_is_element(disk, "disk") ? disk_is_own(disk) : if_missing;
}

static struct answer check_setting(const struct cluster *c, const struct project *p,
				   const Hv__KeyValue *s)
{
	if (!granted_key(s->key))
		return answer_not_granted("the key %.64s", s->key);
	if (tags_have("network,bridge", s->key) &&
	    !project_may_use(p, cluster_network(c, s->value)))
		return answer_not_listed(p, "network", s->value);
	if (strcmp(s->key, "storage") == 0 && !project_lists(p, storages, s->value))
		return answer_not_listed(p, "storage", s->value);
	return answer_ok(0);
}

static struct answer check_change(const struct cluster *c, const struct vm *vm,
				  const Hv__VmChange *change)
{
	const struct project *p = cluster_project(c, vm->project);
	struct answer a =
	    granted_fields(change, "verb,device,source,settings,delete_file,force,skip_hosts");

	for (size_t i = 0; a.rc == HV_OK && i < change->n_settings; i++)
		a = check_setting(c, p, change->settings[i]);
	if (a.rc != HV_OK)
		return a;
	if (!tags_have(CHANGES, change->verb))
		return answer_not_granted("'%.40s'", change->verb);
	if (strcmp(change->verb, "nic add") == 0 &&
	    !project_may_use(p, cluster_network(c, change->source)))
		return answer_not_listed(p, "network", change->source);
	if (strcmp(change->verb, "media insert") == 0 && !granted_image(c, p, change->source))
		return answer_not_listed(p, "image", change->source);
	if (strcmp(change->verb, "disk remove") == 0 && !change->delete_file &&
	    is_own_disk(vm, change->device, false))
		return answer_no(HV_NOT_PERMITTED, SAME_WITH("--delete"),
				 "an owner removes a disk only together with its file");
	return a;
}

/* Only the plan tells where a disk without storage= goes. */
static struct answer check_planned_change(const struct cluster *c, const Hv__VmTask *task)
{
	_cleanup_message_ Hv__VmChange *change =
	    message_unpack(&hv__vm_change__descriptor, task->data);
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	const struct project *p = cluster_project(c, vm->project);
	struct answer a =
	    *change->new_file ? granted_place(c, p, p ? NULL : vm, change->new_file) : answer_ok(0);

	if (a.rc != HV_OK && p && p->n_storages) {
		_cleanup_free_ char *hint =
		    hv_xasprintf(SAME_COMMAND " with storage=%s", p->storages[0]);
		_cleanup_free_ char *text = wording_text(a.wording, a.text);

		free(a.text);
		answer_drop_hint(&a);
		return answer_no(a.rc, hint, AS_WORDED, text);
	}
	return a;
}

/* ---- all tasks */

static struct answer check_snapshot(const struct cluster *c, const struct vm *vm,
				    const Hv__SnapshotTask *d)
{
	struct answer a = granted_fields(d, "action,name,description,memory,needs");

	return a.rc == HV_OK && d->needs ? granted_revert(c, vm, d->needs->xml) : a;
}

static struct answer check_data(const struct cluster *c, const struct task_kind *kind,
				const struct vm *vm, const void *data)
{
	if (!data)
		return answer_ok(0);
	if (kind == &task_change)
		return check_change(c, vm, data);
	if (kind == &task_resize)
		return is_own_disk(vm, ((const Hv__DiskResize *)data)->device, true)
			   ? granted_fields(data, "device,bytes,relative")
			   : answer_not_granted("you to grow a shared or read-only disk");
	if (kind == &task_snapshot)
		return check_snapshot(c, vm, data);
	if (kind == &task_rename)
		return hv_uuid_valid(((const Hv__VmRename *)data)->name)
			   ? answer_not_granted(UUID_AS_NAME)
			   : granted_fields(data, "name");
	return granted_fields(data, kind == &task_delete ? "stop_first" : "");
}

/* `data` is a sealed plan or a change. A revert is capped by its host, which reads the definition. */
static void bind_limits(const struct cluster *c, Hv__VmTask *task, ProtobufCMessage *data)
{
	const struct vm *vm = cluster_vm_by_name(c, task->create ? task->other : task->name);
	_cleanup_message_ Hv__ProjectLimits *limits = project_limits_of(
	    c, cluster_project(c, task->create ? task->create->project : vm->project));

	if (!limits)
		return;
	if (data->descriptor == &hv__vm_files__descriptor) {
		Hv__VmFiles *files = (Hv__VmFiles *)data;
		_cleanup_free_ char *uuid = former_uuid(files);
		_cleanup_free_ char *present =
		    granted_xml_of(!vm && uuid ? cluster_vm(c, uuid) : vm);

		limits_cap_text(task->create ? &task->create->xml : &files->replacement->xml,
				present, limits);
	} else if (!text_starts(((Hv__VmChange *)data)->verb, "media ")) {
		((Hv__VmChange *)data)->limits = steal_ptr(limits);
	}
	free(task->data.data);
	task->data = message_pack(data);
}

static struct answer check_task(const struct cluster *c, Hv__Command *cmd, char **ret_warning)
{
	Hv__VmTask *task = cmd->vm_task;
	const struct task_kind *kind = task_kind_find(task->kind);
	_cleanup_message_ void *data =
	    kind && kind->data ? message_unpack(kind->data, task->data) : NULL;
	bool creates = kind && (kind->flags & TASK_CREATES),
	     planned = creates || kind == &task_replace;
	struct answer a;

	if (!kind || (!data && (kind->data || planned)))
		return answer_no(HV_BAD_INPUT, NULL, "the request is malformed");
	a = granted_fields(task, creates ? TASK_FIELDS ",create,new_uuid,other,node"
				 : planned && files_swap(data) ? TASK_FIELDS ",node"
							       : TASK_FIELDS);
	if (a.rc == HV_OK && creates)
		a = granted_fields(task->create, "xml,attributes,project");
	if (a.rc == HV_OK && planned)
		a = check_seal(kind, task, data);
	if (a.rc == HV_OK && creates)
		*ret_warning = complete_new_vm(c, task, data);
	if (a.rc == HV_OK)
		a = grant_check(c, cmd);
	if (a.rc != HV_OK)
		return a;
	a = planned ? check_plan(c, cmd, data)
		    : check_data(c, kind, cluster_vm_by_name(c, task->name), data);
	if (a.rc == HV_OK && (planned || kind == &task_change))
		bind_limits(c, task, data);
	return a;
}

enum hv_rc granted_prepare(const struct cluster *c, Hv__Command *cmd, struct command_plan *ret)
{
	bool is_task = cmd->body_case == HV__COMMAND__BODY_VM_TASK;
	_cleanup_free_ char *warning = NULL;
	struct answer a = is_task ? check_task(c, cmd, &warning) : grant_check(c, cmd);
	enum hv_rc rc = a.rc == HV_OK ? command_prepare(c, cmd, ret) : a.rc;

	if (rc == HV_OK && is_task && task_kind_find(cmd->vm_task->kind) == &task_change)
		a = check_planned_change(c, cmd->vm_task);
	if (rc == HV_OK && cmd->body_case == HV__COMMAND__BODY_NETWORK_ADD &&
	    network_name_is_used(c, cmd->network_add->name))
		a = answer_no(HV_EXISTS, "another name", "the name " SUBJECT_CUT(64) " is taken",
			      cmd->network_add->name);
	command_plan_warn(ret, steal_ptr(warning));
	if (a.rc == HV_OK)
		return rc;
	free(ret->text);
	ret->text = a.text;
	command_plan_hint(ret, "%s", a.hint ? a.hint : "");
	wording_drop(&ret->wording);
	ret->wording = steal_ptr(a.wording);
	free(a.hint);
	return a.rc;
}
