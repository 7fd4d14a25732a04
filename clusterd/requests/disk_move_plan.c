/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/disk_move_plan.h"

#include "clusterd/requests/backup_storage.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/definition_check.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/task_prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/firmware_files.h"
#include "hypervisor/definition/places.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/move/move_xml.h"
#include "proto/beside_backups.h"
#include "proto/message.h"
#include "proto/moved_volume.h"
#include "proto/volume_name.h"
#include "resource/controller/task/move_layers.h"
#include "resource/placement/fitness.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#define KIND(name) HV__MOVED_VOLUME__KIND__##name
#define NAMES_MAX 40 /* bytes of a new path beside the place and the VM's name */
#define PLAN_BYTES_MAX (TASK_DATA_MAX - 8192) /* the steps add their results */
#define LEAVES_TEMPLATE                                                                            \
	"a moved disk of thin clone '%s' becomes independent of its template, and needs room "     \
	"for the template's data, too"

struct planner {
	const struct cluster *c;
	const struct vm *vm;
	Hv__DiskMove *move;
	const struct storage *pool;   /* the target, if it is on Ceph */
	bool disks_only;	      /* that pool cannot take a seed or firmware state yet */
	xmlDocPtr doc;		      /* with the volumes moved that are planned so far */
	const struct kept_list *kept; /* before the move */
	const struct kept *first;     /* of the VM's own disks; may be NULL */
	char *prefix;		      /* of the new names */
	uint32_t token;		      /* makes them unique */
	bool has_level;		      /* GATE_MOVE_LAYERS */
	bool leaves_template;	      /* a thin clone's disk takes in its base */
	char suffix[sizeof("-01234567")];
};

static enum hv_rc refuse(struct command_plan *plan, enum hv_rc rc, const char *hint, char *text)
{
	plan->text = text;
	plan->hint = hint;
	return rc;
}

/* ---- the target */

static bool is_plain_folder(const char *place)
{
	_cleanup_free_ char *flat = hv_xasprintf("%s/", place);

	hv_text_flatten(flat);
	return *place == '/' && place[1] && strncmp(flat, place, strlen(place)) == 0 &&
	       storage_at_has(flat, CAN_FOLDERS) && !strstr(flat, "/../") &&
	       !strstr(flat, VM_FOLDER_SUFFIX "/");
}

enum hv_rc disk_move_find_place(const struct cluster *c, Hv__DiskMove *move,
				struct command_plan *plan)
{
	const struct storage *to = cluster_storage_by_name(c, move->to);
	const struct storage *from = cluster_storage_by_name(c, move->from);
	bool no_source = *move->from && !from;

	if (no_source || (!to && *move->to != '/'))
		return refuse(
		    plan, HV_NOT_FOUND, "hvcluster storage list",
		    hv_xasprintf("there is no storage '%.64s'", no_source ? move->from : move->to));
	message_set(&move->place, to ? to->place : move->to);
	storage_place_tidy(move->place);
	if (!is_plain_folder(move->place) &&
	    !(to && storage_kind_has(to->kind, NEEDS_OPEN | CAN_MAKE) && !to->automatic))
		return refuse(
		    plan, HV_BAD_INPUT, "hvcluster storage list",
		    hv_xasprintf("disks cannot move to %.255s: the target must be a folder "
				 "without '..', or a pool of Ceph that was added",
				 move->place));
	if (from && from == cluster_storage_of(c, move->place))
		return refuse(
		    plan, HV_BAD_INPUT, "another storage after " OPT("--to"),
		    hv_xasprintf("%.255s is in storage '%s' itself", move->place, from->name));
	return HV_OK;
}

/* A host that has the VM's disks now, and would lack them afterwards; NULL: none. */
static const struct node *host_lost(const struct planner *p, const struct storage *target)
{
	for (size_t i = 0; cluster_node_count(p->c) > 1 && i < cluster_node_count(p->c); i++) {
		const struct node *n = cluster_node_at(p->c, i);
		enum storage_standing standing = storage_standing(target, n);
		bool has = target->marker
			       ? standing == STANDING_WAITING || storage_standing_usable(standing)
			       : n->id == fitness_disk_host(p->vm);

		if (!has && !fitness_lacks_storage(p->c, p->vm, n) &&
		    !fitness_lacks_disk(p->c, p->vm, n))
			return n;
	}
	return NULL;
}

