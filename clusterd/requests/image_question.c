/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/image_question.h"

#include "clusterd/requests/backup_storage.h"
#include "clusterd/requests/kind_verbs.h"
#include "clusterd/requests/need_question.h"
#include "clusterd/requests/need_storages.h"
#include "clusterd/requests/rbd_use.h"
#include "proto/image_name.h"
#include "proto/message.h"
#include "proto/volume_name.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"

/* ---- storages, and the host */

/* A new storage is worth a try before all hosts have looked at it. */
static bool has(const struct node *n, const struct storage *s)
{
	enum storage_standing standing = storage_standing(s, n);

	return (storage_standing_usable(standing) || standing == STANDING_WAITING) &&
	       !storage_fault_at(n, s->place);
}

/* `self`, unless only another host has the storage. `s` may be NULL. */
static const struct node *host_for(const struct cluster *c, const struct storage *s,
				   const struct node *self)
{
	for (size_t i = 0; s && !has(self, s) && i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i)->state == NODE_ONLINE && has(cluster_node_at(c, i), s))
			return cluster_node_at(c, i);
	return self;
}

static Hv__ImageStorage *add_storage(Hv__ImageQuestion *q, const char *name, const char *place)
{
	Hv__ImageStorage *item = MESSAGE_NEW(image_storage);

	message_set(&item->name, name);
	message_set(&item->folder, place);
	MESSAGE_APPEND(q, storages, item);
	MESSAGE_APPEND(q, places, hv_xstrdup(place));
	return item;
}

/* Among the first `count` storages. NULL: there are several, or all hold backups. */
static Hv__ImageStorage *only_of(const struct cluster *c, const Hv__ImageQuestion *q, size_t count)
{
	Hv__ImageStorage *only = NULL;

	for (size_t i = 0; i < count; i++) {
		if (storage_backup_target(c, cluster_storage_by_name(c, q->storages[i]->name)))
			continue;
		if (only)
			return NULL;
		only = q->storages[i];
	}
	return only;
}

/* Before its first VM, vm_folder is no storage. It has the name that it will get then. */
static void add_storages(const struct cluster *c, Hv__ImageQuestion *q)
{
	_cleanup_free_ char *folder = hv_xstrdup(cluster_setting(c, "vm_folder")), *name = NULL;
	const struct storage *named = cluster_storage_by_name(c, cluster_setting(c, "vm_storage"));
	const struct storage *of_vms;
	Hv__ImageStorage *only;
	size_t folders;

	storage_place_tidy(folder);
	of_vms = *folder ? cluster_storage_of(c, folder) : NULL;
	if (*folder && !of_vms) {
		name = cluster_storage_name_for(c, folder);
		add_storage(q, name, folder)->is_default = !named;
	}
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (storage_kind_has(s->kind, CAN_FOLDERS) || s->kind == STORAGE_KIND_POOL)
			add_storage(q, s->name, s->place)->is_default =
			    s == (named ? named : of_vms);
	}
	folders = q->n_storages;
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (rbd_keeps_files(c, s->place))
			add_storage(q, s->name, s->place)->is_default = s == named;
	}
	only = only_of(c, q, folders);
	if (!only)
		only = only_of(c, q, q->n_storages);
	/* An image can be fetched again, so it may lie beside backups if there is no other place. */
	if (!only && (folders == 1 || q->n_storages == 1))
		only = q->storages[0];
	if (only && !named && !*folder)
		only->is_default = true;
}

/* An empty name is the default storage's. */
static void keep_only(Hv__ImageQuestion *q, const char *name)
{
	size_t count = 0;

	for (size_t i = 0; i < q->n_storages; i++)
		if (*name ? strcmp(q->storages[i]->name, name) == 0 : q->storages[i]->is_default)
			q->storages[count++] = q->storages[i];
		else
			message_freep(&q->storages[i]);
	q->n_storages = count;
}

