/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/path_word.h"

#include <string.h>
#include <unistd.h>

char *path_word_absolute(const char *word)
{
	_cleanup_free_ char *parts = hv_xstrdup(word);
	char *path;

	if (!*word || *word == '/' || word[strcspn(word, ":/")] == ':')
		return steal_ptr(parts);
	/* $PWD keeps the links by which the user came here. */
	path = get_current_dir_name();
	if (!path)
		return steal_ptr(parts);
	for (char *rest = parts, *part; (part = strsep(&rest, "/"));) {
		_cleanup_free_ char *next = NULL;
		char *real;

		if (!*part || strcmp(part, ".") == 0)
			continue;
		next = hv_xasprintf("%s/%s", strcmp(path, "/") == 0 ? "" : path, part);
		/* ".." leads out of a link's target, not out of the link. */
		real = strcmp(part, "..") == 0 ? realpath(next, NULL) : NULL;
		free(path);
		path = real ? real : steal_ptr(next);
	}
	return path;
}

void path_words_resolve(struct cli *cli, size_t first)
{
	for (size_t i = first; i < cli->n_args && i < ARRAY_SIZE(cli->paths); i++) {
		size_t dots = strspn(cli->args[i], ".");

		if ((dots == 1 || dots == 2) && strcspn(cli->args[i], "/") == dots)
			cli->args[i] = cli->paths[i] = path_word_absolute(cli->args[i]);
	}
}
