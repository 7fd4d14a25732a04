/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/disk_copy.h"

#include "base/text.h"
#include "storage/rbd/rbd_watch.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/rbd_disk.h"
#include "storage/qemu_img.h"
#include "storage/rbd/pools.h"

#define MEASURE_MS 25000
#define POLL_MS 200

/* NULL: the image is in another pool. */
static const char *name_in(const char *image, const char *pool)
{
	return *image && storage_lies_in(image, pool) && image[strlen(pool)]
		   ? image + strlen(pool) + 1
		   : NULL;
}

Hv__RbdImage *rbd_find(Hv__RbdImage *const *images, size_t count, const char *image)
{
	for (size_t i = 0; i < count; i++) {
		const char *name = name_in(image, images[i]->pool);

		if (name && strcmp(name, images[i]->name) == 0)
			return images[i];
	}
	fail(HV_TRY_AGAIN, "image %s is no longer a disk of the VM: repeat the command", image);
}

static Hv__RbdImage *image_of(const Hv__VmPlan *plan, const char *image)
{
	return rbd_find(plan->images, plan->n_images, image);
}

Hv__RbdImage *rbd_in_storage(const char *image)
{
	Hv__RbdImage *found = rbd_pools_find(image);

	if (!found)
		fail(HV_IO, RBD_NO_STORAGE, image);
	return found;
}

static void check_result(const struct program *p, const Hv__RbdImage *image)
{
	if (program_error(p))
		fail(rbd_program_rc(p) == HV_REFUSED ? HV_REFUSED : HV_IO, "%s/%s: %s", image->pool,
		     image->name, rbd_program_error(p));
}

static char *ask_with(const char *verb, const Hv__RbdImage *image, int fd)
{
	_cleanup_program_ struct program *p = rbd_program_start_with(verb, image, RBD_CALL_S, fd);

	await_program(p);
	check_result(p, image);
	return hv_xstrdup(program_output(p));
}

char *rbd_ask(const char *verb, const Hv__RbdImage *image)
{
	return ask_with(verb, image, -1);
}

void rbd_do_in_storage(const char *verb, const char *image)
{
	_cleanup_message_ Hv__RbdImage *found = rbd_in_storage(image);

	rbd_do(verb, found);
}

void rbd_read_into(const char *image, int fd)
{
	_cleanup_message_ Hv__RbdImage *found = rbd_in_storage(image);

	free(ask_with("read", found, fd));
}

void rbd_fetch(const char *image, const char *new_path)
{
	int fd = file_create(new_path);

	rbd_read_into(image, fd);
	file_finish(fd, new_path);
}

void rbd_do(const char *verb, const Hv__RbdImage *image)
{
	free(rbd_ask(verb, image));
}

/* ---- making and deleting */

void rbd_discard(const Hv__RbdImage *image)
{
	Hv__RbdImage request = *image;

	request.stopped = true;
	rbd_do("remove", &request);
}

/* All guests on a full pool hang, so the task's undo must not wait for qemu-img's time-out. */
void rbd_fill(const Hv__RbdImage *image)
{
	_cleanup_program_ struct program *p = rbd_program_start("import", image, RBD_CALL_S);
	_cleanup_(rbd_watch_done) struct rbd_watch watch = {0};

	while (!program_wait(p, POLL_MS)) {
		progress_pass_on(p);
		rbd_watch_poll(&watch, image);
		if (watch.full)
			program_kill(p);
	}
	if (program_error(p) && *watch.fault)
		fail(HV_IO, "%s", watch.fault);
	check_result(p, image);
}

/* The folder's name is unique, and ties the images to it (hypervisor/definition/kept.c). */
char *rbd_new_name(const char *folder, const char *part)
{
	const char *name = basename(folder);

	return hv_xasprintf("%.*s-%s", (int)(strlen(name) - strlen(VM_FOLDER_SUFFIX)), name, part);
}