static enum hv_rc check_hosts(const struct planner *p, struct command_plan *plan)
{
	Hv__DiskMove *move = p->move;
	const struct storage *target = cluster_storage_of(p->c, move->place);
	const struct node *lost = target ? host_lost(p, target) : NULL;
	char *loss;

	if (target && target->look_us)
		return refuse(
		    plan, HV_TRY_AGAIN, "repeat the command",
		    hv_xasprintf("the hosts are still looking at storage '%s'", target->name));
	move->shared = target && target->marker;
	move->asks_hosts = !target && !move->force;
	if (!target && move->force)
		command_plan_warn(
		    plan, hv_xasprintf("unless %s is shared, the VM cannot fail over from there",
				       move->place));
	if (target && storage_backup_target(p->c, target))
		command_plan_warn(plan, hv_xasprintf(BESIDE_BACKUPS, target->name,
						     storage_backup_target(p->c, target)));
	if (!lost)
		return HV_OK;
	loss = move->shared
		   ? hv_xasprintf("%s lacks storage '%s', so VM '%s' cannot fail over to "
				  "it after the move",
				  lost->name, target->name, p->vm->name)
		   : hv_xasprintf("storage '%s' is not shared, so VM '%s' cannot fail over "
				  "after the move",
				  target->name, p->vm->name);
	if (!move->force)
		return refuse(plan, HV_REFUSED,
			      "another storage" COMMA_OR OPT("--force") " to accept that", loss);
	command_plan_warn(plan, loss);
	return HV_OK;
}

/* ---- the volumes */

static const struct storage *storage_of(const struct planner *p, const struct kept *k)
{
	_cleanup_free_ char *place = kept_place(k);

	return place ? cluster_storage_of(p->c, place) : NULL;
}

static bool is_in(const struct planner *p, const struct kept *k, const char *storage)
{
	const struct storage *s = storage_of(p, k);

	return s && strcmp(s->name, storage) == 0;
}

static bool is_in_place(const struct planner *p, const struct kept *k)
{
	_cleanup_free_ char *place = kept_place(k);

	return place && strcmp(place, p->move->place) == 0;
}

static bool is_shared(const struct planner *p, const struct kept *k)
{
	const struct storage *s = storage_of(p, k);

	return s && s->marker;
}

static char *folder_of(const struct kept *k)
{
	const char *slash = *k->name == '/' ? strrchr(k->name, '/') : k->name;

	return hv_xstrndup(k->name, (size_t)(slash - k->name));
}

/* A disk's backing files follow it in the list. */
static bool needs_source(const struct planner *p, const struct kept *k)
{
	bool needs = is_in(p, k, p->move->from);

	while (++k < p->kept->at + p->kept->count && k->kind == KEPT_BASE)
		needs |= is_in(p, k, p->move->from);
	return needs;
}

/* A disk that still lies on another product's file is in no storage as a whole. */
static bool is_on_original(const struct planner *p, const struct kept *k)
{
	return k + 1 < p->kept->at + p->kept->count && k[1].original;
}

/* The seed and the NVRAM go with the first disk. */
static bool is_asked_for(const struct planner *p, const struct kept *k)
{
	const Hv__DiskMove *move = p->move;
	bool there = (is_in_place(p, k) || is_in(p, k, move->to)) && !is_on_original(p, k);
	bool small = k->seed || k->kind == KEPT_NVRAM, follows = small && !p->disks_only;

	if (k->local || k->kind == KEPT_BASE || k->kind == KEPT_FIRMWARE)
		return false;
	if (*move->from)
		return needs_source(p, k);
	if (!*move->device)
		return !there && (small ? follows : k->kind == KEPT_DISK);
	if (strcasecmp(k->target, move->device) == 0)
		return !there || (move->force && !small);
	return follows && !there && p->first && strcasecmp(p->first->target, move->device) == 0;
}

static bool is_lun(const struct kept *k)
{
	return k->kind == KEPT_DISK &&
	       (k->device || storage_kind_at(k->name) == STORAGE_KIND_DEVICE);
}

