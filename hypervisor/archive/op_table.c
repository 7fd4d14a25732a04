/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/archive/op_table.h"

#include "hypervisor/archive/action_table.h"
#include "proto/message.h"

#include <sys/param.h>

#define KEPT_MS (ACTIONS_KEPT_DAYS * UINT64_C(86400000))

/* Routine operations are numbered from 1 upwards, and the others from -1 downwards, as actions are. */
#define NEXT_LINE                                                                                  \
	"iif(?4, max(0, coalesce((SELECT max(line) FROM operations), 0)) + 1,"                     \
	" min(0, coalesce((SELECT min(line) FROM operations), 0)) - 1)"
#define EXPIRE(side, order)                                                                        \
	"DELETE FROM operations WHERE line IN (SELECT line FROM operations WHERE " side            \
	" ORDER BY line " order " LIMIT 2) AND (wall_ms < ?1 OR abs(line) <= ?2)"

/* Each new operation takes at most two old ones of its side with it, whatever the date says. */
static void expire(struct archive_db *db, const Hv__EndedOp *added)
{
	uint64_t line = (uint64_t)llabs(sqlite3_last_insert_rowid(db->sql));

	archive_db_step(db, archive_db_bind(db,
					    added->routine ? EXPIRE("line > 0", "ASC")
							   : EXPIRE("line < 0", "DESC"),
					    "ii", added->wall_ms - MIN(added->wall_ms, KEPT_MS),
					    line - MIN(line, OPS_KEPT_MAX)));
}

void op_table_add(struct archive_db *db, const Hv__ActionLines *lines)
{
	for (size_t i = 0; i < lines->n_ops; i++) {
		const Hv__EndedOp *e = lines->ops[i];

		archive_db_step(db, archive_db_bind(db,
						    "INSERT OR IGNORE INTO operations (line, op,"
						    " wall_ms, info) VALUES (" NEXT_LINE
						    ", ?1, ?2, ?3)",
						    "iibi", e->op, e->wall_ms, e->info.data,
						    e->info.len, (uint64_t)e->routine));
		if (!db->error && sqlite3_changes(db->sql))
			expire(db, e);
	}
}

/* An archive gets the table when it is next written to. */
static bool has_table(struct archive_db *db)
{
	sqlite3_stmt *s =
	    archive_db_bind(db, "SELECT 1 FROM sqlite_master WHERE name = 'operations'", "");
	bool found = false;

	while (archive_db_step(db, s))
		found = true;
	return found;
}

void op_table_read(struct archive_db *db, uint64_t op, Hv__ActionLines *ret)
{
	sqlite3_stmt *s =
	    has_table(db)
		? archive_db_bind(db, "SELECT wall_ms, info FROM operations WHERE op = ?", "i", op)
		: NULL;

	while (archive_db_step(db, s)) {
		Hv__EndedOp *e = MESSAGE_NEW(ended_op);
		const void *info = sqlite3_column_blob(s, 1);

		e->op = op;
		e->wall_ms = column_number(s, 0);
		e->info.len = (size_t)sqlite3_column_bytes(s, 1);
		e->info.data = info ? hv_xmemdup(info, e->info.len) : NULL;
		MESSAGE_APPEND(ret, ops, e);
	}
}
