/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as an entry in a folder's trash: the name of its mark, its part and its record, with BETWEEN
 * between them. The listing never fails, and the way back is a plan or a printable reason.
 */
#include "tests/fuzz/vm_files_run.h"

#include "hypervisor/vm_trash/vm_trash.h"

#include <fcntl.h>
#include <unistd.h>

#define BETWEEN "\n--\n"
/* A part names its place, so the seeds need a path that is always the same. */
#define PLACE_FD 99
#define PLACE "/proc/self/fd/99"
#define ENTRY "/" TRASH_FOLDER "/0123456789"

/* ---- The input names files and pools, which are never looked at. */

FUZZ_WRAP(trash_list);
Hv__TrashParts *__wrap_trash_list(const char *place)
{
	return __real_trash_list(PLACE);
}

FUZZ_WRAP(trash_find);
Hv__TrashPart *__wrap_trash_find(const char *place, const char *id)
{
	return __real_trash_find(PLACE, id);
}

FUZZ_WRAP(trash_has);
bool __wrap_trash_has(const Hv__TrashPart *part, size_t item)
{
	return strcmp(part->items[item]->place, PLACE) == 0;
}

FUZZ_WRAP(trash_describe);
bool __wrap_trash_describe(Hv__TrashItem *item)
{
	return false;
}

FUZZ_WRAP(trash_name_exists);
bool __wrap_trash_name_exists(const char *name, bool small)
{
	return false;
}

FUZZ_WRAP(file_exists);
bool __wrap_file_exists(const char *path)
{
	return strcmp(path, PLACE) == 0;
}

/* ---- the readers */

static Hv__TrashJob *job_new(void)
{
	Hv__TrashJob *job = MESSAGE_NEW(trash_job);

	message_set(&job->place, PLACE);
	job->query = MESSAGE_NEW(trash_query);
	return job;
}

static void list(void)
{
	_cleanup_message_ Hv__TrashJob *job = job_new();
	_cleanup_message_ Hv__TrashList *all = trash_show(job);
	const Hv__TrashEntry *e = all->n_entries ? all->entries[0] : NULL;

	hv_assert(path_space(PLACE, &(struct space){0}));
	hv_assert(!e || (trash_id_valid(e->id) && hv_name_valid(e->vm) && hv_uuid_valid(e->uuid)));
}

static void plan(void)
{
	_cleanup_message_ Hv__TrashJob *job = job_new();
	_cleanup_message_ Hv__TrashList *all = trash_show(job);
	_cleanup_message_ Hv__TrashPlan *answer = NULL;

	if (!all->n_entries)
		return;
	MESSAGE_APPEND(job->query, ids, hv_xstrdup(all->entries[0]->id));
	message_set(&job->query->uuid, all->entries[0]->uuid);
	message_set(&job->query->name, "web");
	answer = trash_plan(job);
	hv_assert(*answer->plan->xml && hv_uuid_valid(answer->plan->uuid));
}

/* Takes the next piece off the input, and returns its length. */
static size_t take_piece(const uint8_t **data, size_t *size)
{
	const uint8_t *end = memmem(*data, *size, BETWEEN, strlen(BETWEEN));
	size_t len = end ? (size_t)(end - *data) : *size, taken = end ? len + strlen(BETWEEN) : len;

	*data += taken;
	*size -= taken;
	return len;
}

/* A piece gets a right first line, unless it begins like one. */
static void fill(int fd, const uint8_t **data, size_t *size)
{
	const uint8_t *piece = *data;
	size_t len = take_piece(data, size);
	_cleanup_free_ char *sum = NULL, *head = NULL;
	struct sha256_ctx hash;

	sha256_init(&hash);
	sha256_update(&hash, len, piece);
	sum = sum_finish(&hash);
	head = len && *piece == 'h' ? hv_xstrdup("") : hv_xasprintf("hvcluster-trash 1 %s\n", sum);
	fuzz_fill(fd, head, strlen(head));
	hv_assert(pwrite(fd, piece, len, (off_t)strlen(head)) == (ssize_t)len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static int part = -1, record, top;
	const uint8_t *first = data;
	size_t len = size ? take_piece(&data, &size) : 0;
	char mark[NAME_MAX + 1] = "";
	int fd;

	if (part < 0) {
		part = fuzz_file(ENTRY "/part");
		record = fuzz_file(ENTRY "/record");
		fd = open(fuzz_folder(), O_RDONLY | O_CLOEXEC);
		hv_assert(fd >= 0 && dup2(fd, PLACE_FD) == PLACE_FD && close(fd) == 0);
		top = openat(PLACE_FD, TRASH_FOLDER, O_RDONLY | O_CLOEXEC);
		hv_assert(top >= 0);
	}
	if (!len || len > NAME_MAX || memchr(first, '/', len))
		return 0;
	memcpy(mark, first, len);
	fd = openat(top, mark, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return 0;
	close(fd);
	fill(part, &data, &size);
	fill(record, &data, &size);
	hv_assert(vm_files_run(list));
	arena_reset();
	vm_files_run(plan);
	arena_reset();
	hv_assert(unlinkat(top, mark, 0) == 0);
	return 0;
}
