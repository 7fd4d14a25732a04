/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/kept.h"

#include "base/text.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/media.h"
#include "hypervisor/definition/originals.h"
#include "proto/storage_kind.h"
#include "proto/volume_name.h"

#include <libgen.h>
#include <string.h>

#define QEMU_FOLDER "/var/lib/libvirt/qemu/"

/* ---- one name for each path */

/* Without empty parts, "." and "..": in place. */
static void shorten(char *path)
{
	char *to = path, *part = path;

	while (*part) {
		size_t len = strcspn(part + 1, "/") + 1;

		if (len == 3 && memcmp(part, "/..", 3) == 0) {
			while (to > path && *--to != '/')
				;
		} else if (len > 1 && !(len == 2 && part[1] == '.')) {
			memmove(to, part, len);
			to += len;
		}
		part += len;
	}
	*to = '\0';
}

/* The device mapper doubles a hyphen within the name of a volume group or a volume. */
static char *add_doubled(char *to, const char *name, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		*to++ = name[i];
		if (name[i] == '-')
			*to++ = '-';
	}
	return to;
}

/* "/dev/VG/LV" is "/dev/mapper/VG-LV"; NULL: the path is no such volume. */
static char *mapper_name(const char *path)
{
	const char *group = path + strlen("/dev/"), *volume = NULL;
	char *name, *to;

	if (storage_kind_at(path) == STORAGE_KIND_DEVICE)
		volume = strchr(group, '/');
	if (!volume || strchr(volume + 1, '/') || strncmp(group, "mapper/", 7) == 0)
		return NULL;
	name = hv_xcalloc(1, strlen("/dev/mapper/") + 2 * strlen(group) + 1);
	to = stpcpy(name, "/dev/mapper/");
	to = add_doubled(to, group, (size_t)(volume - group));
	*to++ = '-';
	add_doubled(to, volume + 1, strlen(volume + 1));
	return name;
}

static char *path_name(const char *path)
{
	char *name = hv_xstrdup(path), *mapper;

	if (*path != '/')
		return name;
	shorten(name);
	mapper = mapper_name(name);
	if (!mapper)
		return name;
	free(name);
	return mapper;
}

/* ---- disks */

enum kept_use disk_use(xmlNodePtr disk)
{
	if (tree_child(disk, "readonly") || tree_child(disk, "transient") ||
	    tree_is(disk, NULL, "device", "cdrom"))
		return KEPT_READ_ONLY;
	return tree_child(disk, "shareable") ? KEPT_SHARED : KEPT_OWN;
}

bool disk_is_written(xmlNodePtr disk)
{
	return !device_is_drive(disk) && disk_use(disk) != KEPT_READ_ONLY;
}

bool disk_is_own(xmlNodePtr disk)
{
	return !device_is_drive(disk) && disk_use(disk) == KEPT_OWN;
}

bool disk_is_copied(xmlNodePtr disk, char *const *skipped, size_t n_skipped)
{
	return disk_is_own(disk) && tree_child(disk, "source") &&
	       !texts_have(skipped, n_skipped, device_key(disk));
}

bool disk_is_left_out(xmlNodePtr disk, char *const *skipped, size_t n_skipped)
{
	return !device_is_drive(disk) && !disk_is_copied(disk, skipped, n_skipped) &&
	       !is_named_as_seed(device_source(disk));
}

const char *disk_image(xmlNodePtr disk)
{
	const char *name = tree_get(disk, "source", "name");

	return tree_is(disk, "source", "protocol", "rbd") && strchr(name, '/') ? name : NULL;
}

/* ---- the list */

/* `like` has borrowed texts, and takes its `name`. */
static void add(struct kept_list *list, struct kept like)
{
	like.path = hv_xstrdup(like.path ? like.path : "");
	like.pool = hv_xstrdup(like.pool ? like.pool : "");
	like.image = like.image ? hv_xstrdup(like.image) : NULL;
	like.volume = like.image ? volume_name_of_stored(like.image) : NULL;
	like.target = hv_xstrdup(like.target ? like.target : "");
	list->at = hv_xrealloc(list->at, list->count + 1, sizeof(*list->at));
	list->at[list->count++] = like;
}

static void add_path(struct kept_list *list, struct kept like, const char *path)
{
	if (!path || !*path)
		return;
	like.name = path_name(path);
	like.path = (char *)path;
	add(list, like);
}

