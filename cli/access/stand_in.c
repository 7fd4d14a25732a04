/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/access/stand_in.h"

#include "base/file.h"
#include "base/text.h"

#include <ctype.h>

static struct stand_in {
	char *path, *name;
	int fd;
} *table;
static size_t n_table;

const char *stand_in_add(const char *path, const char *name, int fd)
{
	table = hv_xrealloc(table, n_table + 1, sizeof(*table));
	table[n_table] = (struct stand_in){hv_xstrdup(path), hv_xstrdup(name), fd};
	return table[n_table++].path;
}

size_t stand_in_count(void)
{
	return n_table;
}

void stand_in_keep(size_t count)
{
	for (; n_table > count; n_table--) {
		free(table[n_table - 1].path);
		free(table[n_table - 1].name);
		closep(&table[n_table - 1].fd);
	}
	if (!n_table)
		free(steal_ptr(table));
}

static const struct stand_in *stand_in_at(const char *text)
{
	for (size_t i = 0; i < n_table; i++)
		if (text_starts(text, table[i].path) &&
		    !isdigit((unsigned char)text[strlen(table[i].path)]))
			return &table[i];
	return NULL;
}

char *stand_in_names(const char *text)
{
	_cleanup_buffer_ struct buffer named = {0};
	const char *copied = text;

	for (const char *at = text; n_table && *at;) {
		const struct stand_in *found = stand_in_at(at);

		if (!found) {
			at++;
			continue;
		}
		buffer_printf(&named, "%.*s%s", (int)(at - copied), copied, found->name);
		copied = at += strlen(found->path);
	}
	if (copied == text)
		return NULL;
	buffer_printf(&named, "%s", copied);
	return buffer_take(&named);
}
