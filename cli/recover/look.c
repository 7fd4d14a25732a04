/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the hosts for a VM's files, for later overlays, and for what its record would get of them. */
#include "cli/recover/plan.h"

#include "base/xml_text.h"
#include "proto/point_facts.h"
#include "resource/controller/vm/overlay_chain.h"

#include <ctype.h>

/* ---- the question. With --storage its last file is one that does not exist there, and tells the room. */

static void add_model(Hv__UntrustedDefinition *u, const char *xml, const char *changes)
{
	MESSAGE_APPEND(u, models, MESSAGE_NEW(trusted_definition));
	message_set(&u->models[u->n_models - 1]->xml, xml);
	message_set(&u->models[u->n_models - 1]->changes, changes);
}

static bool has_same_snapshot(const struct snapshot_tree *saved, const char *path, const char *hash)
{
	const struct snapshot_file *f = snapshot_file_find(saved, path);

	for (size_t i = 0; f && i < saved->n_items; i++)
		if (saved->items[i].definition == f->id && saved->items[i].definition_hash &&
		    strcmp(saved->items[i].definition_hash, hash) == 0)
			return true;
	return false;
}

static void add_snapshots(Hv__UntrustedDefinition *u, const struct recovered_vm *vm,
			  const struct snapshot_tree *tree)
{
	_cleanup_tree_ struct snapshot_tree saved = {0};

	if (vm->saved)
		snapshot_tree_decode(vm->saved->snapshots.data, vm->saved->snapshots.len, &saved);
	for (const struct snapshot_file *f = tree->files; f < tree->files + tree->n_files; f++) {
		const struct snapshot_file *same = snapshot_file_find(&saved, f->path);

		if (!same || (f->created && !same->created))
			MESSAGE_APPEND(u, files, hv_xstrdup(f->path));
	}
	for (const struct vm_snapshot *s = tree->items; s < tree->items + tree->n_items; s++) {
		const struct snapshot_file *f = snapshot_file_get(tree, s->definition);

		if (!f || !s->definition_hash || !*s->definition_hash ||
		    has_same_snapshot(&saved, f->path, s->definition_hash))
			continue;
		MESSAGE_APPEND(u, definitions, MESSAGE_NEW(key_value));
		message_set(&u->definitions[u->n_definitions - 1]->key, f->path);
		message_set(&u->definitions[u->n_definitions - 1]->value, s->definition_hash);
	}
}

static void add_fill(Hv__UntrustedDefinition *u, const Hv__Fill *fill)
{
	u->fills = true;
	MESSAGE_APPEND(u, files, path_join(fill->folder, "mark"));
	for (size_t i = 0; i < fill->n_disks; i++)
		MESSAGE_APPEND(u, files,
			       hv_xasprintf("%s/%s.qcow2",
					    i < fill->n_folders ? fill->folders[i] : fill->folder,
					    fill->disks[i]));
}

static Hv__UntrustedDefinition *untrusted_of(const struct recovery *r,
					     const struct recovered_vm *vm,
					     const struct snapshot_tree *tree)
{
	const struct option_list *folders = &r->cli->options.searched_folders;
	const Hv__Backup *b = r->source->backup;
	Hv__UntrustedDefinition *u = MESSAGE_NEW(untrusted_definition);

	hv_assert(vm->record);
	if (vm->saved)
		add_model(u, vm->saved->xml, vm->saved->changes);
	if (vm->stored && vm->stored->contents)
		add_model(u, vm->stored->contents->xml, "");
	MESSAGE_APPEND(u, places, hv_xstrdup(vm->record->found->place));
	for (size_t i = 0; i < folders->count; i++)
		MESSAGE_APPEND(u, places, hv_xstrdup(folders->items[i]));
	for (size_t i = 0; i < b->n_commands; i++)
		if (IS_COMMAND(b->commands[i], STORAGE_ADD))
			MESSAGE_APPEND(u, places, hv_xstrdup(b->commands[i]->storage_add->place));
	add_snapshots(u, vm, tree);
	if (vm->record->found->record->fill)
		add_fill(u, vm->record->found->record->fill);
	return u;
}

