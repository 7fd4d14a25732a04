/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/host_copy.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/copy_disks.h"
#include "clusterd/requests/prepare_replica.h"
#include "clusterd/requests/prepare_tags.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/prepare_vm_add.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/disk_volume.h"
#include "proto/network_name.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/placement/copy_host.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/replica_host.h"
#include "resource/state/level.h"
#include "resource/state/network.h"
#include "resource/state/stock.h"
#include "resource/state/zone.h"

#include <string.h>

/* Why the disk cannot be replicated; NULL: it can, or the guest does not write to it. */
static const char *disk_fault(const struct cluster *c, xmlNodePtr disk)
{
	if (!disk_is_written(disk))
		return NULL;
	if (!disk_is_own(disk))
		return "is shared with other VMs";
	if (tree_is(disk, NULL, "device", "lun"))
		return "is a LUN";
	if (disk_has(disk, CAN_TRACK) && disk_is_plain_volume(disk) &&
	    gate_open(c, GATE_RBD_BACKUP))
		return rbd_storage_of(c, disk_image(disk))
			   ? NULL
			   : "is in a Ceph pool that was not added with 'hvcluster storage add'";
	if (tree_is(disk, NULL, "type", "network"))
		return "is a network disk";
	if (tree_is(disk, NULL, "type", "block") || !tree_is(disk, "driver", "type", "qcow2"))
		return "is no qcow2 file, and so cannot keep a bitmap of its changes";
	return NULL;
}

static xmlNodePtr first_faulty(const struct cluster *c, xmlDocPtr doc, char *const *skipped,
			       size_t n_skipped)
{
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_fault(c, disk) && !texts_have(skipped, n_skipped, device_key(disk)))
			return disk;
	return NULL;
}

/* Would `disk attach` give the guest the same device again? */
static bool is_plain(xmlNodePtr disk)
{
	return tree_is(disk, "target", "bus", "virtio") && !tree_child(disk, "boot") &&
	       !tree_child(disk, "serial") && !tree_child(disk, "iotune");
}

static enum hv_rc refuse_disk(const struct cluster *c, const struct vm *vm, xmlNodePtr disk,
			      struct command_plan *plan)
{
	const char *name = device_key(disk), *source = device_source(disk);
	const char *format = tree_get(disk, "driver", "type");
	_cleanup_free_ char *file = tree_is(disk, NULL, "type", "file")
					? hv_xasprintf("%s.qcow2", source)
					: hv_xasprintf("FOLDER/%s-%s.qcow2", vm->name, name);
	_cleanup_free_ char *exchange =
	    is_plain(disk)
		? hv_xasprintf("hvcluster disk remove %s %s && hvcluster disk attach %s %s",
			       vm->name, name, vm->name, file)
		: hv_xasprintf("hvcluster vm edit %s # give %s that file, and the type qcow2",
			       vm->name, name);

	command_plan_text(plan, "disk %.32s of VM " SUBJECT " %s", name, vm->name,
			  disk_fault(c, disk));
	if (*source == '/' && disk_is_own(disk))
		command_plan_hint(plan,
				  OPT("--skip-disk") " %s leaves it out. To convert it: " CMD(
				      "hvcluster vm stop %s --wait") " && qemu-img convert -f %s "
								     "-O qcow2 %s %s && %s",
				  name, vm->name, *format ? format : "raw", source, file, exchange);
	else
		command_plan_hint(plan, OPT("--skip-disk") " %s leaves it out", name);
	return HV_REFUSED;
}

static bool map_has(const struct replica_map *maps, size_t count, const char *from)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(maps[i].from, from) == 0)
			return true;
	return false;
}

static bool uses_bridge(xmlDocPtr doc, const char *name)
{
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface")
		if (strcmp(device_source(nic), network_bare_name(name)) == 0)
			return true;
	return false;
}