static void add_source(struct kept_list *list, struct kept like, xmlNodePtr source)
{
	const char *file = tree_get(source, NULL, "file"), *dev = tree_get(source, NULL, "dev");
	const char *protocol = tree_get(source, NULL, "protocol"),
		   *name = tree_get(source, NULL, "name");
	const char *pool = tree_get(source, NULL, "pool"),
		   *volume = tree_get(source, NULL, "volume");
	const char *host = tree_get(source, "host", "name");

	if (*file || *dev) {
		like.device = !*file;
		add_path(list, like, *file ? file : dev);
	} else if (*protocol && *name) {
		like.name = hv_xasprintf("%s %s%s%s", protocol, name, *host ? " on " : "", host);
		like.image = (char *)disk_image(source->parent);
		add(list, like);
	} else if (*pool && *volume) {
		like.name = hv_xasprintf("volume %s of pool %s", volume, pool);
		like.pool = (char *)pool;
		like.path = (char *)volume;
		add(list, like);
	}
}

static void read_disk(xmlNodePtr disk, struct kept_list *list)
{
	const char *file = tree_get(disk, "source", "file");
	bool by_policy = tree_is(disk, "source", "startupPolicy", "optional");
	struct kept like = {.kind = device_is_drive(disk) ? KEPT_MEDIUM : KEPT_DISK,
			    .use = disk_use(disk),
			    .target = (char *)device_key(disk),
			    .optional = by_policy || medium_is_spare(disk),
			    .spare = !by_policy && medium_is_spare(disk),
			    .qcow2 = tree_is(disk, "driver", "type", "qcow2"),
			    .raw = tree_is(disk, "driver", "type", "raw") ||
				   tree_is(disk, "driver", "type", "")};

	if (!list->folder && *file && !tree_child(disk, "readonly") &&
	    !tree_is(disk, NULL, "device", "cdrom"))
		list->folder = path_parent(file);
	like.base_named = tree_child(disk, "backingStore") != NULL;
	add_source(list, like, tree_child(disk, "source"));
	like.kind = KEPT_BASE;
	like.use = KEPT_READ_ONLY;
	for (xmlNodePtr n = disk; (n = tree_child(n, "backingStore"));) {
		like.raw = tree_is(n, "format", "type", "raw");
		like.qcow2 = tree_is(n, "format", "type", "qcow2");
		like.base_named = tree_child(n, "backingStore") != NULL;
		add_source(list, like, tree_child(n, "source"));
	}
	for (xmlNodePtr n = NULL; !tree_child(disk, "backingStore") && (n = bases_next(disk, n));) {
		like.raw = tree_is(n, NULL, "format", "raw");
		like.qcow2 = tree_is(n, NULL, "format", "qcow2");
		like.original = base_is_original(n);
		add_path(list, like, tree_get(n, NULL, "file"));
	}
}

static void read_devices(xmlNodePtr devices, struct kept_list *list)
{
	const struct kept log = {.kind = KEPT_LOG, .use = KEPT_SHARED, .raw = true};

	TREE_EACH (n, devices) {
		if (tree_is_element(n, "disk")) {
			read_disk(n, list);
			continue;
		}
		add_path(list, log, tree_get(n, "log", "file"));
		if (tree_is(n, NULL, "type", "file"))
			add_path(list, log, tree_get(n, "source", "path"));
	}
}

static void add_content(struct kept_list *list, struct kept like, xmlNodePtr n)
{
	_cleanup_xml_ char *path = tree_content(n);

	add_path(list, like, path);
}

static void read_os(xmlNodePtr os, struct kept_list *list)
{
	static const char *const files[] = {"loader", "kernel", "initrd", "dtb"};
	const struct kept boot = {.kind = KEPT_BOOT_FILE, .use = KEPT_READ_ONLY, .raw = true};

	for (size_t i = 0; i < ARRAY_SIZE(files); i++)
		add_content(list, boot, tree_child(os, files[i]));
	add_path(list, boot, tree_get(os, "nvram", "template"));
}

/* ---- the firmware's variables and the TPM */

static bool has_variables(xmlNodePtr os)
{
	return !tree_is(os, "loader", "stateless", "yes") &&
	       (tree_is(os, NULL, "firmware", "efi") || tree_is(os, "loader", "type", "pflash"));
}

/* Where the XML names no file, libvirt names one after the VM. */
static void read_nvram(xmlNodePtr os, const char *vm, struct kept_list *list)
{
	const struct kept like = {.kind = KEPT_NVRAM, .use = KEPT_OWN, .raw = true};
	xmlNodePtr nvram = tree_child(os, "nvram");
	_cleanup_free_ char *usual =
	    hv_xasprintf(KEPT_NVRAM_FOLDER "%s_VARS.%s", vm,
			 tree_is(os, "loader", "format", "qcow2") ? "qcow2" : "fd");
	size_t at = list->count;

	add_content(list, like, nvram);
	add_source(list, like, tree_child(nvram, "source"));
	if (at == list->count && has_variables(os))
		add_path(list, like, usual);
	if (at < list->count && strncmp(list->at[at].name, QEMU_FOLDER, strlen(QEMU_FOLDER)) == 0)
		list->at[at].local = list->at[at].optional = true;
}

