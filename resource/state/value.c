/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/value.h"

#include "base/base.h"
#include "base/size.h"
#include "base/subnet.h"
#include "proto/ids.h"
#include "resource/state/storage_list.h"

#include <string.h>

#define UNLIMITED "unlimited"
#define DIGITS_MAX 9

/* The next word of "a, b, c" and its length; NULL: there is none. */
static const char *next_word(const char *s, size_t *ret_len)
{
	s += strspn(s, ", ");
	*ret_len = strcspn(s, ",");
	return *s ? s : NULL;
}

static bool parse_word(const char *words, const char *text, int64_t *ret)
{
	size_t len = 0;
	int64_t i = 0;

	for (const char *w = next_word(words, &len); w; w = next_word(w + len, &len), i++) {
		if (strlen(text) != len || strncmp(w, text, len) != 0)
			continue;
		*ret = i;
		return true;
	}
	return false;
}

static bool parse_mib(const struct value_kind *k, const char *text, int64_t *ret)
{
	_cleanup_free_ char *why = NULL;
	uint64_t bytes = 0;

	if (strcmp(text, "off") != 0 && !hv_parse_size(text, &bytes, &why))
		return false;
	if (bytes > (uint64_t)k->max * HV_MIB ||
	    (bytes && bytes < (uint64_t)k->least_but_0 * HV_MIB))
		return false;
	*ret = (int64_t)((bytes + HV_MIB - 1) / HV_MIB);
	return true;
}

static char *mib_text(long long mib)
{
	if (!mib)
		return hv_xstrdup("off");
	return mib % 1024 ? hv_xasprintf("%lldM", mib) : hv_xasprintf("%lldG", mib / 1024);
}

bool value_is_account(const char *text)
{
	size_t len = strlen(text);

	for (size_t i = 0; i < len; i++)
		if ((unsigned char)text[i] < ' ' || strchr(":,=/|\x7f", text[i]))
			return false;
	return len && len <= HV_NAME_MAX && !strchr("- ", text[0]) && text[len - 1] != ' ';
}

bool value_parse(const struct value_kind *k, const char *text, int64_t *ret)
{
	int64_t v = 0;

	if (k->folder)
		return !*text || (*text == '/' && storage_path_valid(text));
	if (k->subnet)
		return !*text || subnet_valid(text);
	if (k->group)
		return !*text || value_is_account(text);
	if (k->mib)
		return parse_mib(k, text, ret);
	if (k->words)
		return parse_word(k->words, text, ret);
	if (k->unlimited && strcmp(text, UNLIMITED) == 0) {
		*ret = k->unlimited;
		return true;
	}
	/* Leading zeros count, too: releases that decide together refuse the same texts. */
	if (strlen(text) > DIGITS_MAX + (*text == '-') ||
	    !hv_parse_number(text, k->min, k->max, &v) || (v > 0 && v < k->least_but_0))
		return false;
	*ret = v;
	return true;
}

char *value_choice(const struct value_kind *k, size_t n)
{
	size_t len = 0;
	const char *w = k->words ? next_word(k->words, &len) : NULL;

	while (w && n--)
		w = next_word(w + len, &len);
	return w ? hv_xstrndup(w, len) : NULL;
}

char *value_text(const struct value_kind *k, int64_t value)
{
	char *word;

	if (k->unlimited && value == k->unlimited)
		return hv_xstrdup(UNLIMITED);
	if (k->mib)
		return mib_text(value);
	if (!k->words)
		return hv_xasprintf("%lld", (long long)value);
	word = value_choice(k, (size_t)value);
	hv_assert(word);
	return word;
}
