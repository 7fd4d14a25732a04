/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/command.h"

#include "clusterd/requests/backup_gates.h"
#include "clusterd/requests/clash.h"
#include "clusterd/requests/machine_type.h"
#include "clusterd/requests/network_use.h"
#include "clusterd/requests/prepare_drill.h"
#include "clusterd/requests/prepare_reboot.h"
#include "clusterd/requests/prepare_replica.h"
#include "clusterd/requests/prepare_setting.h"
#include "clusterd/requests/prepare_tags.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/ring_text.h"
#include "clusterd/requests/site_warning.h"
#include "clusterd/requests/task_host.h"
#include "clusterd/requests/task_prepare.h"
#include "fence/fence_agent.h"
#include "hypervisor/definition/attribute_needs.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/domain_guest.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/firmware_files.h"
#include "proto/message.h"
#include "proto/redact.h"
#include "resource/controller/replica/query.h"
#include "resource/controller/roll.h"
#include "resource/controller/storage_rules.h"
#include "resource/state/command_list.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"
#include "setup/corosync_conf.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

static void replace(char **field, const char *value)
{
	if (*field && *field != protobuf_c_empty_string)
		free(*field);
	*field = hv_xstrdup(value);
}

/* RFC 4122, version 4. */
static void make_uuid(char *ret)
{
	uint8_t b[16];

	hv_assert(getrandom(b, sizeof(b), 0) == sizeof(b));
	b[6] = (uint8_t)((b[6] & 0x0f) | 0x40);
	b[8] = (uint8_t)((b[8] & 0x3f) | 0x80);
	snprintf(ret, HV_UUID_LEN + 1,
		 "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", b[0], b[1],
		 b[2], b[3], b[4], b[5], b[6], b[7], b[8], b[9], b[10], b[11], b[12], b[13], b[14],
		 b[15]);
}

static enum hv_rc refuse_closed(const struct cluster *c, enum gate gate, struct command_plan *plan)
{
	plan->text = hv_xasprintf("%s needs level %u, and the cluster has level %u",
				  gate_what(gate), gate_level(gate), cluster_feature(c));
	plan->hint = "hvcluster upgrade";
	return HV_REFUSED;
}

/* ---- vm add */

static enum hv_rc give_uuid(Hv__VmAdd *add, struct domain_info *info, char **ret_why)
{
	char *xml = NULL;
	size_t len;
	enum hv_rc rc;

	if (info->uuid[0])
		return HV_OK;
	make_uuid(info->uuid);
	rc = domain_xml_set_uuid(add->xml, strlen(add->xml), info->uuid, &xml, &len, ret_why);
	if (rc != HV_OK)
		return rc;
	free(add->xml);
	add->xml = xml;
	return HV_OK;
}

/* Runs before the XML is checked, because the name in it may be invalid. */
static enum hv_rc give_name(Hv__VmAdd *add, char **ret_why)
{
	struct domain_info info;
	char *xml = NULL;
	size_t len;
	enum hv_rc rc;

	if (!add->name[0] || (domain_xml_parse(add->xml, strlen(add->xml), &info, NULL) == HV_OK &&
			      strcmp(add->name, info.name) == 0))
		return HV_OK;
	if (!hv_name_valid(add->name)) {
		*ret_why = hv_xasprintf("'%.80s' is not a name a VM can have: letters, digits, "
					"'.', '_' and '-', at most %d",
					add->name, HV_NAME_MAX);
		return HV_BAD_INPUT;
	}
	rc = domain_xml_set_name(add->xml, strlen(add->xml), add->name, &xml, &len, ret_why);
	if (rc != HV_OK)
		return rc;
	free(add->xml);
	add->xml = xml;
	return HV_OK;
}

/* A VM from a backup gets the disks and interfaces that it had then. */
static enum hv_rc merge_changes(Hv__VmAdd *add, char **ret_why)
{
	_cleanup_free_ char *xml = NULL;
	size_t len;
	enum hv_rc rc;

	if (!*add->changes)
		return HV_OK;
	rc = definition_join(add->xml, strlen(add->xml), add->changes, strlen(add->changes), &xml,
			     &len, ret_why);
	if (rc == HV_OK) {
		replace(&add->xml, xml);
		replace(&add->changes, "");
	}
	return rc;
}

