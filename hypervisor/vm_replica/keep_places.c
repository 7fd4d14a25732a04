/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A copy's folders, and its NVRAM, TPM state and seed. */
#include "hypervisor/vm_replica/keep.h"

#include "hypervisor/definition/domain_xml.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"

#include <string.h>
#include <sys/stat.h>

/* The same on each host and after each crash, and apart from that of a former replication. */
static char *folder_in(const char *parent, const char *name, const char *link)
{
	_cleanup_free_ char *sum = sum_of_text(link);

	return hv_xasprintf("%s/%s-%.8s" VM_FOLDER_SUFFIX, parent, name, sum);
}

const char *place_of(Hv__ReplicaMap *const *places, size_t count, const char *path)
{
	const Hv__ReplicaMap *found = INNERMOST_ITEM(path, places, count, from);

	return found ? found->to : "";
}

char *place_folder(const Hv__KeepDuty *grant, const char *storage, const char *name,
		   const char *link)
{
	for (size_t i = 0; i < grant->n_storages; i++)
		if (!*storage || strcmp(grant->storages[i]->from, storage) == 0)
			return folder_in(grant->storages[i]->to, name, link);
	if (!grant->n_storages)
		fail(HV_REFUSED,
		     "the replica's site grants no storage: see 'hvcluster site set' there");
	fail(HV_NOT_FOUND,
	     "the replica's site grants no storage '%.64s': map the VM's storage to another one, "
	     "with "
	     "--storage FROM=%s",
	     storage, grant->storages[0]->from);
}

static bool has_marker(const char *folder)
{
	_cleanup_free_ char *marker = path_join(folder, STORAGE_MARKER_FILE);

	return file_exists(marker);
}

/* A storage may be mounted within another, so the search ends at a granted one. */
bool place_is_mounted(const Hv__KeepDuty *grant, const char *folder)
{
	_cleanup_free_ char *parent = path_folder(folder);

	if (has_marker(folder))
		return true;
	for (size_t i = 0; i < grant->n_storages; i++)
		if (storage_lies_in(grant->storages[i]->to, folder))
			return false;
	return strcmp(parent, folder) != 0 && file_exists(parent) &&
	       place_is_mounted(grant, parent);
}

void place_prepare(const struct keeper *k, const char *path)
{
	if (keep_verbs_at(path)->prepare)
		keep_verbs_at(path)->prepare(k, path);
}

/* The VM's original site need not grant any storage. */
char *place_new_folder(const struct keeper *k, const char *storage)
{
	const Hv__KeepDuty *grant = k->duty->keep;

	if ((!storage || !grant->n_storages) && folder_belongs_to(k->home, k->duty->uuid))
		return hv_xstrdup(k->home);
	if (!storage || !grant->n_storages)
		return folder_in(k->home, k->duty->name, k->duty->link);
	return place_folder(grant, storage, k->duty->name, k->duty->link);
}

/* ---- small files */

/* No data stands for a missing file, which libvirt makes at the first start. */
static void put_file(const struct keeper *k, const char *path, ProtobufCBinaryData data)
{
	_cleanup_free_ char *real = realpath(path, NULL);
	ProtobufCBinaryData now = file_get(path);
	bool same = firmware_same(now, data);
	struct stat st;

	free(now.data);
	if (same)
		return;
	place_prepare(k, path);
	if (data.len) {
		file_put(real ? real : path, data.data, data.len,
			 stat(path, &st) == 0 ? &st : NULL);
	} else if (real) {
		_cleanup_free_ char *folder = path_folder(real);

		file_delete(real, DELETE_COPIED);
		path_sync(folder);
	}
}

static void put_firmware(const struct keeper *k, const char *xml)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));
	_cleanup_message_ Hv__FirmwareState *copy = MESSAGE_NEW(firmware_state);

	if (!files)
		return;
	firmware_find_local(files);
	FIRMWARE_EACH (kind) {
		const Hv__FirmwarePart *part = firmware_part(k->copy->firmware, kind);
		ProtobufCBinaryData data = part ? part->data : (ProtobufCBinaryData){0};

		if (firmware_is_local(files, kind))
			firmware_part_set(copy, kind, data);
		else if (kind == HV__FIRMWARE_PART__KIND__NVRAM && *files->nvram)
			put_file(k, files->nvram, data);
	}
	if (!copy->n_parts)
		return;
	place_prepare(k, files->copy);
	firmware_state_write(files->copy, copy);
}

void place_small_files(const struct keeper *k, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	if (k->copy->firmware)
		put_firmware(k, xml);
	if (k->copy->seed.len)
		kept_read(xml, strlen(xml), &kept);
	for (size_t i = 0; i < kept.count; i++)
		if (kept.at[i].seed && kept.at[i].image)
			pooled_put_seed(k, kept.at[i].image, k->copy->seed);
		else if (kept.at[i].seed)
			put_file(k, kept.at[i].path, k->copy->seed);
}

void place_drop_nvram(const struct keeper *k, const char *former_xml, const char *xml)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};
	const struct kept *nvram;

	kept_read(former_xml, strlen(former_xml), &before);
	kept_read(xml, strlen(xml), &after);
	nvram = firmware_nvram_beside(&before);
	if (nvram && !kept_first(&after, KEPT_NVRAM) &&
	    folder_belongs_to(before.folder, k->duty->uuid))
		file_delete(nvram->path, DELETE_COPIED);
}

void place_renew_firmware(const char *xml)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));
	_cleanup_message_ Hv__FirmwareState *state =
	    files && *files->copy ? firmware_state_read(files->copy) : NULL;

	if (!state)
		return;
	for (size_t i = 0; i < state->n_parts; i++) {
		message_set(&state->parts[i]->origin, "");
		state->parts[i]->time_s = firmware_now_s();
		state->parts[i]->found = false;
	}
	firmware_state_write(files->copy, state);
}
