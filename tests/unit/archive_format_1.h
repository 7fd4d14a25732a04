/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_format_1.h - an archive of format 1: three minutes of the subject "vm a", and one action. */
#ifndef HV_TESTS_ARCHIVE_FORMAT_1_H
#define HV_TESTS_ARCHIVE_FORMAT_1_H

static const char archive_format_1[] =
    "CREATE TABLE slots (slot INTEGER PRIMARY KEY, step INTEGER NOT NULL, open INTEGER NOT NULL);"
    "INSERT INTO slots VALUES (4, 28800004, 0), (5, 28800005, 1), (1000, 5760000, 1);"
    "CREATE TABLE points (slot INTEGER, subject INTEGER, point BLOB NOT NULL,"
    " PRIMARY KEY (slot, subject)) WITHOUT ROWID;"
    "INSERT INTO points VALUES (4, 2306540103235882943, X'0a01021202c8011a0164'),"
    " (5, 2306540103235882943, X'0a01011202bc051a0100'),"
    " (1000, 2306540103235882943, X'0a01021202c8011a0164');"
    "CREATE TABLE actions (line INTEGER PRIMARY KEY, id INTEGER, wall_ms INTEGER, user TEXT,"
    " action TEXT, vm TEXT, uuid TEXT, node TEXT, target TEXT, details TEXT, result TEXT,"
    " text TEXT, took_ms INTEGER, op INTEGER, part_of INTEGER);"
    "INSERT INTO actions VALUES (-1, 40960, 1728000240000, 'alice@host1', 'vm migrate', 'web1',"
    " '11111111-2222-3333-4444-555555555555', 'host1', 'host2', '', 'done', '', 4200, 40961, 0);"
    "CREATE UNIQUE INDEX actions_by_date ON actions (wall_ms, id);"
    "CREATE INDEX actions_by_uuid ON actions (substr(uuid, -8), wall_ms, id);"
    "CREATE INDEX actions_running ON actions (op) WHERE result = 'running';"
    "PRAGMA user_version = 1;";

#endif