static Hv__RemainsQuery *question_of(const struct recovery *r, const struct recovered_vm *vm,
				     const Hv__VmAdd *add)
{
	Hv__RemainsQuery *q = message_copy(&r->storages->base);
	_cleanup_tree_ struct snapshot_tree tree = {0};

	snapshot_tree_decode(add->snapshots.data, add->snapshots.len, &tree);
	message_set(&q->xml, add->xml);
	message_set(&q->changes, add->changes);
	for (size_t i = 0; i < tree.n_files; i++)
		if (tree.files[i].format && !tree.files[i].backing && *tree.files[i].path == '/')
			MESSAGE_APPEND(q, layers, hv_xstrdup(tree.files[i].path));
	if (recovery_spare_place(r))
		MESSAGE_APPEND(q, layers,
			       path_join(recovery_spare_place(r), "hvcluster-no-such-disk"));
	q->finds_overlays = vm->record && !add->is_template;
	if (add == vm->add && vm->definition == DEFINED_BY_RECORD)
		q->untrusted = untrusted_of(r, vm, &tree);
	return q;
}

static void ask(const struct recovery *r, const struct recovered_vm *vm, const Hv__VmAdd *add,
		struct remains *ret)
{
	_cleanup_message_ Hv__RemainsQuery *q = question_of(r, vm, add);

	remains_done(ret);
	remains_ask(r->cli, q, ret);
}

static bool have_same_disks(const struct remains *a, const struct remains *b)
{
	if (!a->answered || !b->answered)
		return true;
	for (size_t i = 0; i < a->count; i++)
		if (a->files[i]->kind == REMNANT_KIND(DISK) &&
		    !remains_disk(b, a->files[i]->source))
			return false;
	return remains_count_kind(a, REMNANT_KIND(DISK)) ==
	       remains_count_kind(b, REMNANT_KIND(DISK));
}

/* ---- a later point */

const char *recovered_template_id(const struct recovered_vm *vm)
{
	const char *id = stored_fact(vm->stored, POINT_TEMPLATE);

	return id && isdigit((unsigned char)*id) ? id : NULL;
}

/* The restore point's definition has the disks that were moved or attached later. */
static void take_definition_of_point(struct recovered_vm *vm)
{
	const Hv__BackupInventory *contents = vm->stored->contents;

	message_set(&vm->add->xml, contents->xml);
	message_set(&vm->add->changes, "");
	vm->add->mem_mib = contents->mem_mib;
	vm->add->vcpus = contents->vcpus;
	if (vm->is_template && recovered_template_id(vm))
		vm->add->template_id = strtoull(recovered_template_id(vm), NULL, 10);
}

bool recovered_point_is_after(const struct recovered_vm *vm, const struct found_state *record)
{
	const char *id = stored_fact(vm->stored, POINT_CLUSTER),
		   *index = stored_fact(vm->stored, POINT_INDEX);

	return id && index && strcmp(id, record->cluster_id) == 0 &&
	       strtoull(index, NULL, 10) > record->index;
}

/* A record stays behind while its storage is full or out of reach. */
static void compare_with_point(struct recovery *r, struct recovered_vm *vm)
{
	_cleanup_remains_ struct remains theirs = {0};
	Hv__VmAdd like = HV__VM_ADD__INIT;

	if (!recovered_point_is_after(vm, vm->record) || recovery_is_picked(r, vm->record) ||
	    (!*vm->add->changes && strcmp(vm->stored->contents->xml, vm->add->xml) == 0))
		return;
	like.xml = vm->stored->contents->xml;
	like.is_template = true; /* its overlays do not matter */
	ask(r, vm, &like, &theirs);
	if (have_same_disks(&vm->remains, &theirs))
		return;
	recovered_loses(r, vm, "hvcluster disk list @",
			"its record %s is old, so the disks that its restore point names count",
			vm->record->found->file);
	take_definition_of_point(vm);
	ask(r, vm, vm->add, &vm->remains);
}

/* ---- later overlays */

/*
 * The cluster's own tasks renew the record before a guest writes to another file. So a listed overlay is
 * left from a merge, unless the storage's times show that the record was late.
 */
static bool was_merged(const struct recovered_vm *vm, const struct snapshot_tree *tree,
		       const Hv__Overlay *o)
{
	const Hv__Remnant *disk = remains_disk(&vm->remains, o->lies_on);

	return snapshot_file_find(tree, o->path) &&
	       (!disk || !disk->written_ms || o->base_written_us >= o->written_us);
}

