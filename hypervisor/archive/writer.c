/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/archive/writer.h"

#include "base/file.h"
#include "base/put_aside.h"
#include "base/size.h"
#include "hypervisor/archive/action_table.h"
#include "hypervisor/archive/load_table.h"
#include "hypervisor/archive/op_table.h"
#include "proto/message.h"
#include "storage/room.h"

#include <string.h>

struct archive_writer {
	char *folder;
	struct archive_db db;
};

void archive_batch_done(struct archive_batch *batch)
{
	for (size_t i = 0; i < batch->n_minutes; i++)
		message_freep(&batch->minutes[i]);
	for (size_t i = 0; i < batch->n_actions; i++)
		message_freep(&batch->actions[i]);
	free(batch->minutes);
	free(batch->actions);
	*batch = (struct archive_batch){0};
}

struct archive_writer *archive_writer_new(const char *folder)
{
	struct archive_writer *w = hv_xcalloc(1, sizeof(*w));

	w->folder = hv_xstrdup(folder);
	return w;
}

void archive_writer_free(struct archive_writer *w)
{
	archive_db_close(&w->db);
	free(w->folder);
	free(w);
}

static bool has_moved(const struct archive_db *db)
{
	int moved = 0;

	return db->sql &&
	       sqlite3_file_control(db->sql, "main", SQLITE_FCNTL_HAS_MOVED, &moved) == SQLITE_OK &&
	       moved;
}

/* The cluster's log is on the same file system, and must not lose its last room to the archive. */
static char *lack_of_room(const char *folder)
{
	struct space space;

	if (!path_space(folder, &space) || room_fits(space, 0, ROOM_SCRATCH))
		return NULL;
	return hv_xasprintf("%s has less than %s free", folder,
			    HV_SIZE_TEXT(room_reserve(space, 0, ROOM_SCRATCH)));
}

static char *write_batch(struct archive_writer *w, const struct archive_batch *batch)
{
	struct archive_db *db = &w->db;
	char *lack;

	if (db->error || has_moved(db))
		archive_db_close(db);
	if (!db->sql && mkdir(w->folder, 0700) < 0 && errno != EEXIST)
		return hv_xasprintf("%s cannot be made: %s", w->folder, strerror(errno));
	lack = lack_of_room(w->folder);
	if (lack)
		return lack;
	if (!db->sql)
		archive_db_open(db, w->folder, true);
	archive_db_run(db, "BEGIN IMMEDIATE");
	for (size_t i = 0; i < batch->n_actions; i++) {
		action_table_add(db, batch->actions[i]);
		op_table_add(db, batch->actions[i]);
	}
	for (size_t i = 0; i < batch->n_minutes; i++)
		load_table_add(db, batch->minutes[i]);
	archive_db_run(db, "COMMIT");
	return db->error ? hv_xasprintf("%s/" ARCHIVE_FILE ": %s", w->folder, db->error) : NULL;
}

static bool put_aside(struct archive_writer *w)
{
	archive_db_close(&w->db);
	return folder_put_aside(w->folder, ARCHIVE_DAMAGED);
}

struct archive_outcome archive_write(struct archive_writer *w, const struct archive_batch *batch,
				     bool damaged)
{
	struct archive_outcome outcome = {.put_aside = damaged && put_aside(w)};

	outcome.problem = write_batch(w, batch);
	if (archive_db_damaged(&w->db) && !outcome.put_aside && put_aside(w)) {
		free(outcome.problem);
		outcome = (struct archive_outcome){write_batch(w, batch), true};
	}
	return outcome;
}
