/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The filter of clusterd's answers to a member: the items and fields that he may see (proto/sieve.h).
 * The views skip other items too, but only so that pages and counts come out right.
 */
#include "clusterd/grants/sight.h"
#include "proto/message.h"
#include "proto/sieve.h"
#include "resource/state/firewall.h"
#include "resource/state/network.h"

#include <jansson.h>
#include <string.h>

static const char *text_of(const void *item, const char *field)
{
	const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field_by_name(
	    ((const ProtobufCMessage *)item)->descriptor, field);

	return *(char *const *)((const char *)item + f->offset);
}

static const struct vm *vm_named(const struct view *v, const char *name)
{
	return cluster_vm_by_name(v->c, name);
}

static void keep_known(const struct view *v, char **names, size_t *count)
{
	size_t kept = 0;

	for (size_t i = 0; i < *count; i++)
		if (sight_knows_vm(v, vm_named(v, names[i])))
			names[kept++] = names[i];
		else
			free(names[i]);
	*count = kept;
}

static bool by_uuid(const void *v, void *item)
{
	return sight_has_uuid(v, text_of(item, "uuid"));
}

static bool by_name(const void *v, void *item)
{
	return sight_has_vm(v, vm_named(v, text_of(item, "name")));
}

static bool by_vm(const void *v, void *item)
{
	return sight_has_vm(v, vm_named(v, text_of(item, "vm")));
}

/* An owner must know whether a removal can be undone. */
static bool of_setting(const void *v, void *item)
{
	return strcmp(text_of(item, "key"), "trash_days") == 0;
}

static bool of_vm(const void *v, void *item)
{
	return sight_knows_vm(v, vm_named(v, text_of(item, "name")));
}

/* The note of `apply` names the VM that this one was cloned from (cli/apply/origin.c). */
static bool has_foreign_origin(const struct view *v, const char *origin)
{
	json_auto_t *note = json_loads(origin, JSON_REJECT_DUPLICATES, NULL);
	const char *name = json_string_value(json_object_get(note, "template"));

	if (!json_is_object(note)) /* it may name any VM */
		return true;
	return name && vm_named(v, name) && !sight_knows_vm(v, vm_named(v, name));
}

/* Of an offered template a member learns only the administrators' groups, which its clones get. */
static void hide_groups(Hv__KeyValue *const *attributes, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		Hv__KeyValue *pair = attributes[i];
		_cleanup_name_list_ struct name_list groups = {0};
		_cleanup_free_ char *text = NULL;

		if (strcmp(pair->key, "firewall") != 0)
			continue;
		groups = name_list_read(pair->value);
		for (size_t k = groups.count; k-- > 0;)
			if (!firewall_belongs_to(groups.at[k], NULL))
				name_list_remove(&groups, groups.at[k]);
		text = name_list_text(&groups);
		message_set(&pair->value, text ? text : "none");
	}
}

static bool of_shown_vm(const void *v, void *item)
{
	Hv__VmShowResponse *show = item;

	if (has_foreign_origin(v, show->origin))
		message_set(&show->origin, "");
	keep_known(v, show->templates, &show->n_templates);
	keep_known(v, show->thin_clones, &show->n_thin_clones);
	if (show->vm && !by_name(v, show->vm)) {
		message_set(&show->firewall_problem, "");
		hide_groups(show->attributes, show->n_attributes);
		hide_groups(show->changed_attributes, show->n_changed_attributes);
	}
	return show->vm && of_vm(v, show->vm);
}

static bool of_tag(const void *user, void *item)
{
	const struct view *v = user;
	Hv__TagInfo *tag = item;

	keep_known(v, tag->names, &tag->n_names);
	for (size_t i = 0; i < v->rights->n_projects; i++)
		if (project_lists(v->rights->projects[i], tags, tag->name))
			return true;
	return tag->n_names;
}

static bool of_storage(const void *v, void *item)
{
	return sight_has_storage(v, text_of(item, "name"));
}

