/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/notice.h"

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

static void record(struct cli *cli, enum notice notice, const char *text)
{
	json_auto_t *item = json_pack("{ss ss so}", "level", rows[notice].level, "code",
				      rows[notice].code, "text", json_text(text));

	if (!cli->notices)
		cli->notices = json_array();
	/* A command that waits for days may say the same many times. */
	if (!json_equal(item, json_array_get(cli->notices, json_array_size(cli->notices) - 1)))
		json_array_append(cli->notices, item);
}

void cli_notice(struct cli *cli, enum notice notice, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	out_printf(&cli->err, YELLOW, "%s: ", rows[notice].level);
	out_text(&cli->err, PLAIN, text);
	fputc('\n', cli->err.file);
	if (cli->options.json)
		record(cli, notice, text);
}
