/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/job_index.h"

#include <string.h>

uint64_t jobs_covering(const struct cluster *c, const struct vm *vm)
{
	uint64_t jobs = 0;

	for (size_t i = 0; i < cluster_backup_job_count(c); i++)
		if (backup_job_covers(cluster_backup_job_at(c, i), vm))
			jobs |= backup_job_bit(cluster_backup_job_at(c, i));
	return jobs;
}

struct tag_jobs {
	const char *tag; /* within a job's list; NULL: the slot is free */
	size_t len;
	uint64_t choosing, excluding;
};

/* The slot of the list's first tag, or the free one where it belongs. *list moves on to the next tag. */
static struct tag_jobs *next_slot(const struct job_index *index, const char **list, size_t *ret_len)
{
	const char *tag = *list;
	size_t len = 0, at = 0;

	for (; tag[len] && tag[len] != ','; len++)
		at = at * 131 + (unsigned char)tag[len];
	*list = tag + len + (tag[len] == ',');
	*ret_len = len;
	for (;; at++) {
		struct tag_jobs *slot = &index->slots[at & index->mask];

		if (!slot->tag || (slot->len == len && memcmp(slot->tag, tag, len) == 0))
			return slot;
	}
}

static void add_tags(struct job_index *index, const char *list, uint64_t choosing,
		     uint64_t excluding)
{
	while (list && *list) {
		const char *tag = list;
		size_t len;
		struct tag_jobs *slot = next_slot(index, &list, &len);

		*slot = (struct tag_jobs){tag, len, slot->choosing | choosing,
					  slot->excluding | excluding};
	}
}

static size_t length_of(const char *list)
{
	return list ? strlen(list) : 0;
}

struct job_index job_index_new(const struct cluster *c)
{
	struct job_index index = {0};
	size_t letters = 0;

	for (size_t i = 0; i < cluster_backup_job_count(c); i++)
		letters += length_of(cluster_backup_job_at(c, i)->tags) +
			   length_of(cluster_backup_job_at(c, i)->excluded_tags);
	while (index.mask < 2 * letters) /* so over half of the slots stay free */
		index.mask = 2 * index.mask + 1;
	index.slots = hv_xcalloc(index.mask + 1, sizeof(*index.slots));
	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		index.of_all |= job->all ? backup_job_bit(job) : 0;
		add_tags(&index, job->tags, backup_job_bit(job), 0);
		add_tags(&index, job->excluded_tags, 0, backup_job_bit(job));
	}
	return index;
}

uint64_t job_index_covering(const struct job_index *index, const struct vm *vm)
{
	uint64_t choosing = index->of_all,
		 excluding = vm->tests_replica ? UINT64_MAX : vm->backup.excluded;

	for (const char *list = index->mask ? vm->tags : NULL; list && *list;) {
		size_t len;
		const struct tag_jobs *slot = next_slot(index, &list, &len);

		choosing |= slot->choosing;
		excluding |= slot->excluding;
	}
	return vm->backup.named | (choosing & ~excluding);
}

void job_index_done(struct job_index *index)
{
	free(index->slots);
}
