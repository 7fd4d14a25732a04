/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/vm_finder.h"

#include "base/sorted.h"
#include "clusterd/requests/vm_follower.h"
#include "proto/tags.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/record.h"

#define BITS_OF_LABEL 4
#define WORK_OF_LOOK 2
#define LABELS_MAX 64 /* beyond it a look at each VM is cheaper */

enum label_kind { LABEL_TAG = 1, LABEL_PROJECT, LABEL_GROUP };

static struct {
	struct vm_follower follower;
	struct vm_word {
		uint64_t bits;
		char uuid[HV_UUID_LEN + 1];
	} *at; /* ascending UUID; one of a VM that has gone may stay until it is found */
	size_t count;
} words;

static uint64_t bits_of(enum label_kind kind, const char *name)
{
	uint64_t hash = record_mix(record_hash_bytes(kind, name, strlen(name)), kind), bits = 0;

	for (unsigned i = 0; i < BITS_OF_LABEL; i++, hash /= 64)
		bits |= UINT64_C(1) << hash % 64;
	return bits;
}

static uint64_t bits_of_vm(const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = name_list_read(vm->firewall.groups);
	uint64_t bits = vm->project ? bits_of(LABEL_PROJECT, vm->project) : 0;

	EACH_TAG (tag, vm->tags)
		bits |= bits_of(LABEL_TAG, tag);
	for (size_t i = 0; i < groups.count; i++)
		bits |= bits_of(LABEL_GROUP, groups.at[i]);
	return bits;
}

static void drop(size_t at)
{
	memmove(words.at + at, words.at + at + 1, (--words.count - at) * sizeof(*words.at));
}

static size_t look(void *user _unused_, const char *uuid, const struct vm *vm)
{
	const size_t at = LOWER_BOUND(i, words.count, strcmp(words.at[i].uuid, uuid) < 0);
	const bool is_known = at < words.count && strcmp(words.at[at].uuid, uuid) == 0;

	if (is_known && !vm)
		drop(at);
	if (!is_known && vm)
		memcpy(((struct vm_word *)record_list_insert(&words.at, &words.count,
							     sizeof(*words.at), at))
			   ->uuid,
		       uuid, HV_UUID_LEN + 1);
	if (vm)
		words.at[at].bits = bits_of_vm(vm);
	return WORK_OF_LOOK;
}

bool vm_finder_catch_up(const struct cluster *c)
{
	return vm_follow(&words.follower, c, look, NULL);
}

static void find(const struct cluster *c, enum label_kind kind, const struct name_list *names,
		 struct set *found)
{
	for (size_t n = 0; n < names->count; n++) {
		const uint64_t bits = bits_of(kind, names->at[n]);

		for (size_t i = words.count; i-- > 0;) {
			const struct vm *vm;

			if ((words.at[i].bits & bits) != bits)
				continue;
			vm = cluster_vm(c, words.at[i].uuid);
			if (vm)
				set_add(found, (void *)vm);
			else
				drop(i);
		}
	}
}

struct set vm_finder_find(const struct cluster *c, const struct vm_labels *wanted)
{
	struct set found;

	set_init(&found, vm_cmp_name);
	if (!vm_finder_catch_up(c) ||
	    wanted->tags.count + wanted->projects.count + wanted->groups.count > LABELS_MAX) {
		for (size_t i = 0; i < cluster_vm_count(c); i++)
			set_append(&found, (void *)cluster_vm_at(c, i));
		return found;
	}
	find(c, LABEL_TAG, &wanted->tags, &found);
	find(c, LABEL_PROJECT, &wanted->projects, &found);
	find(c, LABEL_GROUP, &wanted->groups, &found);
	return found;
}

void vm_finder_done(void)
{
	free(words.at);
	memset(&words, 0, sizeof(words));
}
