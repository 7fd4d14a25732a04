/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * db.h - one connection to the archive's file, and its tables (doc/internals/formats.md). Blocks.
 *
 * The first error sticks: all later calls do nothing, and steps find no rows. So a caller looks at
 * `error` once, at the end. A reader of an archive that does not exist yet finds no rows, either.
 */
#ifndef HV_HYPERVISOR_ARCHIVE_DB_H
#define HV_HYPERVISOR_ARCHIVE_DB_H

#include "proto/archive.h"

#include <sqlite3.h>

#define ARCHIVE_FILE "archive.db"
#define ARCHIVE_FORMAT 1

struct archive_db {
	sqlite3 *sql; /* NULL: there is no archive */
	int code;     /* SQLite's, of the error */
	char *error;
};

/* A writer makes the file and its tables. Close `db` after an error, too. */
void archive_db_open(struct archive_db *db, const char *folder, bool writes);
void archive_db_close(struct archive_db *db);
bool archive_db_damaged(const struct archive_db *db);
void archive_db_fail(struct archive_db *db, int code, const char *text);

void archive_db_run(struct archive_db *db, const char *sql);
/*
 * The statement for this text, which the connection keeps, with a value for each letter of `types`:
 * 'i' a uint64_t, 't' a string, 'b' a pointer and a size_t. They are borrowed. NULL after an error.
 */
sqlite3_stmt *archive_db_bind(struct archive_db *db, const char *sql, const char *types, ...);
/* True: there is a row. Otherwise the statement has ended. `s` may be NULL. */
bool archive_db_step(struct archive_db *db, sqlite3_stmt *s);

static inline uint64_t column_number(sqlite3_stmt *s, int column)
{
	return (uint64_t)sqlite3_column_int64(s, column);
}

#endif