/* A LUN is often chosen on purpose, and may be huge, so 'all' leaves it. */
static const char *obstacle_of_lun(const struct planner *p, xmlNodePtr disk)
{
	if (tree_is(disk, NULL, "device", "lun"))
		return "gets the guest's SCSI commands: give it device='disk' with 'vm edit' first";
	if (!p->has_level)
		return "is a LUN, whose data cannot move before the upgrade is finished";
	if (!*p->move->device && !*p->move->from)
		return "is a LUN: name its disk in place of 'all' to move its data";
	return NULL;
}

/* The root of its file in the snapshot tree; 0: none. */
static uint32_t root_of(const struct planner *p, const struct kept *k)
{
	_cleanup_free_ char *pooled = pool_file(k->pool, k->path);
	const struct snapshot_file *f =
	    snapshot_file_find(&p->vm->snapshots, pooled ? pooled : k->path);

	return f ? snapshot_file_root(&p->vm->snapshots, f->id) : 0;
}

static size_t count_devices_on(const struct planner *p, uint32_t root)
{
	size_t count = 0;

	for (size_t i = 0; root && i < p->kept->count; i++)
		count += kept_is_device(&p->kept->at[i]) && root_of(p, &p->kept->at[i]) == root;
	return count;
}

/* Why it stays, as words that follow its name; NULL: it can move. */
static const char *obstacle_of(const struct planner *p, const struct kept *k)
{
	xmlNodePtr disk = *k->target ? device_find(p->doc, k->target) : NULL;
	xmlNodePtr source = tree_child(disk, "source");
	_cleanup_free_ char *folder = folder_of(k), *pooled = pool_file(k->pool, k->path);

	if (k->kind == KEPT_MEDIUM && !k->seed)
		return "is a medium: eject it, or insert a copy";
	if (k->use != KEPT_OWN && !k->seed)
		return "may be used by other VMs: copy it, and name the copy with 'vm edit'";
	if (p->disks_only && (k->seed || k->kind == KEPT_NVRAM))
		return "cannot be on Ceph until the upgrade is finished: move it to a folder";
	if (k->image && (!rbd_storage_of(p->c, k->image) || !k->raw))
		return "is not raw, or its pool was not added as a storage";
	if (*k->pool && !pooled) /* the VM's host refuses a pool with another folder */
		return "is no file of a libvirt pool that is active on this host";
	if (is_lun(k) && obstacle_of_lun(p, disk))
		return obstacle_of_lun(p, disk);
	if (count_devices_on(p, root_of(p, k)) > 1)
		return "shares its snapshots with another disk: detach one, or delete the "
		       "snapshots";
	if ((!is_lun(k) && (k->device || !(pooled || k->image || kept_dies_with_vm(k)))) ||
	    tree_child(source, "slices"))
		return "is no plain file: copy its data to a new disk in the guest";
	if (tree_child(disk, "encryption") || tree_child(source, "encryption"))
		return "is encrypted, and its copy would not be: copy the file, and use 'vm edit'";
	if (k->kind == KEPT_NVRAM && !is_shared(p, k) && !storage_is_vm_folder(folder) &&
	    !firmware_nvram_beside(p->kept))
		return "is a file of each host";
	if (disk && !hv_name_valid(k->target))
		return "has a target that is not valid";
	if (p->vm->node && k->kind == KEPT_NVRAM && (!p->has_level || vm_copy_host(p->vm)))
		return "moves only while the VM is stopped: repeat the command then";
	return NULL;
}

/* The VM's folder in the target. For Ceph: the one that its images are named after (kept.c). Or NULL. */
static char *present_folder(const struct planner *p)
{
	for (const struct kept *k = p->kept->at; k < p->kept->at + p->kept->count; k++) {
		_cleanup_free_ char *folder = folder_of(k);

		if (kept_dies_with_vm(k) && storage_is_vm_folder(folder) &&
		    (p->pool ? k->seed || k->kind == KEPT_NVRAM : is_in_place(p, k)))
			return steal_ptr(folder);
	}
	return NULL;
}

