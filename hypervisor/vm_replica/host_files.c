/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_replica/host_files.h"

#include "base/child.h"
#include "base/file.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"
#include "storage/progress.h"

#include <inttypes.h>
#include <sys/stat.h>

#define NEED_MS 30000

char *host_folder(const Hv__ReplicaDuty *duty, const char *storage, const char *prefix)
{
	return hv_xasprintf("%s/%s%s-%" PRIu64 "-%.8s" VM_FOLDER_SUFFIX, storage, prefix,
			    duty->uuid, duty->term, duty->link);
}

void host_make_folder(const char *path, const char *uuid)
{
	_cleanup_free_ char *folder = path_folder(path);

	if (storage_is_vm_folder(folder) && !folder_belongs_to(folder, uuid) &&
	    (!file_exists(folder) || folder_is_empty(folder)))
		folder_begin(folder, uuid);
}

void host_move(const char *from, const char *to, const char *uuid)
{
	_cleanup_free_ char *former = path_folder(from), *folder = path_folder(to);

	if (file_exists(from)) {
		host_make_folder(to, uuid);
		if (!file_rename(from, to, FILE_VOLATILE)) /* synced below, also after a crash */
			fail_errno("create", to);
	}
	if (file_exists(folder))
		path_sync(folder);
	if (file_exists(former))
		path_sync(former);
	if (folder_belongs_to(former, uuid) && folder_is_empty(former))
		folder_discard(former, uuid, DELETE_NO_DATA);
}

char *host_ask_need(const Hv__NeedQuestion *q)
{
	_cleanup_free_ char *program = child_program("vm-files");
	ProtobufCBinaryData packed = message_pack(&q->base);
	char *why = NULL;

	progress_beat();
	program_run(
	    program_start((const char *const[]){program, "need", NULL}, packed.data, packed.len),
	    NEED_MS, &why);
	free(packed.data);
	return why;
}

const char *host_storage_of(const Hv__KeepDuty *keep, const char *path)
{
	const Hv__ReplicaMap *found = INNERMOST_ITEM(path, keep->storages, keep->n_storages, to);

	return found ? found->to : NULL;
}

/* NULL: the copy has no such file. */
static char *name_in_copy(const struct kept *k)
{
	if (!kept_dies_with_vm(k))
		return NULL;
	if (k->seed || k->kind == KEPT_FIRMWARE)
		return hv_xstrdup(basename(k->path));
	if (k->kind == KEPT_NVRAM)
		return hv_xstrdup(NVRAM_NAME);
	return k->kind == KEPT_DISK ? hv_xasprintf("%s.qcow2", k->target) : NULL;
}

/* A failover only renames files. */
static void check_place(const char *storage, const char *path)
{
	_cleanup_free_ char *folder = path_folder(path);
	_cleanup_free_ char *place =
	    storage_is_vm_folder(folder) ? path_folder(folder) : hv_xstrdup(folder);
	struct stat top, own;

	if (stat(storage, &top) != 0 || stat(place, &own) != 0)
		fail(HV_NOT_FOUND, "%s does not exist on this host: mount its storage, or make it",
		     place);
	if (top.st_dev != own.st_dev)
		fail(HV_REFUSED,
		     "%s is another file system than %s: add it as a local storage of its own",
		     place, storage);
}

struct host_files host_files_of(const Hv__ReplicaDuty *duty)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_doc_ xmlDocPtr doc = xml_read(duty->xml);
	struct host_files files = {0};

	kept_read_doc(doc, &kept);
	files.at = hv_xcalloc(kept.count + 1, sizeof(*files.at));
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];
		_cleanup_free_ char *name = name_in_copy(k), *copy = NULL, *old = NULL;
		const char *storage = name ? host_storage_of(duty->keep, k->name) : NULL;

		if (!storage)
			continue;
		check_place(storage, k->path);
		copy = host_folder(duty, storage, HOST_COPY_FOLDER);
		old = host_folder(duty, storage, OLD_DISKS_FOLDER);
		files.at[files.count++] = (struct host_file){hv_xstrdup(k->path),
							     path_join(copy, name),
							     path_join(old, name),
							     k->kind == KEPT_DISK && !k->seed,
							     k->raw,
							     false};
	}
	return files;
}

void host_files_done(struct host_files *files)
{
	HOST_FILES_EACH (f, files) {
		free(f->own);
		free(f->copy);
		free(f->old);
	}
	free(files->at);
}

/* ---- for the keeper */

static const char *copy_of(const struct host_files *files, const char *path)
{
	HOST_FILES_EACH (f, files)
		if (strcmp(f->own, path) == 0)
			return f->copy;
	return NULL;
}

/* The keeper must name no file that the running VM has: one on shared storage is left out. */
static void redirect(xmlDocPtr doc, const struct host_files *files)
{
	xmlNodePtr os = tree_section(doc, "os"),
		   disk = tree_child(tree_section(doc, "devices"), "disk");
	_cleanup_kept_ struct kept_list kept = {0};
	const struct kept *nvram;

	kept_read_doc(doc, &kept);
	nvram = kept_first(&kept, KEPT_NVRAM);
	for (xmlNodePtr next; disk; disk = next) {
		const char *path = copy_of(files, device_source(disk));

		next = tree_next(disk->next, "disk");
		if (path)
			portable_set_source(disk, path, disk_is_written(disk) ? "qcow2" : "raw");
		else
			tree_drop(disk);
	}
	if (nvram && !nvram->local) {
		if (!copy_of(files, nvram->path))
			fail(HV_REFUSED, "the VM's NVRAM is not on local storage");
		tree_drop_all(os, "nvram");
		tree_set_content(tree_add(os, "nvram"), copy_of(files, nvram->path));
	}
	tree_drop_all(xmlDocGetRootElement(doc), "genid");
}

void host_redirect(Hv__ReplicaDuty *duty)
{
	_cleanup_(host_files_done) struct host_files files = {0};
	_cleanup_doc_ xmlDocPtr doc = NULL;
	_cleanup_free_ char *xml = NULL;
	bool has_disk = false;

	if (!duty->keep->of_host)
		return;
	files = host_files_of(duty);
	HOST_FILES_EACH (f, &files) {
		host_make_folder(f->copy, duty->uuid);
		has_disk |= f->is_disk;
	}
	if (!has_disk)
		fail(HV_REFUSED, "the VM has no disk on local storage");
	doc = xml_read(duty->xml);
	redirect(doc, &files);
	xml = xml_text(doc);
	message_set(&duty->xml, xml);
}

char *host_home(const Hv__ReplicaDuty *duty)
{
	for (size_t i = 0; duty->keep->of_host && i < duty->keep->n_storages; i++) {
		_cleanup_free_ char *folder =
		    host_folder(duty, duty->keep->storages[i]->to, HOST_COPY_FOLDER);
		_cleanup_free_ char *state =
		    hv_xasprintf("%s/%s" REPLICA_SUFFIX, folder, duty->uuid);

		if (file_exists(state))
			return steal_ptr(folder);
	}
	return NULL;
}