static void read_tpm(xmlNodePtr devices, const char *uuid, struct kept_list *list)
{
	const struct kept like = {.kind = KEPT_TPM, .raw = true, .local = true, .optional = true};
	_cleanup_free_ char *path = hv_xasprintf(KEPT_TPM_FOLDER "%s", uuid);

	TREE_NAMED (tpm, devices, "tpm") {
		if (tree_is(tpm, "backend", "type", "emulator") && !kept_find(list, path))
			add_path(list, like, path);
	}
}

/* Only a host can tell whether a folder apart from the disks is shared. */
static bool may_be_local(const struct kept_list *list, const struct kept *nvram)
{
	_cleanup_free_ char *folder = path_parent(nvram->path);

	return nvram->local ||
	       (*nvram->path == '/' && !nvram->device && !storage_is_vm_folder(folder) &&
		!(list->folder && strcmp(folder, list->folder) == 0));
}

static void add_firmware(const char *uuid, struct kept_list *list)
{
	const struct kept like = {.kind = KEPT_FIRMWARE, .raw = true, .optional = true};
	const struct kept *nvram = kept_first(list, KEPT_NVRAM);
	_cleanup_free_ char *path = kept_firmware_copy(list, uuid);

	if (kept_first(list, KEPT_TPM) || (nvram && may_be_local(list, nvram)))
		add_path(list, like, path);
}

/* ---- the folder of a VM on Ceph */

/* `vm create` names images after the VM's folder: "web1-3f2a91c0-vda" belongs to web1-3f2a91c0.hvm. */
static bool has_image_of(const struct kept_list *list, const char *folder)
{
	const char *name = strrchr(folder, '/');

	for (size_t i = 0; name && storage_is_vm_folder(name) && i < list->count; i++) {
		const char *image = list->at[i].image ? strchr(list->at[i].image, '/') : NULL;

		if (image && strncmp(image, name, strlen(name) - strlen(VM_FOLDER_SUFFIX)) == 0)
			return true;
	}
	return false;
}

/* A VM that level 15 has made on Ceph has a folder if it has NVRAM or a seed. */
static void find_folder_of_images(struct kept_list *list)
{
	for (size_t i = 0; !list->folder && i < list->count; i++) {
		_cleanup_free_ char *folder = path_parent(list->at[i].path);

		if (has_image_of(list, folder))
			list->folder = steal_ptr(folder);
	}
}

/* ---- the seed */

/* The folder keeps its name when the VM is renamed, and may have no disk. */
static bool is_own_folder(const struct kept_list *list, const char *folder, const char *vm)
{
	const char *name = strrchr(folder, '/');

	if (!name || !storage_is_vm_folder(folder))
		return false;
	for (size_t i = 0; i < list->count; i++) {
		_cleanup_free_ char *other = path_parent(list->at[i].name);

		if (list->at[i].use == KEPT_OWN && strcmp(other, folder) == 0)
			return true;
	}
	return has_image_of(list, folder) || (strncmp(name + 1, vm, strlen(vm)) == 0 &&
					      name + 1 + strlen(vm) == strrchr(name, '-'));
}

static void mark_seed(struct kept_list *list, const char *vm)
{
	for (size_t i = 0; i < list->count; i++) {
		struct kept *k = &list->at[i];
		_cleanup_free_ char *folder =
		    is_named_as_seed(k->name) ? path_parent(k->name) : NULL;

		k->seed = folder && kept_is_device(k) && is_own_folder(list, folder, vm);
	}
}

/* ---- reading */

void kept_read_doc(xmlDocPtr doc, struct kept_list *list)
{
	_cleanup_xml_ char *name = tree_content(tree_section(doc, "name"));
	char uuid[HV_UUID_LEN + 1];

	read_devices(tree_section(doc, "devices"), list);
	read_os(tree_section(doc, "os"), list);
	read_nvram(tree_section(doc, "os"), name ? name : "", list);
	find_folder_of_images(list);
	mark_seed(list, name ? name : "");
	if (!domain_xml_uuid(xmlDocGetRootElement(doc), uuid))
		return;
	for (size_t i = 0; i < list->count; i++)
		list->at[i].seed |= list->at[i].image && is_seed_image_of(list->at[i].image, uuid);
	read_tpm(tree_section(doc, "devices"), uuid, list);
	add_firmware(uuid, list);
}

void kept_read(const void *xml, size_t len, struct kept_list *list)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(xml, len, &v);

	free(v.why);
	kept_read_doc(doc, list);
}

