/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/archive/action_table.h"

#include "base/text.h"
#include "proto/message.h"

#include <string.h>
#include <sys/param.h>

#define KEPT_MS (ACTIONS_KEPT_DAYS * UINT64_C(86400000))
#define EFFECTS_LEAD "\nEffects: "
#define COLUMNS                                                                                    \
	"id, wall_ms, user, action, vm, uuid, node, target, details, result, text, took_ms, op, "  \
	"part_of"

/*
 * Scheduled backups are numbered from 1 upwards, and all other lines from -1 downwards. Each kind has
 * its own limit, so hourly backups never push out what people did.
 */
#define IS_ROUTINE "(?3 = '" ACTOR_CLUSTER "' AND instr(?4, 'backup'))"
#define NEXT_LINE                                                                                  \
	"iif(" IS_ROUTINE ", max(0, coalesce((SELECT max(line) FROM actions), 0)) + 1,"            \
	" min(0, coalesce((SELECT min(line) FROM actions), 0)) - 1)"
#define USER_OR_PARENTS                                                                            \
	"iif(?3 != '', ?3, coalesce((SELECT user FROM actions"                                     \
	" WHERE op = ?14 AND result = 'running' ORDER BY line DESC), ''))"

/*
 * Each new line takes at most two expired ones with it. So a date that is wrong by years costs twice
 * the lines of that while, and not the whole year.
 */
static void expire(struct archive_db *db, uint64_t now_ms)
{
	int64_t line = sqlite3_last_insert_rowid(db->sql);

	archive_db_step(db, archive_db_bind(db,
					    "DELETE FROM actions WHERE line IN (SELECT line FROM"
					    " actions WHERE wall_ms < ? ORDER BY wall_ms LIMIT 2)",
					    "i", now_ms - MIN(now_ms, KEPT_MS)));
	if (line > ACTIONS_KEPT_MAX || line < -ACTIONS_KEPT_MAX)
		archive_db_step(
		    db,
		    archive_db_bind(
			db, "DELETE FROM actions WHERE line BETWEEN min(0, ?1) AND max(0, ?1)", "i",
			(uint64_t)(line + (line > 0 ? -ACTIONS_KEPT_MAX : ACTIONS_KEPT_MAX))));
}

/* A command's effects are the second line of its details, so the table is that of every release. */
static void add_line(struct archive_db *db, const Hv__ActionLine *l)
{
	_cleanup_free_ char *details =
	    hv_xasprintf("%s%s%s", l->details, *l->effects ? EFFECTS_LEAD : "", l->effects);

	archive_db_step(db, archive_db_bind(db,
					    "INSERT OR IGNORE INTO actions (line, " COLUMNS
					    ") VALUES (" NEXT_LINE ", ?1, ?2, " USER_OR_PARENTS
					    ", ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14)",
					    "iitttttttttiii", l->id, l->wall_ms, l->user, l->action,
					    l->vm, l->uuid, l->node, l->target, details, l->result,
					    l->text, l->took_ms, l->op, l->part_of));
	if (!db->error && sqlite3_changes(db->sql))
		expire(db, l->wall_ms);
}

/* Several commands may wait for one operation, each since its own date. */
static void end_lines(struct archive_db *db, const Hv__ActionLine *l)
{
	archive_db_step(
	    db, archive_db_bind(db,
				"UPDATE actions SET result = ?2, text = iif(?3 != '', ?3, text),"
				" took_ms = max(0, min(?4, ?5 - wall_ms)),"
				" node = iif(node = '', ?6, node),"
				" target = iif(?7 != '', ?7, target)"
				" WHERE op = ?1 AND result = 'running'",
				"ittiitt", l->op, l->result, l->text, l->took_ms, l->wall_ms,
				l->node, l->target));
}

void action_table_add(struct archive_db *db, const Hv__ActionLines *lines)
{
	for (size_t i = 0; i < lines->n_lines; i++)
		if (*lines->lines[i]->action)
			add_line(db, lines->lines[i]);
		else
			end_lines(db, lines->lines[i]);
}

static Hv__ActionLine *line_of(sqlite3_stmt *s)
{
	Hv__ActionLine *l = MESSAGE_NEW(action_line);
	char **texts[] = {&l->user,   &l->action,  &l->vm,     &l->uuid, &l->node,
			  &l->target, &l->details, &l->result, &l->text};
	int column = 0;
	char *lead;

	l->id = column_number(s, column++);
	l->wall_ms = column_number(s, column++);
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		const char *text = (const char *)sqlite3_column_text(s, column++);

		message_set(texts[i], text ? text : "");
	}
	lead = strchr(l->details, '\n');
	if (lead && text_starts(lead, EFFECTS_LEAD)) {
		message_set(&l->effects, lead + strlen(EFFECTS_LEAD));
		*lead = '\0';
	}
	l->took_ms = column_number(s, column++);
	l->op = column_number(s, column++);
	l->part_of = column_number(s, column);
	return l;
}

/* A user is "alice@host1", or after sudo "alice as root@host1". */
#define SELECT_LINES(of_vm)                                                                        \
	"SELECT " COLUMNS " FROM actions WHERE " of_vm                                             \
	" AND wall_ms >= ?2 AND wall_ms <= ?3 AND (wall_ms < ?3 OR id < ?4)"                       \
	" AND (?6 = '' OR vm = ?6) AND (?7 = '' OR ?7 IN (node, target))"                          \
	" AND (?8 = '' OR instr(' ' || user || ' ', ' ' || ?8 || ' ')"                             \
	"  OR instr(' ' || user, ' ' || ?8 || '@'))"                                               \
	" AND (NOT ?9 OR result IN ('failed', 'refused', 'switched-off'))"                         \
	" AND (?10 = '' OR instr(lower(action || ' ' || vm || ' ' || details || ' ' || text),"     \
	"  lower(?10)))"                                                                           \
	" AND (?11 = '' OR uuid IN (SELECT value"                                                  \
	"  FROM json_each('[\"' || replace(?11, ',', '\",\"') || '\"]')))"                         \
	" ORDER BY wall_ms DESC, id DESC LIMIT ?1"

/* Without the "+" SQLite replaces uuid in substr() by the value, and so misses the index. */
void action_table_read(struct archive_db *db, const Hv__ActionQuery *q, Hv__ActionLines *ret)
{
	sqlite3_stmt *s = archive_db_bind(
	    db,
	    *q->uuid ? SELECT_LINES("substr(uuid, -8) = substr(?5, -8) AND +uuid = ?5")
		     : SELECT_LINES("?5 = ''"),
	    "iiiittttitt", (uint64_t)MIN(q->limit, ACTIONS_PAGE_MAX), q->since_ms,
	    q->before_ms ? q->before_ms : (uint64_t)INT64_MAX, q->before_id, q->uuid, q->vm,
	    q->node, q->user, (uint64_t)q->failed, q->search, q->uuids);

	while (archive_db_step(db, s))
		MESSAGE_APPEND(ret, lines, line_of(s));
}
