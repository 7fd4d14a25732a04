/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/command.h"

#include "clusterd/firewall/prepare.h"
#include "clusterd/network/prepare.h"
#include "clusterd/requests/backup_gates.h"
#include "clusterd/requests/clash.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/guest_warning.h"
#include "clusterd/requests/kind_verbs.h"
#include "clusterd/requests/network_use.h"
#include "clusterd/requests/prepare_drill.h"
#include "clusterd/requests/prepare_login.h"
#include "clusterd/requests/prepare_reboot.h"
#include "clusterd/requests/prepare_replica.h"
#include "clusterd/requests/prepare_setting.h"
#include "clusterd/requests/prepare_tags.h"
#include "clusterd/requests/prepare_vm_add.h"
#include "clusterd/views/view_api.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/removal_warning.h"
#include "clusterd/requests/ring_text.h"
#include "clusterd/requests/site_warning.h"
#include "clusterd/requests/storage_drain_plan.h"
#include "clusterd/requests/task_host.h"
#include "fence/bmc_agent.h"
#include "fence/fence_agent.h"
#include "hypervisor/definition/attribute_needs.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/domain_guest.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/firmware_files.h"
#include "proto/message.h"
#include "proto/redact.h"
#include "resource/controller/access/quota.h"
#include "resource/controller/replica/query.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/placement/rule.h"
#include "resource/state/command_list.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"
#include "resource/state/zone.h"
#include "setup/corosync_conf.h"

#include <stdio.h>
#include <string.h>

static enum hv_rc prepare_device_add(const struct cluster *c, const Hv__DeviceAdd *add,
				     struct command_plan *plan)
{
	command_plan_warn(plan, named_device_warning(c, add));
	return HV_OK;
}

/* ---- vm set */

/* The brain checks the VM and the attributes. */
static enum hv_rc prepare_vm_set(const struct cluster *c, const Hv__VmSet *set,
				 struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, set->name);
	struct domain_info info;

	if (vm) {
		command_plan_warn(plan, tags_set_warning(c, vm, set));
		command_plan_warn(plan, vm_devices_warning(vm, set));
		if (vm_replica(vm) && !vm_is_replica_copy(vm))
			command_plan_warn(plan, vm_devices_site_warning(vm, set));
	}
	if (!vm || domain_xml_parse(vm->xml->data, vm->xml->len, &info, NULL) != HV_OK)
		return HV_OK;
	for (size_t i = 0; i < set->n_attributes; i++) {
		const Hv__KeyValue *kv = set->attributes[i];
		const char *missing = attribute_lacks(&info, kv->key, kv->value);

		if (*info.fixed && strcmp(kv->key, "live_migration") == 0 &&
		    strcmp(kv->value, "on") == 0)
			command_plan_warn(plan,
					  hv_xasprintf("%s cannot be migrated live", info.fixed));
		if (!missing)
			continue;
		plan->text =
		    hv_xasprintf("%s of VM %s: %s", set->attributes[i]->key, vm->name, missing);
		if (strcmp(kv->key, "memory_floor") == 0 && info.pinned_memory)
			command_plan_hint(plan, "leave memory_floor off for this VM");
		else if (strcmp(kv->key, "memory_floor") == 0 && info.huge_pages)
			command_plan_hint(plan, "hvcluster vm set %s hugepages=off", vm->name);
		else
			command_plan_hint(plan,
					  CMD("hvcluster vm edit %s") "; add it there, then stop "
								      "and start the VM",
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
		return command_refuse_closed(c, GATE_FENCE_SET, plan);
	if (!path) {
		command_plan_text(plan, "there is no fence agent " SUBJECT_CUT(64) " in /usr/sbin",
				  add->agent);
		plan->hint = "ls /usr/sbin/fence_*; apt-get install fence-agents, or on Debian 13 "
			     "the agent's own package, such as fence-agents-sbd";
		return HV_NO_AGENT;
	}
	/* A host with 0.18.0 would tell a waiting device to reboot, which these agents refuse. */
	if (!gate_open(c, GATE_DISK_WITNESS) && fence_agent_cuts_storage(add->agent))
		add->waited = false;
	if (strcmp(add->agent, "fence_sbd") == 0)
		command_plan_warn(
		    plan, hv_xasprintf("this device is a false proof whenever sbd does not run on "
				       "%s, which the cluster does not check: monitor that service",
				       add->node));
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
		plan->fenced = confirm->member ? 0 : n->id;
	}
	return HV_OK;
}

