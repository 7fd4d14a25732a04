/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/vm_news.h"

#include "resource/state/cluster_priv.h"

#define NEWS_MAX 256

struct vm_news {
	uint64_t stamp, count;
	struct vm_change {
		uint64_t stamp_before;
		char uuid[HV_UUID_LEN + 1];
	} ring[NEWS_MAX];
};

static const struct vm_change *change_at(const struct vm_news *news, size_t age)
{
	return &news->ring[(news->count - 1 - age) % NEWS_MAX];
}

uint64_t vm_news_stamp(const struct cluster *c)
{
	return c->vm_news ? c->vm_news->stamp : 0;
}

bool vm_news_since(const struct cluster *c, uint64_t stamp, size_t *ret_count)
{
	size_t age = 0;

	for (uint64_t then = vm_news_stamp(c); then != stamp; age++) {
		if (!c->vm_news || age == NEWS_MAX || age == c->vm_news->count)
			return false;
		then = change_at(c->vm_news, age)->stamp_before;
	}
	*ret_count = age;
	return true;
}

const char *vm_news_at(const struct cluster *c, size_t age)
{
	hv_assert(age < NEWS_MAX && age < c->vm_news->count);
	return change_at(c->vm_news, age)->uuid;
}

void vm_news_note(struct cluster *c, const struct vm *vm, uint64_t hash)
{
	struct vm_change *change;

	if (hash == vm->hash)
		return;
	if (!c->vm_news)
		c->vm_news = hv_xcalloc(1, sizeof(*c->vm_news));
	change = &c->vm_news->ring[c->vm_news->count++ % NEWS_MAX];
	*change = (struct vm_change){.stamp_before = c->vm_news->stamp};
	memcpy(change->uuid, vm->uuid, strnlen(vm->uuid, HV_UUID_LEN));
	c->vm_news->stamp += hash - vm->hash;
}
