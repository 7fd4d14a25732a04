/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A VM of another product: reads its definition, finds its disks, and puts both into a plan. */
#include "base/size.h"
#include "hypervisor/foreign/foreign.h"
#include "hypervisor/vm_files/bundle.h"
#include "hypervisor/vm_files/foreign_settings.h"
#include "hypervisor/vm_files/image_checks.h"
#include "hypervisor/vm_files/original.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/image_name.h"
#include "storage/copy.h"

#include <endian.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Offsets in the header of a firmware volume (UEFI's PI specification, volume 3). */
#define FV_LENGTH 32
#define FV_SIGNATURE 40
#define NVRAM_VOLUME_MAX (64 * HV_MIB)
#define TAKES                                                                                      \
	"'vm import' takes a .vmx, an OVA, an OVF, a .conf of Proxmox VE, a VHDX, or a file of "   \
	"'vm export'"

/* ---- the survey */

static bool has_vmx_name(const char *path)
{
	return path_has_suffix(path, ".vmx") || path_has_suffix(path, FOREIGN_VMX_TEMPLATE);
}

static _noreturn_ void refuse(const struct bundle *b)
{
	const struct foreign_image image = {.path = b->path, .name = b->path};
	const char *kind = b->folder ? foreign_image_describe(&image) : NULL;
	struct stat st;

	if (!b->folder && b->name)
		fail(HV_BAD_INPUT, "%.100s in %s is no text of at most %s", b->name, b->path,
		     HV_SIZE_TEXT(FOREIGN_TEXT_MAX));
	if (!b->folder && b->n_files)
		fail(HV_BAD_INPUT,
		     "%s holds neither an OVF descriptor nor the " EXPORT_MANIFEST
		     " of an export; it begins with %.100s. Unpack it, and give the definition",
		     b->path, b->files[0].name);
	if ((path_has_suffix(b->path, ".ovf") || path_has_suffix(b->path, ".conf") ||
	     has_vmx_name(b->path)) &&
	    stat(b->path, &st) == 0 && st.st_size > FOREIGN_TEXT_MAX)
		fail(HV_BAD_INPUT, "%s is too large: a definition may have at most %s", b->path,
		     HV_SIZE_TEXT(FOREIGN_TEXT_MAX));
	if (has_vmx_name(b->path))
		fail(HV_BAD_INPUT, "%s is no text with VMware's settings: copy it again", b->path);
	if (path_has_suffix(b->path, ".vmcx"))
		fail(HV_BAD_INPUT,
		     "%s holds Hyper-V's own settings, which cannot be read: import the VHDX",
		     b->path);
	if (strstr(basename(b->path), ".vma"))
		fail(HV_BAD_INPUT,
		     "%s is a backup of Proxmox VE: unpack it there with 'vma extract', and import "
		     "its "
		     "qemu-server.conf",
		     b->path);
	if (kind && path_has_suffix(kind, " image"))
		fail(HV_BAD_INPUT,
		     "%s is %s, without a definition: use 'hvcluster vm create --image'", b->path,
		     kind);
	if (kind && strstr(kind, "tar archive"))
		fail(HV_CORRUPT, "%s is damaged or incomplete: copy it again", b->path);
	if (kind)
		fail(HV_BAD_INPUT, "%s is no complete archive of a VM. It is %s", b->path, kind);
	fail(HV_BAD_INPUT,
	     "%s is no definition of a VM: " TAKES
	     "; for a disk image use 'hvcluster vm create --image'",
	     b->path);
}

/* A descriptor may choose only disk images in its folder, which may hold anything else too. */
static bool is_named_as_image(const char *name)
{
	_cleanup_free_ char *plain =
	    hv_xstrndup(name, strlen(name) - (path_has_suffix(name, ".gz") ? 3 : 0));
	const char *dot = strrchr(plain, '.');

	return dot && foreign_has_word("vmdk vhd vhdx vdi qcow2 img raw", " ", dot + 1);
}

