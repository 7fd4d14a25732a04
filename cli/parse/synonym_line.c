/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Guesses whose words stand in another order than the command's (synonym.h). */
#include "cli/parse/foreign_words.h"
#include "cli/parse/synonym.h"

#include <string.h>

#define VALUES_MAX 3

/* The number of words that the pattern matches, or 0. `values` gets those of its stars. */
static size_t match(const char *pattern, const char *const *words, size_t n,
		    const char *values[VALUES_MAX])
{
	_cleanup_free_ char *copy = hv_xstrdup(pattern);
	size_t len = 0, count = 0;

	for (char *rest = copy, *choices; (choices = strsep(&rest, " ")); len++) {
		bool any = strcmp(choices, "*") == 0;

		if (len == n || (any ? *words[len] == '-' : !is_one_of(words[len], choices)))
			return 0;
		if (any && count < VALUES_MAX)
			values[count++] = words[len];
	}
	return len;
}

static void add_meant(const char *meant, const char *const values[VALUES_MAX],
		      struct own_words *ret)
{
	_cleanup_free_ char *copy = hv_xstrdup(meant);

	for (char *rest = copy, *word; (word = strsep(&rest, " "));) {
		const char *mark = word + strcspn(word, "$");

		own_words_add(ret, hv_xasprintf("%.*s%s", (int)(mark - word), word,
						*mark ? values[mark[1] - '1'] : ""));
	}
}

void synonym_line(const char *const *words, size_t n, struct own_words *ret)
{
	for (const struct counterpart *row = synonym_lines; row->typed; row++) {
		const char *values[VALUES_MAX] = {"", "", ""};
		size_t len = match(row->typed, words, n, values);

		if (!len)
			continue;
		add_meant(row->meant, values, ret);
		while (len < n)
			own_words_add(ret, hv_xstrdup(words[len++]));
		return;
	}
}
