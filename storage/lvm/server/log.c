/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to the log, through clusterd (proto/lun.proto). */
#include "storage/lvm/server/server.h"

#include "base/client.h"
#include "proto/rc.h"

#define LOOK_MS 2000
#define COMMIT_MS 10000

/* Changes go one at a time, so that none overtakes another. Looks must not wait behind them. */
static struct line {
	pthread_mutex_t mutex;
	struct client client;
	bool is_set_up;
} changes = {.mutex = PTHREAD_MUTEX_INITIALIZER}, looks = {.mutex = PTHREAD_MUTEX_INITIALIZER},
  waits = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static pthread_mutex_t facts_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct log_facts facts;
static Hv__LunRequest inherited = HV__LUN_REQUEST__INIT;
static atomic_bool is_synced;

struct log_facts log_facts(void)
{
	GUARD(&facts_mutex);

	return facts;
}

static void learn(const Hv__LunAnswer *answer)
{
	GUARD(&facts_mutex);

	if (*answer->cluster)
		snprintf(facts.cluster, sizeof(facts.cluster), "%s", answer->cluster);
	facts.serial = answer->serial;
	facts.full_size = answer->full_size;
	facts.unmaps = answer->unmaps;
	facts.is_caretaker = answer->is_caretaker;
}

static bool gives_back(const Hv__LunRequest *r)
{
	return r->verb == VERB(SYNC) || r->verb == VERB(UNLOCK) ||
	       (r->verb == VERB(HOLD) && r->mode == MODE(NONE));
}

static Hv__LunAnswer *exchange(struct line *line, Hv__LunRequest *r)
{
	const int ms = line == &changes ? COMMIT_MS : LOOK_MS + (int)r->wait_ms;
	_cleanup_message_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest outer = HV__CONTROL_REQUEST__INIT;

	if (!line->is_set_up)
		client_init(&line->client);
	line->is_set_up = true;
	r->storage = (char *)server.name;
	r->number = boot_us();
	outer.version = HV_IPC_VERSION;
	outer.body_case = HV__CONTROL_REQUEST__BODY_LUN;
	outer.lun = r;
	if (client_ask(&line->client, HV_IPC_NAME, &outer, ms, &response) != CLIENT_ANSWERED) {
		request_note(ENOLCK, "clusterd does not answer");
	} else if (response->rc == HV_NOT_FOUND && gives_back(r)) {
		return MESSAGE_NEW(lun_answer); /* a removed storage has no claims */
	} else if (response->rc != HV_OK || response->body_case != HV__CONTROL_RESPONSE__BODY_LUN) {
		request_note(ENOLCK, "%s",
			     *response->text ? response->text : hv_rc_text(response->rc));
	} else if (response->lun->result == RESULT(OVERTAKEN)) {
		request_note(ENOLCK, "the log has a later request of this host");
	} else {
		learn(response->lun);
		return steal_ptr(response->lun);
	}
	return NULL;
}

void log_inherit(uint64_t volume, Hv__LunMode mode)
{
	Hv__LunHold *hold = MESSAGE_NEW(lun_hold);

	hold->volume = volume;
	hold->mode = mode;
	MESSAGE_APPEND(&inherited, holds, hold);
}

static bool sync_once(void)
{
	_cleanup_message_ Hv__LunAnswer *answer = NULL;
	GUARD(&changes.mutex);

	if (is_synced)
		return true;
	inherited.verb = VERB(SYNC);
	answer = exchange(&changes, &inherited);
	is_synced = answer != NULL;
	return is_synced;
}

bool log_sync(void)
{
	return is_synced || sync_once();
}

Hv__LunAnswer *log_try(Hv__LunRequest *r)
{
	struct line *line = r->verb != VERB(LOOK) ? &changes : r->wait_ms ? &waits : &looks;
	Hv__LunAnswer *answer;

	if (line == &changes && !log_sync())
		return NULL;
	pthread_mutex_lock(&line->mutex);
	answer = exchange(line, r);
	pthread_mutex_unlock(&line->mutex);
	return answer;
}

Hv__LunAnswer *log_ask(Hv__LunRequest *r)
{
	const uint64_t until_ms = mono_ms() + NO_QUORUM_MS;
	Hv__LunAnswer *answer;

	do
		answer = log_try(r);
	while (!answer && mono_ms() < until_ms && request_pause());
	return answer;
}

bool log_is_stalled(uint64_t volume, Hv__LunMode *ret_others)
{
	_cleanup_message_ Hv__LunAnswer *a = log_try(LOG_REQUEST(LOOK, .volume = volume));

	if (!a || a->result != RESULT(QUEUED))
		return false;
	if (ret_others)
		*ret_others = a->others;
	return true;
}