/* The XML alone decides, not the client's list. Hosts of level 1 do not know pools. */
static void give_storage(const struct cluster *c, Hv__VmAdd *add, const struct domain_info *info)
{
	bool pools = gate_open(c, GATE_POOLS);

	for (size_t i = 0; i < add->n_storage; i++)
		free(add->storage[i]);
	free(add->storage);
	add->storage = info->n_storage ? hv_xcalloc(info->n_storage, sizeof(char *)) : NULL;
	add->n_storage = 0;
	add->media_places = info->media_places;
	for (size_t i = 0; i < info->n_storage; i++)
		if (pools || info->storage[i][0] == '/')
			add->storage[add->n_storage++] = hv_xstrdup(info->storage[i]);
	cluster_places_trim(c, add->storage, &add->n_storage);
}

static void warn(struct command_plan *plan, char *text)
{
	_cleanup_free_ char *before = plan->warning, *more = text;

	if (!more)
		plan->warning = steal_ptr(before);
	else
		plan->warning = before ? hv_xasprintf("%s; %s", before, more) : steal_ptr(more);
}

/* If the name is taken, the brain refuses the command with a better message. */
static enum hv_rc check_clash(const struct cluster *c, const Hv__VmAdd *add,
			      struct command_plan *plan)
{
	if (cluster_vm_by_name(c, add->name))
		return HV_OK;
	plan->text = clash_disk(c, add->uuid, add->xml, strlen(add->xml), add->restored);
	if (plan->text) {
		plan->hint = "give this VM a file of its own; if both are to use one disk, say "
			     "<shareable/> or <readonly/> in both";
		return HV_REFUSED;
	}
	warn(plan, clash_mac(c, add->uuid, add->xml));
	return HV_OK;
}

#define IS_MOVED_COLD "is shut down and started elsewhere when it has to leave its host"

/* What the administrator has asked for counts, whatever the XML says. */
static enum hv_rc judge_live_migration(const struct cluster *c, Hv__VmAdd *add,
				       const struct domain_info *info, struct command_plan *plan)
{
	const char *wish = add->live_migration;
	bool on = strcmp(wish, "on") == 0, open = gate_open(c, GATE_VM_FIXED);

	if (*wish && !on && strcmp(wish, "off") != 0) {
		plan->text = hv_xasprintf("live migration is on or off, not '%.64s'", wish);
		return HV_BAD_INPUT;
	}
	if (strcmp(wish, "off") == 0 && !open)
		return refuse_closed(c, GATE_VM_FIXED, plan);
	if (!*info->fixed || strcmp(wish, "off") == 0)
		return HV_OK;
	if (on)
		warn(plan, hv_xasprintf("live migration is on, as requested, but %s cannot be "
					"migrated: it may hold up 'node drain'",
					info->fixed));
	else if (open)
		warn(plan,
		     hv_xasprintf(
			 "%s cannot be migrated live, so live_migration=off: the VM " IS_MOVED_COLD,
			 info->fixed));
	else
		warn(plan, hv_xasprintf("%s cannot be migrated live: 'hvcluster vm set %s "
					"live_migration=off'",
					info->fixed, info->name));
	if (!on && open)
		replace(&add->live_migration, "off");
	return HV_OK;
}

static void describe_vm(const struct cluster *c, Hv__VmAdd *add, const struct domain_info *info)
{
	replace(&add->name, info->name);
	replace(&add->uuid, info->uuid);
	add->mem_mib = info->mem_mib;
	add->vcpus = gate_open(c, GATE_VM_TASK) ? info->current_vcpus : info->vcpus;
	if (gate_open(c, GATE_HUGE_PAGES))
		add->pages = info->huge_pages ? PAGES_HUGE : PAGES_SMALL;
	give_storage(c, add, info);
}

Hv__VmAdd *command_describe_copy(const struct cluster *c, const char *uuid, const char *xml,
				 char **ret_why)
{
	struct domain_info info;
	Hv__VmAdd *add;

	if (domain_xml_parse(xml, strlen(xml), &info, ret_why) != HV_OK)
		return NULL;
	*ret_why = strcmp(info.uuid, uuid) != 0 ? hv_xstrdup("the definition has another UUID")
						: clash_disk(c, uuid, xml, strlen(xml), false);
	if (*ret_why)
		return NULL;
	add = MESSAGE_NEW(vm_add);
	replace(&add->xml, xml);
	describe_vm(c, add, &info);
	if (*info.fixed)
		replace(&add->live_migration, "off");
	return add;
}

static enum hv_rc prepare_new_vm(const struct cluster *c, Hv__VmAdd *add, bool comes_back,
				 struct command_plan *plan)
{
	struct domain_info info;
	enum hv_rc rc;