/* A random number makes the names unique. It is in the folder's name if that is new. */
static void choose_names(struct planner *p)
{
	_cleanup_free_ char *folder = present_folder(p);

	hv_assert(getrandom(&p->token, sizeof(p->token), 0) == sizeof(p->token));
	if (folder)
		snprintf(p->suffix, sizeof(p->suffix), "-%08x", p->token);
	else
		folder = hv_xasprintf("%s/%s-%08x" VM_FOLDER_SUFFIX, p->move->place, p->vm->name,
				      p->token);
	message_set(&p->move->folder, p->pool ? "" : folder);
	if (p->pool)
		*strrchr(folder, '.') = '\0';
	p->prefix = p->pool ? hv_xasprintf("%s-", basename(folder)) : hv_xasprintf("%s/", folder);
}

/* The NVRAM of a VM on Ceph is a file of each host, with a copy in the pool. */
static char *new_name(const struct planner *p, const Hv__MovedVolume *v)
{
	if (v->kind == KIND(SEED) && p->pool)
		return hv_xasprintf("%s%s%s-%s." SEED_NAME, p->prefix, v->device, p->suffix,
				    p->vm->uuid);
	if (v->kind == KIND(SEED))
		return hv_xasprintf("%s" SEED_NAME, p->prefix);
	if (v->kind == KIND(NVRAM))
		return hv_xasprintf("%s%snvram%s.fd", p->pool ? KEPT_NVRAM_FOLDER : "", p->prefix,
				    p->suffix);
	return hv_xasprintf("%s%s%s%s", p->prefix, v->device, p->suffix, p->pool ? "" : ".qcow2");
}

/* A new file is qcow2, which stays thin on any file system. */
static void name_target(const struct planner *p, Hv__MovedVolume *v)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read("<disk type='file'/>");
	xmlNodePtr disk = xmlDocGetRootElement(doc);
	_cleanup_free_ char *name = new_name(p, v);

	if (p->pool && v->kind != KIND(NVRAM)) {
		disk_set_volume(disk, p->pool->place, p->pool->source, name);
	} else {
		tree_set(disk, "driver", "type", v->kind == KIND(DISK) ? "qcow2" : v->from_format);
		tree_set(disk, "source", "file", name);
	}
	v->to = hv_xstrdup(device_source(disk));
	if (p->has_level)
		move_layers_plan(p->vm, v, p->token);
	if (v->n_layers)
		tree_set(disk, "source", "file", v->to);
	v->to_disk = tree_text(disk);
}

/* Does a thin clone move from elsewhere to the storage of its template? */
static bool joins_template(const struct planner *p, const struct kept *k)
{
	const struct storage *target = cluster_storage_of(p->c, p->move->place);
	const struct kept *base = k + 1;

	if (!target || storage_of(p, k) == target || k->base_named || is_on_original(p, k))
		return false;
	for (; base < p->kept->at + p->kept->count && base->kind == KEPT_BASE; base++)
		if (storage_of(p, base) != target)
			return false;
	return base > k + 1;
}

static Hv__MovedVolume *volume_of(const struct planner *p, const struct kept *k)
{
	xmlNodePtr disk = device_find(p->doc, k->target);
	Hv__MovedVolume *v = MESSAGE_NEW(moved_volume);
	_cleanup_free_ char *pooled = pool_file(k->pool, k->path);

	v->kind = k->seed ? KIND(SEED) : k->kind == KEPT_NVRAM ? KIND(NVRAM) : KIND(DISK);
	v->device = hv_xstrdup(v->kind == KIND(NVRAM) ? "nvram" : k->target);
	v->from = hv_xstrdup(pooled ? pooled : k->image ? k->image : k->path);
	v->from_shared = is_shared(p, k);
	v->from_format = hv_xstrdup(k->raw ? "raw" : tree_get(disk, "driver", "type"));
	if (k->image)
		v->from_disk = tree_text(disk);
	name_target(p, v);
	v->is_lun = is_lun(k);
	v->keeps_base = moved_base(v, v->from) && joins_template(p, k);
	v->at_next_start = v->kind == KIND(NVRAM) && p->vm->node;
	return v;
}

static char *firmware_copy(const struct planner *p, const struct kept_list *kept)
{
	_cleanup_free_ char *copy = kept_firmware_copy(kept, p->vm->uuid);

	return rbd_keeps_files(p->c, copy) ? steal_ptr(copy) : kept_beside(kept, basename(copy));
}