/* Only new names are checked: the VM may have lost a disk or bridge that the settings name. */
static enum hv_rc check_names(const struct cluster *c, const struct vm *vm, xmlDocPtr doc,
			      const Hv__ReplicaSettings *s, struct command_plan *plan)
{
	const struct replica_settings *old =
	    vm_replica(vm) ? &vm->replica->settings : &(const struct replica_settings){0};

	for (size_t i = 0; i < s->n_skipped_disks && !plan->text; i++) {
		const char *name = s->skipped_disks[i];

		if (device_find(doc, name) ||
		    texts_have(old->skipped_disks, old->n_skipped_disks, name))
			continue;
		command_plan_text(plan, "VM " SUBJECT " has no disk " SUBJECT_CUT(63), vm->name,
				  name);
		command_plan_hint(plan, "hvcluster disk list %s", vm->name);
	}
	for (size_t i = 0; i < s->n_storages && !plan->text; i++) {
		const char *name = s->storages[i]->from;

		if (cluster_storage_by_name(c, name) ||
		    map_has(old->storages, old->n_storages, name))
			continue;
		command_plan_text(plan, "this site has no storage " SUBJECT_CUT(63), name);
		plan->hint = "hvcluster storage list";
	}
	for (size_t i = 0; i < s->n_bridges && !plan->text; i++) {
		const char *name = s->bridges[i]->from;

		if (uses_bridge(doc, network_resolve(c, name)) ||
		    map_has(old->bridges, old->n_bridges, name))
			continue;
		command_plan_text(plan, "VM " SUBJECT " has no interface on " SUBJECT_CUT(63),
				  vm->name, name);
		command_plan_hint(plan, "hvcluster nic list %s", vm->name);
	}
	return plan->text ? HV_NOT_FOUND : HV_OK;
}

static bool has_disk_left(xmlDocPtr doc, char *const *skipped, size_t n_skipped)
{
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_copied(disk, skipped, n_skipped))
			return true;
	return false;
}

char *replica_disks_fault(const struct cluster *c, const char *xml, char *const *skipped,
			  size_t n_skipped)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	xmlNodePtr disk = first_faulty(c, doc, skipped, n_skipped);

	if (disk)
		return hv_xasprintf("its disk %.32s %s", device_key(disk), disk_fault(c, disk));
	return has_disk_left(doc, skipped, n_skipped) ? NULL
						      : hv_xstrdup("it has no disk to replicate");
}

/* `disks`: those that are replicated are checked. A pause must be possible whatever they are. */
static enum hv_rc check_settings(const struct cluster *c, const struct vm *vm,
				 const Hv__ReplicaSettings *s, bool disks,
				 struct command_plan *plan)
{
	_cleanup_doc_ xmlDocPtr doc = NULL;
	_cleanup_free_ char *xml = NULL;
	xmlNodePtr faulty;
	enum hv_rc rc;
	size_t len;

	if (!vm_xml(vm, &xml, &len, &plan->text))
		return HV_BAD_XML;
	doc = tree_read(xml);
	rc = check_names(c, vm, doc, s, plan);
	if (rc != HV_OK || !disks)
		return rc;
	faulty = first_faulty(c, doc, s->skipped_disks, s->n_skipped_disks);
	if (faulty)
		return refuse_disk(c, vm, faulty, plan);
	if (has_disk_left(doc, s->skipped_disks, s->n_skipped_disks))
		return HV_OK;
	command_plan_text(plan, "VM " SUBJECT " has no disk to replicate", vm->name);
	command_plan_hint(plan, "hvcluster disk list %s", vm->name);
	return HV_REFUSED;
}

static enum hv_rc refuse_max_loss(struct command_plan *plan)
{
	plan->text =
	    hv_xstrdup("--max-loss is for a replica on a host: no site takes a VM over by itself");
	plan->hint =
	    SAME_COMMAND " without it; " QUOTED_CMD("hvcluster host list") " has the hosts";
	return HV_BAD_INPUT;
}

static void warn_of_keeper(const struct cluster *c, const struct vm *vm, const struct node *keeper,
			   struct command_plan *plan)
{
	const struct node *own = local_host(c, vm);