static void judge_storage(const struct cluster *c, const struct node *self, const struct node *host,
			  Hv__ImageStorage *item)
{
	const struct storage *s = cluster_storage_by_name(c, item->name);
	const struct storage_fault *fault = storage_fault_at(host, item->folder);

	item->local = s && !storage_kind_has(s->kind, CAN_SHARE);
	item->writable = !s || has(self, s);
	item->elsewhere = host_for(c, s, self) != self;
	if (s && !has(host, s))
		item->error = hv_xasprintf("%s cannot use storage %s: %s", host->name, s->name,
					   fault ? fault->text : storage_standing_text(s, host));
}

static enum hv_rc fail_no_storage(const struct cluster *c, const char *name, Hv__ControlResponse *r)
{
	const struct storage *s = cluster_storage_by_name(c, name);

	if (!*name)
		return view_fail(
		    r, HV_USAGE,
		    "name a storage, or: " CMD("hvcluster settings set vm_folder /srv/vms"),
		    "there is no default storage for images");
	if (s)
		return kind_verbs_of(s->kind)->refuse_images(s, r);
	return view_fail(r, HV_NOT_FOUND, "hvcluster image list",
			 "there is no storage " SUBJECT_CUT(64), name);
}

/* ---- the VMs' files */

static void add_file(Hv__NeedQuestion *need, const struct vm *vm, const char *path, bool sole)
{
	Hv__KeptFile *file;

	if (!volume_name_is_whole(path))
		return;
	file = MESSAGE_NEW(kept_file);
	message_set(&file->vm, vm->name);
	message_set(&file->path, path);
	file->raw = true;
	file->sole = sole;
	MESSAGE_APPEND(need, others, file);
}

/* A task that copies an image has it in no definition. */
static void add_task_sources(Hv__NeedQuestion *need, const struct vm *vm)
{
	const struct content *data = vm->task ? vm->task->data : NULL;
	_cleanup_message_ Hv__VmFiles *files = NULL;

	if (data &&
	    (strcmp(vm->task->kind, "create") == 0 || strcmp(vm->task->kind, "import") == 0))
		files = hv__vm_files__unpack(NULL, data->len, data->data);
	if (!files)
		return;
	add_file(need, vm, files->archive, false);
	for (size_t i = 0; i < files->n_files; i++)
		add_file(need, vm, files->files[i]->source, false);
}

/* A medium that is being inserted is in no definition yet. */
static void add_pool_images(Hv__NeedQuestion *need, const struct vm *vm,
			    const struct kept_list *kept)
{
	const struct content *data = vm->task ? vm->task->data : NULL;
	_cleanup_message_ Hv__VmChange *change = NULL;

	if (data && strcmp(vm->task->kind, "change") == 0)
		change = hv__vm_change__unpack(NULL, data->len, data->data);
	if (change && *change->source != '/')
		add_file(need, vm, change->source, false);
	for (size_t i = 0; i < kept->count; i++) {
		const char *path = kept->at[i].volume;

		if (path && strstr(path, "/" RBD_STORED_IMAGE))
			add_file(need, vm, path, false);
	}
}

static Hv__NeedQuestion *files_of_vms(const struct view *v)
{
	Hv__NeedQuestion *need = MESSAGE_NEW(need_question);

	need_question_add_vms(v->kept, v->c, need);
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		add_task_sources(need, vm);
		add_pool_images(need, vm, kept_cache_of(v->kept, vm));
		for (size_t k = 0; k < vm->snapshots.n_files; k++)
			if (vm->snapshots.files[k].format)
				add_file(need, vm, vm->snapshots.files[k].path, true);
	}
	return need;
}

static void plan_list(const struct view *v, Hv__ImageQuestion *q)
{
	_cleanup_message_ Hv__NeedQuestion *need = files_of_vms(v);

	while (need->n_others) {
		_cleanup_message_ Hv__KeptFile *file = need->others[--need->n_others];

		if (!strstr(file->path, VM_FOLDER_SUFFIX "/"))
			MESSAGE_APPEND(q, kept, steal_ptr(file));
	}
}