static enum hv_rc prepare_node_resume(const struct cluster *c, const Hv__NodeResume *resume,
				      struct command_plan *plan)
{
	command_plan_warn(plan, roll_resume_warning(c, resume->node));
	return HV_OK;
}

static char *arm_warning(const struct cluster *c)
{
	_cleanup_buffer_ struct buffer lost = {0};

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->state == NODE_LOST && (n->owned.count || n->barrier))
			buffer_join(&lost, ", ", "%s", n->name);
	}
	if (!lost.len)
		return NULL;
	return hv_xasprintf(
	    "lost hosts are fenced now, also if they are only cut off and still run "
	    "VMs: %s",
	    lost.data);
}

/* A disarmed cluster fences nobody, so its barrier would never be lifted. */
static enum hv_rc prepare_arm(const struct cluster *c, const Hv__Arm *arm,
			      struct command_plan *plan)
{
	if (!arm->disarm && cluster_barrier(c) && gate_open(c, GATE_ARM_AT_BARRIER))
		plan->type = RL_FENCE;
	if (!arm->disarm && cluster_arm(c) != ARMED)
		command_plan_warn(plan, arm_warning(c));
	return HV_OK;
}

/* A node that is lost may be fenced behind the barrier, too: the entry itself proves nothing. */
static enum hv_rc prepare_node_fence(const struct cluster *c, const Hv__NodeFence *fence,
				     struct command_plan *plan)
{
	const struct node *n = cluster_node_by_name(c, fence->node);

	if (n && cluster_barrier(c) &&
	    (n->state == NODE_LOST || n->state == NODE_FENCING || node_is_spared(n)))
		plan->type = RL_FENCE;
	return HV_OK;
}

static enum hv_rc prepare_vm_migrate(const struct cluster *c, const Hv__VmMigrate *move,
				     struct command_plan *plan)
{
	if (!move->save)
		return HV_OK;
	return gate_open(c, GATE_VM_SAVE) ? task_host_check_save(c, move->name, plan)
					  : command_refuse_closed(c, GATE_VM_SAVE, plan);
}

static enum hv_rc prepare_vm_save(const struct cluster *c, const Hv__VmSave *save,
				  struct command_plan *plan)
{
	return task_host_check_save(c, save->name, plan);
}

/* An older host cannot read this choice, so the brain cannot be left to refuse it. */
static enum hv_rc prepare_roll(const struct cluster *c, const Hv__Roll *roll,
			       struct command_plan *plan)
{
	if (roll->reboot == HV__ROLL_REBOOT__REBOOT_ONLY && !gate_open(c, GATE_REBOOT_ONLY))
		return command_refuse_closed(c, GATE_REBOOT_ONLY, plan);
	return HV_OK;
}

/* A missing agent channel is only a warning: the limit still ends the wait. */
static enum hv_rc prepare_rule_add(const struct cluster *c, const Hv__RuleAdd *add,
				   struct command_plan *plan)
{
	const struct vm *other = add->n_vms == 2 ? cluster_vm_by_name(c, add->vms[1]) : NULL;
	struct domain_info info;

	if ((add->agent || add->delay_s || add->limit_s) && !gate_open(c, GATE_READINESS))
		return command_refuse_closed(c, GATE_READINESS, plan);
	command_plan_warn(plan, tags_unused_warning(c, add->tags));
	if (add->agent && other &&
	    domain_xml_parse(other->xml->data, other->xml->len, &info, NULL) == HV_OK &&
	    domain_guest_missing(&info, DOMAIN_NEEDS_AGENT))
		command_plan_warn(
		    plan,
		    hv_xasprintf("every start will wait until the limit, because of VM %s: %s",
				 other->name, domain_guest_missing(&info, DOMAIN_NEEDS_AGENT)));
	return HV_OK;
}

