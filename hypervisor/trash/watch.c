/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/trash/trash.h"

#include "base/child_watch.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"
#include "base/text.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/task/files.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <pthread.h>
#include <sys/param.h>
#include <unistd.h>

#define TICK_MS 250 /* between two looks while a sweep runs or is due */
#define LIST_MS 10000
#define RETRY_MS 5000
#define HANGS_MS 900000
#define AT_ONCE 64
#define FAILURES_TOLD 3
/* A place that is out of sight this long after its last entry's time is given up. */
#define LOST_MS (7 * 86400 * 1000ULL)

struct place {
	struct place *next;
	char *name;
	struct child_watch sweep;
	uint64_t due_ms, bytes;
	unsigned failures;
	bool wanted;
};

static struct {
	qb_loop_t *loop;
	struct mailbox *mailbox;
	qb_loop_timer_handle timer;
	struct place *first;
	uint64_t listed_ms;
	atomic_bool woken;
	pthread_mutex_t lock; /* for the rest */
	Hv__HvTrash *told;
	uint64_t told_ms;
} watch = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* ---- any thread */

Hv__TrashJob *trash_job_new(void)
{
	Hv__TrashJob *job = MESSAGE_NEW(trash_job);

	message_set(&job->state_dir, vm_files_state_dir());
	pthread_mutex_lock(&watch.lock);
	job->expires = watch.told && watch.told->now_ms;
	job->now_ms = job->expires ? watch.told->now_ms + mono_ms() - watch.told_ms : wall_ms();
	pthread_mutex_unlock(&watch.lock);
	return job;
}

/* The notes of entry_watch_until(). Without its storage a pool cannot be reached. */
static void add_noted(Hv__HvTrash *all)
{
	_cleanup_free_ char *folder = path_join(vm_files_state_dir(), TRASH_PLACES);
	_cleanup_closedir_ DIR *dir = opendir(folder);

	for (const struct dirent *e; dir && (e = readdir(dir));) {
		_cleanup_free_ char *path = path_join(folder, e->d_name);
		_cleanup_free_ char *note =
		    strchr(e->d_name, '.') ? NULL : file_load(path, PATH_MAX, NULL);
		const char *place = note ? strchr(note, ' ') : NULL;

		if (!place || texts_have(all->places, all->n_places, ++place))
			continue;
		if (all->now_ms > strtoull(note, NULL, 10) + LOST_MS)
			unlink(path);
		else if (*place == '/' || host_keeps_files(place))
			MESSAGE_APPEND(all, places, hv_xstrdup(place));
	}
}

static Hv__HvTrash *places(bool while_off)
{
	Hv__HvTrash *all;

	pthread_mutex_lock(&watch.lock);
	all = watch.told ? message_copy(&watch.told->base) : MESSAGE_NEW(hv_trash);
	pthread_mutex_unlock(&watch.lock);
	while (!all->on && !while_off && all->n_places)
		free(all->places[--all->n_places]);
	add_noted(all);
	return all;
}

Hv__HvTrash *trash_watch_places(void)
{
	return places(true);
}

static void tick_soon(void *unused);

void trash_watch_wake(void)
{
	if (!atomic_exchange(&watch.woken, true) && watch.mailbox)
		mailbox_post(watch.mailbox, tick_soon, NULL);
}

/* ---- main loop */

/* A storage that fails as a whole has its own warning. */
static void swept(const struct child_result *r, void *user)
{
	struct place *p = user;
	char *rest = r->output;

	if (p->due_ms)
		p->due_ms = mono_ms() + (r->status == 0 ? strtoull(rest, NULL, 10) : RETRY_MS);
	if (r->status == 0)
		p->bytes = strtoull(rest + strcspn(rest, " "), NULL, 10);
	p->failures =
	    *r->errors && (r->status == 0 || r->status == HV_CORRUPT) ? p->failures + 1 : 0;
	hv_text_flatten(r->errors);
	condition_set(CONDITION_TRASH_STUCK, p->name,
		      p->failures >= FAILURES_TOLD ? r->errors : NULL);
}

