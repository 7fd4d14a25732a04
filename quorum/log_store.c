/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/log_store.h"

#include "quorum/log_store_db.h"
#include "quorum/log_store_files.h"
#include "quorum/log_store_room.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Pages (4 KiB) of write-ahead log that are moved home when idle, and under constant load. */
#define CHECKPOINT_IDLE 1000
#define CHECKPOINT_BUSY 4000
#define CHECKPOINT_SHORT 32 /* while room is short, so that the file is used again from its start */
/* Bytes that may queue up behind a write that waits for room. */
#define QUEUED_MAX ((size_t)256 << 20)

/* A queued write with its entries, in one block, and references to its image and contents. */
struct job {
	struct job *next;
	size_t bytes;
	struct rl_write w;
};

struct log_store {
	struct store_files files;
	struct store_db *db;	 /* the writer's, once it runs */
	struct store_room *room; /* likewise */
	bool writing;		 /* likewise: the writer has them, so a write may wait */
	struct rl_boot boot;
	char *damage;
	uint64_t incarnation;
	qb_loop_t *loop;
	struct log_store_ops ops;
	void *user;
	int event_fd;
	pthread_t writer;
	bool writer_runs;

	pthread_mutex_t lock; /* below */
	pthread_cond_t work;
	struct job *head, **tail;
	size_t queued; /* bytes */
	bool stop;
	uint64_t durable;  /* highest committed write number */
	enum hv_rc failed; /* HV_OK while all is well */
	char *failed_text;

	uint64_t told;	  /* main loop: last number given to ops.durable */
	bool told_failed; /* main loop */
};

/* ------------------------------------------------------------- the writer thread */

static void free_jobs(struct job *j)
{
	while (j) {
		struct job *next = j->next;

		image_unref(j->w.image);
		for (size_t i = 0; i < j->w.n_ahead; i++)
			content_unref(j->w.ahead[i]);
		free(j->w.ahead);
		free(j);
		j = next;
	}
}

/* With the lock: until there is work, or it is time to look at the room. */
static void await_work(struct log_store *s)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += STORE_ROOM_LOOK_US / HV_US_PER_S;
	pthread_cond_clockwait(&s->work, &s->lock, CLOCK_MONOTONIC, &until);
}

static bool rest_for_room(void *user)
{
	struct log_store *s = user;
	bool again;

	pthread_mutex_lock(&s->lock);
	again = s->writing && !s->stop && s->queued < QUEUED_MAX;
	if (again)
		await_work(s);
	pthread_mutex_unlock(&s->lock);
	return again;
}

static enum hv_rc commit_group(struct log_store *s, const struct job *jobs, char **ret_text)
{
	enum hv_rc rc = store_db_begin(s->db, ret_text);
	int err;

	if (rc != HV_OK)
		return rc;
	for (const struct job *j = jobs; rc == HV_OK && j; j = j->next)
		rc = store_db_apply(s->db, &j->w, ret_text);
	if (rc == HV_OK)
		rc = store_db_commit(s->db, ret_text);
	else
		store_db_rollback(s->db);
	if (rc != HV_OK)
		return rc;
	do
		err = store_files_set_mark(&s->files, store_db_state(s->db).commit_no);
	while (err == -ENOSPC && store_room_wait(s->room));
	if (err) {
		*ret_text = hv_xasprintf("cannot write %s/mark: %s", s->files.dir, strerror(-err));
		return HV_IO;
	}
	return HV_OK;
}

static void report(struct log_store *s, uint64_t durable, enum hv_rc rc, char *text)
{
	static const uint64_t one = 1;

	pthread_mutex_lock(&s->lock);
	if (durable > s->durable)
		s->durable = durable;
	if (rc != HV_OK) {
		s->failed = rc;
		s->failed_text = text;
	}
	pthread_mutex_unlock(&s->lock);
	if (write(s->event_fd, &one, sizeof(one)) < 0)
		hv_assert(errno == EAGAIN); /* the counter is full: the loop is awake anyway */
}