	if (add->restored && !gate_open(c, GATE_VM_RESTORE))
		return refuse_closed(c, GATE_VM_RESTORE, plan);
	plan->hint = "virt-xml-validate FILE shows more about an XML; 'hvcluster vm add --help' "
		     "about what is needed";
	rc = merge_changes(add, &plan->text);
	if (rc == HV_OK)
		rc = give_name(add, &plan->text);
	if (rc == HV_OK)
		rc = domain_xml_parse(add->xml, strlen(add->xml), &info, &plan->text);
	if (rc == HV_OK)
		rc = give_uuid(add, &info, &plan->text);
	if (rc != HV_OK)
		return rc;
	if (!add->restored)
		machine_type_pin(c, &add->xml, NULL);
	describe_vm(c, add, &info);
	plan->object = hv_xstrdup(info.name);
	plan->hint = NULL;
	rc = check_clash(c, add, plan);
	if (rc == HV_OK && *info.unwatched)
		warn(plan, hv_xstrdup(info.unwatched));
	warn(plan, rbd_firmware_warning(c, add->xml));
	warn(plan, rbd_pool_warning(c, &info));
	warn(plan, tags_add_warning(c, add, comes_back));
	return rc == HV_OK ? judge_live_migration(c, add, &info, plan) : rc;
}

static enum hv_rc prepare_vm_add(const struct cluster *c, Hv__VmAdd *add, struct command_plan *plan)
{
	return prepare_new_vm(c, add, add->restored, plan);
}

static enum hv_rc prepare_vm_task(const struct cluster *c, Hv__VmTask *task,
				  struct command_plan *plan)
{
	struct domain_info info;
	enum hv_rc rc = task_prepare(c, task, plan);
	Hv__VmAdd *add = task->create;

	if (rc != HV_OK || !add)
		return rc;
	if (domain_xml_parse(add->xml, strlen(add->xml), &info, NULL) == HV_OK && !info.uuid[0])
		task->new_uuid = true;
	return prepare_new_vm(c, add, !task->new_uuid, plan);
}

/* ---- vm set */

/* The brain checks the VM and the attributes. */
static enum hv_rc prepare_vm_set(const struct cluster *c, const Hv__VmSet *set,
				 struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, set->name);
	struct domain_info info;

	if (vm)
		warn(plan, tags_set_warning(c, vm, set));
	if (!vm || domain_xml_parse(vm->xml->data, vm->xml->len, &info, NULL) != HV_OK)
		return HV_OK;
	for (size_t i = 0; i < set->n_attributes; i++) {
		const Hv__KeyValue *kv = set->attributes[i];
		const char *missing = attribute_lacks(&info, kv->key, kv->value);

		if (*info.fixed && strcmp(kv->key, "live_migration") == 0 &&
		    strcmp(kv->value, "on") == 0)
			warn(plan, hv_xasprintf("%s cannot be migrated live", info.fixed));
		if (!missing)
			continue;
		plan->text =
		    hv_xasprintf("%s of VM %s: %s", set->attributes[i]->key, vm->name, missing);
		command_plan_hint(plan,
				  "hvcluster vm edit %s; add it there, then stop and start the VM",
				  vm->name);
		return HV_BAD_INPUT;
	}
	return HV_OK;
}

/* ---- fencing */

/* A password that the client sent as an ordinary option is kept with the secrets. */
static void set_secrets_apart(Hv__FenceAdd *add)
{
	size_t kept = 0;

	for (size_t i = 0; i < add->n_options; i++) {
		Hv__KeyValue *kv = add->options[i];

		if (!name_suggests_secret(kv->key) || (add->change && !*kv->value)) {
			add->options[kept++] = kv;
			continue;
		}
		add->secrets = hv_xrealloc(add->secrets, add->n_secrets + 1, sizeof(*add->secrets));
		add->secrets[add->n_secrets++] = kv;
	}
	add->n_options = kept;
}

static enum hv_rc prepare_fence_add(const struct cluster *c, Hv__FenceAdd *add,
				    struct command_plan *plan)
{
	_cleanup_free_ char *path = fence_agent_find(add->agent);

	if (add->change && !gate_open(c, GATE_FENCE_SET))
		return refuse_closed(c, GATE_FENCE_SET, plan);
	if (!path) {
		plan->text =
		    hv_xasprintf("there is no fence agent '%.64s' in /usr/sbin", add->agent);
		plan->hint = "ls /usr/sbin/fence_*; apt-get install fence-agents, or on Debian 13 "
			     "the agent's own package, such as fence-agents-sbd";
		return HV_NO_AGENT;
	}
	set_secrets_apart(add);
	return HV_OK;
}