void rbd_place_disks(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec)
{
	_cleanup_free_ char *seed = NULL;
	char uuid[HV_UUID_LEN + 1] = "";

	domain_xml_uuid(xmlDocGetRootElement(doc), uuid);
	seed = hv_xasprintf("%s." SEED_NAME, uuid);
	for (size_t i = 0;
	     storage_kind_at(spec->rbd_place) == STORAGE_KIND_RBD && i < files->n_files; i++) {
		xmlNodePtr disk = device_find_source(doc, files->files[i]->name);
		bool is_seed = files->files[i]->kind == HV__NEW_FILE__KIND__SEED;
		_cleanup_free_ char *name = NULL;

		if (!disk || (is_seed && !*files->pool))
			continue;
		name = rbd_new_name(files->folder, is_seed ? seed : device_key(disk));
		rbd_disk_write(disk, spec->rbd_place, spec->rbd_source, name);
		message_set(&files->files[i]->image, disk_image(disk));
	}
}

void rbd_import(const char *image, uint64_t bytes, const char *from, const char *format)
{
	_cleanup_message_ Hv__RbdImage *target = rbd_in_storage(image);

	target->bytes = bytes;
	message_set(&target->file, from);
	message_set(&target->file_format, format);
	if (*from)
		rbd_fill(target);
	else
		rbd_do("create", target);
}

static void make_image(const Hv__NewFile *file, const char *path)
{
	const char *format = file->kind == HV__NEW_FILE__KIND__DISK ? "qcow2" : "raw";
	_cleanup_free_ char *why = NULL;
	struct disk_image info;

	if (!file_exists(path)) {
		_cleanup_message_ Hv__RbdImage *made = rbd_in_storage(file->image);

		rbd_do("size", made);
		return;
	}
	if (qemu_img_info(path, format, &info, &why) != HV_OK)
		fail(HV_IO, "%s", why);
	rbd_import(file->image, info.virtual_bytes, path, format);
	file_delete(path);
}

void rbd_make(const Hv__VmPlan *plan)
{
	const Hv__VmFiles *files = plan->files;
	size_t count = 0;

	for (size_t i = 0; i < files->n_files; i++) {
		_cleanup_free_ char *path = path_join(files->folder, files->files[i]->name);

		if (!*files->files[i]->image)
			continue;
		if (!rbd_copy_applies(files->files[i]))
			make_image(files->files[i], path);
		count++;
	}
	if (*files->pool || count == files->n_files)
		folder_discard(files->folder, plan->uuid);
}

void rbd_delete_firmware(const Hv__VmPlan *plan)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *copy = NULL;

	kept_read(plan->xml, strlen(plan->xml), &kept);
	copy = kept_firmware_copy(&kept, plan->uuid);
	if (rbd_in_pool(copy))
		firmware_state_delete(copy);
	for (int torn = 0; rbd_in_pool(copy) && rbd_pools_keep_files(copy) && torn <= 1; torn++) {
		_cleanup_free_ char *state =
		    hv_xasprintf(HV_RBD "%s/%s" REPLICA_SUFFIX "%s", kept_first_image(&kept),
				 plan->uuid, torn ? REPLICA_TORN : "");

		small_file_delete(state);
	}
}

/* The copy is named after a new image, so it is never that of the VM that a restore was to replace. */
static void undo_firmware(const Hv__VmPlan *plan, const Hv__NewFile *file)
{
	_cleanup_free_ char *copy =
	    hv_xasprintf(HV_RBD "%s/%s" FIRMWARE_SUFFIX, file->image, plan->uuid);

	if (file->kind == HV__NEW_FILE__KIND__DISK && *file->image)
		small_file_delete(copy);
}