static enum hv_rc prepare_storage_add(const struct cluster *c, const Hv__StorageAdd *add,
				      struct command_plan *plan)
{
	const struct kind_verbs *kind = kind_verbs_of(storage_kind_find(add->kind));

	if (*add->zone && !gate_open(c, GATE_ZONES))
		return command_refuse_closed(c, GATE_ZONES, plan);
	return kind->prepare_add ? kind->prepare_add(c, add, plan) : HV_OK;
}

static enum hv_rc prepare_backup_job(const struct cluster *c, const Hv__BackupJobAdd *add,
				     struct command_plan *plan)
{
	command_plan_warn(plan, tags_unused_warning(c, add->tags));
	return HV_OK;
}

static enum hv_rc prepare_backup_job_set(const struct cluster *c, const Hv__BackupJobSet *set,
					 struct command_plan *plan)
{
	return set->job ? prepare_backup_job(c, set->job, plan) : HV_OK;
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
		return command_refuse_closed(c, GATE_LATEST_BRANCH, plan);
	else if (!vm->compare_snapshots && !gate_open(c, GATE_NEWEST_CHAIN))
		command_plan_text(
		    plan, "VM " SUBJECT " has no branches of snapshots to choose from", vm->name);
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
	if (*device->zone && !gate_open(c, GATE_ZONES))
		return command_refuse_closed(c, GATE_ZONES, plan);
	if (device->rest != protobuf_c_empty_string)
		free(device->rest);
	device->rest = ring_device_set(device->ring->rest, device->witness);
	return HV_OK;
}

static enum hv_rc prepare_quorum_tune(const struct cluster *c, Hv__QuorumTune *tune,
				      struct command_plan *plan)
{
	return ring_text_tune(tune, plan);
}

static enum hv_rc prepare_token_add(const struct cluster *c, Hv__TokenAdd *add,
				    struct command_plan *plan)
{
	return ring_text_fill(&add->ring, plan);
}

static bool is_clusters_address(const struct cluster *c, const char *address,
				struct command_plan *plan)
{
	const char *shared = cluster_api(c)->address,
		   *rest = shared ? text_after(shared, address) : NULL;

	if (!rest || *rest != '/')
		return false;
	plan->text =
	    hv_xasprintf("%s is the cluster's address; a host needs one of its own", address);
	return true;
}

static enum hv_rc prepare_node_join(const struct cluster *c, Hv__NodeJoin *join,
				    struct command_plan *plan)
{
	for (size_t i = 0; i < join->n_addresses; i++)
		if (is_clusters_address(c, join->addresses[i], plan))
			return HV_EXISTS;
	command_plan_warn(plan, replacement_warning(c, join->replaces));
	return ring_text_fill_for(&join->ring, join->name, join->addresses, join->n_addresses,
				  plan);
}

static enum hv_rc prepare_node_address(const struct cluster *c, Hv__NodeAddress *address,
				       struct command_plan *plan)
{
	if (is_clusters_address(c, address->address, plan))
		return HV_EXISTS;
	return ring_text_fill_for(&address->ring, NULL, &address->address, 1, plan);
}

static enum hv_rc prepare_node_remove(const struct cluster *c, Hv__NodeRemove *remove,
				      struct command_plan *plan)
{
	_cleanup_free_ char *names = hv_xstrdup(remove->node);

	if (strchr(names, ',') && !gate_open(c, GATE_LEAVE_TOGETHER))
		return command_refuse_closed(c, GATE_LEAVE_TOGETHER, plan);
	for (char *rest = names; rest;)
		command_plan_warn(plan, removal_warning(c, strsep(&rest, ",")));
	return ring_text_fill(&remove->ring, plan);
}