/* One bounded step of tidying up, while the queue is empty; false: none was left. */
static bool tidy(struct log_store *s, bool idle, enum hv_rc *ret_rc, char **ret_text)
{
	int most = idle ? CHECKPOINT_IDLE : CHECKPOINT_BUSY;

	if (store_room_look(s->room))
		most = CHECKPOINT_SHORT;
	if (store_db_wal_pages(s->db) >= most)
		*ret_rc = store_db_checkpoint(s->db, ret_text);
	else if (idle && store_db_has_garbage(s->db))
		*ret_rc = commit_group(s, NULL, ret_text);
	else
		return false;
	return true;
}

/* Takes the queue, which may be empty. False, only with `wait`: the thread ends. */
static bool take_jobs(struct log_store *s, bool wait, struct job **ret_jobs)
{
	bool goes_on;

	pthread_mutex_lock(&s->lock);
	if (wait && !s->head && !s->stop)
		await_work(s);
	goes_on = !wait || s->head || !s->stop;
	*ret_jobs = steal_ptr(s->head);
	s->tail = &s->head;
	s->queued = 0;
	pthread_mutex_unlock(&s->lock);
	return goes_on;
}

static enum hv_rc write_jobs(struct log_store *s, struct job *jobs, char **ret_text)
{
	uint64_t last = 0;
	enum hv_rc rc = commit_group(s, jobs, ret_text);

	for (struct job *j = jobs; j; j = j->next)
		last = j->w.number;
	free_jobs(jobs);
	if (rc == HV_OK)
		report(s, last, HV_OK, NULL);
	return rc;
}

static void *writer_main(void *arg)
{
	struct log_store *s = arg;
	enum hv_rc rc = HV_OK;
	char *text = NULL;
	struct job *jobs;
	bool more = true;

	s->writing = true;
	while (rc == HV_OK && take_jobs(s, !more, &jobs)) {
		bool idle = !jobs;

		if (jobs)
			rc = write_jobs(s, jobs, &text);
		if (rc == HV_OK)
			more = tidy(s, idle, &rc, &text) || !idle;
	}
	s->writing = false;
	if (rc != HV_OK)
		report(s, 0, rc, text);
	/* Writes that come after a failure are dropped, so that memory stays bounded. */
	while (take_jobs(s, true, &jobs))
		free_jobs(jobs);
	return NULL;
}

static bool start_writer(struct log_store *s, char **ret_text)
{
	sigset_t all, old;
	int err;

	sigfillset(&all); /* signals are the main loop's */
	pthread_sigmask(SIG_SETMASK, &all, &old);
	err = pthread_create(&s->writer, NULL, writer_main, s);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (err)
		*ret_text = hv_xasprintf("cannot start the log's writer thread: %s", strerror(err));
	s->writer_runs = !err;
	return !err;
}

/* ------------------------------------------------------------- the main loop's side */

static int32_t on_event(int32_t fd, int32_t revents, void *data)
{
	struct log_store *s = data;
	uint64_t count, durable;
	enum hv_rc failed;

	if (read(fd, &count, sizeof(count)) < 0)
		return 0;
	pthread_mutex_lock(&s->lock);
	durable = s->durable;
	failed = s->failed;
	pthread_mutex_unlock(&s->lock);
	if (durable > s->told) {
		s->told = durable;
		s->ops.durable(s->user, durable);
	}
	if (failed != HV_OK && !s->told_failed) {
		s->told_failed = true;
		s->ops.failed(s->user, failed, s->failed_text);
	}
	return 0;
}

static void copy_entries(struct job *j, const struct rl_write *w)
{
	struct rl_entry *entries = (struct rl_entry *)(j + 1);
	uint8_t *at = (uint8_t *)(entries + w->n_entries);

	j->w.entries = entries;
	for (size_t i = 0; i < w->n_entries; i++) {
		entries[i] = w->entries[i];
		entries[i].data = at;
		if (entries[i].len)
			memcpy(at, w->entries[i].data, entries[i].len);
		at += entries[i].len;
	}
}

static struct job *copy_write(const struct rl_write *w)
{
	size_t size = sizeof(struct job) + w->n_entries * sizeof(struct rl_entry);
	struct job *j;

	for (size_t i = 0; i < w->n_entries; i++)
		size += w->entries[i].len;
	j = hv_xcalloc(1, size);
	j->w = *w;
	copy_entries(j, w);
	j->w.image = w->set_base && w->image ? image_ref(w->image) : NULL;
	j->bytes = size + (j->w.image ? j->w.image->record_len : 0);
	j->w.ahead = w->n_ahead ? hv_xcalloc(w->n_ahead, sizeof(*w->ahead)) : NULL;
	for (size_t i = 0; i < w->n_ahead; i++) {
		j->w.ahead[i] = content_ref(w->ahead[i]);
		j->bytes += w->ahead[i]->len;
	}
	return j;
}