static void name_others(const struct recovery *r, const struct recovered_vm *vm, Hv__Overlay *o)
{
	for (const struct recovered_vm *other = r->vms; other < r->vms + r->n_vms; other++)
		if (other != vm && other->add &&
		    (xml_text_has_value(other->add->xml, o->path) ||
		     xml_text_has_value(other->add->changes, o->path)))
			message_set(&o->used_by, other->name);
}

/* Of the host that has the disks, without those that say nothing. */
static Hv__OpResult *overlays_of(const struct recovery *r, struct recovered_vm *vm,
				 const Hv__VmAdd *add)
{
	Hv__OpResult *all = MESSAGE_NEW(op_result);
	_cleanup_tree_ struct snapshot_tree tree = {0};

	snapshot_tree_decode(add->snapshots.data, add->snapshots.len, &tree);
	for (size_t host = 0; !all->n_overlays && host < vm->remains.hosts.count; host++) {
		const Hv__Remains *answer = vm->remains.hosts.at[host].body;

		for (size_t i = 0; answer && i < answer->n_overlays; i++) {
			const bool is_merged = was_merged(vm, &tree, answer->overlays[i]);

			vm->has_merged_overlay |= is_merged;
			if (is_merged || remains_disk(&vm->remains, answer->overlays[i]->path))
				continue;
			MESSAGE_APPEND(all, overlays, message_copy(&answer->overlays[i]->base));
			name_others(r, vm, all->overlays[all->n_overlays - 1]);
		}
	}
	return all;
}

/* By the rules for a VM whose host has died (resource/controller/vm/overlay.h). */
static void choose_overlays(struct recovered_vm *vm, const Hv__OpResult *found, Hv__RemainsQuery *q)
{
	for (size_t i = 0; i < vm->remains.count; i++) {
		const char *disk = vm->remains.files[i]->source;
		struct overlay_chain chain = {0};

		if (vm->remains.files[i]->kind == REMNANT_KIND(DISK))
			chain = overlay_chain_of(&(struct vm){0}, found, disk);
		if (chain.doubt && !vm->doubt)
			vm->doubt = hv_xasprintf("%s lies on its disk %s, and %s", chain.top, disk,
						 chain.doubt);
		if (!chain.top)
			continue;
		MESSAGE_APPEND(q, put_on, MESSAGE_NEW(key_value));
		message_set(&q->put_on[q->n_put_on - 1]->key, disk);
		message_set(&q->put_on[q->n_put_on - 1]->value, chain.top);
	}
}

static void take_overlays(struct recovery *r, struct recovered_vm *vm)
{
	_cleanup_message_ Hv__OpResult *found = overlays_of(r, vm, vm->add);
	_cleanup_message_ Hv__RemainsQuery *q = question_of(r, vm, vm->add);

	choose_overlays(vm, found, q);
	vm->has_no_overlays = !vm->doubt && vm->remains.answered;
	if (vm->doubt || !q->n_put_on)
		return;
	if (!q->untrusted)
		q->untrusted = untrusted_of(r, vm, &(struct snapshot_tree){0});
	remains_done(&vm->remains);
	remains_ask(r->cli, q, &vm->remains);
	for (size_t i = 0; vm->remains.answered && i < q->n_put_on; i++)
		buffer_join(&vm->remark, "; ", "goes on with the later overlay %s",
			    q->put_on[i]->value);
	if (!vm->remains.answered)
		return;
	message_set(&vm->add->xml, vm->remains.answered->xml);
	message_set(&vm->add->changes, "");
}

/* ---- trust */

static void add_use(struct recovered_vm *vm, const char *use)
{
	json_auto_t *text = json_text(use);

	for (size_t i = 0; i < json_array_size(vm->host_uses); i++)
		if (json_equal(json_array_get(vm->host_uses, i), text))
			return;
	json_array_append(vm->host_uses, text);
}

static bool is_checked(const struct recovered_vm *vm, const char *definition)
{
	for (size_t host = 0; host < vm->remains.hosts.count; host++) {
		const Hv__Remains *answer = vm->remains.hosts.at[host].body;

		if (answer && !texts_have(answer->unchecked, answer->n_unchecked, definition))
			return true;
	}
	return false;
}

