/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The host queries about the trash. A place that hangs does not hold up the others. */
#include "hypervisor/trash/trash.h"

#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/query/query.h"
#include "hypervisor/task/files.h"
#include "proto/message.h"

#define LIST_MS 10000
#define PLAN_MS 100000 /* with LIST_MS, below the queries' time limits */
#define STALL_US (600 * HV_US_PER_S)
#define LOOK_MS 200
#define AT_ONCE 64
#define LIST "hvcluster trash list"

/* In the result, `places` are those in which a part was found. */
static void add_part(Hv__TrashList *all, const Hv__TrashEntry *part, const char *place)
{
	Hv__TrashEntry *e = NULL;

	for (size_t i = 0; !e && i < all->n_entries; i++)
		if (strcmp(all->entries[i]->id, part->id) == 0)
			e = all->entries[i];
	if (e && !texts_have(part->places, part->n_places, place))
		return;
	if (e) {
		e->bytes += part->bytes;
	} else {
		e = message_copy(&part->base);
		texts_set(&e->places, &e->n_places, NULL, 0);
		MESSAGE_APPEND(all, entries, e);
	}
	MESSAGE_APPEND(e, places, hv_xstrdup(place));
	message_set(&e->problem, e->n_places < part->n_places
				     ? "a part on another storage is gone, or out of reach"
				     : part->problem);
}

static void take_answer(Hv__TrashList *all, struct program *p, const char *place, uint64_t end_ms)
{
	uint64_t now_ms = mono_ms();
	const char *error = p && program_wait(p, now_ms < end_ms ? (uint32_t)(end_ms - now_ms) : 0)
				? program_error(p)
				: "it does not answer";
	_cleanup_message_ Hv__TrashList *list =
	    error ? NULL : vm_files_output(p, &hv__trash_list__descriptor);

	if (!list)
		MESSAGE_APPEND(all, unreadable,
			       hv_xasprintf("%s: %s", place, error ? error : "too many entries"));
	for (size_t i = 0; list && i < list->n_unreadable; i++)
		MESSAGE_APPEND(all, unreadable, hv_xstrdup(list->unreadable[i]));
	for (size_t i = 0; list && i < list->n_entries; i++)
		add_part(all, list->entries[i], place);
}

static struct program *start_at(const char *verb, Hv__TrashJob *job, const char *place)
{
	message_set(&job->place, place);
	return vm_files_start(verb, &job->base);
}

static Hv__TrashList *ask_places(const char *verb, Hv__TrashJob *job, char *const *known,
				 size_t n_known)
{
	Hv__TrashList *all = MESSAGE_NEW(trash_list);
	uint64_t end_ms = mono_ms() + LIST_MS;

	for (size_t first = 0; first < n_known; first += AT_ONCE) {
		struct program *programs[AT_ONCE] = {0};
		char *const *places = known + first;
		size_t count = n_known - first < AT_ONCE ? n_known - first : AT_ONCE;

		for (size_t i = 0; i < count && mono_ms() < end_ms; i++)
			programs[i] = start_at(verb, job, places[i]);
		for (size_t i = 0; i < count; i++) {
			take_answer(all, programs[i], places[i], end_ms);
			program_free(programs[i]);
		}
	}
	return all;
}

Hv__TrashList *trash_ask_all(const char *verb, Hv__TrashJob *job)
{
	_cleanup_message_ Hv__HvTrash *known = trash_watch_places();

	return ask_places(verb, job, known->places, known->n_places);
}

static Hv__TrashJob *job_of(const Hv__TrashQuery *request)
{
	Hv__TrashJob *job = trash_job_new();

	job->query = message_copy(&request->base);
	return job;
}

enum hv_rc query_trash_list(struct query *q, const Hv__TrashQuery *request, Hv__TrashList *reply)
{
	_cleanup_message_ Hv__TrashJob *job = job_of(request);
	_cleanup_free_ Hv__TrashList *all =
	    trash_ask_all("trash-list", job); /* its members go to the reply */

	*reply = *all;
	return HV_OK;
}

enum hv_rc query_trash_search(struct query *q, const Hv__TrashPlaces *request, Hv__TrashList *reply)
{
	_cleanup_message_ Hv__TrashJob *job = trash_job_new();
	_cleanup_free_ Hv__TrashList *all = NULL; /* its members go to the reply */

	job->query = MESSAGE_NEW(trash_query);
	for (size_t i = 0; i < request->n_pools; i++)
		MESSAGE_APPEND(job, images, message_copy(&request->pools[i]->base));
	all = ask_places("trash-list", job, request->places, request->n_places);
	*reply = *all;
	return HV_OK;
}

/* ---- one entry */

static enum hv_rc no_entry(struct query *q, const Hv__TrashList *found)
{
	if (found->n_unreadable)
		return query_fail(q, HV_IO, "hvcluster storage list",
				  "the entry was not found, and a storage cannot be read");
	return query_fail(q, HV_NOT_FOUND, LIST, "the entry is no longer in the trash");
}

static enum hv_rc ask_one(struct query *q, const char *verb, const Hv__TrashQuery *request,
			  ProtobufCMessage *reply)
{
	_cleanup_message_ Hv__TrashJob *job = job_of(request);
	_cleanup_message_ Hv__TrashList *found = trash_ask_all("trash-list", job);
	_cleanup_program_ struct program *p = NULL;
	_cleanup_free_ void *answer = NULL; /* its members go to the reply */

	if (found->n_entries != 1)
		return no_entry(q, found);
	p = start_at(verb, job, found->entries[0]->places[0]);
	if (!program_wait(p, PLAN_MS))
		return query_fail(q, HV_TIMEOUT, "hvcluster storage list",
				  "a storage does not answer");
	if (program_error(p))
		return query_fail(q, vm_files_failure(p), LIST, "%s", program_error(p));
	answer = vm_files_output(p, reply->descriptor);
	if (!answer)
		return query_fail(q, HV_PROTOCOL, NULL, "the output of vm-files is not understood");
	memcpy(reply, answer, reply->descriptor->sizeof_message);
	return HV_OK;
}

enum hv_rc query_trash_plan(struct query *q, const Hv__TrashQuery *request, Hv__TrashPlan *reply)
{
	return ask_one(q, "trash-plan", request, &reply->base);
}

enum hv_rc query_trash_put_back(struct query *q, const Hv__TrashQuery *request,
				Hv__TrashDisk *reply)
{
	return ask_one(q, "trash-put-back", request, &reply->base);
}

/* The deletion goes on if the client leaves. Any host's watch finishes one that was killed. */
enum hv_rc query_trash_empty(struct query *q, const Hv__TrashQuery *request, Hv__TrashList *reply)
{
	_cleanup_message_ Hv__TrashJob *job = job_of(request);
	_cleanup_message_ Hv__TrashList *found = trash_ask_all("trash-list", job);

	if (found->n_entries != 1)
		return no_entry(q, found);
	for (size_t i = 0; i < found->entries[0]->n_places; i++) {
		const char *place = found->entries[0]->places[i];
		_cleanup_program_ struct program *p = start_at("trash-empty", job, place);

		while (!program_wait(p, LOOK_MS))
			if (program_progress_us(p) + STALL_US < mono_us())
				return query_fail(q, HV_TIMEOUT, "hvcluster storage list",
						  "%s does not answer", place);
		if (program_error(p))
			return query_fail(q, vm_files_failure(p), LIST, "%s", program_error(p));
		take_answer(reply, p, place, 0);
	}
	trash_watch_wake();
	return HV_OK;
}