void log_store_write(struct log_store *s, const struct rl_write *w)
{
	struct job *j = copy_write(w);

	pthread_mutex_lock(&s->lock);
	*s->tail = j;
	s->tail = &j->next;
	s->queued += j->bytes;
	pthread_mutex_unlock(&s->lock);
	pthread_cond_signal(&s->work);
}

/* The writer ends when the queue is written. */
static void stop_writer(struct log_store *s)
{
	if (!s->writer_runs)
		return;
	pthread_mutex_lock(&s->lock);
	s->stop = true;
	pthread_cond_signal(&s->work);
	pthread_mutex_unlock(&s->lock);
	pthread_join(s->writer, NULL);
	s->stop = s->writer_runs = false;
}

void log_store_close(struct log_store *s)
{
	if (!s)
		return;
	stop_writer(s);
	if (s->event_fd >= 0) {
		qb_loop_poll_del(s->loop, s->event_fd);
		close(s->event_fd);
	}
	free_jobs(s->head);
	store_db_close(s->db);
	store_room_free(s->room);
	store_files_close(&s->files);
	store_boot_clear(&s->boot);
	pthread_cond_destroy(&s->work);
	pthread_mutex_destroy(&s->lock);
	free(s->failed_text);
	free(s->damage);
	free(s);
}

/* ------------------------------------------------------------- opening */

/* SQLite would create the file with the process's umask, so it is created here with 0600. */
static enum hv_rc make_file(struct log_store *s, char **ret_text)
{
	int fd = open(s->files.db_path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

	if (fd < 0 || fchmod(fd, 0600) < 0) {
		*ret_text = hv_xasprintf("cannot open %s: %s", s->files.db_path, strerror(errno));
		if (fd >= 0)
			close(fd);
		return HV_IO;
	}
	close(fd);
	return HV_OK;
}

static uint64_t wall_seconds(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_REALTIME, &ts);
	return ts.tv_sec > 0 ? (uint64_t)ts.tv_sec : 1;
}

/* HV_OK: everything is proven. HV_CORRUPT, or HV_NOT_FOUND for a log that never existed. */
static enum hv_rc open_and_prove(struct log_store *s, char **ret_text)
{
	enum hv_rc rc = make_file(s, ret_text);
	uint64_t commit;

	if (rc == HV_OK)
		rc = store_db_open(s->files.db_path, store_room_vfs(s->room), &s->db, ret_text);
	if (rc == HV_OK)
		rc = store_db_load(s->db, &s->boot, ret_text);
	if (rc == HV_NOT_FOUND && store_files_known(&s->files)) {
		*ret_text = hv_xasprintf("the log is empty, although this host has run before");
		return HV_CORRUPT;
	}
	if (rc != HV_OK)
		return rc;
	commit = store_db_state(s->db).commit_no;
	if (commit < s->files.mark) {
		*ret_text = hv_xasprintf("the last %" PRIu64 " transactions of the log are lost",
					 s->files.mark - commit);
		return HV_CORRUPT;
	}
	return HV_OK;
}

static enum hv_rc start_afresh(struct log_store *s, bool damaged, uint64_t promised,
			       char **ret_text)
{
	struct store_state state = {
	    .damaged = damaged, .commit_no = s->files.mark, .promised = promised};

	s->boot.damaged = damaged;
	s->boot.promised = promised;
	return store_db_create(s->db, &state, ret_text);
}

static enum hv_rc replace_log(struct log_store *s, bool damaged, uint64_t promised,
			      char **ret_aside, char **ret_text)
{
	enum hv_rc rc;

	store_boot_clear(&s->boot);
	store_db_close(steal_ptr(s->db));
	store_room_release(s->room);
	rc = store_files_move_aside(&s->files, ret_aside, ret_text);
	if (rc == HV_OK)
		rc = make_file(s, ret_text);
	if (rc == HV_OK)
		rc = store_db_open(s->files.db_path, store_room_vfs(s->room), &s->db, ret_text);
	return rc == HV_OK ? start_afresh(s, damaged, promised, ret_text) : rc;
}

