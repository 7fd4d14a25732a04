/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/archive/archive.h"

#include "base/clock.h"
#include "base/condition.h"
#include "hypervisor/archive/action_table.h"
#include "hypervisor/archive/load_table.h"
#include "hypervisor/archive/op_table.h"
#include "hypervisor/archive/own_load.h"
#include "hypervisor/archive/writer.h"
#include "hypervisor/job/pool.h"
#include "hypervisor/query/query.h"
#include "hypervisor/tell.h"

#include <qb/qblog.h>
#include <stdatomic.h>

#define GATHER_MS 3000 /* all hosts' load of a minute goes into one transaction */
#define WAITING_BYTES_MAX (8U << 20)
#define HANGS_MS 120000
#define READERS_MAX 8 /* readers of a disk that hangs must leave threads to other queries */

static struct {
	qb_loop_t *loop;
	struct link *link;
	struct pool *pool;
	struct pool_task task;
	char *folder;
	struct archive_writer *writer;
	struct archive_batch waiting, writing;
	size_t waiting_bytes;
	uint64_t writing_since_ms; /* 0: the thread is idle */
	bool gathering;
	struct archive_outcome outcome;
	atomic_bool damage_seen, failing;
	atomic_uint readers;
} the;

/* ---- writing */

static void set_problem(const char *cause)
{
	the.failing = cause != NULL;
	condition_set(CONDITION_ARCHIVE, "", cause);
}

static void write_waiting(void)
{
	if (the.writing_since_ms && mono_ms() - the.writing_since_ms > HANGS_MS)
		set_problem("its disk does not answer");
	if (the.writing_since_ms || (!the.waiting.n_minutes && !the.waiting.n_actions))
		return;
	the.writing = the.waiting;
	the.waiting = (struct archive_batch){0};
	the.waiting_bytes = 0;
	the.writing_since_ms = mono_ms();
	pool_submit(the.pool, &the.task);
}

static void write_run(struct pool_task *task _unused_)
{
	the.outcome =
	    archive_write(the.writer, &the.writing, atomic_exchange(&the.damage_seen, false));
	archive_batch_done(&the.writing);
}

static void write_done(struct pool_task *task _unused_)
{
	_cleanup_free_ char *problem = the.outcome.problem;

	if (the.outcome.put_aside)
		qb_log(LOG_WARNING,
		       "the archive was damaged, and is now in %s" ARCHIVE_DAMAGED
		       "; the other hosts still have its load and actions",
		       the.folder);
	set_problem(problem);
	the.writing_since_ms = 0;
	if (the.waiting.n_actions || !the.gathering)
		write_waiting();
}

static void on_gathered(void *data _unused_)
{
	the.gathering = false;
	write_waiting();
}

static bool has_room(const ProtobufCMessage *message)
{
	if (the.waiting_bytes > WAITING_BYTES_MAX)
		return false;
	the.waiting_bytes += protobuf_c_message_get_packed_size(message);
	return true;
}

static void take_load(const Hv__LoadMinute *minute)
{
	qb_loop_timer_handle timer;

	if (has_room(&minute->base))
		MESSAGE_APPEND(&the.waiting, minutes, message_copy(&minute->base));
	if (!the.gathering)
		qb_loop_timer_add(the.loop, QB_LOOP_LOW, GATHER_MS * 1000000ULL, NULL, on_gathered,
				  &timer);
	the.gathering = true;
}

static void take_own_part(const Hv__LoadMinute *part)
{
	tell_own_load(the.link, part);
	take_load(part);
}

static void take_actions(const Hv__ActionLines *lines)
{
	if (has_room(&lines->base))
		MESSAGE_APPEND(&the.waiting, actions, message_copy(&lines->base));
	write_waiting();
}

void archive_take(const Hv__HvRequest *r)
{
	if (r->body_case == HV__HV_REQUEST__BODY_LOAD_WANTED)
		own_load_report(r->load_wanted, take_own_part);
	else if (r->body_case == HV__HV_REQUEST__BODY_OTHER_LOAD)
		take_load(r->other_load);
	else
		take_actions(r->actions);
}

void archive_start(qb_loop_t *loop, struct mailbox *mailbox, struct link *link,
		   const char *state_dir)
{
	the.loop = loop;
	the.link = link;
	the.pool = pool_new(mailbox, 1);
	the.task = (struct pool_task){.run = write_run, .done = write_done};
	the.folder = hv_xasprintf("%s/" ARCHIVE_FOLDER, state_dir);
	the.writer = archive_writer_new(the.folder);
}

/* ---- reading */

static enum hv_rc begin_reading(struct query *q, struct archive_db *db, char **ret_problem)
{
	if (atomic_fetch_add(&the.readers, 1) >= READERS_MAX) {
		the.readers--;
		return query_fail(q, HV_TRY_AGAIN, SAME_COMMAND " again",
				  "the archive has too many readers");
	}
	archive_db_open(db, the.folder, false);
	if (the.failing)
		message_set(ret_problem, "it does not record at present");
	return HV_OK;
}

/* The rows from before an error stay in the answer. */
static enum hv_rc end_reading(struct archive_db *db, char **ret_problem)
{
	if (archive_db_damaged(db))
		the.damage_seen = true;
	if (db->error)
		message_set(ret_problem, db->error);
	archive_db_close(db);
	the.readers--;
	return HV_OK;
}

enum hv_rc query_load(struct query *q, const Hv__LoadQuery *request, Hv__LoadPoints *reply)
{
	struct archive_db db;
	enum hv_rc rc;

	if (request->range >= RANGE_COUNT)
		return query_fail(q, HV_BAD_INPUT, NULL, "this host knows no such range");
	rc = begin_reading(q, &db, &reply->problem);
	if (rc != HV_OK)
		return rc;
	load_table_read(&db, request, reply);
	return end_reading(&db, &reply->problem);
}

enum hv_rc query_actions(struct query *q, const Hv__ActionQuery *request, Hv__ActionLines *reply)
{
	struct archive_db db;
	enum hv_rc rc = begin_reading(q, &db, &reply->problem);

	if (rc != HV_OK)
		return rc;
	if (request->op)
		op_table_read(&db, request->op, reply);
	else
		action_table_read(&db, request, reply);
	return end_reading(&db, &reply->problem);
}