/* Only its definition's file tells which media a snapshot has. */
static void add_snapshots(Hv__ImageQuestion *q, const struct vm *vm)
{
	for (size_t i = 0; i < vm->snapshots.n_items; i++) {
		const struct vm_snapshot *s = &vm->snapshots.items[i];
		Hv__SnapshotDefinitionFile *item = MESSAGE_NEW(snapshot_definition_file);

		message_set(&item->vm, vm->name);
		message_set(&item->snapshot, s->name);
		message_set(&item->path, snapshot_file_get(&vm->snapshots, s->definition)->path);
		MESSAGE_APPEND(q, snapshots, item);
	}
}

/* Returns the host that can tell best. */
static const struct node *plan_removal(const struct view *v, Hv__ImageQuestion *q,
				       const struct node *host)
{
	_cleanup_free_ Hv__KeptFile **files = NULL;
	size_t count;

	q->need = files_of_vms(v);
	files = steal_ptr(q->need->others);
	count = q->need->n_others;
	q->need->n_others = 0;
	for (size_t i = 0; i < count; i++)
		kind_verbs_at(files[i]->path)->add_image_user(q, files[i]);
	message_set(&q->need->way_out, "the image stays while it is needed");
	MESSAGE_APPEND(q->need, files, hv_xasprintf("%s/%s", q->storages[0]->folder, q->name));
	for (size_t i = 0; i < cluster_vm_count(v->c); i++)
		add_snapshots(q, cluster_vm_at(v->c, i));
	host = need_storages_host(v->c, q->need, host);
	need_storages_add(v->c, q->need, host);
	return host;
}

enum hv_rc image_question(const struct view *v, const struct vm *user, Hv__Query *query,
			  const struct node **ret_host, Hv__ControlResponse *r)
{
	_cleanup_message_ Hv__ImageQuery *asked =
	    message_unpack(&hv__image_query__descriptor, query->body);
	const struct node *self = cluster_node(v->c, v->self), *host = self;
	bool removes = query->kind == HV_QUERY_IMAGE_REMOVE;
	Hv__ImageQuestion *q;

	if ((*asked->name || removes) && !image_name_valid(asked->name))
		return view_fail(r, HV_BAD_INPUT, "hvcluster image list",
				 SUBJECT_CUT(80) " is not the name of an image", asked->name);
	if (!self || !v->kept || (removes && !v->current))
		return view_fail(r, HV_NO_QUORUM, "hvcluster status",
				 "this host does not know the cluster's present VMs and storages");
	if (!kept_cache_fill(v->kept, v->c))
		return view_fail(r, HV_TRY_AGAIN, SAME_COMMAND " again",
				 "clusterd is still reading the VMs' definitions");
	q = query->images = MESSAGE_NEW(image_question);
	message_set(&q->name, asked->name);
	add_storages(v->c, q);
	if (*asked->storage || *asked->name) {
		const struct storage *s;

		keep_only(q, asked->storage);
		if (!q->n_storages)
			return fail_no_storage(v->c, asked->storage, r);
		s = cluster_storage_by_name(v->c, q->storages[0]->name);
		host = host_for(v->c, s, self);
		/* Each host has other images there, and the VM that is to use one needs its own host's. */
		if (user && !removes && s && !storage_kind_has(s->kind, CAN_SHARE) &&
		    (user->node || local_host(v->c, user)))
			host = user->node ? cluster_node(v->c, user->node) : local_host(v->c, user);
	}
	if (removes)
		host = plan_removal(v, q, host);
	else
		plan_list(v, q);
	for (size_t i = 0; i < q->n_storages; i++)
		judge_storage(v->c, self, host, q->storages[i]);
	*ret_host = host;
	return HV_OK;
}
