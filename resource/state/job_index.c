/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/job_index.h"

#include "proto/tags.h"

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
	char tag[HV_NAME_MAX + 1];
	uint64_t choosing, excluding;
};

static int by_tag(const void *a, const void *b)
{
	return strcmp(a, b);
}

static struct tag_jobs *entry_of(struct job_index *index, const char *tag)
{
	struct tag_jobs *entry = set_find(&index->tags, tag);

	if (entry)
		return entry;
	entry = hv_xcalloc(1, sizeof(*entry));
	memcpy(entry->tag, tag, strlen(tag));
	set_add(&index->tags, entry);
	return entry;
}

struct job_index job_index_new(const struct cluster *c)
{
	struct job_index index = {0};

	set_init(&index.tags, by_tag);
	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		index.of_all |= job->all ? backup_job_bit(job) : 0;
		EACH_TAG (tag, job->tags)
			entry_of(&index, tag)->choosing |= backup_job_bit(job);
		EACH_TAG (tag, job->excluded_tags)
			entry_of(&index, tag)->excluding |= backup_job_bit(job);
	}
	return index;
}

uint64_t job_index_covering(const struct job_index *index, const struct vm *vm)
{
	uint64_t choosing = index->of_all,
		 excluding = vm->tests_replica ? UINT64_MAX : vm->backup.excluded;

	EACH_TAG (tag, index->tags.count ? vm->tags : NULL) {
		const struct tag_jobs *entry = set_find(&index->tags, tag);

		choosing |= entry ? entry->choosing : 0;
		excluding |= entry ? entry->excluding : 0;
	}
	return vm->backup.named | (choosing & ~excluding);
}

void job_index_done(struct job_index *index)
{
	for (size_t i = 0; i < index->tags.count; i++)
		free(index->tags.items[i]);
	set_done(&index->tags);
}