	if (!stock_ever_suffices(keeper, vm))
		command_plan_warn(plan,
				  hv_xasprintf("the VM cannot fail over to %s, which lacks its %s: "
					       "see 'hvcluster device list'",
					       keeper->name,
					       !vm->devices		 ? "huge pages"
					       : vm->pages == PAGES_HUGE ? "devices or huge pages"
									 : "devices"));
	if (own && zone_same(own->zone, keeper->zone))
		command_plan_warn(plan, hv_xasprintf("%s and %s are both in zone %s, whose loss "
						     "would take the VM and its replica",
						     own->name, keeper->name, own->zone));
}

/* The brain refuses a VM that does not exist, or has another role. */
enum hv_rc prepare_replica_add(const struct cluster *c, const Hv__ReplicaAdd *add,
			       struct command_plan *plan)
{
	static const Hv__ReplicaSettings none = HV__REPLICA_SETTINGS__INIT;
	const struct vm *vm = cluster_vm_by_name(c, add->vm);

	if (copy_host_named(c, add)) {
		enum hv_rc rc =
		    vm ? prepare_copy_add(c, vm, add->settings ? add->settings : &none, plan)
		       : HV_OK;

		if (vm && rc == HV_OK)
			warn_of_keeper(c, vm, copy_host_named(c, add), plan);
		return rc;
	}
	if (add->settings && add->settings->max_loss_s)
		return refuse_max_loss(plan);
	if (*add->tag)
		plan->warning = tags_replica_warning(c, add);
	if (!vm || vm_replica(vm) || !cluster_peer_site(c, add->site))
		return HV_OK;
	command_plan_warn(plan, vm_devices_site_warning(vm, NULL));
	if (vm->snapshots.n_items)
		command_plan_warn(plan, hv_xstrdup("the VM's snapshots are not replicated, so the "
						   "other site lacks them after a failover"));
	return check_settings(c, vm, add->settings ? add->settings : &none, true, plan);
}

static enum hv_rc check_start_keeps_snapshots(const struct cluster *c, const struct vm *vm,
					      struct command_plan *plan)
{
	if (!vm->snapshots.n_items || vm->intent != INTENT_STOPPED || vm_takes_copy(vm) ||
	    node_is_member(cluster_node(c, vm->copy->source)))
		return HV_OK;
	command_plan_text(plan,
			  "the host of VM " SUBJECT
			  " is away, and a start on its replica loses its snapshots",
			  vm->name);
	command_plan_hint(
	    plan, "bring that host back, or first run " QUOTED_CMD("hvcluster replica failover %s"),
	    vm->name);
	return HV_REFUSED;
}

enum hv_rc prepare_vm_start(const struct cluster *c, const Hv__VmStart *start,
			    struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, start->name);

	if (!vm_copy_host(vm))
		return HV_OK;
	if (!*start->node)
		return check_start_keeps_snapshots(c, vm, plan);
	if (start_is_rescue(c, vm, cluster_node_by_name(c, start->node)))
		plan->warning = hv_xasprintf(
		    "the start pauses the replica, so that damaged disks do not overwrite "
		    "it. Check the guest, then run 'hvcluster replica resume %s'",
		    vm->name);
	return HV_OK;
}

static enum hv_rc prepare_move(const struct cluster *c, const struct vm *vm, const struct node *n,
			       struct command_plan *plan)
{
	if (!gate_open(c, GATE_NEW_COPY)) {
		plan->text = hv_xasprintf("%s needs level %u", gate_what(GATE_NEW_COPY),
					  gate_level(GATE_NEW_COPY));
		plan->hint = "hvcluster upgrade";
		return HV_REFUSED;
	}
	if (n && vm_copy_host(vm) && n->id != vm->copy->host && n->id != vm->copy->former.host)
		plan->warning = hv_xasprintf(
		    "the VM is unprotected until the new replica is complete%s",
		    copy_host_suits(c, vm, n)
			? ""
			: ", and that host is out of service, nearly full, or forbidden by a rule");
	return HV_OK;
}