static void find_ovf_disk(const struct bundle *b, Hv__ForeignDisk *disk)
{
	const char *source = disk->source + (strncmp(disk->source, "./", 2) == 0 ? 2 : 0);
	bool leaves = *source == '/' || strstr(source, "../") || strstr(source, ":/") ||
		      (b->folder && strchr(source, '/'));
	const char *trouble = NULL;

	if (leaves)
		trouble = "the descriptor names a file elsewhere, which is not followed";
	else if (b->folder && !is_named_as_image(source))
		trouble = "its name is not that of a disk image";
	else if (b->is_partial || bundle_find(b, source) || bundle_find_part(b, source, 0))
		message_set(&disk->file, source);
	else
		trouble = b->folder ? "it is no plain file beside the descriptor"
				    : "it is no plain file in the archive";
	if (trouble)
		message_set(&disk->trouble, trouble);
}

/* The names of `vma extract` are the same for all VMs, so only a backup's definition may use them. */
static bool is_backup(const struct bundle *b)
{
	return strcmp(b->name, "qemu-server.conf") == 0 || strstr(b->text, "#qmdump#");
}

/* A storage of the type directory or NFS has "STORAGE:100/NAME" in images/100. Malloc'ed, or NULL. */
static char *find_in_images(const struct bundle *b, const char *volume)
{
	size_t digits = strspn(volume, "0123456789");
	_cleanup_free_ char *path = hv_xasprintf("%s/images/%s", b->folder, volume);
	struct stat st;

	return digits && volume + digits + 1 == basename(volume) && lstat(path, &st) == 0 &&
		       S_ISREG(st.st_mode)
		   ? steal_ptr(path)
		   : NULL;
}

/* Otherwise a volume lies beside the definition under its own name, or under the one of `vma extract`. */
static void find_proxmox_disk(const struct bundle *b, Hv__ForeignDisk *disk)
{
	const char *colon = strchr(disk->source, ':');
	const char *volume = basename(colon ? colon + 1 : "");
	_cleanup_free_ char *raw = hv_xasprintf("%s.raw", volume);
	_cleanup_free_ char *extracted = hv_xasprintf("disk-drive-%s.raw", disk->key);
	const struct bundle_file *file = is_backup(b) ? bundle_find(b, extracted) : NULL;
	_cleanup_free_ char *stored = NULL;

	if (file)
		message_set(&disk->trouble, "");
	if (!file && colon && (text_starts(volume, "vm-") || text_starts(volume, "base-"))) {
		file = bundle_find(b, volume) ?: bundle_find(b, raw);
		stored = find_in_images(b, colon + 1);
	}
	if (file || stored)
		message_set(&disk->file, file ? file->path : stored);
	else
		message_set(&disk->trouble, disk->not_backed_up
						? "it has backup=0, so no backup holds it"
						: "it is no plain file beside the definition");
}

/* The name of a snapshot's disk is no proof, because a clone of one may keep it. */
static void find_vmx_disk(const struct bundle *b, Hv__ForeignDisk *disk)
{
	const char *source = text_after(disk->source, "./") ?: disk->source;
	bool leaves = strpbrk(source, "/\\"), is_vmdk = path_has_suffix(source, ".vmdk");
	const struct bundle_file *file = is_vmdk && !leaves ? bundle_find(b, source) : NULL, *data;
	_cleanup_free_ char *flat =
	    file ? hv_xasprintf("%.*s-flat.vmdk", (int)(strlen(source) - strlen(".vmdk")), source)
		 : NULL;

	if (foreign_image_is_named_as_snapshot(source) && !file)
		fail(HV_BAD_INPUT, "%s: the disk %s, %.200s, is " VMWARE_SNAPSHOT, b->path,
		     disk->key, source);
	if (!file) {
		message_set(&disk->trouble,
			    leaves ? "the definition names a file elsewhere, which is not followed"
			    : is_vmdk ? "it is no plain file beside the definition"
				      : "its name is not that of a VMDK");
		return;
	}
	message_set(&disk->file, file->path);
	if (foreign_image_is_named_as_snapshot(source))
		foreign_image_bytes(
		    &(struct foreign_image){.path = file->path, .name = file->path});
	data = bundle_find(b, flat);
	disk->bytes = data ? data->size : vmdk_sparse_bytes(file->path);
}

