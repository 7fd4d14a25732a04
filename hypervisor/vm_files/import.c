/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads an export, which may have been compressed, or unpacked and packed again in any order.
 * Its names never become paths: only the files that the plan lists are written.
 */
#include "hypervisor/vm_files/foreign_image.h"
#include "hypervisor/vm_files/pack.h"
#include "hypervisor/vm_files/vm_files.h"
#include "storage/copy.h"
#include "storage/qemu_img.h"

#include <jansson.h>
#include <string.h>

bool import_has_id(const char *archive, const char *id)
{
	_cleanup_(pack_close) struct pack tar;
	const char *first = pack_open(&tar, archive, ARCHIVE_FORMAT_TAR) ? pack_next(&tar) : NULL;
	_cleanup_free_ char *manifest =
	    first && strcmp(first, EXPORT_MANIFEST) == 0 ? pack_read_text(&tar) : NULL;

	return manifest && strstr(manifest, id);
}

/* NULL: the file is no archive, or lacks the member. */
static char *read_member(const char *archive, const char *name)
{
	_cleanup_(pack_close) struct pack tar;

	return pack_open_archive(&tar, archive) && pack_skip_to(&tar, name) ? pack_read_text(&tar)
									    : NULL;
}

static json_t *read_manifest(const char *archive)
{
	_cleanup_free_ char *text = read_member(archive, EXPORT_MANIFEST);
	json_t *manifest = text ? json_loads(text, 0, NULL) : NULL;
	long long format = json_integer_value(json_object_get(manifest, "format"));

	if (!text)
		fail(HV_BAD_INPUT,
		     "%s was not written by 'hvcluster vm export'; for a disk image use 'hvcluster "
		     "vm create --image'",
		     archive);
	if (format < 1)
		fail(HV_CORRUPT, "%s is damaged (" EXPORT_MANIFEST " has no format): copy it again",
		     archive);
	if (format > EXPORT_FORMAT)
		fail(HV_BAD_INPUT,
		     "%s has format %lld, this release reads formats up to %d: upgrade hvcluster",
		     archive, format, EXPORT_FORMAT);
	return manifest;
}

static _noreturn_ void fail_incomplete(const char *archive, const char *name)
{
	fail(HV_CORRUPT, "%s is incomplete (%s is missing): copy it again", archive, name);
}

char *import_definition(const char *archive)
{
	char *xml;

	json_decref(read_manifest(archive));
	xml = read_member(archive, EXPORT_XML);
	if (!xml)
		fail_incomplete(archive, EXPORT_XML);
	return xml;
}

/* The brain checks the values, and closes the VM if it cannot read one. */
static void take_firewall_text(const json_t *firewall, const char *key, char **field)
{
	const char *text = json_string_value(json_object_get(firewall, key));

	message_set(field, text ? text : "?");
}

void import_labels(const char *archive, Hv__VmPlan *plan)
{
	json_auto_t *manifest = read_manifest(archive);
	const char *tags = json_string_value(json_object_get(manifest, "tags"));
	const char *notes = json_string_value(json_object_get(manifest, "notes"));
	const json_t *firewall = json_object_get(manifest, "firewall");

	message_set(&plan->tags, tags ? tags : "");
	message_set(&plan->notes, notes ? notes : "");
	if (!firewall)
		return;
	plan->files->firewall = MESSAGE_NEW(exported_firewall);
	take_firewall_text(firewall, "groups", &plan->files->firewall->groups);
	take_firewall_text(firewall, "guard", &plan->files->firewall->guard);
	take_firewall_text(firewall, "nics", &plan->files->firewall->nics);
}

/* Each member's SHA-256 in hexadecimal, and the text of SHA256SUMS. NULL: not read yet. */
struct found {
	char *manifest, *xml, *files[FILES_MAX], *listed;
};

static void found_done(struct found *found)
{
	free(found->manifest);
	free(found->xml);
	free(found->listed);
	for (size_t i = 0; i < FILES_MAX; i++)
		free(found->files[i]);
}

static size_t index_of(const Hv__VmFiles *files, const char *name)
{
	for (size_t i = 0; i < files->n_files && i < FILES_MAX; i++)
		if (strcmp(files->files[i]->name, name) == 0)
			return i;
	fail(HV_BAD_INPUT,
	     "%s holds '%.80s', which is no file of the VM: pack it again without that",
	     files->archive, name);
}