static enum hv_rc prepare_access_token(const struct cluster *c, const Hv__AccessTokenAdd *add,
				       struct command_plan *plan)
{
	if (add->redfish_list && !gate_open(c, GATE_TOKEN_SET))
		return command_refuse_closed(c, GATE_TOKEN_SET, plan);
	return HV_OK;
}

/* The brain must not judge this: the hosts' addresses are not in its digest. */
static enum hv_rc prepare_api_set(const struct cluster *c, const Hv__ApiSet *set,
				  struct command_plan *plan)
{
	const struct node *owner =
	    set->settings && texts_have(set->fields, set->n_fields, "address")
		? api_address_owner(c, set->settings->address)
		: NULL;

	if (texts_have(set->fields, set->n_fields, "proxies") && !gate_open(c, GATE_API_PROXIES))
		return command_refuse_closed(c, GATE_API_PROXIES, plan);
	if (!owner)
		return HV_OK;
	plan->text = hv_xasprintf("%s is %s's own address; the cluster needs one that is free",
				  set->settings->address, owner->name);
	return HV_EXISTS;
}

static enum hv_rc prepare_site_shutdown(const struct cluster *c, const Hv__SiteShutdown *down,
					struct command_plan *plan)
{
	command_plan_warn(plan, site_warning_update(c));
	command_plan_warn(plan, site_warning_locks(c));
	command_plan_warn(plan, site_warning_unfit(c));
	return HV_OK;
}

static enum hv_rc prepare_site_startup(const struct cluster *c, const Hv__SiteStartup *up,
				       struct command_plan *plan)
{
	command_plan_warn(plan, site_warning_startup(c));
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

static enum hv_rc prepare_body(const struct cluster *c, Hv__Command *cmd, struct command_plan *ret)
{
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

/* A mistyped label makes one room count as two. */
static char *zone_case_warning(const struct cluster *c, const Hv__Command *cmd)
{
	const char *label = "";

	if (cmd->body_case == HV__COMMAND__BODY_ZONE_SET)
		label = cmd->zone_set->zone;
	else if (cmd->body_case == HV__COMMAND__BODY_STORAGE_ADD)
		label = cmd->storage_add->zone;
	else if (cmd->body_case == HV__COMMAND__BODY_QUORUM_DEVICE)
		label = cmd->quorum_device->zone;
	if (!*label || zone_exists(c, label))
		return NULL;
	for (const char *zone = NULL; (zone = zone_after(c, zone));)
		if (strcasecmp(zone, label) == 0)
			return hv_xasprintf(
			    "zone %s is new, and is not the same as zone %s: capital letters count",
			    label, zone);
	return NULL;
}

enum hv_rc command_prepare(const struct cluster *c, Hv__Command *cmd, struct command_plan *ret)
{
	enum gate closed = command_closed(c, (int)cmd->body_case);
	enum hv_rc rc;

	*ret = (struct command_plan){.type = RL_COMMAND, .by_owner = cmd->grantee && *cmd->grantee};
	if (closed == GATE_NONE)
		closed = backup_option_closed(c, cmd);
	if (closed == GATE_NONE && !gate_open(c, GATE_TAGS) && command_has_labels(cmd))
		closed = GATE_TAGS;
	if (closed != GATE_NONE)
		return command_refuse_closed(c, closed, ret);
	rc = prepare_body(c, cmd, ret);
	if (rc == HV_OK)
		rc = prepare_firewall_of_vms(c, cmd, ret);
	if (rc == HV_OK)
		rc = prepare_addresses_of_vm(c, cmd, ret);
	if (rc == HV_OK) {
		command_plan_warn(ret, quota_devices_warning(c, cmd));
		command_plan_warn(ret, zone_case_warning(c, cmd));
		warn_of_factors(c, cmd, ret);
		warn_of_stale_rules(c, cmd, ret);
		warn_of_guests(c, cmd, ret);
		warn_of_shared_networks(c, cmd, ret);
	}
	return rc;
}