void kept_read_changes(const void *changes, size_t len, struct kept_list *list)
{
	struct verdict v = {.rc = HV_OK};
	_cleanup_doc_ xmlDocPtr doc = domain_doc_read(changes, len, &v);

	free(v.why);
	TREE_NAMED (gone, xmlDocGetRootElement(doc), "gone") {
		for (size_t i = 0; i < list->count; i++)
			list->at[i].detached |=
			    *list->at[i].target && tree_is(gone, NULL, "disk", list->at[i].target);
	}
	read_devices(xmlDocGetRootElement(doc), list);
}

void kept_add_disk(const char *path, struct kept_list *list)
{
	struct kept like = {.kind = KEPT_DISK, .use = KEPT_OWN};

	if (path && storage_at_has(path, NEEDS_OPEN))
		like.image = (char *)volume_name_bare(path);
	add_path(list, like, path);
}

void kept_add_memory(const char *file, struct kept_list *list)
{
	_cleanup_free_ char *path = kept_beside(list, file);

	add_path(list, (struct kept){.kind = KEPT_MEMORY, .use = KEPT_OWN, .raw = true}, path);
}

void kept_list_cut(struct kept_list *list, size_t count)
{
	for (size_t i = count; i < list->count; i++) {
		free(list->at[i].name);
		free(list->at[i].path);
		free(list->at[i].pool);
		free(list->at[i].image);
		free(list->at[i].volume);
		free(list->at[i].target);
	}
	list->count = count;
}

void kept_list_done(struct kept_list *list)
{
	kept_list_cut(list, 0);
	free(list->at);
	free(list->folder);
	*list = (struct kept_list){0};
}

char *kept_beside(const struct kept_list *list, const char *file)
{
	if (volume_name_is_whole(file))
		return hv_xstrdup(file);
	return hv_xasprintf("%s/%s", list->folder ? list->folder : KEPT_SPARE_FOLDER, file);
}

const char *kept_first_image(const struct kept_list *list)
{
	for (const struct kept *k = list->at; k && k < list->at + list->count; k++)
		if (k->image && k->kind == KEPT_DISK && k->use == KEPT_OWN && !k->detached)
			return k->image;
	return NULL;
}

char *kept_firmware_copy(const struct kept_list *list, const char *uuid)
{
	_cleanup_free_ char *file = hv_xasprintf("%s" FIRMWARE_SUFFIX, uuid);
	const char *image = list->folder ? NULL : kept_first_image(list);
	_cleanup_free_ char *volume = image ? volume_name_of_stored(image) : NULL;

	return volume ? hv_xasprintf("%s/%s", volume, file) : kept_beside(list, file);
}

char *kept_firmware_file(const char *copy)
{
	const char *slash = strrchr(copy, '/');

	if (!storage_at_has(copy, NEEDS_OPEN))
		return hv_xstrdup(copy);
	return path_join(KEPT_SPARE_FOLDER, slash ? slash + 1 : copy);
}

const struct kept *kept_first(const struct kept_list *list, enum kept_kind kind)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->at[i].kind == kind)
			return &list->at[i];
	return NULL;
}

bool kept_dies_with_vm(const struct kept *k)
{
	return *k->path == '/' && !k->local && storage_at_has(k->name, CAN_MAKE) &&
	       (k->seed || (k->use == KEPT_OWN && k->kind != KEPT_MEDIUM));
}

const struct kept *kept_find(const struct kept_list *list, const char *path)
{
	for (size_t i = 0; i < list->count; i++)
		if (strcmp(list->at[i].path, path) == 0)
			return &list->at[i];
	return NULL;
}

/* An image stays the same when its storage gets other monitors. */
static bool is_same(const struct kept *a, const struct kept *b)
{
	return a->image && b->image ? strcmp(a->image, b->image) == 0
				    : strcmp(a->name, b->name) == 0;
}

bool kept_has_like(const struct kept_list *list, const struct kept *like)
{
	for (size_t i = 0; i < list->count; i++)
		if (is_same(&list->at[i], like) && list->at[i].use == like->use)
			return true;
	return false;
}

bool kept_is_device(const struct kept *k)
{
	return k->kind == KEPT_DISK || k->kind == KEPT_MEDIUM;
}

/*
 * A stopped VM may be the template of linked clones, so a base file clashes with nothing: hosts check
 * its use. Nothing does so for an image of Ceph, whose monitors can also be named in many ways.
 */
bool kept_clash(const struct kept *a, const struct kept *b)
{
	bool same = a->image && b->image ? strcmp(a->image, b->image) == 0
					 : strcmp(a->name, b->name) == 0 && a->kind != KEPT_BASE &&
					       b->kind != KEPT_BASE;

	return same && (a->use == KEPT_OWN || b->use == KEPT_OWN) && !a->detached && !b->detached;
}