void rbd_undo(const Hv__VmPlan *plan)
{
	for (size_t i = 0; *plan->files->pool && i < plan->files->n_files; i++)
		undo_firmware(plan, plan->files->files[i]);
	for (size_t i = 0; i < plan->files->n_files; i++) {
		const char *image = plan->files->files[i]->image;
		_cleanup_message_ Hv__RbdImage *found =
		    *image && plan->files->replacement ? rbd_in_storage(image) : NULL;

		if (*image)
			rbd_discard(found ? found : image_of(plan, image));
	}
}

void rbd_each_old(const Hv__VmPlan *plan, const char *verb)
{
	for (size_t i = 0; i < plan->files->n_old_images; i++)
		rbd_do(verb, image_of(plan, plan->files->old_images[i]));
}

/* ---- sizes */

static bool is_disk_in(const Hv__KeptFile *kept, const Hv__UsagePlace *storage)
{
	return storage->pool && *kept->target && name_in(kept->image, storage->pool->pool);
}

bool rbd_is_measured(const Hv__UsageQuestion *q, const Hv__KeptFile *kept)
{
	for (size_t i = 0; *kept->image && i < q->n_storages; i++)
		if (is_disk_in(kept, q->storages[i]))
			return true;
	return false;
}

/* The lines of `rbd-volume measure`, malloc'ed; NULL: Ceph does not tell. */
static char *ask_sizes(const Hv__UsageQuestion *q, const Hv__UsagePlace *storage)
{
	_cleanup_program_ struct program *p = NULL;
	Hv__RbdImage *pool = storage->pool;

	if (texts_have(q->failing, q->n_failing, storage->place))
		return NULL;
	for (size_t i = 0; i < q->n_kept; i++)
		if (is_disk_in(q->kept[i], storage))
			MESSAGE_APPEND(pool, names,
				       hv_xstrdup(name_in(q->kept[i]->image, pool->pool)));
	p = rbd_program_start("measure", pool, RBD_PROBE_S);
	return program_wait(p, MEASURE_MS) && !program_error(p) ? hv_xstrdup(program_output(p))
								: NULL;
}

static void measure_pool(const Hv__UsageQuestion *q, const Hv__UsagePlace *storage,
			 Hv__Usage *usage)
{
	_cleanup_message_ Hv__StorageUsage *sum = MESSAGE_NEW(storage_usage);
	_cleanup_free_ char *sizes = ask_sizes(q, storage);
	char *next = sizes;

	if (!sizes && *q->only)
		fail(HV_IO, "the images of storage %s cannot be read", q->only);
	for (size_t i = 0; i < q->n_kept; i++) {
		const Hv__KeptFile *kept = q->kept[i];
		Hv__DiskUsage *disk;

		if (!is_disk_in(kept, storage))
			continue;
		disk = MESSAGE_NEW(disk_usage);
		MESSAGE_APPEND(usage, disks, disk);
		message_set(&disk->vm, kept->vm);
		message_set(&disk->target, kept->target);
		message_set(&disk->storage, storage->name);
		disk->medium = !kept->disk;
		disk->size_bytes = next ? strtoull(next, &next, 10) : UINT64_MAX;
		disk->used_bytes = next ? strtoull(next, &next, 10) : UINT64_MAX;
		if (disk->size_bytes == UINT64_MAX) {
			message_set(&disk->error, sizes ? "its image does not exist"
							: "its storage cannot be read");
			continue;
		}
		disk->layers = 1;
		sum->provisioned_bytes += kept->written ? disk->size_bytes : 0;
		sum->used_bytes += disk->used_bytes == UINT64_MAX ? 0 : disk->used_bytes;
	}
	message_set(&sum->name, storage->name);
	if (sizes)
		MESSAGE_APPEND(usage, storages, steal_ptr(sum));
}

void rbd_measure(const Hv__UsageQuestion *q, Hv__Usage *usage)
{
	for (size_t i = 0; i < q->n_storages; i++)
		if (q->storages[i]->pool &&
		    (!*q->only || strcmp(q->only, q->storages[i]->name) == 0))
			measure_pool(q, q->storages[i], usage);
}
