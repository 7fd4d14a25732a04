/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/query/guest_call.h"

#include "base/clock.h"

#include <pthread.h>
#include <string.h>
#include <unistd.h>

#define WAIT_MS 8000
#define RETRY_US 10000

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static const struct query *slots[GUEST_CALLS_MAX];

static bool take_slot(const struct query *q)
{
	const struct query **slot = NULL;

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < GUEST_CALLS_MAX; i++) {
		if (!slots[i]) {
			slot = &slots[i];
		} else if (strcmp(slots[i]->head->uuid, q->head->uuid) == 0) {
			slot = NULL;
			break;
		}
	}
	if (slot)
		*slot = q;
	pthread_mutex_unlock(&lock);
	return slot != NULL;
}

enum hv_rc guest_call_begin(struct query *q)
{
	for (uint64_t end = mono_ms() + WAIT_MS; mono_ms() < end && !query_abandoned(q);
	     usleep(RETRY_US))
		if (take_slot(q))
			return HV_OK;
	return query_fail(q, HV_BUSY, SAME_COMMAND " later",
			  "vm %s: its host still waits for guests to answer earlier requests",
			  q->head->vm);
}

void guest_call_end(const struct query *q)
{
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < GUEST_CALLS_MAX; i++)
		if (slots[i] == q)
			slots[i] = NULL;
	pthread_mutex_unlock(&lock);
}

enum hv_rc guest_call_agent(struct query *q, const char *command, json_t *arguments, json_t **ret)
{
	enum hv_rc rc = guest_call_begin(q);
	struct agent_error error;

	if (rc != HV_OK) {
		json_decref(arguments);
		return rc;
	}
	*ret = agent_call(q->domain, command, arguments, &error);
	guest_call_end(q);
	return *ret ? HV_OK
		    : query_fail(q, error.rc, error.hint, "vm %s: %s", q->head->vm, error.text);
}