/* Returns as obstacle_of() does. */
static const char *limit_of(const struct planner *p, const Hv__MovedVolume *v)
{
	size_t bytes =
	    hv__disk_move__get_packed_size(p->move) + hv__moved_volume__get_packed_size(v);

	for (size_t i = 0; i < v->n_layers; i++)
		if (strlen(v->layers[i]->to) > HV_PATH_MAX)
			return "has snapshots whose new paths would be too long: choose a shorter "
			       "folder";
	if (p->move->n_volumes < TASK_CLAIMS_MAX / 2 && bytes <= PLAN_BYTES_MAX)
		return NULL;
	return p->move->n_volumes ? "is one too many for one move: repeat the command"
				  : "has too many snapshots with long paths: delete some";
}

/* Plays the switch, to see where the firmware state goes. Returns as obstacle_of() does. */
static const char *add_volume(struct planner *p, const struct kept *k)
{
	_cleanup_free_ char *from = NULL, *to = NULL;
	_cleanup_message_ Hv__MovedVolume *v = volume_of(p, k);
	_cleanup_doc_ xmlDocPtr trial = xmlCopyDoc(p->doc, 1);
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};
	bool homeless;

	if (limit_of(p, v))
		return limit_of(p, v);
	move_xml_switch(trial, v);
	kept_read_doc(p->doc, &before);
	kept_read_doc(trial, &after);
	from = firmware_copy(p, &before);
	to = firmware_copy(p, &after);
	homeless = !after.folder && *to == '/';
	if (homeless && strcmp(from, to) != 0 && kept_first(&after, KEPT_FIRMWARE))
		return "marks the folder of the VM's TPM state or UEFI settings, which cannot be "
		       "on Ceph yet: finish the upgrade, and add the pools of all its disks";
	if (!homeless && strcmp(from, to) != 0) {
		v->former_firmware = steal_ptr(from);
		v->new_firmware = steal_ptr(to);
	}
	if (v->kind == KIND(DISK) && !v->keeps_base && !is_on_original(p, k))
		p->leaves_template |= bases_next(device_find(p->doc, v->device), NULL) != NULL;
	move_xml_switch(p->doc, v);
	p->move->replans_nvram |= p->has_level && (k == p->first || k->kind == KEPT_NVRAM);
	MESSAGE_APPEND(p->move, volumes, steal_ptr(v));
	return NULL;
}

static void tell(Hv__DrainedVm *words, const char *name, const char *obstacle)
{
	if (obstacle)
		MESSAGE_APPEND(words, stays, hv_xasprintf("%s %s", name, obstacle));
	else
		MESSAGE_APPEND(words, moves, hv_xstrdup(name));
}

/* A disk that only snapshots have moves with 'all', and in a drain. */
static void add_detached(const struct planner *p, const struct snapshot_file *root,
			 Hv__DrainedVm *words)
{
	_cleanup_message_ Hv__MovedVolume *v = MESSAGE_NEW(moved_volume);
	const struct kept k = {.path = root->path, .pool = (char *)""};
	const char *obstacle;

	if (*p->move->device || count_devices_on(p, root->id) ||
	    (*p->move->from ? !is_in(p, &k, p->move->from)
			    : is_in_place(p, &k) || is_in(p, &k, p->move->to)))
		return;
	v->kind = KIND(SNAPSHOTS);
	v->device = hv_xstrdup("the base of a detached disk");
	v->from = hv_xstrdup(root->path);
	v->from_shared = is_shared(p, &k);
	v->to = hv_xasprintf("%sdetached-%08x%02x.qcow2", p->prefix, p->token, root->id);
	move_layers_plan(p->vm, v, p->token);
	obstacle =
	    p->pool ? "has snapshots, which cannot move into a pool of Ceph" : limit_of(p, v);
	tell(words, root->path, obstacle);
	if (!obstacle)
		MESSAGE_APPEND(p->move, volumes, steal_ptr(v));
}

