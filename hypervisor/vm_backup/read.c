/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stores all that a VM keeps, and gives the tree of a point that is not one yet. */
#include "hypervisor/vm_backup/vm_backup.h"

#include "proto/point_facts.h"
#include "storage/guest_path.h"

#include <string.h>
#include <sys/stat.h>

bool is_stored(const struct reading *r, xmlNodePtr disk)
{
	return source_has(&r->source, disk);
}

static void check_disk(const struct reading *r, xmlNodePtr disk)
{
	const char *obstacle = source_obstacle(disk, r->run->work->live);

	if (obstacle)
		fail(HV_REFUSED,
		     "disk %s %s; leave it out with 'hvcluster vm set %s backup_skip=%s'",
		     device_key(disk), obstacle, r->run->name, device_key(disk));
}

Hv__BasisDisk *add_disk(struct reading *r, const char *name, uint64_t bytes)
{
	Hv__BasisDisk *d = disk_new(name, bytes, r->run->chunk_bytes);

	MESSAGE_APPEND(r->disks, disks, d);
	return d;
}

/* ---- the tree */

static void add_bytes(struct reading *r, json_t *top, const char *name, const void *data,
		      size_t len)
{
	struct id id = ledger_store(&r->writer.data[0], data, len);

	dir_add_file(top, name, len, &id, 1);
}

static void add_firmware(struct reading *r, json_t *top)
{
	FIRMWARE_EACH (kind) {
		const Hv__FirmwarePart *part = firmware_part(r->firmware, kind);

		if (part && part->data.len)
			add_bytes(r, top, firmware_file_name(kind), part->data.data,
				  part->data.len);
	}
}

static void add_seed(struct reading *r, json_t *top, json_t *manifest, xmlNodePtr disk)
{
	const char *path = device_source(disk);
	ProtobufCBinaryData seed = {0};

	if (!dir_find(top, SEED_NAME) && seed_belongs_to(path, r->run->uuid))
		seed = volume_load(path);
	if (!seed.len)
		return;
	add_bytes(r, top, SEED_NAME, seed.data, seed.len);
	r->seed = disk;
	json_object_set_new(manifest, "seed", json_string(device_key(disk)));
	free(seed.data);
}

static json_t *attributes_of(const Hv__BackupWork *work)
{
	json_t *all = json_object();

	for (size_t i = 0; i < work->n_attribute_keys && i < work->n_attribute_values; i++)
		json_object_set_new(all, work->attribute_keys[i],
				    json_string(work->attribute_values[i]));
	return all;
}

static void note_date(struct reading *r, xmlNodePtr disk)
{
	_cleanup_free_ char *key = hv_xasprintf(POINT_WRITTEN "%s", device_key(disk));
	const char *file = device_source(disk);
	struct stat st;

	if (*file == '/' && stat(file, &st) == 0 && S_ISREG(st.st_mode))
		json_object_set_new(
		    r->attributes, key,
		    json_sprintf("%lld", (long long)st.st_mtime - guest_date_lag_s(file)));
}

static struct id store_top(struct reading *r)
{
	const Hv__BackupRun *run = r->run;
	json_auto_t *top = json_array(), *disks = json_array();
	json_auto_t *manifest =
	    json_pack("{si ss ss sO so}", "format", POINT_FORMAT, "name", run->name, "uuid",
		      run->uuid, "disks", disks, "attributes", steal_ptr(r->attributes));
	_cleanup_free_ char *text = NULL;

	for (size_t i = 0; i < r->disks->n_disks; i++) {
		const Hv__BasisDisk *d = r->disks->disks[i];
		struct id tree = disk_store_tree(&r->writer.trees, d);

		dir_add_folder(top, d->name, &tree);
		json_array_append_new(disks, json_pack("{ss sI sI}", "name", d->name, "bytes",
						       (json_int_t)d->bytes, "chunk_bytes",
						       (json_int_t)d->chunk_bytes));
		r->draft->bytes += d->bytes;
	}
	TREE_NAMED (disk, tree_section(r->doc, "devices"), "disk")
		add_seed(r, top, manifest, disk);
	add_firmware(r, top);
	add_bytes(r, top, POINT_XML, run->xml, strlen(run->xml));
	text = json_dumps(manifest, JSON_INDENT(1));
	if (!text)
		fail(HV_PROTOCOL, "the VM's name is malformed");
	add_bytes(r, top, POINT_MANIFEST, text, strlen(text));
	return dir_store(&r->writer.trees, top);
}

