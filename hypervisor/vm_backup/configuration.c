/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster's configuration as a point with one file, which 'hvcluster backup' writes. */
#include "hypervisor/vm_backup/vm_backup.h"

#include "base/clock.h"
#include "proto/configuration_id.h"

#include <string.h>
#include <unistd.h>

#define FILE_NAME "configuration.backup"
#define PIECE_BYTES (1U << 20) /* a piece is a blob, and fits in the answer to a query */
#define POLL_MS 200

/* The file has secrets, so it lies in memory, and only until it is open. */
static FILE *fetch(const Hv__BackupRun *run)
{
	_cleanup_free_ char *path = path_join(run->run_dir, FILE_NAME);
	const char *const argv[] = {"hvcluster", "backup", path, NULL};
	_cleanup_program_ struct program *p = NULL;
	FILE *f;

	unlink(path);
	p = program_start(argv, NULL, 0);
	while (!program_wait(p, POLL_MS))
		continue;
	if (program_error(p))
		fail(HV_FAILED, "%s", program_error(p));
	f = fopen(path, "re");
	if (!f || unlink(path) != 0)
		fail_errno("read", path);
	return f;
}

static struct id store_file(struct repo *r, FILE *f, uint64_t *ret_bytes)
{
	struct packer data = {.repo = r}, trees = {.repo = r, .tree = true};
	_cleanup_free_ uint8_t *piece = hv_xcalloc(PIECE_BYTES, 1);
	_cleanup_free_ struct id *ids = NULL;
	json_auto_t *folder = json_array();
	size_t count = 0;
	struct id top;

	for (size_t len; (len = fread(piece, 1, PIECE_BYTES, f)) > 0; *ret_bytes += len) {
		struct id id = id_of(piece, len);

		/* A stored piece is read, so that a damaged one is stored again. */
		free(blob_read(r, &id, false).data);
		ids = hv_xrealloc(ids, count + 1, sizeof(*ids));
		ids[count++] = packer_add(&data, piece, len);
	}
	if (ferror(f))
		fail_errno("read", FILE_NAME);
	dir_add_file(folder, FILE_NAME, *ret_bytes, ids, count);
	top = dir_store(&trees, folder);
	packer_done(&data);
	packer_done(&trees);
	index_save(r);
	return top;
}

/* These points are no job's, and so have a retention of their own. */
static void set_retention(Hv__BackupWork *work)
{
	message_set(&work->job, "configuration");
	work->keep = MESSAGE_NEW(backup_keep);
	work->keep->last = 10;
	work->keep->daily = 14;
	work->keep->weekly = 8;
	work->keep->monthly = 12;
	message_set(&work->keep->time_zone, "UTC");
}

struct repo *configuration_store(const Hv__BackupRun *run)
{
	Hv__BackupDraft *draft = run->work->draft = MESSAGE_NEW(backup_draft);
	struct store *s = open_target(run, false);
	struct repo *r = open_repo(s, CONFIGURATION_UUID, true);
	FILE *f = fetch(run);
	struct id top;

	draft->time_s = wall_ms() / 1000;
	repo_need_lock(r, LOCK_SHARED);
	index_load(r, false);
	top = store_file(r, f, &draft->bytes);
	fclose(f);
	index_free(r);
	repo_unlock(r);
	message_set(&draft->tree, id_text(&top).at);
	draft->read_bytes = draft->bytes;
	draft->stored_bytes = s->sent_bytes;
	set_retention(run->work);
	return r;
}

Hv__BackupConfiguration *configuration_read(const Hv__BackupRun *run)
{
	struct repo *r = open_repo(open_target(run, false), CONFIGURATION_UUID, false);
	Hv__BackupConfiguration *answer = MESSAGE_NEW(backup_configuration);
	uint64_t place = run->query->offset / PIECE_BYTES;
	_cleanup_points_ struct points points = {0};
	json_auto_t *top = NULL;
	struct bytes piece = {0};
	const json_t *content;
	const struct point *p;
	struct id id;

	points_load(r, &points);
	p = points_find(&points, run->query->point);
	if (!p)
		fail(HV_NOT_FOUND, "configuration %.20s was removed meanwhile", run->query->point);
	index_load(r, true);
	top = dir_load(r, &p->tree);
	content = json_object_get(dir_find(top, FILE_NAME), "content");
	if (id_parse(json_string_value(json_array_get(content, place)), &id))
		piece = blob_read(r, &id, false);
	answer->more = place + 1 < json_array_size(content);
	if (!piece.data || (answer->more ? piece.len != PIECE_BYTES : piece.len > PIECE_BYTES))
		fail(HV_CORRUPT,
		     "configuration %s is damaged: name another of 'hvcluster backups "
		     "configurations'",
		     p->facts->id);
	answer->data = (ProtobufCBinaryData){piece.len, piece.data};
	return answer;
}
