/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_box.h - an archive in a temporary folder. */
#ifndef HV_TESTS_ARCHIVE_BOX_H
#define HV_TESTS_ARCHIVE_BOX_H

#include "hypervisor/archive/action_table.h"
#include "hypervisor/archive/op_table.h"
#include "hypervisor/archive/writer.h"
#include "proto/message.h"

#include <criterion/criterion.h>
#include <ftw.h>
#include <stdio.h>

/* Each test is a process of its own. */
static char box[64], folder[96];
static struct archive_writer *writer;

static inline void open_box(void)
{
	snprintf(box, sizeof(box), "/tmp/hv-archive-XXXXXX");
	cr_assert(mkdtemp(box));
	snprintf(folder, sizeof(folder), "%s/" ARCHIVE_FOLDER, box);
	writer = archive_writer_new(folder);
}

static inline int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	return remove(path);
}

static inline void close_box(void)
{
	archive_writer_free(writer);
	nftw(box, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

/* Takes `lines`. */
static inline void write_lines(Hv__ActionLines *lines)
{
	struct archive_batch batch = {0};
	const char *problem;

	MESSAGE_APPEND(&batch, actions, lines);
	problem = archive_write(writer, &batch, false).problem;
	cr_assert_null(problem, "%s", problem);
	archive_batch_done(&batch);
}

/* Newest first. The caller frees. */
static inline Hv__ActionLines *read_lines(const Hv__ActionQuery *query)
{
	Hv__ActionLines *lines = MESSAGE_NEW(action_lines);
	struct archive_db db;

	archive_db_open(&db, folder, false);
	if (query->op)
		op_table_read(&db, query->op, lines);
	else
		action_table_read(&db, query, lines);
	cr_assert_null(db.error, "%s", db.error);
	archive_db_close(&db);
	return lines;
}

static inline Hv__ActionQuery all_lines(void)
{
	Hv__ActionQuery query = HV__ACTION_QUERY__INIT;

	query.limit = ACTIONS_PAGE_MAX;
	return query;
}

#endif