static bool of_network(const void *v, void *item)
{
	return sight_has_network(v, text_of(item, "name"));
}

static bool of_target(const void *v, void *item)
{
	return sight_has_target(v, text_of(item, "name"));
}

static bool of_project(const void *user, void *item)
{
	const struct view *v = user;

	return rights_know_project(v->rights, cluster_project(v->c, text_of(item, "name")));
}

/* `text` is a rule, or ends with one. */
static void hide_vm(const struct view *v, char **text)
{
	const char *at = strstr(*text, "=vm:"), *comment = strstr(*text, "comment=");
	_cleanup_free_ char *peer = NULL, *shown = NULL;
	char *network;

	if (!at || (comment && comment < at))
		return;
	at += strlen("=vm:");
	network = peer = hv_xstrndup(at, strcspn(at, ", "));
	strsep(&network, "@");
	if (rights_know_vm(v->rights, cluster_vm_by_name(v->c, peer)) &&
	    (!network || sight_has_network(v, network)))
		return;
	shown = hv_xasprintf("%.*s...", (int)(at - *text), *text);
	message_set(text, shown);
}

/* An administrators' rule may name another project. */
static void hide_project(const struct view *v, char **text)
{
	const char *at =
	    strstr(*text, "=project:") ? strstr(*text, "=project:") : strstr(*text, " project:");
	const char *name = at ? at + strlen("=project:") : "";
	_cleanup_free_ char *project = hv_xstrndup(name, strcspn(name, ", ")), *shown = NULL;

	if (!at || rights_know_project(v->rights, cluster_project(v->c, project)))
		return;
	shown = hv_xasprintf("%.*s...", (int)(name - *text), *text);
	message_set(text, shown);
}

static void hide_peer(const struct view *v, char **text)
{
	hide_project(v, text);
	hide_vm(v, text);
}

static bool of_firewall_group(const void *user, void *item)
{
	const struct view *v = user;
	Hv__FirewallGroupInfo *info = item;
	const struct firewall_group *g = cluster_firewall_group(v->c, info->name);
	size_t kept = 0;

	keep_known(v, info->names, &info->n_names);
	keep_known(v, info->named, &info->n_named);
	for (size_t i = 0; i < info->n_projects; i++)
		if (rights_know_project(v->rights, cluster_project(v->c, info->projects[i])))
			info->projects[kept++] = info->projects[i];
		else
			free(info->projects[i]);
	info->n_projects = kept;
	for (enum firewall_action k = 0; k < RULE_ACTIONS; k++)
		for (size_t i = 0; i < RULES_OF(info, k).count; i++)
			(*info->project ? hide_project : hide_peer)(v, &RULES_OF(info, k).at[i]);
	for (size_t i = 0; i < info->n_networks; i++)
		if (!sight_has_network(v, info->networks[i]))
			text_set(&info->networks[i], "...");
	return g && (info->n_names || sight_has_firewall_group(v, g));
}

static bool of_firewall_step(const void *v, void *item)
{
	Hv__FirewallStep *step = item;

	hide_peer(v, &step->rule);
	hide_peer(v, &step->text);
	return true;
}

static bool of_effect(const void *v, void *item)
{
	Hv__Effect *effect = item;

	hide_project(v, &effect->detail);
	hide_project(v, &effect->text);
	return true;
}

/* The sentences are written anew, because they sum up all VMs. */
static bool of_loss(const void *v, void *item)
{
	Hv__ProtectionLost *lost = item;

	while (lost->n_warnings)
		free(lost->warnings[--lost->n_warnings]);
	for (size_t i = 0; i < lost->n_vms; i++)
		if (by_vm(v, lost->vms[i]))
			MESSAGE_APPEND(lost, warnings,
				       hv_xasprintf("VM %s is not protected: %s", lost->vms[i]->vm,
						    lost->vms[i]->reason));
	lost->total = (uint32_t)lost->n_warnings;
	return true;
}

