/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A server *hangs* if its folder gives no answer while the LUN does. It is killed, and the next probe starts a new one.
 * That frees nothing: the new server waits for the end of the former one and of its programs (S2).
 */
#include "storage/lvm/host/server_watch.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/text.h"
#include "base/thread.h"
#include "hypervisor/trash/trash.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "storage/lvm/call.h"
#include "storage/lvm/luns.h"
#include "storage/room.h"

#include <unistd.h>

#define EVERY_S 3
#define STATUS_MS 1000
#define ANSWER_MS 2000
#define LAST_ANSWER_MS 5000
#define SOUND_READS 3  /* in a row, while the same question waits */
#define TOLD_MS 600000 /* for so long a replacement is a condition */
#define SCARCE_VOLUMES (LUN_MAX_VOLUMES / 10 * 9)

struct watched {
	struct watched *next;
	char *name, *wwid;
	bool is_wanted;
	/* Its thread's own. A child that hangs is kept, so that an outage leaves only one behind. */
	struct child *question, *reading;
	unsigned sound_reads;
	uint64_t killed_ms, free_bytes;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct watched *first;

/* ---- what it reports */

/* A server that fails is the probe's matter. */
static void ask_server(struct watched *w)
{
	const Hv__LunCall status = HV__LUN_CALL__INIT;
	_cleanup_message_ Hv__LunReply *reply = lun_call(w->name, &status, STATUS_MS, NULL, NULL);
	const struct space space = {.bytes = reply->size_bytes, .free_bytes = reply->free_bytes};

	if (reply->rc)
		return;
	condition_set(CONDITION_LUN_DAMAGED, w->name, *reply->damage ? reply->damage : NULL);
	condition_set(CONDITION_LUN_VOLUMES, w->name, reply->volumes >= SCARCE_VOLUMES ? "" : NULL);
	/* A volume takes its room at once, and the trash's watch expects the pace of guests. */
	if (reply->trash_bytes && space.free_bytes < room_for_trash(space) &&
	    space.free_bytes != w->free_bytes)
		trash_watch_wake();
	w->free_bytes = space.free_bytes;
}

/* ---- whether it hangs */

static struct child *start(const char *name, const char *first_word, const char *second_word)
{
	_cleanup_free_ char *program = child_program(name);

	return child_start(&(struct child_spec){
	    .argv = (const char *const[]){program, first_word, second_word, NULL},
	    .out = CHILD_KEEP});
}

/* An error is an answer, too. The question needs neither the log nor the lock. */
static bool folder_answers(struct watched *w, uint32_t ms)
{
	_cleanup_free_ char *place = hv_xasprintf(LUN_PLACES "%s", w->name);

	if (!w->question)
		w->question = start("storage-probe", "--space", place);
	if (!child_wait(w->question, ms))
		return false;
	child_free(steal_ptr(w->question));
	return true;
}

static bool lun_answers(struct watched *w)
{
	_cleanup_free_ char *why = NULL, *device = lun_device(w->wwid, &why);
	_cleanup_message_ Hv__SeenLun *found = NULL;
	const struct child_result *r;

	if (!device || (w->reading && !child_wait(w->reading, 0)))
		return false;
	child_free(w->reading);
	w->reading = start("lun-inspect", device, NULL);
	r = child_wait(w->reading, ANSWER_MS);
	if (r && r->status == 0)
		found = hv__seen_lun__unpack(NULL, r->output_len, (const uint8_t *)r->output);
	return found && *found->storage;
}

/* The first question may only be stuck on a path that is failing, so a new one decides. */
static bool hangs(struct watched *w)
{
	w->sound_reads = !folder_answers(w, ANSWER_MS) && lun_answers(w) ? w->sound_reads + 1 : 0;
	if (w->sound_reads < SOUND_READS)
		return false;
	w->sound_reads = 0;
	child_free(steal_ptr(w->question));
	return !folder_answers(w, LAST_ANSWER_MS) && lun_answers(w);
}

static void supervise(struct watched *w)
{
	const pid_t server = lun_server_pid(w->name);

	if (server > 0 && hangs(w) && lun_server_pid(w->name) == server &&
	    kill(server, SIGKILL) == 0) {
		w->killed_ms = mono_ms();
		condition_raise(CONDITION_LUN_SERVER, w->name, "it was ended");
	}
	if (mono_ms() >= w->killed_ms + TOLD_MS)
		condition_clear(CONDITION_LUN_SERVER, w->name);
}

/* ---- the threads */

static bool goes_on(struct watched *w)
{
	struct watched **at = &first;
	bool is_wanted;

	sleep(EVERY_S);
	pthread_mutex_lock(&mutex);
	is_wanted = w->is_wanted;
	while (*at != w)
		at = &(*at)->next;
	if (!is_wanted)
		*at = w->next;
	pthread_mutex_unlock(&mutex);
	return is_wanted;
}

static void *watch(void *watched)
{
	struct watched *w = watched;

	while (goes_on(w)) {
		supervise(w);
		if (!w->question)
			ask_server(w);
	}
	condition_clear(CONDITION_LUN_DAMAGED, w->name);
	condition_clear(CONDITION_LUN_VOLUMES, w->name);
	condition_clear(CONDITION_LUN_SERVER, w->name);
	child_free(w->question);
	child_free(w->reading);
	free(w->name);
	free(w->wwid);
	free(w);
	return NULL;
}

static void want(const char *name, const char *source)
{
	_cleanup_free_ char *wwid = hv_xstrndup(source, strcspn(source, ","));
	struct watched *w = first;

	while (w && (strcmp(w->name, name) != 0 || strcmp(w->wwid, wwid) != 0))
		w = w->next;
	if (!w) {
		w = hv_xcalloc(1, sizeof(*w));
		*w = (struct watched){
		    .next = first, .name = hv_xstrdup(name), .wwid = steal_ptr(wwid)};
		first = w;
		hv_assert(thread_start(watch, w));
	}
	w->is_wanted = true;
}

void server_watch_configure(const Hv__HvStorages *storages)
{
	pthread_mutex_lock(&mutex);
	for (struct watched *w = first; w; w = w->next)
		w->is_wanted = false;
	for (size_t i = 0; i < storages->n_storages; i++) {
		const Hv__StorageAdd *s = storages->storages[i];

		if (storage_kind_find(s->kind) == STORAGE_KIND_LVM)
			want(path_base(s->place), s->source);
	}
	pthread_mutex_unlock(&mutex);
}
