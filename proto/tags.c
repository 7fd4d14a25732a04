/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/tags.h"

#include "base/utf8.h"

#define TAG_FIRST "abcdefghijklmnopqrstuvwxyz0123456789_"

char *tags_next(char *list, char ret[HV_NAME_MAX + 1])
{
	size_t len = list ? strcspn(list, ",") : 0, kept = len < HV_NAME_MAX ? len : HV_NAME_MAX;

	if (!len)
		return NULL;
	memcpy(ret, list, kept);
	ret[kept] = '\0';
	return list + len + (list[len] == ',');
}

/* Frees `list`. */
static char *append(char *list, const char *tag)
{
	_cleanup_free_ char *before = list;

	return hv_xasprintf("%s%s%s", before, *before ? "," : "", tag);
}

/* Frees `list`. */
static char *insert(char *list, const char *tag)
{
	_cleanup_free_ char *before = list;
	char *after = hv_xstrdup("");

	EACH_TAG (old, before) {
		int order = tag ? strcmp(tag, old) : 1;

		if (order < 0)
			after = append(after, tag);
		if (order <= 0)
			tag = NULL;
		after = append(after, old);
	}
	return tag ? append(after, tag) : after;
}

char *tags_parse(const char *text)
{
	_cleanup_free_ char *list = hv_xstrdup("");

	while (*(text += strspn(text, TAG_SEPARATORS))) {
		size_t len = strcspn(text, TAG_SEPARATORS);
		_cleanup_free_ char *tag = hv_xstrndup(text, len);

		for (char *at = tag; *at; at++)
			if (*at >= 'A' && *at <= 'Z')
				*at += 'a' - 'A';
		if (len > HV_NAME_MAX || !strchr(TAG_FIRST, *tag) ||
		    tag[strspn(tag, TAG_FIRST ".-+:")])
			return NULL;
		if (strcmp(tag, "none") != 0)
			list = insert(list, tag);
		if (strlen(list) > TAGS_MAX)
			return NULL;
		text += len;
	}
	return steal_ptr(list);
}

bool tags_valid(const char *text)
{
	_cleanup_free_ char *list = text ? tags_parse(text) : NULL;

	return !text || (list && strcmp(list, text) == 0);
}

static const char *after_tag(const char *at)
{
	while (*at && *at != ',')
		at++;
	return at + (*at == ',');
}

/* `tag` ends at `end`. This is asked for each VM and job, so it copies nothing. */
static bool has_tag(const char *list, const char *tag, char end)
{
	for (const char *at = list; at && *at && *at != ','; at = after_tag(at)) {
		const char *rest = tag;

		for (; *at && *at != ',' && *at == *rest; at++)
			rest++;
		if ((!*at || *at == ',') && (!*rest || *rest == end))
			return true;
	}
	return false;
}

bool tags_have(const char *list, const char *tag)
{
	return has_tag(list, tag, '\0');
}

bool tags_have_any(const char *list, const char *wanted)
{
	for (const char *tag = wanted; tag && *tag && *tag != ','; tag = after_tag(tag))
		if (has_tag(list, tag, ','))
			return true;
	return false;
}

bool tags_have_all(const char *list, const char *wanted)
{
	EACH_TAG (tag, wanted)
		if (!tags_have(list, tag))
			return false;
	return true;
}

char *tags_union(const char *list, const char *more)
{
	char *all = hv_xstrdup(list ? list : "");

	EACH_TAG (tag, more)
		all = insert(all, tag);
	return all;
}

char *tags_without(const char *list, const char *less)
{
	char *rest = hv_xstrdup("");

	EACH_TAG (tag, list)
		if (!tags_have(less, tag))
			rest = append(rest, tag);
	return rest;
}

void tags_split(const char *list, char ***array, size_t *count)
{
	EACH_TAG (tag, list) {
		*array = hv_xrealloc(*array, *count + 1, sizeof(char *));
		(*array)[(*count)++] = hv_xstrdup(tag);
	}
}

bool notes_valid(const char *text)
{
	if (strnlen(text, NOTES_MAX + 1) > NOTES_MAX)
		return false;
	for (size_t n; *text; text += n) {
		uint32_t c = 0;

		n = utf8_decode((const uint8_t *)text, &c);
		if (!n || (unicode_is_control(c) && c != '\n' && c != '\t'))
			return false;
	}
	return true;
}
