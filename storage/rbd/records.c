/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The verbs of vm-records for a Ceph pool, where each of a VM's images has the record. So the list of
 * images leads to them; a list of objects would take as long as the pool is large.
 */
#include "storage/records/program.h"

#include "base/file.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
#include "storage/progress.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_program.h"

#define CALL_S 8
#define READ_AHEAD 128 /* a connection costs as much as that many reads */

/* The latest answer of "get-records". */
static struct {
	Hv__RbdImage *request;
	Hv__ImageRecords *answer;
} ahead;

static Hv__RbdImage *request_new(const Hv__RecordJob *job)
{
	const Hv__StorageAdd *s = job->storage;
	Hv__RbdImage *pool = s && rbd_source_valid(s->source)
				 ? rbd_pool_new(job->place, s->source, s->key)
				 : rbd_pools_find(job->place);

	if (!pool)
		fail(HV_NOT_FOUND, RBD_NO_STORAGE, job->place);
	return pool;
}

/* The name within the pool, of an image or of its record. Malloc'ed. */
static char *image_of(const Hv__RecordJob *job, const char *name)
{
	const char *rest = text_after(name, job->place);

	if (!rest || *rest++ != '/')
		fail(HV_BAD_INPUT, "%s is not in %s", name, job->place);
	return hv_xstrndup(rest,
			   strlen(rest) - (text_ends(rest, RBD_RECORD) ? strlen(RBD_RECORD) : 0));
}

/* `data` goes to the verb. Returns what that has left on the same descriptor, for the caller to free. */
static ProtobufCBinaryData call(const char *verb, const Hv__RbdImage *request,
				ProtobufCBinaryData data)
{
	_cleanup_close_ int fd = file_in_memory("records", data.data, data.len);
	_cleanup_program_ struct program *p = NULL;
	ProtobufCBinaryData left = {0};

	if (fd < 0)
		fail_errno("hold", "a record in memory");
	p = rbd_program_start_with(verb, request, CALL_S, fd);
	await_program(p);
	if (program_error(p))
		fail(HV_IO, "%s", rbd_program_error(p));
	if (lseek(fd, 0, SEEK_SET) < 0 ||
	    !(left.data = (uint8_t *)fd_load(fd, SIZE_MAX, &left.len)))
		fail_errno("read", "the answer of " RBD_PROGRAM);
	return left;
}

static void list(const Hv__RecordJob *job, struct record_names *ret)
{
	_cleanup_message_ Hv__RbdImage *pool = request_new(job);
	_cleanup_free_ char *lines =
	    (char *)call("list-records", pool, (ProtobufCBinaryData){0}).data;

	for (char *rest = lines, *image; (image = strsep(&rest, "\n")) && *image;)
		MESSAGE_APPEND(ret, at, hv_xasprintf("%s/%s" RBD_RECORD, job->place, image));
}

/* Of the first name. Borrowed until the next call. */
static const Hv__ImageRecord *fetch(const Hv__RecordJob *job, char *const *names, size_t count)
{
	_cleanup_free_ char *image = image_of(job, names[0]);
	ProtobufCBinaryData packed;

	for (size_t i = 0; ahead.answer && i < ahead.answer->n_images; i++)
		if (strcmp(ahead.request->names[i], image) == 0)
			return ahead.answer->images[i];
	message_freep(&ahead.request);
	message_freep(&ahead.answer);
	ahead.request = request_new(job);
	for (size_t i = 0; i < count && i < READ_AHEAD; i++)
		MESSAGE_APPEND(ahead.request, names, image_of(job, names[i]));
	packed = call("get-records", ahead.request, (ProtobufCBinaryData){0});
	ahead.answer = message_unpack(&hv__image_records__descriptor, packed);
	free(packed.data);
	if (!ahead.answer || ahead.answer->n_images != ahead.request->n_names)
		fail(HV_PROTOCOL, "the answer of " RBD_PROGRAM " is not understood");
	return ahead.answer->images[0];
}

static Hv__FoundRecord *found_of(const Hv__ImageRecord *image, const char *file)
{
	_cleanup_free_ char *volume = path_parent(file);
	Hv__FoundRecord *found;

	if (image->version == RBD_NO_OBJECT)
		return NULL;
	found = MESSAGE_NEW(found_record);
	message_set(&found->file, file);
	if (image->too_large)
		record_set_fault(found, RECORD_FAULT(DAMAGED), "it is too large");
	else
		record_file_read(image->file, found);
	found->displaced =
	    found->record && !texts_have(found->record->beside, found->record->n_beside, volume);
	if (found->record && !image->exists)
		texts_set(&found->missing, &found->n_missing, found->record->beside,
			  found->record->n_beside);
	return found;
}

static Hv__FoundRecord *read_first(const Hv__RecordJob *job, char *const *files, size_t count)
{
	return found_of(fetch(job, files, count), files[0]);
}

static void look(const Hv__RecordJob *job, size_t order, char *const *disks, size_t n_disks,
		 struct site *site)
{
	_cleanup_free_ char **images = hv_xcalloc(job->n_orders, sizeof(*images));
	const Hv__ImageRecord *image;

	for (size_t i = order; i < job->n_orders; i++)
		images[i - order] = job->orders[i]->site;
	image = fetch(job, images, job->n_orders - order);
	site->file = hv_xasprintf("%s" RBD_RECORD, site->name);
	site->found = found_of(image, site->file);
	site->has_disk = image->exists;
	site->version = image->version;
}

static void change(const Hv__RecordJob *job, const char *verb, const struct site *site,
		   ProtobufCBinaryData data)
{
	_cleanup_message_ Hv__RbdImage *request = request_new(job);
	_cleanup_free_ char *image = image_of(job, site->name);

	message_set(&request->name, image);
	request->version = site->version;
	free(call(verb, request, data).data);
}

static void put(const Hv__RecordJob *job, const struct site *site, const Hv__VmRecord *r)
{
	ProtobufCBinaryData file = record_file_pack(r);

	change(job, "put-record", site, file);
	free(file.data);
}

static void drop(const Hv__RecordJob *job, const struct site *site)
{
	change(job, "tidy-record", site, (ProtobufCBinaryData){0});
}

const struct record_verbs pool_records = {list, read_first, look, put, drop};
