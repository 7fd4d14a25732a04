/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/alerts/alert_words.h"

#include "base/utf8.h"
#include "proto/event_object.h"

#define WORD_BYTES 18 /* encoded and after "Subject: " they fit the 76 columns of RFC 2047 */
#define TITLE_MAX 200

const char *alert_text(const json_t *alert, const char *key)
{
	const char *text = json_string_value(json_object_get(alert, key));

	return text ? text : "";
}

bool alert_is_incident(const json_t *alert)
{
	return strcmp(alert_text(alert, "kind"), "incident") == 0;
}

char *alert_title(const json_t *alert)
{
	_cleanup_free_ char *object = event_object_shown(alert_text(alert, "object"));
	_cleanup_free_ char *change = hv_xasprintf("%s %s", object, alert_text(alert, "to"));
	_cleanup_free_ char *whole =
	    hv_xasprintf("[%s] %s: %s", alert_text(alert, "cluster"), alert_text(alert, "severity"),
			 alert_is_incident(alert) ? alert_text(alert, "cause") : change);

	return utf8_line(whole, TITLE_MAX);
}

void header_add_value(struct buffer *b, const char *value, const char *fold)
{
	const char *at = value;

	while (is_plain(*at))
		at++;
	if (!*at) {
		buffer_printf(b, " %s", value);
		return;
	}
	for (at = value; *at;) {
		buffer_printf(b, "%s =?UTF-8?Q?", at == value ? "" : fold);
		for (size_t n = utf8_fit(at, WORD_BYTES); n; n--)
			buffer_printf(b, "=%02X", (unsigned char)*at++);
		buffer_printf(b, "?=");
	}
}
