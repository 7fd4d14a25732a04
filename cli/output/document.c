/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/document.h"

#include "base/utf8.h"
#include "cli/output/advice.h"
#include "cli/output/format.h"
#include "cli/output/parts.h"
#include "proto/message.h"

#include <jansson.h>

char *document_text(const json_t *object, size_t flags)
{
	_cleanup_free_ char *raw = json_dumps(object, flags);
	char *text, *to;

	hv_assert(raw);
	to = text = hv_xcalloc(3, strlen(raw) + 1);
	for (const char *at = raw; *at;) {
		uint32_t c = 0;
		size_t n = utf8_decode((const uint8_t *)at, &c);

		hv_assert(n);
		if (unicode_rearranges(c))
			to += snprintf(to, sizeof("\\u0000"), "\\u%04x", (uint16_t)c);
		else
			to = mempcpy(to, at, n);
		at += n;
	}
	return text;
}

json_t *document_of_error(enum hv_rc rc, const char *text, const char *hint)
{
	_cleanup_free_ char *raw = wording_plain(hint), *plain = format_clean(raw, false);
	json_t *object =
	    json_pack("{s:{s:s,s:i,s:o,s:o,s:o,s:o}}", "error", "code", hv_rc_name(rc), "status",
		      hv_rc_exit_status(rc), "text", json_text(text), "hint", json_text(plain),
		      "advice", advice_of(hint), "ways", parts_ways(hint));

	hv_assert(object);
	return object;
}

void document_take_notices(struct cli *cli, json_t *object)
{
	json_object_set_new(object, "notices",
			    cli->notices ? steal_ptr(cli->notices) : json_array());
}

static void take_effects(struct cli *cli, json_t *object)
{
	_cleanup_message_ Hv__Effects *effects = steal_ptr(cli->effects);

	if (effects)
		json_object_update_new(object, json_of(&effects->base));
}

void document_flush(struct cli *cli)
{
	json_auto_t *document = steal_ptr(cli->document);
	_cleanup_free_ char *text = NULL;

	if (!document)
		return;
	document_take_notices(cli, document);
	take_effects(cli, document);
	text = document_text(document, cli->document_flags);
	fprintf(cli->out.file, "%s\n", text);
	fflush(cli->out.file);
}

void document_put_as(struct cli *cli, json_t *object, size_t flags)
{
	document_flush(cli);
	cli->document = object;
	cli->document_flags = flags;
}

void document_put(struct cli *cli, json_t *object)
{
	document_put_as(cli, object, JSON_INDENT(2));
}
