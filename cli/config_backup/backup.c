/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/config_backup/backup.h"

#include "base/text.h"
#include "fence/fence_plan.h"
#include "proto/message.h"
#include "proto/project_limits.h"
#include "proto/role.h"
#include "resource/controller/vm/vm_record.h"
#include "resource/placement/local_disks.h"
#include "resource/state/alert.h"
#include "resource/state/api.h"
#include "resource/state/cluster_id.h"
#include "resource/state/device.h"
#include "resource/state/boot_certificate.h"
#include "resource/state/disk_array.h"
#include "resource/state/firewall.h"
#include "resource/state/login.h"
#include "resource/state/login_directory.h"
#include "resource/state/login_user.h"
#include "resource/state/network.h"
#include "resource/state/proxy.h"

#include <string.h>

static void *message_of_type(const ProtobufCMessageDescriptor *type)
{
	void *m = hv_xcalloc(1, type->sizeof_message);

	protobuf_c_message_init(type, m);
	return m;
}

static Hv__Command *command_new(Hv__Command__BodyCase kind)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field(&hv__command__descriptor, kind);

	cmd->body_case = kind;
	cmd->vm_add = message_of_type(field->descriptor); /* a union of pointers */
	return cmd;
}

/* Appends to a repeated field of pointers. */
#define APPEND(m, field, item)                                                                     \
	do {                                                                                       \
		(m)->field = hv_xrealloc((m)->field, (m)->n_##field + 1, sizeof(void *));          \
		(m)->field[(m)->n_##field++] = (item);                                             \
	} while (0)

static Hv__KeyValue *pair(const char *key, const char *value)
{
	Hv__KeyValue *kv = message_of_type(&hv__key_value__descriptor);

	kv->key = hv_xstrdup(key);
	kv->value = hv_xstrdup(value);
	return kv;
}

Hv__Command *backup_vm(const struct vm *vm)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);

	cmd->body_case = HV__COMMAND__BODY_VM_ADD;
	cmd->vm_add = vm_add_of(vm);
	return cmd;
}

Hv__Command *backup_rule(const struct cluster *c, const struct rule *r)
{
	Hv__Command *cmd = command_new(HV__COMMAND__BODY_RULE_ADD);
	Hv__RuleAdd *add = cmd->rule_add;

	add->name = hv_xstrdup(r->name);
	add->kind = r->kind;
	add->hard = r->hard;
	add->mandatory = r->mandatory;
	add->agent = r->agent;
	add->delay_s = r->delay_s;
	add->limit_s = r->limit_s;
	message_set(&add->tags, r->tags ? r->tags : "");
	for (size_t i = 0; !r->tags && i < r->n_vms; i++)
		APPEND(add, vms, hv_xstrdup(r->members[i]->name));
	for (size_t i = 0; i < r->n_nodes; i++) {
		Hv__RuleNode *node = message_of_type(&hv__rule_node__descriptor);

		node->node = hv_xstrdup(cluster_node(c, r->nodes[i].node)->name);
		node->priority = r->nodes[i].priority;
		APPEND(add, nodes, node);
	}
	return cmd;
}

Hv__Command *backup_storage(const struct storage *s)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);

	cmd->body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd->storage_add = storage_add_of(s);
	return cmd;
}

Hv__Command *backup_receiver(const struct cluster *c, const char *name)
{
	const struct alert_receiver *r = cluster_alert_receiver(c, name);
	Hv__Command *cmd;

	if (!r)
		return NULL;
	cmd = message_of_type(&hv__command__descriptor);
	cmd->body_case = HV__COMMAND__BODY_ALERT_ADD;
	cmd->alert_add = alert_receiver_command(name, r);
	return cmd;
}

Hv__Command *backup_array(const struct disk_array *a)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);

	cmd->body_case = HV__COMMAND__BODY_ARRAY_ADD;
	cmd->array_add = disk_array_command(a);
	return cmd;
}

Hv__Command *backup_proxy(const struct cluster *c)
{
	Hv__Proxy *proxy = cluster_proxy(c);
	Hv__Command *cmd = proxy ? command_new(HV__COMMAND__BODY_PROXY_SET) : NULL;

	if (cmd)
		cmd->proxy_set->proxy = proxy;
	return cmd;
}