/* The NVRAM comes last, because the task ends at one that waits for the next start. */
static void add_volumes(struct planner *p, Hv__DrainedVm *words)
{
	const struct kept *end = p->kept->at + p->kept->count;

	choose_names(p);
	for (size_t i = 0; p->has_level && i < p->vm->snapshots.n_files; i++) {
		const struct snapshot_file *f = &p->vm->snapshots.files[i];

		if (f->format && !f->backing && *f->path == '/')
			add_detached(p, f, words);
	}
	for (const struct kept *k = p->kept->at; k < end && !p->first; k++)
		if (k->kind == KEPT_DISK && k->use == KEPT_OWN)
			p->first = k;
	for (const struct kept *k = p->kept->at; k < end; k++) {
		const char *obstacle;

		if (!is_asked_for(p, k))
			continue;
		obstacle = obstacle_of(p, k);
		if (!obstacle)
			obstacle = add_volume(p, k);
		tell(words, k->name, obstacle);
		if (!obstacle && k->kind == KEPT_NVRAM && p->vm->node)
			tell(words, k->name,
			     "moves only while the VM is stopped, and follows at its next start");
	}
	free(p->prefix);
}

enum hv_rc disk_move_plan(const struct cluster *c, const struct vm *vm, Hv__DiskMove *move,
			  Hv__DrainedVm *words, struct command_plan *plan)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_doc_ xmlDocPtr doc = NULL;
	_cleanup_free_ char *xml = NULL;
	struct planner p = {.c = c, .vm = vm, .move = move, .kept = &kept};
	size_t len;

	if (!vm_xml(vm, &xml, &len, &plan->text))
		return HV_BAD_XML;
	p.doc = doc = tree_read(xml);
	kept_read_doc(doc, &kept);
	if (*move->device && (!tree_child(device_find(doc, move->device), "source") ||
			      !tree_is_element(device_find(doc, move->device), "disk"))) {
		command_plan_text(plan, "VM " SUBJECT " has no disk " SUBJECT_CUT(64), vm->name,
				  move->device);
		command_plan_hint(plan, "hvcluster disk list %s", vm->name);
		return HV_NOT_FOUND;
	}
	if (strlen(move->place) + strlen(vm->name) + NAMES_MAX > HV_PATH_MAX)
		return refuse(
		    plan, HV_BAD_INPUT, "a shorter folder",
		    hv_xasprintf("the new paths would be longer than %d bytes", HV_PATH_MAX));
	if (storage_at_has(move->place, NEEDS_OPEN))
		p.pool = cluster_storage_by_place(c, move->place);
	if (p.pool && vm_replica(vm) && !gate_open(c, GATE_RBD_BACKUP))
		return refuse(plan, HV_REFUSED,
			      "another storage, or " QUOTED_CMD("hvcluster replica remove"),
			      hv_xasprintf("VM '%s' has a replica, and disks on Ceph are not "
					   "replicated before the upgrade is finished",
					   vm->name));
	if (p.pool && !gate_open(c, GATE_RBD_BACKUP))
		command_plan_warn(
		    plan,
		    hv_xstrdup("a VM on Ceph has no snapshots, and backups only while it runs"));
	p.disks_only = p.pool && !rbd_keeps_files(c, move->place);
	p.has_level = gate_open(c, GATE_MOVE_LAYERS);
	add_volumes(&p, words);
	if (p.leaves_template)
		command_plan_warn(plan, hv_xasprintf(LEAVES_TEMPLATE, vm->name));
	return move->n_volumes ? check_hosts(&p, plan) : HV_OK;
}

/* ---- the command */

static void claim(Hv__VmTask *task, const char *volume)
{
	MESSAGE_APPEND(task, claims, volume_name_of_stored(volume));
}

/* Makes it a move within the disk's storage, which no host loses by that. */
static enum hv_rc plan_compaction(const struct cluster *c, const struct vm *vm, Hv__DiskMove *move,
				  struct command_plan *plan)
{
	_cleanup_kept_ struct kept_list kept = {0};
	const struct planner p = {.c = c};
	_cleanup_doc_ xmlDocPtr doc = NULL;
	_cleanup_free_ char *xml = NULL;
	const struct storage *s = NULL;
	size_t len;