enum hv_rc prepare_replica_set(const struct cluster *c, const Hv__ReplicaSet *set,
			       struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, set->vm);
	const struct vm_replica *r = vm_replica(vm);
	const Hv__ReplicaSettings *s = set->settings;
	bool disks;

	if (*set->to_host) {
		const struct node *keeper = cluster_node_by_name(c, set->to_host);
		enum hv_rc rc = prepare_move(c, vm, keeper, plan);

		if (vm && keeper && rc == HV_OK)
			warn_of_keeper(c, vm, keeper, plan);
		return rc;
	}
	if (s && vm_copy_host(vm))
		plan->warning = copy_settings_warning(c, vm, s);
	if (s && r && s->max_loss_s)
		return refuse_max_loss(plan);
	if (!r || !role_may_run(r->role) || !s)
		return HV_OK;
	disks = s->n_skipped_disks != r->settings.n_skipped_disks;
	for (size_t i = 0; !disks && i < s->n_skipped_disks; i++)
		disks = strcmp(s->skipped_disks[i], r->settings.skipped_disks[i]) != 0;
	return check_settings(c, vm, s, disks, plan);
}

static char *may_run_twice(const struct vm *vm)
{
	const struct vm_replica *r = vm_replica(vm);

	if (r && r->role == ROLE(SUPERSEDED))
		return hv_xasprintf("site %s has taken VM %s over, and nothing keeps it from "
				    "starting here any more: it would run at both sites",
				    r->site, vm->name);
	if (r && r->waits && !vm->node && role_may_run(r->role))
		return hv_xasprintf("VM %s no longer waits for the word of site %s, which may have "
				    "taken it over",
				    vm->name, r->site);
	return NULL;
}

enum hv_rc prepare_replica_remove(const struct cluster *c, const Hv__ReplicaRemove *remove,
				  struct command_plan *plan)
{
	plan->warning = may_run_twice(cluster_vm_by_name(c, remove->vm));
	return HV_OK;
}

enum hv_rc prepare_site_remove(const struct cluster *c, const Hv__SiteRemove *remove,
			       struct command_plan *plan)
{
	const struct peer_site *s = cluster_peer_site(c, remove->name);
	const struct set *vms = &cluster_peer_sites(c)->vms;

	for (size_t i = 0; s && remove->force && i < vms->count && !plan->warning; i++)
		if (vm_replica_at(vms->items[i], s))
			plan->warning = may_run_twice(vms->items[i]);
	return HV_OK;
}

static char *lacks_data(const struct cluster *c, const struct vm *vm, bool planned)
{
	_cleanup_free_ char *disks = NULL;
	const struct vm_replica *r = vm->replica;

	if (r->role != (planned ? ROLE(SOURCE) : ROLE(COPY)))
		return NULL;
	if (!r->whole)
		return hv_xasprintf("VM %s is left out: its first sync is not complete", vm->name);
	disks = copy_lacking_disks(c, vm);
	return disks ? hv_xasprintf(
			   "the replica of VM %s lacks %s, so that data does not change sites",
			   vm->name, disks)
		     : NULL;
}

/* A site says only how many of all VMs would not fit. The brain refuses if that must concern these. */
static char *may_lack_room(const struct cluster *c, const struct vm *vm)
{
	const struct peer_site *s = cluster_peer_site_by_ca(c, vm->replica->ca);

	return s && s->without_room
		   ? hv_xasprintf(
			 "site %s has no room for %u of this site's VMs, so one of these may "
			 "stay DOWN there; hand them over one by one, which checks each",
			 s->name, s->without_room)
		   : NULL;
}

static char *lacks_keeper(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;

	if (r->role != ROLE(COPY) || r->closed ||
	    (r->keeper && node_is_member(cluster_node(c, r->keeper))))
		return NULL;
	return hv_xasprintf(
	    "the failover of VM %s WAITS until a host with the replica's storages is in service",
	    vm->name);
}

/* A handover is refused for this. A failover goes on, since the VM can be changed afterwards. */
static char *stays_down(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	const char *why =
	    r->role == ROLE(COPY) && r->whole && r->started ? replica_start_obstacle(c, vm) : NULL;

	return why ? hv_xasprintf("VM %s could not start at this site: %s", vm->name, why) : NULL;
}