Hv__Command *backup_network(const struct network *net)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);

	cmd->body_case = HV__COMMAND__BODY_NETWORK_ADD;
	cmd->network_add = network_command(net);
	return cmd;
}

/* A project comes after the networks that it lists, and before its own. */
static void add_networks(Hv__Backup *b, const struct cluster *c, bool of_projects)
{
	for (size_t i = 0; i < cluster_network_count(c); i++)
		if ((cluster_network_at(c, i)->project != NULL) == of_projects)
			APPEND(b, commands, backup_network(cluster_network_at(c, i)));
}

Hv__Command *backup_firewall_group(const struct firewall_group *g)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);

	cmd->body_case = HV__COMMAND__BODY_FIREWALL_SET;
	cmd->firewall_set = firewall_command(g);
	cmd->firewall_set->replaces = false;
	return cmd;
}

/* A group comes before the VMs, or if it needs a project, before any VM joins that. */
static void add_firewall_groups(Hv__Backup *b, const struct cluster *c, bool of_projects)
{
	const struct firewall *all = cluster_firewall(c);

	for (size_t i = 0; i < all->n_groups; i++) {
		const struct firewall_group *g = &all->groups[i];

		if ((g->n_projects || !firewall_belongs_to(g->name, NULL)) == of_projects)
			APPEND(b, commands, backup_firewall_group(g));
	}
}

Hv__Command *backup_named_device(const struct named_device *d)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);

	cmd->body_case = HV__COMMAND__BODY_DEVICE_ADD;
	cmd->device_add = named_device_command(d, NULL);
	return cmd;
}

Hv__Command *backup_device(const struct node *n, const struct fence_device *d)
{
	Hv__Command *cmd = command_new(HV__COMMAND__BODY_FENCE_ADD);
	Hv__FenceAdd *add = cmd->fence_add;

	add->device = hv_xstrdup(d->name);
	add->agent = hv_xstrdup(d->agent);
	add->level = d->level;
	add->timeout_s = d->timeout_s;
	add->delay_s = d->delay_s;
	add->delay_random_s = d->delay_random_s;
	add->waited = d->waited;
	add->unfence = d->unfence;
	for (size_t i = 0; i < d->n_options; i++) {
		/* Only a map makes a device shared. */
		if (d->shared && strcmp(d->options[i].key, "plug") == 0)
			APPEND(add, map, pair(n->name, d->options[i].value));
		else
			APPEND(add, options, pair(d->options[i].key, d->options[i].value));
	}
	for (size_t i = 0; i < d->n_secrets; i++)
		APPEND(add, secrets, pair(d->secrets[i].key, d->secrets[i].value));
	if (!add->n_map)
		add->node = hv_xstrdup(n->name);
	return cmd;
}

Hv__Command *backup_of_target(const struct backup_target *t)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);

	cmd->body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	cmd->backup_target_add = backup_target_command(t);
	return cmd;
}

Hv__Command *backup_of_job(const struct cluster *c, const struct backup_job *job)
{
	Hv__Command *cmd = message_of_type(&hv__command__descriptor);

	cmd->body_case = HV__COMMAND__BODY_BACKUP_JOB_ADD;
	cmd->backup_job_add = backup_job_command(c, job);
	return cmd;
}

