/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A route's number in two bytes, then any JSON as its parameters. No value may become an option. */
#include "api/worker/line.h"
#include "cli/parse/commands.h"
#include "cli/parse/option_rows.h"
#include "tests/fuzz/fuzz.h"

#include <jansson.h>

/* The routes outlive an input, and so must not lie in its arena. */
__attribute__((constructor)) static void make_routes(void)
{
	route_at(0);
}

static bool was_asked_for(const struct parameters *all, const json_t *values, enum option_id id)
{
	for (const struct parameter *p = all->at; p < all->at + all->count; p++)
		if (p->place == PARAMETER_OPTION && p->option == id)
			return !parameter_is_named(p) || json_object_get(values, p->name);
	return id == OPT_NO_WAIT;
}

static void check_line(const struct route *route, const struct parameters *all,
		       const json_t *values, const struct line *line)
{
	_cleanup_free_ const char **args = hv_xcalloc(line->n_words + 1, sizeof(*args));
	_cleanup_free_ char **argv =
	    hv_xmemdup((void *)line->words, (line->n_words + 1) * sizeof(*argv));
	_cleanup_free_ char *why = NULL;
	struct options options = {0};
	size_t used = 0, n = 0;

	hv_assert(command_find((const char *const *)argv, line->n_words, &used) == route->command);
	options_parse(&options, "", route->command->options, (int)(line->n_words - used) + 1,
		      argv + used - 1, args, &n, &why);
	hv_assert(!options.unknown);
	for (enum option_id id = 0; id < N_OPTIONS; id++)
		hv_assert(!options.given[id] || was_asked_for(all, values, id));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *values =
	    size > 2 ? json_loadb((const char *)data + 2, size - 2, 0, NULL) : NULL;
	_cleanup_(parameters_done) struct parameters all = {0};
	_cleanup_(line_done) struct line line = {0};
	_cleanup_free_ char *wrong = NULL;
	const struct route *route;
	size_t count = 1;

	if (!json_is_object(values))
		return 0;
	while (route_at(count))
		count++;
	route = route_at((size_t)(data[0] << 8 | data[1]) % count);
	parameters_of(route, &all);
	wrong = line_make(route, &all, values, &(struct line_wishes){0}, &line);
	if (!wrong)
		check_line(route, &all, values, &line);
	return 0;
}