enum hv_rc prepare_replica_switch(const struct cluster *c, const Hv__ReplicaSwitch *cmd,
				  struct command_plan *plan)
{
	const struct peer_site *s = cluster_peer_site(c, cmd->site);
	const struct set *vms = &cluster_peer_sites(c)->vms;
	bool planned = cmd->how == HV__REPLICA_SWITCH__HOW__PLANNED;
	char *devices = NULL, *room = NULL, *waits = NULL, *down = NULL;
	size_t starting = 0;

	if (cmd->how == HV__REPLICA_SWITCH__HOW__DISCARD)
		return prepare_copy_discard(c, cmd, plan);
	if (!planned && cmd->how != HV__REPLICA_SWITCH__HOW__UNPLANNED)
		return HV_OK;
	for (size_t i = 0; i < vms->count; i++) {
		const struct vm *vm = vms->items[i];

		if (s ? !vm_replica_at(vm, s) : !texts_have(cmd->vms, cmd->n_vms, vm->name))
			continue;
		if (!plan->warning)
			plan->warning = lacks_data(c, vm, planned);
		if (!devices && planned && vm->replica->role == ROLE(SOURCE))
			devices = vm_devices_site_warning(vm, NULL);
		if (planned && !cmd->stay_stopped && vm->intent == INTENT_STARTED && starting++ &&
		    !room)
			room = may_lack_room(c, vm);
		if (!planned && !waits)
			waits = lacks_keeper(c, vm);
		if (!planned && !cmd->stay_stopped && !down)
			down = stays_down(c, vm);
	}
	command_plan_warn(plan, waits);
	command_plan_warn(plan, down);
	command_plan_warn(plan, room);
	command_plan_warn(plan, devices);
	return HV_OK;
}

enum hv_rc prepare_replica_restore(const struct cluster *c, const Hv__ReplicaRestore *cmd,
				   struct command_plan *plan)
{
	const struct vm *vm = cmd->replace ? cluster_vm_by_name(c, cmd->replace->name) : NULL;
	enum hv_rc rc = vm ? prepare_vm_task(c, cmd->replace, plan) : HV_OK;

	if (rc == HV_OK && vm && vm_replica(vm))
		command_plan_warn(plan, lacks_data(c, vm, false));
	return rc;
}

/* The name of a skipped disk that only the other site has is free here, so a new disk may get it. */
static char *newly_left_out(const struct replica_settings *s, const char *before, xmlDocPtr doc)
{
	_cleanup_doc_ xmlDocPtr old = tree_read(before);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		xmlNodePtr former = device_find(old, device_key(disk));

		if (!disk_is_left_out(disk, s->skipped_disks, s->n_skipped_disks) ||
		    (former && disk_is_left_out(former, s->skipped_disks, s->n_skipped_disks)))
			continue;
		return hv_xasprintf("THE %sDISK %s IS NOT REPLICATED, because %s",
				    former ? "" : "NEW ", device_key(disk),
				    disk_is_own(disk)
					? "that name is left out: see 'hvcluster help replica set'"
					: "it is shared or read-only");
	}
	return NULL;
}

char *replica_disk_warning(const struct cluster *c, const struct vm *vm, const char *before,
			   const char *xml)
{
	const struct replica_settings *s = vm_replica(vm) ? &vm->replica->settings : NULL;
	_cleanup_doc_ xmlDocPtr doc = s ? tree_read(xml) : NULL;

	if (!s)
		return NULL;
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_copied(disk, s->skipped_disks, s->n_skipped_disks) &&
		    disk_fault(c, disk))
			return hv_xasprintf(
			    "disk %s %s: THE VM IS NOT REPLICATED until you leave it out with "
			    "'hvcluster replica set %s --skip-disk %s'",
			    device_key(disk), disk_fault(c, disk), vm->name, device_key(disk));
	return newly_left_out(s, before, doc);
}