/*
 * The entry of `fence confirm` lifts the barrier for that node, so it must not be written unless
 * the brain will accept it.
 */
static enum hv_rc prepare_fence_confirm(const struct cluster *c, Hv__FenceConfirm *confirm,
					struct command_plan *plan)
{
	const struct node *n = cluster_node_by_name(c, confirm->node);

	confirm->incarnation = n ? n->incarnation : 0;
	confirm->member = n && (n->state == NODE_ONLINE || n->state == NODE_JOINING ||
				n->state == NODE_MANAGER_DOWN);
	if (n && (n->state == NODE_LOST || n->state == NODE_FENCING || n->barrier)) {
		plan->type = RL_FENCE;
		plan->fenced = n->id;
	}
	return HV_OK;
}

/* A node that is lost may be fenced behind the barrier, too: the entry itself proves nothing. */
static enum hv_rc prepare_node_resume(const struct cluster *c, const Hv__NodeResume *resume,
				      struct command_plan *plan)
{
	warn(plan, roll_resume_warning(c, resume->node));
	return HV_OK;
}

static enum hv_rc prepare_node_fence(const struct cluster *c, const Hv__NodeFence *fence,
				     struct command_plan *plan)
{
	const struct node *n = cluster_node_by_name(c, fence->node);

	if (n && cluster_barrier(c) && (n->state == NODE_LOST || n->state == NODE_FENCING))
		plan->type = RL_FENCE;
	return HV_OK;
}

static enum hv_rc prepare_vm_migrate(const struct cluster *c, const Hv__VmMigrate *move,
				     struct command_plan *plan)
{
	if (!move->save)
		return HV_OK;
	return gate_open(c, GATE_VM_SAVE) ? task_host_check_save(c, move->name, plan)
					  : refuse_closed(c, GATE_VM_SAVE, plan);
}

static enum hv_rc prepare_vm_save(const struct cluster *c, const Hv__VmSave *save,
				  struct command_plan *plan)
{
	return task_host_check_save(c, save->name, plan);
}

static enum hv_rc prepare_vm_stop(const struct cluster *c, const Hv__VmStop *stop,
				  struct command_plan *plan)
{
	if (*stop->reason && !gate_open(c, GATE_STOP_NOTE))
		return refuse_closed(c, GATE_STOP_NOTE, plan);
	return HV_OK;
}

/* A missing agent channel is only a warning: the limit still ends the wait. */
static enum hv_rc prepare_rule_add(const struct cluster *c, const Hv__RuleAdd *add,
				   struct command_plan *plan)
{
	const struct vm *other = add->n_vms == 2 ? cluster_vm_by_name(c, add->vms[1]) : NULL;
	struct domain_info info;

	if ((add->agent || add->delay_s || add->limit_s) && !gate_open(c, GATE_READINESS))
		return refuse_closed(c, GATE_READINESS, plan);
	warn(plan, tags_unused_warning(c, add->tags));
	if (add->agent && other &&
	    domain_xml_parse(other->xml->data, other->xml->len, &info, NULL) == HV_OK &&
	    domain_guest_missing(&info, DOMAIN_NEEDS_AGENT))
		warn(plan,
		     hv_xasprintf("every start will wait until the limit, because of VM %s: %s",
				  other->name, domain_guest_missing(&info, DOMAIN_NEEDS_AGENT)));
	return HV_OK;
}

static enum hv_rc prepare_storage_add(const struct cluster *c, const Hv__StorageAdd *add,
				      struct command_plan *plan)
{
	enum storage_kind kind = storage_kind_find(add->kind);

	/* Older hosts cannot read a place that is no path, so the brain cannot be left to refuse it. */
	if (!storage_kind_has(kind, NEEDS_OPEN))
		return HV_OK;
	if (!gate_open(c, storage_rules_gate(kind)))
		return refuse_closed(c, storage_rules_gate(kind), plan);
	if (add->blocklist && !gate_open(c, GATE_BLOCKLIST))
		return refuse_closed(c, GATE_BLOCKLIST, plan);
	warn(plan, rbd_source_warning(c, add));
	return HV_OK;
}

static enum hv_rc prepare_backup_job(const struct cluster *c, const Hv__BackupJobAdd *add,
				     struct command_plan *plan)
{
	warn(plan, tags_unused_warning(c, add->tags));
	return HV_OK;
}

