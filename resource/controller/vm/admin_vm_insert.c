/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Enters a new or restored VM into the state. */
#include "base/text.h"
#include "resource/controller/admin.h"
#include "resource/controller/vm/memory_bounds.h"
#include "resource/controller/access/quota.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/overlay_list.h"

/* Since bases travel, a file at a disk's path no longer tells which host has the disk itself. */
static void tie_to_disks(struct cluster *c, struct vm *vm, const Hv__VmAdd *cmd, bool restored)
{
	const struct node *disk_host = node_find_name(c, cmd->disk_host);

	if (disk_host && gate_open(c, restored ? GATE_RESTORE_DISK_HOST : GATE_ADD_DISK_HOST))
		vm->fitness.disk_host = disk_host->id;
}

static void restore(struct cluster *c, struct vm *vm, const Hv__VmAdd *cmd)
{
	vm->restored = true;
	if (gate_open(c, GATE_VM_TASK) &&
	    !snapshot_tree_decode(cmd->snapshots.data, cmd->snapshots.len, &vm->snapshots))
		journal(c, SEV_NOTICE, "vm", vm->name, "snapshots", "not restored",
			"the list in the backup is damaged");
	if (snapshot_tree_uses_pool(&vm->snapshots) && !gate_open(c, GATE_RBD_SNAPSHOTS)) {
		snapshot_tree_done(&vm->snapshots);
		journal(c, SEV_NOTICE, "vm", vm->name, "snapshots", "not restored",
			"snapshots on Ceph need 'hvcluster upgrade finish'");
	}
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		vm->snapshots.files[i].loose = false;
	vm->compare_snapshots = vm->snapshots.n_files && gate_open(c, GATE_SNAPSHOT_FILES);
	vm->is_template = cmd->is_template && !cmd->started && gate_open(c, GATE_TEMPLATES);
	if (vm->is_template && gate_open(c, GATE_RECOVERY))
		vm->template_id = cmd->template_id;
	if (!vm->is_template) /* only a start would end the doubt */
		overlay_doubt(c, vm);
	for (size_t i = 0; i < cmd->n_attributes; i++)
		if (!attribute_is_label(cmd->attributes[i]->key))
			vm_attribute_set(c, vm, cmd->attributes[i]->key, cmd->attributes[i]->value);
	replica_decline_former(c, vm);
}

static struct answer check_attributes(struct cluster *c, const Hv__VmAdd *cmd, bool restored)
{
	size_t count = restored || gate_open(c, GATE_TAGS) ? cmd->n_attributes : 0;
	struct answer a = admin_check_attributes(c, cmd->attributes, count);

	if (a.rc != HV_OK || !count)
		return a;
	return tagging_check(c, &(struct vm){.name = cmd->name}, cmd->attributes, count);
}

static void set_labels(struct cluster *c, struct vm *vm, const Hv__VmAdd *cmd)
{
	_cleanup_free_ char *tags = NULL;

	if (!gate_open(c, GATE_TAGS))
		return;
	tags = tags_after_all(NULL, cmd->attributes, cmd->n_attributes);
	vm_set_tags(c, vm, tags);
	for (size_t i = 0; i < cmd->n_attributes; i++)
		if (strcmp(cmd->attributes[i]->key, "notes") == 0)
			vm_attribute_set(c, vm, "notes", cmd->attributes[i]->value);
}

/* Below the gate the field is ignored, as the hosts of earlier releases do. */
static bool names_project(const struct cluster *c, const Hv__VmAdd *cmd)
{
	return gate_open(c, GATE_PROJECTS) && *cmd->project;
}

static void join_project(struct cluster *c, struct vm *vm, const Hv__VmAdd *cmd)
{
	former_vm_return(c, vm);
	if (names_project(c, cmd))
		text_set(&vm->project, cmd->project);
	quota_set_disks(vm, cmd->disks);
}

struct answer admin_vm_insert(struct cluster *c, const char *actor, const Hv__VmAdd *cmd, bool seek)
{
	uint64_t largest = largest_node_mib(c);
	bool restored = cmd->restored && gate_open(c, GATE_VM_RESTORE);
	struct answer a = check_attributes(c, cmd, restored);
	struct vm *vm;

	if (a.rc != HV_OK)
		return a;
	if (vm_find_name(c, cmd->name))
		return answer_no(HV_EXISTS, "hvcluster vm list",
				 "there is a VM " SUBJECT " already", cmd->name);
	vm = vm_get(c, cmd->uuid);
	if (vm)
		return answer_no(HV_EXISTS, "hvcluster vm list",
				 "VM " SUBJECT " has the uuid %s already", vm->name, cmd->uuid);
	if (names_project(c, cmd) && !cluster_project(c, cmd->project))
		return answer_no_project(cmd->project);
	if (largest && cmd->mem_mib > largest)
		return answer_no(HV_NO_CAPACITY, "hvcluster host list",
				 SUBJECT " needs %llu MiB, the largest host has %llu MiB",
				 cmd->name, (unsigned long long)cmd->mem_mib,
				 (unsigned long long)largest);
	if (c->vms.count >= HV_MAX_VMS || !op_room(c))
		return answer_no(HV_LIMIT, NULL, "the cluster has the maximum of %u VMs",
				 HV_MAX_VMS);
	for (size_t i = 0; c->storages.count >= HV_MAX_STORAGE && i < cmd->n_storage; i++)
		if (!cluster_storage_of(c, cmd->storage[i]))
			return answer_no_more_storages();
	vm = vm_new();
	vm->name = hv_xstrdup(cmd->name);
	vm->uuid = hv_xstrdup(cmd->uuid);
	vm->xml = content_new(cmd->xml, strlen(cmd->xml));
	storage_needs(c, vm, cmd->storage, cmd->n_storage, cmd->media_places);
	vm->mem_mib = cmd->mem_mib;
	vm->pages = gate_open(c, GATE_HUGE_PAGES) ? (enum vm_pages)cmd->pages : PAGES_UNKNOWN;
	vm->page_kib = gate_open(c, GATE_STOCK) ? cmd->page_kib : 0;
	vm->vcpus = cmd->vcpus;
	vm->priority = cmd->priority;
	vm->stop_timeout_s = cmd->stop_timeout_s;
	if (gate_open(c, GATE_VM_FIXED))
		vm->live_migration = strcmp(cmd->live_migration, "off") != 0;
	vm->intent = cmd->started ? INTENT_STARTED : INTENT_STOPPED;
	vm->state = VM_STOPPED;
	vm->since_us = c->now_us;
	reason_copy(&vm->reason, WHY(ADMIN, .subject = actor), c->now_us);
	if (seek)
		whereabouts_seek(c, vm);
	hv_assert(vm_index(c, vm));
	join_project(c, vm, cmd);
	backup_removed_return(c, vm);
	set_labels(c, vm, cmd);
	tie_to_disks(c, vm, cmd, restored);
	if (restored)
		restore(c, vm, cmd);
	journal_why(c, SEV_NOTICE, "vm", vm->name, "new", vm_state_name(VM_STOPPED),
		    WHY(ADMIN, .subject = actor));
	return a;
}