/* Volumes of different storages may have the same name. */
static void drop_ambiguous(Hv__ForeignVm *vm)
{
	for (size_t i = 0; i < vm->n_disks; i++)
		for (size_t k = 0; k < vm->n_disks && *vm->disks[i]->file; k++)
			if (strcmp(vm->disks[i]->source, vm->disks[k]->source) != 0 &&
			    foreign_same_file(vm->disks[i]->file, vm->disks[k]->file))
				message_set(&vm->disks[i]->trouble,
					    "another disk has a file of the same name");
	for (size_t i = 0; i < vm->n_disks; i++)
		if (*vm->disks[i]->trouble)
			message_set(&vm->disks[i]->file, "");
}

static void drop_check(const struct bundle *b, Hv__ForeignVm *vm, const char *name)
{
	if (bundle_omits(b, name))
		foreign_drop(vm, "the check of %.100s: the manifest has no checksum of it", name);
}

static void drop_checks(const struct bundle *b, Hv__ForeignVm *vm)
{
	drop_check(b, vm, b->name);
	for (size_t i = 0; i < vm->n_disks; i++) {
		_cleanup_free_ char *name = foreign_unescape(vm->disks[i]->file);
		const struct bundle_file *file =
		    bundle_find(b, name) ?: bundle_find_part(b, name, 0);

		if (*name && bundle_omits(b, name) && file)
			drop_check(b, vm, file->name);
	}
}

static const struct reader {
	const char *origin;
	void (*find_disk)(const struct bundle *b, Hv__ForeignDisk *disk);
} ovf = {FOREIGN_OVF, find_ovf_disk}, vmx = {FOREIGN_VMX, find_vmx_disk},
  proxmox = {FOREIGN_PROXMOX, find_proxmox_disk};

static const struct reader *read_definition(const struct bundle *b, const Hv__VmSpec *spec,
					    Hv__VmPlan *plan)
{
	if (b->text && (b->text[strspn(b->text, " \t\n")] == '<' || !b->folder)) {
		ovf_read(b->text, b->folder ? b->path : b->name, spec->profile, plan);
		return &ovf;
	}
	if (b->text && (vmx_recognize(b->text) || has_vmx_name(b->path))) {
		vmx_read(b->text, b->path, plan);
		return &vmx;
	}
	if (!b->text || !proxmox_recognize(b->text))
		refuse(b);
	proxmox_read(b->text, b->path, plan);
	return &proxmox;
}

static void note_use(Hv__ForeignVm *vm, const char *definition)
{
	_cleanup_free_ char *sign =
	    foreign_is_from(vm, FOREIGN_VMX) ? in_use_by_vmware(definition) : NULL;

	for (size_t i = 0; !sign && i < vm->n_disks; i++)
		if (*vm->disks[i]->file == '/')
			sign = in_use_sign(vm->disks[i]->file);
	if (sign)
		foreign_set(&vm->in_use, sign);
}

static void survey_definition(const Hv__VmSpec *spec, Hv__VmPlan *plan)
{
	_cleanup_(bundle_close) struct bundle b = {0};
	const struct reader *reader;

	bundle_open(&b, spec->archive, false);
	if (b.is_export)
		return;
	reader = read_definition(&b, spec, plan);
	for (size_t i = 0; i < plan->n_foreign; i++) {
		Hv__ForeignVm *vm = plan->foreign[i];

		message_set(&vm->origin, reader->origin);
		message_set(&vm->sum, reader == &ovf ? b.sum : "");
		for (size_t k = 0; k < vm->n_disks; k++)
			if (*vm->disks[k]->source)
				reader->find_disk(&b, vm->disks[k]);
		drop_ambiguous(vm);
		if (reader == &ovf)
			drop_checks(&b, vm);
		note_use(vm, spec->archive);
	}
}

