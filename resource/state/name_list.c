/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/name_list.h"

#include "base/sorted.h"
#include "resource/state/record.h"

static size_t place_of(const struct name_list *l, const char *name)
{
	return LOWER_BOUND(i, l->count, strcmp(l->at[i], name) < 0);
}

bool name_list_has(const struct name_list *l, const char *name)
{
	size_t at = place_of(l, name);

	return at < l->count && strcmp(l->at[at], name) == 0;
}

void name_list_add(struct name_list *l, const char *name)
{
	char **item;

	if (name_list_has(l, name))
		return;
	item = record_list_insert(&l->at, &l->count, sizeof(*item), place_of(l, name));
	*item = hv_xstrdup(name);
}

void name_list_remove(struct name_list *l, const char *name)
{
	size_t at = place_of(l, name);

	if (!name_list_has(l, name))
		return;
	free(l->at[at]);
	memmove(l->at + at, l->at + at + 1, (--l->count - at) * sizeof(*l->at));
}

struct name_list name_list_read(const char *text)
{
	struct name_list l = {0};

	if (!text || strcmp(text, "none") == 0)
		return l;
	while (*(text += strspn(text, ", "))) {
		_cleanup_free_ char *name = hv_xstrndup(text, strcspn(text, ", "));

		name_list_add(&l, name);
		text += strlen(name);
	}
	return l;
}

char *name_list_text(const struct name_list *l)
{
	struct buffer text = {0};

	for (size_t i = 0; i < l->count; i++)
		buffer_join(&text, ",", "%s", l->at[i]);
	return text.data;
}

void name_list_done(struct name_list *l)
{
	while (l->count)
		free(l->at[--l->count]);
	free(steal_ptr(l->at));
}