/* `why` says what is wrong with the log. */
static enum hv_rc replace_damaged(struct log_store *s, char *why, char **ret_text)
{
	_cleanup_free_ char *reason = why, *aside = NULL;
	enum hv_rc rc = replace_log(s, true, 0, &aside, ret_text);

	if (rc == HV_OK)
		s->damage = hv_xasprintf(
		    "%s: moved aside to %s; everything is fetched from the peers", reason, aside);
	return rc;
}

static enum hv_rc raise_incarnation(struct log_store *s, char **ret_text)
{
	uint64_t a = store_db_state(s->db).incarnation, b = s->files.incarnation;
	enum hv_rc rc;

	s->incarnation = a || b ? (a > b ? a : b) + 1 : wall_seconds();
	rc = store_db_begin(s->db, ret_text);
	if (rc != HV_OK)
		return rc;
	store_db_set_incarnation(s->db, s->incarnation);
	rc = store_db_commit(s->db, ret_text);
	if (rc == HV_OK)
		rc = store_files_set_incarnation(&s->files, s->incarnation, ret_text);
	if (rc == HV_OK && store_files_set_mark(&s->files, store_db_state(s->db).commit_no) < 0) {
		*ret_text = hv_xasprintf("cannot write %s/mark", s->files.dir);
		rc = HV_IO;
	}
	return rc;
}

static enum hv_rc open_log(struct log_store *s, const char *dir, char **ret_text)
{
	char *why = NULL;
	enum hv_rc rc = store_files_open(&s->files, dir, ret_text);

	if (rc != HV_OK)
		return rc;
	s->room = store_room_new(&s->files, rest_for_room, s);
	rc = open_and_prove(s, &why);
	if (rc == HV_NOT_FOUND)
		rc = start_afresh(s, false, 0, ret_text);
	else if (rc == HV_CORRUPT)
		rc = replace_damaged(s, why, ret_text);
	else if (rc != HV_OK)
		*ret_text = why;
	if (rc == HV_OK && s->boot.damaged && !s->damage)
		s->damage = hv_xstrdup("the log was found damaged at an earlier start and has not "
				       "been filled by the peers since");
	return rc == HV_OK ? raise_incarnation(s, ret_text) : rc;
}

enum hv_rc log_store_open(const char *dir, qb_loop_t *loop, const struct log_store_ops *ops,
			  void *user, struct log_store **ret_store, char **ret_text)
{
	struct log_store *s = hv_xcalloc(1, sizeof(*s));
	enum hv_rc rc;

	*ret_text = NULL;
	s->files = (struct store_files){.dir_fd = -1, .lock_fd = -1, .mark_fd = -1};
	s->loop = loop;
	s->ops = *ops;
	s->user = user;
	s->tail = &s->head;
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->work, NULL);
	s->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	rc = open_log(s, dir, ret_text);
	if (rc == HV_OK && (s->event_fd < 0 || qb_loop_poll_add(loop, QB_LOOP_HIGH, s->event_fd,
								POLLIN, s, on_event) < 0)) {
		*ret_text = hv_xasprintf("cannot watch the log's writer");
		rc = HV_IO;
	}
	if (rc == HV_OK && !start_writer(s, ret_text))
		rc = HV_IO;
	if (rc == HV_OK)
		*ret_store = s;
	else
		log_store_close(s);
	return rc;
}

enum hv_rc log_store_put_aside(struct log_store *s, bool follow, char **ret_aside, char **ret_text)
{
	enum hv_rc rc;

	stop_writer(s); /* between writes it tidies up */
	rc = replace_log(s, follow || s->boot.damaged, s->boot.promised, ret_aside, ret_text);
	if (rc == HV_OK)
		rc = raise_incarnation(s, ret_text);
	if (rc == HV_OK && !start_writer(s, ret_text))
		rc = HV_IO;
	return rc;
}

const struct rl_boot *log_store_boot(const struct log_store *s)
{
	return &s->boot;
}

void log_store_boot_done(struct log_store *s)
{
	store_boot_clear(&s->boot);
}

const char *log_store_damage(const struct log_store *s)
{
	return s->damage;
}

uint64_t log_store_incarnation(const struct log_store *s)
{
	return s->incarnation;
}