/* Hyper-V's settings cannot be read, so its boot disk stands for the VM. With --instant any image may. */
static bool stands_for_vm(const Hv__VmSpec *spec)
{
	const char *kind = image_kind_of(spec->archive);

	return path_has_suffix(spec->archive, ".vhdx") ||
	       path_has_suffix(spec->archive, ".avhdx") ||
	       (spec->instant && kind && strcmp(kind, "disk") == 0);
}

static void survey_image(const char *path, Hv__VmPlan *plan)
{
	const char *name = basename(path);
	_cleanup_free_ char *stem = hv_xstrndup(name, (size_t)(strrchr(name, '.') - name));
	Hv__ForeignVm *vm = foreign_add_vm(plan);
	Hv__ForeignDisk *disk = foreign_add_disk(vm);

	message_set(&vm->origin, FOREIGN_IMAGE);
	message_set(&vm->os, "other");
	foreign_set(&vm->name, stem);
	message_set(&disk->key, "disk1");
	foreign_set(&disk->source, name);
	message_set(&disk->bus, "sata");
	message_set(&disk->file, path);
	note_use(vm, path);
	if (!*vm->in_use)
		disk->bytes =
		    foreign_image_bytes(&(struct foreign_image){.path = path, .name = path});
}

Hv__VmPlan *foreign_survey(const Hv__VmSpec *spec)
{
	Hv__VmPlan *plan = MESSAGE_NEW(vm_plan);
	struct stat st;

	if (stat(spec->archive, &st) == 0 && S_ISDIR(st.st_mode))
		datastore_list(spec->archive, plan);
	else if (stands_for_vm(spec))
		survey_image(spec->archive, plan);
	else
		survey_definition(spec, plan);
	if (*spec->profile && plan->n_foreign && !foreign_is_from(plan->foreign[0], FOREIGN_OVF))
		fail(HV_BAD_INPUT, "--profile applies only to an OVA or OVF");
	return plan;
}

/* ---- the plan */

/* A guest may write any header to its raw volume, so the definition decides and not the content. */
static bool is_raw_volume(const Hv__ForeignVm *vm, const Hv__ForeignDisk *disk)
{
	int fd;
	off_t size;

	if (*vm->sum || foreign_is_from(vm, FOREIGN_IMAGE) || *disk->file != '/' || !disk->bytes ||
	    *image_container_of(disk->source) || *image_container_of(disk->file))
		return false;
	fd = file_open(disk->file);
	size = lseek(fd, 0, SEEK_END);
	close(fd);
	return (uint64_t)size == disk->bytes;
}

static void give_source(const Hv__VmSpec *spec, struct bundle *b, const Hv__ForeignDisk *disk,
			Hv__NewFile *file)
{
	struct foreign_image image = {.path = disk->file, .name = disk->file};
	const struct bundle_file *member;

	message_set(&file->source, disk->file);
	if (*disk->file == '/' && (spec->instant || foreign_is_from(spec->foreign, FOREIGN_VMX)))
		in_use_refuse(disk->file);
	if (is_raw_volume(spec->foreign, disk))
		message_set(&file->source_format, "raw");
	else if (*disk->file == '/')
		bundle_check_size(&image, disk->key, disk->bytes);
	if (*disk->file == '/' && spec->instant)
		original_choose(file);
	if (!*disk->file || *disk->file == '/')
		return;
	if (!b->path)
		bundle_open(b, spec->archive, false);
	member = bundle_find(b, disk->file);
	if (member && bundle_image(b, member, &image))
		bundle_check_size(&image, disk->key, disk->bytes);
}

/* On entry the file's source is the firmware's template, which gives the size. */
static void give_nvram(const Hv__ForeignDisk *disk, Hv__NewFile *file)
{
	const struct foreign_image image = {.path = disk->file, .name = disk->file};
	struct stat st;

	if (stat(file->source, &st) < 0)
		fail_errno("read", file->source);
	if (foreign_image_bytes(&image) > NVRAM_VOLUME_MAX)
		fail(HV_BAD_INPUT, "%s is too large for %s: it is another disk", disk->file,
		     disk->key);
	file->bytes = (uint64_t)st.st_size;
	message_set(&file->source, disk->file);
}