/* A definition on local storage is on one host only. Its hash makes that host's check hold for all. */
static void list_unchecked_snapshots(struct recovered_vm *vm)
{
	const Hv__Remains *answer = vm->remains.answered;

	if (!remains_count(&vm->remains, REMNANT_KIND(DISK), REMNANT(PRESENT)))
		return;
	for (size_t i = 0; answer && i < answer->n_unchecked; i++) {
		_cleanup_free_ char *use =
		    hv_xasprintf("has a snapshot whose definition %s is missing or changed",
				 answer->unchecked[i]);

		if (!is_checked(vm, answer->unchecked[i]))
			add_use(vm, use);
	}
}

static void list_uses(struct recovered_vm *vm)
{
	const char *devices = restore_attribute(vm->add, "devices");
	const char *saved = vm->saved ? restore_attribute(vm->saved, "devices") : NULL;
	const char *stored = stored_fact(vm->stored, "devices");
	_cleanup_free_ char *use = hv_xasprintf("the named devices %s", devices ? devices : "");

	for (size_t host = 0; host < vm->remains.hosts.count; host++) {
		const Hv__Remains *answer = vm->remains.hosts.at[host].body;

		for (size_t i = 0; answer && i < answer->n_host_uses; i++)
			add_use(vm, answer->host_uses[i]);
	}
	if (devices && strcmp(devices, "none") != 0 && !(saved && strcmp(saved, devices) == 0) &&
	    !(stored && strcmp(stored, devices) == 0))
		add_use(vm, use);
}

/* Any operator can start a VM that the cluster has, so an untrusted one is not even defined. */
void recovered_judge_record(struct recovery *r, struct recovered_vm *vm)
{
	const bool waits = !r->cli->options.trust && !r->cli->options.if_lost;
	const Hv__Remains *answer = vm->remains.answered;

	list_uses(vm);
	list_unchecked_snapshots(vm);
	for (size_t i = 0; !r->cli->options.trust && i < json_array_size(vm->host_uses); i++)
		recovered_loses(r, vm, "if that is right for it, recover with --trust",
				"its record %s uses this of the hosts: %s", vm->record->found->file,
				json_string_value(json_array_get(vm->host_uses, i)));
	if (!answer)
		recovered_skip(r, vm, AGAIN, "no host can check its record: %s",
			       vm->remains.silent ? vm->remains.silent->text
						  : "the cluster does not answer");
	else if (strcmp(answer->uuid, vm->uuid) != 0)
		recovered_skip(r, vm, "hvcluster vm add FILE, for its disks",
			       "its record %s has the definition of another VM",
			       vm->record->found->file);
	else if (json_array_size(vm->host_uses) && waits)
		recovered_skip(
		    r, vm, "recover with --trust",
		    "is left out: whoever can write to its storage may have forged that");
	else if (json_array_size(vm->host_uses))
		buffer_join(&vm->remark, "; ", "uses the hosts");
}

/* ---- the VM */

/* An earlier run has defined it from the configuration, while its record was out of reach. */
static void compare_with_present(struct recovery *r, struct recovered_vm *vm)
{
	_cleanup_remains_ struct remains recorded = {0};

	ask(r, vm, vm->add, &recorded);
	if (!have_same_disks(&recorded, &vm->remains))
		vm->is_outdated = true;
}

void recovered_look(struct recovery *r, struct recovered_vm *vm, const Hv__VmAdd *present)
{
	const bool has_point = vm->stored && vm->stored->contents;

	if (vm->definition != DEFINED_BY_RECORD && has_point &&
	    point_wall_ms(vm->stored->point) > r->backup->wall_ms) {
		take_definition_of_point(vm);
		vm->definition = DEFINED_BY_POINT;
	}
	ask(r, vm, present ? present : vm->add, &vm->remains);
	if (present && vm->definition == DEFINED_BY_RECORD)
		compare_with_present(r, vm);
	if (present || !vm->record)
		return;
	if (vm->definition == DEFINED_BY_RECORD && has_point)
		compare_with_point(r, vm);
	take_overlays(r, vm);
}
