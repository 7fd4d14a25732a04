/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/archive/db.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#define BUSY_MS 2000

/* With a write-ahead log, NORMAL syncs rarely, and a power cut still leaves a whole file. */
static const char writer_settings[] = "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;"
				      "PRAGMA journal_size_limit = 8388608;";

static const char tables[] =
    "BEGIN;"
    "CREATE TABLE slots (slot INTEGER PRIMARY KEY, step INTEGER NOT NULL, open INTEGER NOT NULL);"
    "CREATE TABLE points (slot INTEGER, subject INTEGER, point BLOB NOT NULL,"
    " PRIMARY KEY (slot, subject)) WITHOUT ROWID;"
    "CREATE TABLE actions (line INTEGER PRIMARY KEY, id INTEGER, wall_ms INTEGER, user TEXT,"
    " action TEXT, vm TEXT, uuid TEXT, node TEXT, target TEXT, details TEXT, result TEXT,"
    " text TEXT, took_ms INTEGER, op INTEGER, part_of INTEGER);"
    "CREATE UNIQUE INDEX actions_by_date ON actions (wall_ms, id);"
    "CREATE INDEX actions_by_uuid ON actions (substr(uuid, -8), wall_ms, id);"
    "CREATE INDEX actions_running ON actions (op) WHERE result = 'running';"
    "PRAGMA user_version = 1;"
    "COMMIT;";

/* Came later within format 1. A program that does not know the table leaves it alone. */
static const char later_tables[] =
    "CREATE TABLE IF NOT EXISTS operations (line INTEGER PRIMARY KEY, op INTEGER UNIQUE,"
    " wall_ms INTEGER, info BLOB);";

void archive_db_fail(struct archive_db *db, int code, const char *text)
{
	if (db->error)
		return;
	db->code = code;
	db->error = hv_xstrdup(text);
}

static bool check(struct archive_db *db, int code)
{
	if (code != SQLITE_OK)
		archive_db_fail(db, code, sqlite3_errmsg(db->sql));
	return code == SQLITE_OK;
}

/* The statements are right, so SQLITE_ERROR means that a table or column is gone. */
bool archive_db_damaged(const struct archive_db *db)
{
	return db->code == SQLITE_CORRUPT || db->code == SQLITE_NOTADB ||
	       db->code == SQLITE_ERROR || db->code == SQLITE_CONSTRAINT;
}

void archive_db_run(struct archive_db *db, const char *sql)
{
	if (db->sql && !db->error)
		check(db, sqlite3_exec(db->sql, sql, NULL, NULL, NULL));
}

static sqlite3_stmt *statement(struct archive_db *db, const char *sql)
{
	sqlite3_stmt *s = NULL;

	while ((s = sqlite3_next_stmt(db->sql, s)))
		if (!sqlite3_stmt_busy(s) && strcmp(sqlite3_sql(s), sql) == 0)
			return s;
	return check(db, sqlite3_prepare_v2(db->sql, sql, -1, &s, NULL)) ? s : NULL;
}

sqlite3_stmt *archive_db_bind(struct archive_db *db, const char *sql, const char *types, ...)
{
	sqlite3_stmt *s = db->sql && !db->error ? statement(db, sql) : NULL;
	va_list ap;

	va_start(ap, types);
	for (int i = 0; s && types[i]; i++) {
		const void *data = types[i] == 'i' ? NULL : va_arg(ap, const void *);

		if (types[i] == 'i')
			sqlite3_bind_int64(s, i + 1, (sqlite3_int64)va_arg(ap, uint64_t));
		else if (types[i] == 't')
			sqlite3_bind_text(s, i + 1, data, -1, SQLITE_STATIC);
		else
			sqlite3_bind_blob(s, i + 1, data, (int)va_arg(ap, size_t), SQLITE_STATIC);
	}
	va_end(ap);
	return s;
}

bool archive_db_step(struct archive_db *db, sqlite3_stmt *s)
{
	int code = s && !db->error ? sqlite3_step(s) : SQLITE_DONE;

	if (code == SQLITE_ROW)
		return true;
	if (code != SQLITE_DONE)
		check(db, code);
	sqlite3_reset(s);
	return false;
}

static uint64_t format_of(struct archive_db *db)
{
	sqlite3_stmt *s = archive_db_bind(db, "PRAGMA user_version", "");
	uint64_t format = 0;

	while (archive_db_step(db, s))
		format = column_number(s, 0);
	return format;
}

void archive_db_open(struct archive_db *db, const char *folder, bool writes)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/" ARCHIVE_FILE, folder);
	int flags = writes ? SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE : SQLITE_OPEN_READONLY;
	uint64_t format;

	*db = (struct archive_db){0};
	if (!writes && access(path, F_OK) < 0 && errno == ENOENT)
		return;
	if (!check(db, sqlite3_open_v2(path, &db->sql, flags | SQLITE_OPEN_NOMUTEX, NULL)))
		return;
	sqlite3_busy_timeout(db->sql, BUSY_MS);
	format = format_of(db);
	if (format > ARCHIVE_FORMAT)
		archive_db_fail(db, SQLITE_CANTOPEN, "a later release has written the archive");
	if (writes)
		archive_db_run(db, writer_settings);
	if (writes && !format)
		archive_db_run(db, tables);
	else if (!format && !db->error)
		archive_db_close(db);
	if (writes)
		archive_db_run(db, later_tables);
}

void archive_db_close(struct archive_db *db)
{
	sqlite3_stmt *s;

	while (db->sql && (s = sqlite3_next_stmt(db->sql, NULL)))
		sqlite3_finalize(s);
	sqlite3_close(db->sql);
	free(db->error);
	*db = (struct archive_db){0};
}