Hv__Command *backup_project(const struct cluster *c, const struct project *p)
{
	Hv__Command *cmd = command_new(HV__COMMAND__BODY_PROJECT_SET);
	Hv__ProjectSet *set = cmd->project_set;

	set->name = hv_xstrdup(p->name);
	set->adds = true;
	set->description = hv_xstrdup(p->description);
	APPEND(set, given, hv_xstrdup("description"));
	set->max_networks = p->max_networks;
	if (p->max_networks)
		APPEND(set, given, hv_xstrdup("max_networks"));
	set->quota = MESSAGE_NEW(project_amounts);
#define X(amount)                                                                                  \
	set->quota->amount = p->quota.amount;                                                      \
	APPEND(set, given, hv_xstrdup(#amount));
	PROJECT_AMOUNTS(X)
	/* Only if they are set, so that a cluster of level 18 takes the project. */
#define IF_SET(amount)                                                                             \
	if (p->quota.amount != QUOTA_UNLIMITED) {                                                  \
		X(amount)                                                                          \
	}
	PROJECT_DATA_AMOUNTS(IF_SET)
#undef IF_SET
#undef X
#define X(list)                                                                                    \
	texts_set(&set->list, &set->n_##list, p->list, p->n_##list);                               \
	APPEND(set, given, hv_xstrdup(#list));
	PROJECT_LISTS(X)
	if (p->n_devices) {
		X(devices)
	}
#undef X
#define X(key, least, most)                                                                        \
	if (p->limits.key) {                                                                       \
		set->limits = set->limits ? set->limits : MESSAGE_NEW(project_limits);             \
		set->limits->key = p->limits.key;                                                  \
		APPEND(set, given, hv_xstrdup(#key));                                              \
	}
	PROJECT_LIMITS(X)
#undef X
	for (size_t i = 0; i < p->n_templates; i++)
		if (cluster_vm(c, p->templates[i]))
			message_set(&set->templates[i], cluster_vm(c, p->templates[i])->name);
	return cmd;
}

Hv__Command *backup_grant(const struct grant *g)
{
	Hv__Command *cmd = command_new(HV__COMMAND__BODY_GRANT_SET);

	cmd->grant_set->who = hv_xstrdup(g->who);
	cmd->grant_set->role = hv_xstrdup(role_name(g->role));
	cmd->grant_set->project = hv_xstrdup(g->project);
	cmd->grant_set->vm = hv_xstrdup(g->uuid);
	return cmd;
}

Hv__Command *backup_user(const struct login_user *u)
{
	Hv__Command *cmd = command_new(HV__COMMAND__BODY_ACCESS_USER_ADD);

	cmd->access_user_add->name = hv_xstrdup(u->name);
	cmd->access_user_add->user = login_user_message(u);
	return cmd;
}

Hv__Command *backup_factor(const struct login_user *entry)
{
	Hv__Command *cmd = command_new(HV__COMMAND__BODY_ACCESS_FACTOR_SET);

	cmd->access_factor_set->who = login_user_who(SOURCE_LDAP, entry->note);
	cmd->access_factor_set->entry_id = hv_xstrdup(entry->name);
	cmd->access_factor_set->restored = login_user_message(entry);
	return cmd;
}

Hv__Command *backup_directory(const struct login_directory *d)
{
	Hv__Command *cmd = command_new(HV__COMMAND__BODY_ACCESS_DIRECTORY_SET);

	cmd->access_directory_set->directory = login_directory_message(d, true);
	return cmd;
}

static Hv__Command *add_command(Hv__Backup *b, Hv__Command__BodyCase kind)
{
	APPEND(b, commands, command_new(kind));
	return b->commands[b->n_commands - 1];
}

static void add_settings(Hv__Backup *b, const struct cluster *c)
{
	for (size_t i = 0; i < setting_count(); i++) {
		const char *key = setting_at(i)->key, *value = cluster_setting(c, key);
		Hv__SettingSet *set;

		if (!cluster_setting_is_set(c, key))
			continue;
		set = add_command(b, HV__COMMAND__BODY_SETTING_SET)->setting_set;
		set->key = hv_xstrdup(key);
		set->value = hv_xstrndup(value, strcspn(value, "|")); /* level 1 took "a|b" for a */
	}
}

/* `host` NULL: the witness. */
static void add_zone(Hv__Backup *b, const char *host, const char *zone)
{
	Hv__ZoneSet *set;

	if (!zone)
		return;
	set = add_command(b, HV__COMMAND__BODY_ZONE_SET)->zone_set;
	set->node = hv_xstrdup(host ? host : "");
	set->witness = !host;
	set->zone = hv_xstrdup(zone);
}

static void add_node(Hv__Backup *b, const struct node *n)
{
	Hv__BackupNode *node = message_of_type(&hv__backup_node__descriptor);

	node->name = hv_xstrdup(n->name);
	if (n->setup.host_uuid)
		node->host_uuid = hv_xstrdup(n->setup.host_uuid);
	APPEND(b, nodes, node);
	add_zone(b, n->name, n->zone);
	for (uint32_t level = 1; level <= FENCE_PLAN_WATCHDOG_LEVEL; level++) {
		Hv__FenceLevel *demand;

		if (!(n->seen_levels & 1U << level))
			continue;
		demand = add_command(b, HV__COMMAND__BODY_FENCE_LEVEL)->fence_level;
		demand->node = hv_xstrdup(n->name);
		demand->level = level;
		demand->seen = true;
	}
	for (size_t i = 0; i < n->n_devices; i++)
		APPEND(b, commands, backup_device(n, n->devices[i]));
}

static void add_boot_certificates(Hv__Backup *b, const struct cluster *c)
{
	_cleanup_message_ Hv__BootCertificateAdd *all = cluster_boot_certificates(c);

	for (size_t i = 0; i < all->n_certificates; i++) {
		Hv__Command *cmd = add_command(b, HV__COMMAND__BODY_BOOT_CERTIFICATE_ADD);

		MESSAGE_APPEND(cmd->boot_certificate_add, certificates,
			       steal_ptr(all->certificates[i]));
	}
}

/*
 * A VM whose disks are still being written must not come back from a backup. Nor must another site's,
 * which could be started beside the one there.
 */
static bool is_complete(const struct vm *vm)
{
	return (!vm->task || !vm->task->provisional) && vm_record_role(vm) == RECORD_ROLE(VM);
}

/* Never sent: a role may have changed since. The restore says what it leaves out. */
static void add_replica(Hv__Backup *b, const struct vm *vm)
{
	Hv__ReplicaAdd *add = add_command(b, HV__COMMAND__BODY_REPLICA_ADD)->replica_add;

	add->vm = hv_xstrdup(vm->name);
	add->site = hv_xstrdup(vm->replica->site);
	add->link = hv_xstrdup(vm->replica->link);
	add->settings = replica_settings_message(&vm->replica->settings, false);
}

/* Never sent either: the two hosts may have changed parts. */
static void add_host_copy(Hv__Backup *b, const struct cluster *c, const struct vm *vm)
{
	const struct node *n = vm->copy ? cluster_node(c, vm->copy->host) : NULL;
	Hv__ReplicaAdd *add;

	if (!n)
		return;
	add = add_command(b, HV__COMMAND__BODY_REPLICA_ADD)->replica_add;
	add->to_host = true;
	add->vm = hv_xstrdup(vm->name);
	add->site = hv_xstrdup(n->name);
	add->link = hv_xstrdup(vm->copy->rounds.link);
	add->settings = replica_settings_message(&vm->copy->rounds.settings, false);
	add->settings->max_loss_s = vm->copy->max_loss_s;
}

static void add_replicated_tag(Hv__Backup *b, const struct peer_site *s, const struct site_tag *t)
{
	Hv__ReplicaAdd *add = add_command(b, HV__COMMAND__BODY_REPLICA_ADD)->replica_add;

	add->tag = hv_xstrdup(t->tag);
	add->site = hv_xstrdup(s->name);
	add->settings = replica_settings_message(&t->settings, false);
}

static void add_sites(Hv__Backup *b, const struct peer_sites *all)
{
	for (size_t i = 0; i < all->n_peers; i++) {
		const struct peer_site *s = &all->peers[i];

		if (!site_is_paired(s))
			continue;
		APPEND(b, sites, hv_xstrdup(s->name));
		for (size_t k = 0; k < s->n_tags; k++)
			add_replicated_tag(b, s, &s->tags[k]);
	}
}

static void add_fill(Hv__Backup *b, const struct vm *vm)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	Hv__VmTask *task;

	files->fill = vm_lasting_fill(vm);
	if (!files->fill || !is_complete(vm))
		return;
	task = add_command(b, HV__COMMAND__BODY_VM_TASK)->vm_task;
	task->name = hv_xstrdup(vm->name);
	task->kind = hv_xstrdup("fill");
	task->data = message_pack(&files->base);
}

Hv__VmFiles *backup_fill_data(const Hv__Command *cmd)
{
	const Hv__VmTask *task = cmd->body_case == HV__COMMAND__BODY_VM_TASK ? cmd->vm_task : NULL;
	_cleanup_message_ Hv__VmFiles *files =
	    task && !task->create && strcmp(task->kind, "fill") == 0
		? message_unpack(&hv__vm_files__descriptor, task->data)
		: NULL;

	return files && files->fill && files->fill->source && hv_name_valid(task->name) &&
		       hv_name_valid(files->fill->source->target)
		   ? steal_ptr(files)
		   : NULL;
}

static void add_vm(Hv__Backup *b, const struct cluster *c, const struct vm *vm)
{
	const char *host = local_host_name(c, vm);

	APPEND(b, commands, backup_vm(vm));
	if (host)
		APPEND(b, disk_hosts, pair(vm->uuid, host));
}

/* Not a part of its vm_add, which a project above its quota would refuse. */
static void add_membership(Hv__Backup *b, const struct vm *vm)
{
	Hv__ProjectAssign *assign =
	    add_command(b, HV__COMMAND__BODY_PROJECT_ASSIGN)->project_assign;
	Hv__DiskTotal *disks = MESSAGE_NEW(disk_total);

	disks->mib = vm->disk_mib;
	disks->complete = vm->disks_measured;
	assign->project = hv_xstrdup(vm->project);
	APPEND(assign, vms, hv_xstrdup(vm->name));
	APPEND(assign, disks, disks);
}

/* A backup has no tokens, and a later token of the same name must not get their grants. */
static void add_rights(Hv__Backup *b, const struct cluster *c)
{
	const struct projects *all = cluster_projects(c);
	const struct api *api = cluster_api(c);

	for (size_t i = 0; i < api->n_users; i++)
		APPEND(b, commands, backup_user(&api->users[i]));
	for (size_t i = 0; i < api->n_entries; i++)
		if (api->entries[i].second_factor)
			APPEND(b, commands, backup_factor(&api->entries[i]));
	if (api->directory.base)
		APPEND(b, commands, backup_directory(&api->directory));
	for (size_t i = 0; i < all->n_items; i++)
		APPEND(b, commands, backup_project(c, &all->items[i]));
	add_firewall_groups(b, c, true);
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (cluster_vm_at(c, i)->project && is_complete(cluster_vm_at(c, i)))
			add_membership(b, cluster_vm_at(c, i));
	for (size_t i = 0; i < all->n_grants; i++) {
		const struct grant *g = &all->grants[i];
		const struct vm *vm = *g->uuid ? cluster_vm(c, g->uuid) : NULL;

		if (!text_starts(g->who, "token:") && (!*g->uuid || (vm && is_complete(vm))))
			APPEND(b, commands, backup_grant(g));
	}
}

static int by_priority(const void *left, const void *right)
{
	const struct vm *a = *(const struct vm *const *)left, *b = *(const struct vm *const *)right;

	return a->priority != b->priority ? b->priority - a->priority : strcmp(a->name, b->name);
}

/* Highest priority first, because the new cluster may be smaller. */
static void add_starts(Hv__Backup *b, const struct cluster *c)
{
	size_t n = cluster_vm_count(c);
	_cleanup_free_ const struct vm **vms = hv_xcalloc(n + 1, sizeof(*vms));

	for (size_t i = 0; i < n; i++)
		vms[i] = cluster_vm_at(c, i);
	qsort(vms, n, sizeof(*vms), by_priority);
	for (size_t i = 0; i < n; i++) {
		if (vms[i]->intent != INTENT_STARTED || !vms[i]->managed || !is_complete(vms[i]))
			continue;
		if (vm_replica(vms[i]) || (vms[i]->copy && vms[i]->copy->host))
			APPEND(b, started_replicated, hv_xstrdup(vms[i]->name));
		else
			add_command(b, HV__COMMAND__BODY_VM_START)->vm_start->name =
			    hv_xstrdup(vms[i]->name);
	}
}

static void add_omitted(Hv__Backup *b, const struct cluster *c)
{
	const struct api *api = cluster_api(c);

	if (api->enabled)
		APPEND(b, omitted, pair("remote API", "hvcluster api enable"));
	if (api->provider.issuer)
		APPEND(b, omitted, pair("login provider", "hvcluster access provider set"));
	for (size_t i = 0; i < api->n_tokens; i++) {
		_cleanup_free_ char *token =
		    hv_xasprintf("token %s, with its grants", api->tokens[i].name);
		_cleanup_free_ char *add =
		    hv_xasprintf("hvcluster access token add %s", api->tokens[i].name);

		APPEND(b, omitted, pair(token, add));
	}
	for (size_t i = 0; i < cluster_alerts(c)->n_programs; i++) {
		_cleanup_free_ char *program =
		    hv_xasprintf("alert program %s", cluster_alerts(c)->programs[i].name);

		if (!cluster_alerts(c)->programs[i].receiver.kind)
			APPEND(b, omitted,
			       pair(program, "install it on each host, then hvcluster alert list"));
	}
}

static void add_storages(Hv__Backup *b, const struct cluster *c)
{
	for (size_t i = 0; i < cluster_array_count(c); i++)
		APPEND(b, commands, backup_array(cluster_array_at(c, i)));
	for (size_t i = 0; i < cluster_storage_count(c); i++)
		if (!cluster_storage_at(c, i)->automatic) /* those come back with their VMs */
			APPEND(b, commands, backup_storage(cluster_storage_at(c, i)));
}

Hv__Backup *backup_of(const struct cluster *c, const char *cluster_name, uint64_t now_wall_ms)
{
	Hv__Backup *b = message_of_type(&hv__backup__descriptor);
	Hv__Command *proxy = backup_proxy(c);

	b->cluster = hv_xstrdup(cluster_name);
	b->level = cluster_feature(c);
	b->wall_ms = now_wall_ms;
	if (cluster_has_id(c)) {
		b->cluster_id = cluster_id_text(c);
		b->index = cluster_index(c);
	}
	add_settings(b, c);
	if (proxy)
		APPEND(b, commands, proxy);
	add_zone(b, NULL, cluster_host_list(c)->device_zone);
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i)->configured)
			add_node(b, cluster_node_at(c, i));
	add_storages(b, c);
	add_boot_certificates(b, c);
	add_networks(b, c, false);
	for (size_t i = 0; i < cluster_device_count(c); i++)
		APPEND(b, commands, backup_named_device(cluster_device_at(c, i)));
	for (size_t i = 0; i < cluster_alerts(c)->n_programs; i++)
		if (cluster_alerts(c)->programs[i].receiver.kind)
			APPEND(b, commands,
			       backup_receiver(c, cluster_alerts(c)->programs[i].name));
	add_firewall_groups(b, c, false);
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (is_complete(cluster_vm_at(c, i)))
			add_vm(b, c, cluster_vm_at(c, i));
	for (size_t i = 0; i < cluster_rule_count(c); i++)
		APPEND(b, commands, backup_rule(c, cluster_rule_at(c, i)));
	for (size_t i = 0; i < cluster_backup_target_count(c); i++)
		APPEND(b, commands, backup_of_target(cluster_backup_target_at(c, i)));
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		add_fill(b, cluster_vm_at(c, i));
	for (size_t i = 0; i < cluster_backup_job_count(c); i++)
		APPEND(b, commands, backup_of_job(c, cluster_backup_job_at(c, i)));
	add_rights(b, c);
	add_networks(b, c, true);
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (vm_replica(cluster_vm_at(c, i)))
			add_replica(b, cluster_vm_at(c, i));
		else
			add_host_copy(b, c, cluster_vm_at(c, i));
	add_sites(b, cluster_peer_sites(c));
	add_starts(b, c);
	add_omitted(b, c);
	return b;
}

size_t backup_count(const Hv__Backup *b, Hv__Command__BodyCase kind)
{
	size_t n = 0;

	for (size_t i = 0; i < b->n_commands; i++)
		n += b->commands[i]->body_case == kind;
	return n;
}

void backup_freep(Hv__Backup **b)
{
	hv__backup__free_unpacked(*b, NULL);
}
