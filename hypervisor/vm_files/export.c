/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes a VM into an archive, which gets its name only when it is complete. */
#include "base/file.h"
#include "hypervisor/vm_files/original.h"
#include "hypervisor/vm_files/pack.h"
#include "hypervisor/vm_files/disk_copy.h"
#include "hypervisor/vm_files/vm_files.h"
#include "storage/copy.h"

#include <jansson.h>
#include <string.h>
#include <unistd.h>

static void add_text(struct pack *tar, FILE *sums, const char *name, const char *text)
{
	_cleanup_free_ char *sum = sum_of_text(text);

	pack_write_text(tar, name, text);
	fprintf(sums, "%s  %s\n", sum, name);
}

static void add_file(struct pack *tar, FILE *sums, const Hv__NewFile *file, const char *path)
{
	static uint8_t chunk[1 << 20];
	_cleanup_free_ char *sum = NULL;
	int fd = file_open(path);
	off_t size = lseek(fd, 0, SEEK_END);
	struct sha256_ctx hash;
	uint64_t credit = 0;

	room_need(tar->path, volume_space(tar->path), (uint64_t)size, ROOM_ORDINARY);
	sha256_init(&hash);
	pack_begin_member(tar, file->name, (uint64_t)size);
	for (off_t done = 0; done < size;) {
		ssize_t n = pread(fd, chunk, sizeof(chunk), done);

		if (n <= 0)
			fail_errno("read", path);
		sha256_update(&hash, (size_t)n, chunk);
		room_take(tar->path, (uint64_t)n, &credit);
		pack_write(tar, chunk, (size_t)n);
		done += n;
		if (file->kind == HV__NEW_FILE__KIND__DISK)
			progress((uint64_t)done, (uint64_t)size);
	}
	close(fd);
	sum = sum_finish(&hash);
	fprintf(sums, "%s  %s\n", sum, file->name);
}

/* Converting merges a disk's backing chain and leaves unused space out. */
static void add_files(struct pack *tar, FILE *sums, const Hv__VmPlan *plan,
		      const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__FirmwareState *firmware = firmware_latest(plan->xml, plan->state_dir);
	size_t part = 0, parts = 2 * files_count(files, HV__NEW_FILE__KIND__DISK);

	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *copy = path_join(plan->files->folder, file->name);

		if (file->kind == HV__NEW_FILE__KIND__DISK) {
			progress_part(part++, parts);
			disk_copy_make(plan, file, copy);
			progress_part(part++, parts);
			add_file(tar, sums, file, copy);
			file_delete(copy, DELETE_SCRATCH);
		} else if (file->kind == HV__NEW_FILE__KIND__SEED) {
			volume_fetch(file->source, copy);
			add_file(tar, sums, file, copy);
		} else if (firmware_extract(firmware, file, copy)) {
			add_file(tar, sums, file, copy);
			file_delete(copy, DELETE_SCRATCH);
		}
	}
	firmware_tell_missing(firmware);
}

static char *manifest_text(const Hv__VmFiles *files, int format, const char *id)
{
	json_auto_t *manifest = json_pack("{si ss}", "format", format, "id", id);
	_cleanup_free_ char *text = NULL;

	if (*files->tags)
		json_object_set_new(manifest, "tags", json_string(files->tags));
	if (*files->notes)
		json_object_set_new(manifest, "notes", json_string(files->notes));
	if (files->firewall)
		json_object_set_new(manifest, "firewall",
				    json_pack("{ss ss ss}", "groups", files->firewall->groups,
					      "guard", files->firewall->guard, "nics",
					      files->firewall->nics));
	text = json_dumps(manifest, 0);
	hv_assert(text);
	return hv_xasprintf("%s\n", text);
}

static void write_archive(const Hv__VmPlan *plan, const char *path, const char *id)
{
	Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	_cleanup_doc_ xmlDocPtr doc = portable_make(plan->xml, true, files);
	_cleanup_free_ char *xml = xml_text(doc), *sums_text = NULL;
	/* Earlier releases can import a VM without a TPM. */
	int format = files_count(files, HV__NEW_FILE__KIND__TPM) ? EXPORT_FORMAT : 1;
	_cleanup_free_ char *manifest = manifest_text(plan->files, format, id);
	struct pack tar = pack_create(path, "paxr", NULL);
	size_t len;
	FILE *sums = open_memstream(&sums_text, &len);

	hv_assert(sums);
	add_text(&tar, sums, EXPORT_MANIFEST, manifest);
	add_text(&tar, sums, EXPORT_XML, xml);
	add_files(&tar, sums, plan, files);
	fclose(sums);
	pack_write_text(&tar, EXPORT_SUMS, sums_text);
	pack_finish(&tar);
	hv__vm_files__free_unpacked(files, NULL);
}

void export_vm(const Hv__VmPlan *plan)
{
	const char *folder = plan->files->folder, *archive = plan->files->archive;
	_cleanup_free_ char *partial = path_join(folder, "archive"), *id = sum_of_text(folder);

	if (!file_exists(archive)) {
		folder_begin(folder, plan->uuid);
		write_archive(plan, partial, id);
		originals_check(plan->xml);
		/* link() never replaces a file, but not every file system has it. */
		if (link(partial, archive) != 0 && !file_exists(archive) &&
		    !file_rename(partial, archive, 0))
			fail_errno("create", archive);
	}
	/* The id tells a repeated run that its predecessor had finished. */
	if (!import_has_id(archive, id))
		fail(HV_EXISTS, "%s exists already: choose another name", archive);
	folder_discard(folder, plan->uuid, DELETE_SCRATCH);
}
