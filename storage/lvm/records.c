/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The verbs of vm-records for a LUN that is no storage yet. They only read, straight from its catalog, so
 * a plan need not take the LUN from its cluster. Once it is a storage, it is a folder.
 */
#include "storage/records/program.h"

#include "base/file.h"
#include "proto/storage_kind.h"
#include "storage/lvm/luns.h"
#include "storage/lvm/server/table.h"

static int lun = -1;
static Hv__LunCatalog *catalog;

/* `at` counts from the first extent. The caller frees `data`. */
static ProtobufCBinaryData read_blocks(uint64_t at, size_t len)
{
	size_t whole = roundup(MAX(len, 1), LUN_BLOCK);
	uint8_t *data = aligned_alloc(LUN_BLOCK, whole);

	hv_assert(data);
	errno = EIO;
	if (pread(lun, data, whole, (off_t)(LUN_DATA_AT + at)) != (ssize_t)whole)
		fail_errno("read", "the LUN");
	return (ProtobufCBinaryData){len, data};
}

static void take_copy(uint64_t at)
{
	ProtobufCBinaryData bytes = read_blocks(at, TABLE_BYTES);
	_cleanup_message_ Hv__LunCatalog *t =
	    summed_unpack_padded(&table_kind, &hv__lun_catalog__descriptor, bytes);

	free(bytes.data);
	if (!t || table_fault(t) || (catalog && catalog->serial >= t->serial))
		return;
	message_freep(&catalog);
	catalog = steal_ptr(t);
}

static void open_catalog(const Hv__RecordJob *job)
{
	const char *source = job->storage->source;
	_cleanup_free_ char *wwid = hv_xstrndup(source, strcspn(source, ",")), *why = NULL;
	_cleanup_free_ char *device = catalog ? NULL : lun_device(wwid, &why);

	if (catalog)
		return;
	if (!device)
		fail(HV_NOT_FOUND, "%s", why);
	lun = open(device, O_RDONLY | O_DIRECT | O_CLOEXEC);
	if (lun < 0)
		fail_errno("read", device);
	take_copy(TABLES_AT);
	take_copy(TABLES_AT + TABLE_BYTES);
	if (!catalog)
		fail(HV_CORRUPT, "LUN %s has no catalog that this release can read", wwid);
}

/* Malloc'ed; NULL: it is too deep, or in a hidden folder such as the trash. */
static char *path_of(const char *place, const Hv__LunEntry *e, struct record_names *names)
{
	_cleanup_free_ char *path = hv_xstrdup(e->name);

	for (unsigned depth = 0; e->parent != TOP_FOLDER; depth++) {
		_cleanup_free_ char *below = steal_ptr(path);

		e = table_entry(catalog, e->parent);
		if (depth > names->depth && !names->gap)
			names->gap = hv_xstrdup(TOO_DEEP);
		if (depth > names->depth || *e->name == '.')
			return NULL;
		path = path_join(e->name, below);
	}
	return path_join(place, path);
}

static void list(const Hv__RecordJob *job, struct record_names *ret)
{
	char uuid[HV_UUID_LEN + 1];

	open_catalog(job);
	for (size_t i = 1; i < catalog->n_entries; i++) {
		const Hv__LunEntry *e = catalog->entries[i];
		char *path = record_name_read(e->name, uuid) ? path_of(job->place, e, ret) : NULL;

		if (path)
			MESSAGE_APPEND(ret, at, path);
	}
}

static void look_at_disks(Hv__FoundRecord *found, const char *folder, uint64_t number)
{
	found->displaced = true;
	for (size_t i = 0; i < found->record->n_beside; i++) {
		const char *disk = found->record->beside[i];
		_cleanup_free_ char *home = path_parent(disk);

		found->displaced = found->displaced && strcmp(home, folder) != 0;
		if (!table_child(catalog, number, path_base(disk)))
			MESSAGE_APPEND(found, missing, hv_xstrdup(disk));
	}
}

static Hv__FoundRecord *read_first(const Hv__RecordJob *job, char *const *files, size_t count)
{
	_cleanup_free_ char *folder = path_parent(files[0]);
	const char *rest = text_after(files[0], job->place);
	ProtobufCBinaryData bytes = {0};
	char uuid[HV_UUID_LEN + 1];
	const Hv__LunEntry *e;
	Hv__FoundRecord *found;

	open_catalog(job);
	e = rest && *rest == '/' ? table_resolve(catalog, rest + 1) : NULL;
	if (!e || !record_name_read(e->name, uuid))
		return NULL;
	found = MESSAGE_NEW(found_record);
	message_set(&found->file, files[0]);
	message_set(&found->uuid, uuid);
	if (e->blob)
		bytes = read_blocks(e->blob->at, e->blob->bytes);
	if (e->on_volume)
		record_set_fault(found, RECORD_FAULT(UNREADABLE),
				 "it can be read once the LUN is a storage");
	else
		record_file_read_in(folder, bytes, found);
	free(bytes.data);
	if (found->record)
		look_at_disks(found, folder, e->parent);
	return found;
}

const struct record_verbs lun_records = {.list = list, .read = read_first};
