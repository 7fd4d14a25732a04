/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/notice.h"

#include "cli/output/advice.h"
#include "cli/output/parts.h"

#include <string.h>
#include <jansson.h>
#include <stdarg.h>

static const struct {
	const char *code, *level;
} rows[] = {
#define X(name, code, level, meaning) [NOTICE_##name] = {code, #level},
    NOTICE_LIST(X)
#undef X
};

const char *notice_code(enum notice notice)
{
	return rows[notice].code;
}

static json_t *advice_in(const char *worded)
{
	struct part part;

	while (wording_next(&worded, &part)) {
		_cleanup_free_ char *line = part.kind == PART_ADVICE ? parts_line(&part) : NULL;

		if (line)
			return advice_of(line);
	}
	return json_null();
}

static json_t *latest(const struct cli *cli)
{
	return json_array_get(cli->notices, json_array_size(cli->notices) - 1);
}

static void record(struct cli *cli, enum notice notice, const char *worded, const char *text)
{
	json_auto_t *item =
	    json_pack("{ss ss so so}", "level", rows[notice].level, "code", rows[notice].code,
		      "text", json_text(text), "advice", advice_in(worded));

	parts_add(item, worded);
	if (!cli->notices)
		cli->notices = json_array();
	/* A command that waits for days may say the same many times. */
	if (!json_equal(item, latest(cli)))
		json_array_append(cli->notices, item);
}

void cli_notice(struct cli *cli, enum notice notice, const char *fmt, ...)
{
	_cleanup_free_ char *worded = NULL, *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	worded = wording_vformat(fmt, ap);
	va_end(ap);
	text = wording_plain(worded);
	fflush(cli->out.file); /* the notice stands behind the output so far */
	out_printf(&cli->err, YELLOW, "%s: ", rows[notice].level);
	out_text(&cli->err, PLAIN, text);
	fputc('\n', cli->err.file);
	if (cli->options.json)
		record(cli, notice, worded, text);
}

void cli_take_notices(struct cli *cli, const json_t *document)
{
	const json_t *list = json_object_get(document, "notices");

	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *item = json_array_get(list, i);
		const char *code = json_string_value(json_object_get(item, "code"));

		for (size_t k = 0; code && k < ARRAY_SIZE(rows); k++)
			if (strcmp(rows[k].code, code) == 0)
				cli_notice(cli, (enum notice)k, "%s",
					   json_string_value(json_object_get(item, "text")));
		if (!cli->options.json)
			continue;
		json_object_set(latest(cli), "advice", json_object_get(item, "advice"));
		if (json_object_get(item, "parts"))
			json_object_set(latest(cli), "parts", json_object_get(item, "parts"));
	}
}

void cli_advise(struct cli *cli, const char *fmt, ...)
{
	_cleanup_free_ char *line = NULL;
	va_list ap;

	if (!cli->options.json)
		return;
	va_start(ap, fmt);
	line = hv_xvasprintf(fmt, ap);
	va_end(ap);
	json_object_set_new(latest(cli), "advice", advice_of(line));
}