static char **place_of(struct found *found, const Hv__VmFiles *files, const char *name)
{
	if (strcmp(name, EXPORT_MANIFEST) == 0)
		return &found->manifest;
	if (strcmp(name, EXPORT_XML) == 0)
		return &found->xml;
	if (strcmp(name, EXPORT_SUMS) == 0)
		return &found->listed;
	return &found->files[index_of(files, name)];
}

static void read_file(struct pack *tar, const char *name, const Hv__VmFiles *files,
		      struct found *found)
{
	char **place = place_of(found, files, name);
	_cleanup_free_ char *text = NULL, *path = NULL;

	if (*place)
		fail(HV_BAD_INPUT, "%s holds %s twice: pack each VM on its own", tar->path, name);
	if (!pack_is_plain(tar))
		fail(HV_BAD_INPUT,
		     "%s in %s is not a plain file: pack it again without links and --sparse", name,
		     tar->path);
	if (place == &found->listed) {
		*place = pack_read_text(tar);
	} else if (place == &found->manifest || place == &found->xml) {
		text = pack_read_text(tar);
		*place = sum_of_text(text);
	} else {
		path = path_join(files->folder, name);
		room_need(path, volume_space(path), (uint64_t)archive_entry_size(tar->entry),
			  ROOM_ORDINARY);
		*place = pack_extract(tar, path, &nettle_sha256);
	}
}

static void check_sum(const char *archive, const char *listed, const char *name, const char *sum)
{
	_cleanup_free_ char *line = sum ? hv_xasprintf("%s  %s\n", sum, name) : NULL;

	if (!sum)
		fail_incomplete(archive, name);
	if (!strstr(listed, line))
		fail(HV_CORRUPT,
		     "%s is damaged (%s has a wrong checksum): copy it again; if you have changed "
		     "that file, renew " EXPORT_SUMS,
		     archive, name);
}

static void accept_file(const Hv__VmPlan *plan, const Hv__NewFile *file)
{
	_cleanup_free_ char *path = path_join(plan->files->folder, file->name), *why = NULL;
	struct disk_image image;

	if (file->kind == HV__NEW_FILE__KIND__SEED && !plan->files->keeps_identity)
		seed_renew(path, path, plan);
	if (file->kind == HV__NEW_FILE__KIND__DISK &&
	    (strcmp(foreign_image_format(&(struct foreign_image){.path = path, .name = file->name}),
		    "qcow2") != 0 ||
	     qemu_img_info(path, "qcow2", &image, &why) != HV_OK))
		fail(HV_BAD_INPUT, "%s in the archive is not usable: %s", file->name,
		     why ? why : "not qcow2");
}

void import_files(const Hv__VmPlan *plan)
{
	const Hv__VmFiles *files = plan->files;
	_cleanup_(pack_close) struct pack tar;
	bool is_archive = pack_open_archive(&tar, files->archive);
	_cleanup_(found_done) struct found found = {0};
	size_t disks_done = 0, disks = files_count(files, HV__NEW_FILE__KIND__DISK);

	for (const char *name; is_archive && (name = pack_next_file(&tar));) {
		bool is_disk = path_has_suffix(name, ".qcow2") && disks_done < disks;

		/* A small file is done at once, so it gets no share of the progress. */
		progress_part(is_disk ? disks_done++ : 0, is_disk ? disks : SIZE_MAX);
		read_file(&tar, name, files, &found);
	}
	if (!found.listed)
		fail_incomplete(files->archive, EXPORT_SUMS);
	if (!found.xml || strcmp(found.xml, files->source_sum) != 0)
		fail(HV_TRY_AGAIN, "%s was replaced meanwhile: repeat the command", files->archive);
	check_sum(files->archive, found.listed, EXPORT_XML, found.xml);
	check_sum(files->archive, found.listed, EXPORT_MANIFEST, found.manifest);
	for (size_t i = 0; i < files->n_files && i < FILES_MAX; i++) {
		const Hv__NewFile *file = files->files[i];

		/* A VM that never ran may have no NVRAM or TPM state yet. */
		if (found.files[i] || !firmware_is_file(file) || strstr(found.listed, file->name))
			check_sum(files->archive, found.listed, file->name, found.files[i]);
		accept_file(plan, file);
	}
}