static void finish_writing(struct reading *r, const struct id *top)
{
	struct repo *repo = r->writer.repo;
	bool whole = true;

	disk_writer_flush(&r->writer);
	for (size_t i = 0; i < r->disks->n_disks; i++)
		whole &= disk_is_whole(repo, r->disks->disks[i]);
	if (whole)
		ledger_add(repo, LEDGER_POINT, top, NULL);
	ledger_save(repo);
}

void add_note(struct reading *r, const char *text, const char *disk)
{
	size_t len = strlen(r->note);

	snprintf(r->note + len, sizeof(r->note) - len, "%s%s%.20s", len ? "; " : "", text, disk);
}

void add_warning(struct reading *r, const char *text, const char *disk)
{
	_cleanup_free_ char *marked = hv_xasprintf(HV_WARNING "%s", text);

	r->codes |= CODE_WARNS;
	add_note(r, marked, disk);
}

/* Also names the disks of backup_skip: a new disk may have got the name of a removed one. */
static void note_missing_disks(struct reading *r)
{
	bool warn = !r->disks->n_disks;

	TREE_NAMED (disk, tree_section(r->doc, "devices"), "disk") {
		if (device_is_drive(disk) || !tree_child(disk, "source") || is_stored(r, disk) ||
		    disk == r->seed)
			continue;
		if (warn)
			add_warning(r, "the restore point has none of the VM's disks", "");
		warn = false;
		add_note(r,
			 disk_is_own(disk)	 ? "backup_skip leaves out disk "
			 : disk_is_written(disk) ? "without the shared disk "
						 : "without the read-only disk ",
			 device_key(disk));
	}
}

/* A distrusted basis is removed, or the next backup would go on from it. */
static Hv__BackupBasis *trusted_basis(struct repo *repo, uint64_t full_run)
{
	_cleanup_message_ Hv__BackupBasis *basis = basis_load(repo);

	if (!full_run || basis->full_run == full_run)
		return steal_ptr(basis);
	basis_remove(repo);
	return MESSAGE_NEW(backup_basis);
}

Hv__BackupResult *read_vm(const Hv__BackupRun *run)
{
	struct reading r = {.run = run,
			    .doc = xml_read(run->xml),
			    .attributes = attributes_of(run->work),
			    .disks = MESSAGE_NEW(backup_basis),
			    .draft = MESSAGE_NEW(backup_draft)};
	Hv__BackupResult *result = MESSAGE_NEW(backup_result);
	struct store *s;
	struct repo *repo;
	struct id top;

	r.source = (struct source){r.doc, run->work->skipped_disks, run->work->n_skipped_disks};
	TREE_NAMED (disk, tree_section(r.doc, "devices"), "disk") {
		if (!is_stored(&r, disk))
			continue;
		check_disk(&r, disk);
		note_date(&r, disk);
	}
	s = open_target(run, false);
	store_keep_reserve(s);
	repo = open_repo(s, run->uuid, true);
	repo_need_lock(repo, LOCK_SHARED);
	if (run->work->full_run)
		index_load(repo, false);
	else
		ledger_open(repo);
	disk_writer_init(&r.writer, repo);
	r.former = trusted_basis(repo, run->work->full_run);
	judge_originals(&r);
	if (run->work->live)
		read_live(&r);
	else
		read_stopped(&r);
	judge_originals(&r);
	top = store_top(&r);
	finish_writing(&r, &top);
	find_emptied(&r, &top);
	note_missing_disks(&r);
	note_damage(&r);
	message_set(&r.draft->tree, id_text(&top).at);
	r.draft->read_bytes = r.writer.read_bytes;
	r.draft->stored_bytes = s->sent_bytes;
	result->draft = r.draft;
	message_set(&result->text, r.note);
	result->codes = r.codes;
	return result;
}