/* These refusals quote the caller's own word, and must read alike for any word. */
static bool quotes_caller(unsigned rc)
{
	return rc == HV_NOT_FOUND || rc == HV_EXISTS || rc == HV_NOT_PERMITTED;
}

static bool of_obstacle(const void *v, void *item)
{
	const struct sieve sieve = {NULL, sight_hides_word, v};
	Hv__TryObstacle *obstacle = item;

	if (quotes_caller(obstacle->rc))
		return true;
	sieve_sentence(&sieve, &obstacle->text);
	sieve_sentence(&sieve, &obstacle->hint);
	sieve_wording(&sieve, obstacle->wording);
	return true;
}

/* clang-format off */
#define ROW(type, fields, admits) {&hv__##type##__descriptor, fields, admits}
static const struct sieve_row rows[] = {
	ROW(vm_info, "name,uuid,state,intent,node,target,mem_mib,vcpus,priority,~reason,since_wall_ms,op,epoch,attempts,retry_in_ms,"
		"guest,~guest_text,stopped_by,stopped_wall_ms,stop_reason,attention,lock,~task,snapshots,task_kind,disk_host,protection,"
		"~protection_reason,backup,backup_wall_ms,replica_role,replica,replica_behind_ms,tags,booted_wall_ms,details,project,"
		"role,proven_off,off_doubt", of_vm),
	ROW(vm_details, "macs,given_addresses,notes", NULL),
	ROW(vm_list_response, "vms,more", NULL),
	ROW(vm_show_response, "vm,xml,events,stop_timeout_s,attributes,lock,notes,resets,reset_held,reset_wall_ms,changed,resources,"
		"backup,task,next_mem_mib,next_vcpus,changed_attributes,drives,nics,firmware,secure_boot,tpm,boot_order,os,machine,cpu,hugepages,"
		"given_addresses,origin,has_run,restored,provisional,tests_replica,templates,thin_clones,firewall_groups,firewall_problem", of_shown_vm),
	ROW(key_value, "*", NULL),
	ROW(vm_resources, "*", NULL),
	ROW(task_info, "kind,step,node,op,~summary,undoing,permille", NULL),
	ROW(disk_list_response, "disks", NULL),
	ROW(disk_info, "*", NULL),
	ROW(nic_list_response, "nics", NULL),
	ROW(nic_info, "*", NULL),
	ROW(vm_snapshots_response, "snapshots,current,merge_due", NULL),
	ROW(vm_snapshot_info, "*", NULL),
	ROW(vm_snapshot_disk, "*", NULL),
	ROW(vm_history_response, "vm,since_wall_ms,outages,dropped", by_vm),
	ROW(outage_info, "began_wall_ms,duration_ms,ongoing,planned,switched_off,node,~cause,code,phases,unobserved_ms", NULL),
	ROW(outage_phase, "*", NULL),
	ROW(availability_response, "since_wall_ms,until_wall_ms,vms,more", NULL),
	ROW(vm_availability, "*", by_name),

	ROW(control_response, "*", NULL), /* each body needs a row of its own */
	ROW(wording, "*", NULL), /* sight_filter() treats it as it does the sentences */
	ROW(wording_part, "*", NULL),
	ROW(status_response, "cluster,quorate,active,feature,level,version,role,granted,arm,site,vms,vm_states,vms_saved,vms_templates,"
		"vms_down,attention,attention_total,ops,ops_total,ended_ops", NULL),
	ROW(count, "*", NULL),
	ROW(access_token_info, "name,role,created_wall_ms,expires_wall_ms,user,groups,granted,source,second_factor,recovery_codes,"
		"redfish_list,expiring,valid_s,grace_wall_ms", NULL),
	ROW(command_response, "op,index,object,changed,replaced,~warning", NULL),
	ROW(try_response, "obstacles,obstacles_total,~warnings,changed,effects", NULL),
	ROW(try_obstacle, "rc,text,hint,wording", of_obstacle),
	ROW(effects, "effects,effects_total,not_computed", NULL), /* clusterd/effects/shown.c has dropped the others' VMs */
	ROW(effect, "kind,~text,asked,vms,vms_total,object,~detail,bytes", of_effect),
	ROW(query_response, "nodes", NULL),
	ROW(protection_lost, "vms,total,~warnings", of_loss),
	ROW(unprotected, "vm,node,~reason", by_vm),
	ROW(op_info, "id,kind,state,vm,uuid,node,target,attempt,rc,~text,done,total,permille,age_ms,parent,ended,~summary,cancellable,"
		"ended_ago_ms,switched_off,taken_over,point_made,codes", by_uuid),
	ROW(events_response, "events,next,gap", NULL),
	ROW(event_info, "id,wall_ms,object,~from,~to,~cause,severity,index,source,target,kind,vm,uuid", by_uuid),

	ROW(backup_status_response, "vms,more", NULL),
	ROW(vm_backup_status, "name,state,~text,good_wall_ms,jobs,queued,~unreadable,targets,run,salvage,copy_state,~copy_text,"
		"copy_good_wall_ms,test", by_name),
	ROW(vm_backup_record, "*,~last_text,~copy_text", NULL),
	ROW(backup_run_info, "*,~text", NULL),
	ROW(salvage, "*", NULL),
	ROW(lost_range, "*", NULL),
	ROW(boot_test_info, "*,~text", NULL),
	ROW(backup_targets_response, "targets", NULL),
	ROW(backup_target_info, "name,writer,parallel,as_of_wall_ms,keep_removed_days,removed", of_target),
	ROW(removed_vm_backups, "*", by_uuid),

	ROW(project_list_response, "projects,more", NULL),
	ROW(project_info, "*", of_project),
	ROW(project_limits, "*", NULL),
	ROW(project_amounts, "*", NULL),
	ROW(tag_list_response, "tags,more", NULL),
	ROW(tag_info, "name,vms,names", of_tag),
	ROW(storage_list_response, "storages,more", NULL),
	ROW(storage_item, "name,kind,place,automatic,shared,only_hosts,hosts,nearly_full,vms,running", of_storage),
	ROW(storage_host, "node,usable,state", NULL),
	ROW(network_list_response, "networks,more", NULL),
	ROW(network_item, "name,kind,bridge,vlan,only_hosts,hosts,vms,project,mtu,subnets,addresses", of_network),
	ROW(subnets, "*", NULL),
	ROW(network_address, "*", NULL),
	ROW(network_host, "node,usable,state", NULL),
	ROW(firewall_list_response, "groups,more,upgrading", NULL),
	ROW(firewall_group_info, "name,project,description,allow,deny,block,except,tags,projects,networks,incoming,outgoing,vms,names,named,editable", of_firewall_group),
	ROW(firewall_tried, "~warning", NULL),
	ROW(firewall_explain_response, "*", NULL),
	ROW(firewall_path, "*", NULL),
	ROW(firewall_step, "*", of_firewall_step),
	ROW(settings_response, "settings", NULL),
	ROW(setting_info, "key,value", of_setting),
	ROW(cpu_response, "model,xml", NULL),
	{0},
};
/* clang-format on */

void sight_filter(const struct view *v, Hv__ControlResponse *r)
{
	const struct sieve sieve = {rows, sight_hides_word, v};
	bool had_body = r->body_case != HV__CONTROL_RESPONSE__BODY__NOT_SET;

	sieve_message(&sieve, &r->base);
	if (had_body && r->body_case == HV__CONTROL_RESPONSE__BODY__NOT_SET) {
		r->rc = HV_NOT_FOUND;
		message_set(&r->text, "there is no such VM or operation (any more)");
		message_set(&r->hint, "hvcluster vm list");
		wording_drop(&r->wording);
	}
	sieve_wording(&sieve, r->not_removed);
	sieve_wording(&sieve, r->not_deleted);
	if (quotes_caller(r->rc))
		return;
	sieve_sentence(&sieve, &r->text);
	sieve_sentence(&sieve, &r->hint);
	sieve_wording(&sieve, r->wording);
}