static void sweep(struct place *p)
{
	_cleanup_message_ Hv__TrashJob *job = trash_job_new();
	_cleanup_free_ char *program = child_program("vm-files");
	ProtobufCBinaryData input;

	message_set(&job->place, p->name);
	input = message_pack(&job->base);
	p->due_ms = UINT64_MAX;
	child_watch_start(
	    &p->sweep, watch.loop, QB_LOOP_LOW,
	    &(struct child_spec){.argv = (const char *const[]){program, "trash-sweep", NULL},
				 .input = input.data,
				 .input_len = input.len,
				 .out = CHILD_KEEP,
				 .err = CHILD_KEEP,
				 .output_max = HV_TEXT_MAX,
				 .timeout_ms = HANGS_MS,
				 .grace_ms = CHILD_FOREVER,
				 .flags = CHILD_TIED},
	    swept, p);
	free(input.data);
}

static struct place *find(const char *name)
{
	struct place *p = watch.first;

	while (p && strcmp(p->name, name) != 0)
		p = p->next;
	return p;
}

/* The cluster forgets a folder with its last VM, which may be in the trash now: it gets one more look. */
static void renew_places(void)
{
	_cleanup_message_ Hv__HvTrash *all = places(false);

	watch.listed_ms = mono_ms();
	for (struct place *p = watch.first; p; p = p->next) {
		bool wanted = texts_have(all->places, all->n_places, p->name);

		if (p->wanted && !wanted)
			p->due_ms = 0;
		p->wanted = wanted;
	}
	for (size_t i = 0; i < all->n_places; i++) {
		const struct place fresh = {.next = watch.first, .wanted = true};

		if (find(all->places[i]))
			continue;
		watch.first = hv_xmemdup(&fresh, sizeof(fresh));
		watch.first->name = hv_xstrdup(all->places[i]);
	}
}

static void drop_unwanted(void)
{
	for (struct place **at = &watch.first; *at;) {
		struct place *p = *at;

		if (p->wanted || p->sweep.child || !p->due_ms) {
			at = &p->next;
			continue;
		}
		condition_set(CONDITION_TRASH_STUCK, p->name, NULL);
		watch.listed_ms = 0;
		*at = p->next;
		free(p->name);
		free(p);
	}
}

static uint64_t pause_ms(void)
{
	const uint64_t now_ms = mono_ms();
	uint64_t at_ms = watch.listed_ms ? watch.listed_ms + LIST_MS : 0;

	for (const struct place *p = watch.first; p; p = p->next)
		at_ms = p->sweep.child || !p->wanted ? 0 : MIN(at_ms, p->due_ms);
	return MAX(at_ms, now_ms + TICK_MS) - now_ms;
}

static void tick(void *unused)
{
	bool woken = atomic_exchange(&watch.woken, false);
	unsigned running = 0;

	drop_unwanted();
	if (woken || !watch.listed_ms || mono_ms() - watch.listed_ms >= LIST_MS)
		renew_places();
	for (struct place *p = watch.first; p; p = p->next) {
		running += p->sweep.child != NULL;
		if (woken)
			p->due_ms = 0;
	}
	for (struct place *p = watch.first; p; p = p->next)
		if (!p->sweep.child && p->due_ms <= mono_ms() && running++ < AT_ONCE)
			sweep(p);
	qb_loop_timer_add(watch.loop, QB_LOOP_LOW, pause_ms() * 1000000ULL, NULL, tick,
			  &watch.timer);
}

static void tick_soon(void *unused)
{
	qb_loop_timer_del(watch.loop, watch.timer);
	qb_loop_timer_add(watch.loop, QB_LOOP_LOW, TICK_MS * 1000000ULL, NULL, tick, &watch.timer);
}

void trash_watch_init(qb_loop_t *loop, struct mailbox *mailbox)
{
	watch.loop = loop;
	watch.mailbox = mailbox;
	tick(NULL);
}

void trash_watch_set(const Hv__HvTrash *wanted)
{
	pthread_mutex_lock(&watch.lock);
	message_freep(&watch.told);
	watch.told = message_copy(&wanted->base);
	watch.told_ms = mono_ms();
	pthread_mutex_unlock(&watch.lock);
	watch.listed_ms = 0;
	qb_loop_timer_del(watch.loop, watch.timer);
	tick(NULL);
}

uint64_t trash_watch_bytes(const char *place)
{
	const struct place *p = find(place);

	return p ? p->bytes : 0;
}