xmlDocPtr foreign_definition(const Hv__VmSpec *spec, Hv__VmPlan *plan)
{
	Hv__VmFiles *files = plan->files;
	_cleanup_(bundle_close) struct bundle b = {0};
	const Hv__ForeignVm *vm = spec->foreign;
	xmlDocPtr doc = create_definition(spec, files);
	size_t disks = 0, nics = 0;

	for (size_t i = 0; i < files->n_files && disks < vm->n_disks; i++)
		if (files->files[i]->kind == HV__NEW_FILE__KIND__DISK)
			give_source(spec, &b, vm->disks[disks++], files->files[i]);
		else if (files->files[i]->kind == HV__NEW_FILE__KIND__NVRAM)
			give_nvram(vm->disks[disks++], files->files[i]);
	files->keeps_identity = *vm->uuid;
	message_set(&plan->tags, vm->tags);
	message_set(&plan->notes, vm->notes);
	if (b.path) {
		files->archive = hv_xstrdup(spec->archive);
		files->source_sum = hv_xstrdup(vm->sum);
	}
	TREE_NAMED (interface, tree_section(doc, "devices"), "interface") {
		if (nics < vm->n_nics && hv_name_valid(vm->nics[nics]->model))
			tree_set(interface, "model", "type", vm->nics[nics]->model);
		nics++;
	}
	foreign_settings_apply(doc, spec);
	return doc;
}

/* ---- the files */

static bool is_bundled(const Hv__NewFile *file)
{
	return file->kind == HV__NEW_FILE__KIND__DISK && *file->source && *file->source != '/';
}

bool foreign_has_bundle(const Hv__VmFiles *files)
{
	for (size_t i = 0; *files->archive && i < files->n_files; i++)
		if (is_bundled(files->files[i]))
			return true;
	return false;
}

/* A volume of LVM or ZFS is larger than the variables that it holds. */
static void make_nvram(const Hv__NewFile *file, const char *path)
{
	const struct foreign_image image = {.path = file->source, .name = file->source};
	_cleanup_free_ char *copy = hv_xasprintf("%s.qcow2", path);
	ProtobufCBinaryData variables;
	uint64_t length = 0;

	foreign_image_convert(&image, copy, file->bytes);
	volume_copy(volume_for_disk(copy), (struct volume){path, "raw"}, (struct copy_options){0});
	file_delete(copy, DELETE_SCRATCH);
	if (truncate(path, (off_t)file->bytes) < 0)
		fail_errno("write", path);
	variables = file_get(path);
	if (variables.len == file->bytes && memcmp(variables.data + FV_SIGNATURE, "_FVH", 4) == 0)
		memcpy(&length, variables.data + FV_LENGTH, sizeof(length));
	if (le64toh(length) != file->bytes)
		fail(
		    HV_BAD_INPUT,
		    "%s holds no UEFI variables of the 4 MB firmware: give another file, or --disk "
		    "efidisk0=none",
		    file->source);
	file_put(path, variables.data, variables.len, NULL);
	free(variables.data);
}

bool foreign_make(struct bundle *b, const Hv__VmFiles *files, const Hv__NewFile *file,
		  const char *path)
{
	if (file->kind == HV__NEW_FILE__KIND__NVRAM && file->bytes) {
		make_nvram(file, path);
		return true;
	}
	if (!*files->archive || !is_bundled(file))
		return false;
	if (!b->path)
		bundle_open(b, files->archive, true);
	if (!b->sum || strcmp(b->sum, files->source_sum) != 0)
		fail(HV_TRY_AGAIN, "%s was replaced meanwhile: repeat the command", files->archive);
	bundle_convert(b, file->source, path, file->image, file->bytes);
	return true;
}