	if (!vm_xml(vm, &xml, &len, &plan->text))
		return HV_BAD_XML;
	doc = tree_read(xml);
	kept_read_doc(doc, &kept);
	for (const struct kept *k = kept.at; k < kept.at + kept.count; k++)
		if (k->kind == KEPT_DISK && strcasecmp(k->target, move->device) == 0 && !is_lun(k))
			s = storage_of(&p, k);
	if (!s || !storage_at_has(s->place, CAN_FOLDERS)) {
		command_plan_text(plan,
				  "VM " SUBJECT " has no disk " SUBJECT_CUT(64) " that is a file",
				  vm->name, move->device);
		command_plan_hint(plan, "hvcluster disk list %s", vm->name);
		return HV_NOT_FOUND;
	}
	if (!move->force && bases_next(device_find(doc, move->device), NULL))
		return refuse(
		    plan, HV_REFUSED, ADD_OPT("--force") " to accept that",
		    hv_xasprintf("the disk of thin clone '%s' would take in its template's "
				 "data, and may get larger",
				 vm->name));
	message_set(&move->to, s->name);
	move->force = true;
	return HV_OK;
}

static enum hv_rc check_moved(const struct cluster *c, const struct vm *vm,
			      const Hv__DiskMove *move, struct command_plan *plan)
{
	struct new_definition d = {.uuid = vm->uuid, .vm = vm, .moves_disks = true};
	_cleanup_free_ char *present = NULL, *xml = NULL;
	_cleanup_doc_ xmlDocPtr doc = NULL;
	size_t len;

	if (!vm_xml(vm, &present, &len, &plan->text))
		return HV_BAD_XML;
	doc = tree_read(present);
	for (size_t i = 0; doc && i < move->n_volumes; i++)
		move_xml_switch(doc, move->volumes[i]);
	d.present = present;
	d.xml = xml = doc ? tree_text(xmlDocGetRootElement(doc)) : NULL;
	return xml ? definition_check(c, &d, plan) : HV_OK;
}

enum hv_rc prepare_move(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_message_ Hv__DiskMove *move =
	    message_unpack(&hv__disk_move__descriptor, task->data);
	_cleanup_message_ Hv__DrainedVm *words = MESSAGE_NEW(drained_vm);
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	bool resends = false;
	enum hv_rc rc;

	if (!move || move->n_volumes)
		return refuse(plan, HV_BAD_INPUT, NULL, hv_xstrdup("the request is malformed"));
	if (!vm)
		return HV_OK; /* the brain refuses */
	rc = move->compacts ? plan_compaction(c, vm, move, plan) : HV_OK;
	if (rc == HV_OK)
		rc = disk_move_find_place(c, move, plan);
	if (rc == HV_OK)
		rc = disk_move_plan(c, vm, move, words, plan);
	if (rc == HV_OK && move->n_volumes)
		rc = check_moved(c, vm, move, plan);
	if (rc != HV_OK)
		return rc;
	if (!move->n_volumes && words->n_stays)
		return refuse(plan, HV_REFUSED, "hvcluster help disk move",
			      hv_xstrdup(words->stays[0]));
	if (!move->n_volumes)
		return refuse(plan, HV_EXISTS,
			      "another storage; with " OPT(
				  "--force") " a disk that is named is copied anyway",
			      hv_xasprintf("%s of VM '%s' is in %s already",
					   *move->device ? move->device : "each disk", vm->name,
					   move->place));
	for (size_t i = 0; !*move->from && i < words->n_stays; i++)
		command_plan_warn(plan, hv_xstrdup(words->stays[i]));
	if (vm_replica(vm))
		command_plan_warn(
		    plan,
		    hv_xstrdup("its replica gets no syncs during the move, and falls behind"));
	for (size_t i = 0; i < move->n_volumes; i++) {
		resends |= move_outdates_copy(c, move->volumes[i]);
		claim(task, move->volumes[i]->to);
		if (move->volumes[i]->kind != KIND(SNAPSHOTS)) /* the tree holds that file */
			claim(task, move->volumes[i]->from);
	}
	if (vm_copy_host(vm))
		command_plan_warn(
		    plan,
		    hv_xasprintf("its replica is %s after the move, and the VM is "
				 "not protected until that has ended",
				 resends ? "deleted and sent again" : "compared with the disks"));
	free(task->data.data);
	task->data = message_pack(&move->base);
	return HV_OK;
}
