/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The host query that finds VMs' records. Each place has its own program, so one that hangs hides no other. */
#include "hypervisor/query/query.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "proto/record_kind.h"
#include "storage/program.h"

#define ANSWER_BYTES (2 << 20) /* of records; the rest of a frame is for the names of others */
#define STALL_US (12 * HV_US_PER_S)
#define ALL_US (280 * HV_US_PER_S) /* below the query's time limit */
#define LOOK_MS 200

struct finder {
	struct program *program; /* NULL: it could not be started */
	int answer;
};

static Hv__StorageAdd *storage_at(const Hv__RecordsQuery *request, const char *place)
{
	for (size_t i = 0; i < request->n_storages; i++)
		if (strcmp(request->storages[i]->place, place) == 0)
			return request->storages[i];
	return NULL;
}

static struct finder start(const Hv__RecordsQuery *request, char *place)
{
	_cleanup_free_ char *path = child_program(RECORD_PROGRAM);
	_cleanup_free_ char **files = hv_xcalloc(request->n_files + 1, sizeof(*files));
	struct finder f = {.answer = file_in_memory("records", "", 0)};
	Hv__RecordJob job = HV__RECORD_JOB__INIT;
	ProtobufCBinaryData input;

	job.place = place;
	job.storage = storage_at(request, place);
	job.uuids = request->uuids;
	job.n_uuids = request->n_uuids;
	job.files = files;
	for (size_t i = 0; i < request->n_files; i++)
		if (strcmp(request->files[i]->key, place) == 0)
			files[job.n_files++] = request->files[i]->value;
	job.answer_bytes = ANSWER_BYTES / request->n_places;
	input = message_pack(&job.base);
	if (f.answer >= 0)
		f.program = program_start_with((const char *const[]){path, "find", NULL},
					       input.data, input.len, f.answer);
	free(input.data);
	return f;
}

/* Returns why there is no answer, or NULL. */
static const char *await(const struct query *q, const struct finder *f, uint64_t end_us)
{
	if (!f->program)
		return "the host is out of memory";
	while (!program_wait(f->program, LOOK_MS))
		if (mono_us() > end_us || mono_us() > program_progress_us(f->program) + STALL_US ||
		    query_abandoned(q))
			return "it does not answer";
	return program_error(f->program);
}

#define MOVE_ALL(to, from, field)                                                                  \
	do {                                                                                       \
		for (size_t i = 0; i < (from)->n_##field; i++)                                     \
			MESSAGE_APPEND(to, field, (from)->field[i]);                               \
		(from)->n_##field = 0;                                                             \
	} while (0)

/* False: it is too large for a frame. */
static bool take_answer(int fd, Hv__FoundRecords *reply)
{
	size_t used = hv__found_records__get_packed_size(reply) + ANSWER_BYTES / 8, len = 0;
	_cleanup_free_ char *packed = used < HV_HV_FRAME_MAX && lseek(fd, 0, SEEK_SET) == 0
					  ? fd_load(fd, HV_HV_FRAME_MAX - used, &len)
					  : NULL;
	_cleanup_message_ Hv__FoundRecords *part =
	    packed ? hv__found_records__unpack(NULL, len, (uint8_t *)packed) : NULL;

	if (!part)
		return false;
	MOVE_ALL(reply, part, records);
	MOVE_ALL(reply, part, unreadable);
	MOVE_ALL(reply, part, unread);
	return true;
}

enum hv_rc query_vm_records(struct query *q, const Hv__RecordsQuery *request,
			    Hv__FoundRecords *reply)
{
	const uint64_t end_us = mono_us() + ALL_US;
	struct finder finders[RECORD_PLACES_MAX];

	if (request->n_places > RECORD_PLACES_MAX)
		return query_fail(q, HV_TOO_LARGE, NULL, "the query names too many places");
	for (size_t i = 0; i < request->n_places; i++)
		finders[i] = start(request, request->places[i]);
	for (size_t i = 0; i < request->n_places; i++) {
		const char *why = await(q, &finders[i], end_us);

		if (!why && !take_answer(finders[i].answer, reply))
			why = "it has too many records";
		if (why) {
			Hv__KeyValue *gap = MESSAGE_NEW(key_value);

			gap->key = hv_xstrdup(request->places[i]);
			gap->value = hv_xstrdup(why);
			MESSAGE_APPEND(reply, unreadable, gap);
		}
		program_free(finders[i].program);
		closep(&finders[i].answer);
	}
	return HV_OK;
}