/* The client has asked a host about the files' other names (cli/vm/write_check.h). */
static enum hv_rc prepare_vm_overlay(const struct cluster *c, const Hv__VmOverlay *overlay,
				     struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, overlay->name);

	if (!vm || !overlay->n_files)
		return HV_OK;
	if (strcmp(overlay->files[0], OVERLAY_LATEST) != 0)
		plan->text = clash_files(c, vm->uuid, overlay->files, overlay->n_files);
	else if (!gate_open(c, GATE_LATEST_BRANCH))
		return refuse_closed(c, GATE_LATEST_BRANCH, plan);
	else if (!vm->compare_snapshots)
		plan->text =
		    hv_xasprintf("VM '%s' has no branches of snapshots to choose from", vm->name);
	if (!plan->text)
		return HV_OK;
	plan->hint = "another file, or 'none'";
	return HV_REFUSED;
}

static enum hv_rc prepare_quorum_device(const struct cluster *c, Hv__QuorumDevice *device,
					struct command_plan *plan)
{
	enum hv_rc rc = ring_text_fill(&device->ring, plan);

	if (rc != HV_OK)
		return rc;
	if (device->rest != protobuf_c_empty_string)
		free(device->rest);
	device->rest = ring_device_set(device->ring->rest, device->witness);
	return HV_OK;
}

static enum hv_rc prepare_token_add(const struct cluster *c, Hv__TokenAdd *add,
				    struct command_plan *plan)
{
	return ring_text_fill(&add->ring, plan);
}

static enum hv_rc prepare_node_join(const struct cluster *c, Hv__NodeJoin *join,
				    struct command_plan *plan)
{
	return ring_text_fill(&join->ring, plan);
}

static enum hv_rc prepare_node_address(const struct cluster *c, Hv__NodeAddress *address,
				       struct command_plan *plan)
{
	return ring_text_fill(&address->ring, plan);
}

static enum hv_rc prepare_node_remove(const struct cluster *c, Hv__NodeRemove *remove,
				      struct command_plan *plan)
{
	return ring_text_fill(&remove->ring, plan);
}

static enum hv_rc prepare_site_shutdown(const struct cluster *c, const Hv__SiteShutdown *down,
					struct command_plan *plan)
{
	warn(plan, site_warning_update(c));
	warn(plan, site_warning_locks(c));
	warn(plan, site_warning_unfit(c));
	return HV_OK;
}

static enum hv_rc prepare_site_startup(const struct cluster *c, const Hv__SiteStartup *up,
				       struct command_plan *plan)
{
	warn(plan, site_warning_startup(c));
	return HV_OK;
}

/* Anybody who reaches site-server can show a token, and must not be able to fill the log. */
static enum hv_rc prepare_site_add(const struct cluster *c, const Hv__SiteAdd *add,
				   struct command_plan *plan)
{
	if (!*add->token || site_token_is_known(c, add))
		return HV_OK;
	plan->text = hv_xstrdup("the token is not known, or has expired");
	return HV_NOT_FOUND;
}

static enum hv_rc prepare_nothing(const struct cluster *c, const void *body,
				  struct command_plan *plan)
{
	return HV_OK;
}

/* Only the daemon itself sends this command (quorum_force.h). */
static enum hv_rc prepare_refused(const struct cluster *c, const void *body,
				  struct command_plan *plan)
{
	plan->text = hv_xstrdup("this command is not known to this version of clusterd");
	return HV_PROTOCOL;
}

enum hv_rc command_prepare(const struct cluster *c, Hv__Command *cmd, struct command_plan *ret)
{
	enum gate closed = command_closed(c, (int)cmd->body_case);

	*ret = (struct command_plan){.type = RL_COMMAND};
	if (closed == GATE_NONE)
		closed = backup_option_closed(c, cmd);
	if (closed == GATE_NONE && !gate_open(c, GATE_TAGS) && command_has_labels(cmd))
		closed = GATE_TAGS;
	if (closed != GATE_NONE)
		return refuse_closed(c, closed, ret);
	switch (cmd->body_case) {
#define X(BODY, member, Type, valid, prepare, ...)                                                 \
	case HV__COMMAND__BODY_##BODY:                                                             \
		return prepare(c, cmd->member, ret);
		COMMAND_LIST(X)
#undef X
	case HV__COMMAND__BODY__NOT_SET:
	case _HV__COMMAND__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return prepare_refused(c, NULL, ret);
}

void command_plan_hint(struct command_plan *plan, const char *fmt, ...)
{
	char hint[HV_TEXT_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(hint, sizeof(hint), fmt, args);
	va_end(args);
	replace(&plan->own_hint, hint);
	plan->hint = plan->own_hint;
}

void command_plan_done(struct command_plan *plan)
{
	free(plan->own_hint);
	free(plan->object);
	free(plan->text);
	free(plan->warning);
}
