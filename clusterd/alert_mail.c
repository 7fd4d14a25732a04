/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/alert_mail.h"

#include "base/text.h"
#include "base/utf8.h"
#include "proto/event_object.h"

#define WORD_BYTES 18 /* encoded and after "Subject: " they fit the 76 columns of RFC 2047 */
#define BODY_COLUMNS 72
#define SUBJECT_MAX 200

const char *alert_text(const json_t *alert, const char *key)
{
	const char *text = json_string_value(json_object_get(alert, key));

	return text ? text : "";
}

static bool is_plain(char c)
{
	return c >= ' ' && c <= '~' && c != '=';
}

static void add_subject(struct buffer *b, const json_t *alert)
{
	_cleanup_free_ char *object = event_object_shown(alert_text(alert, "object"));
	_cleanup_free_ char *whole =
	    hv_xasprintf("[%s] %s: %s %s", alert_text(alert, "cluster"),
			 alert_text(alert, "severity"), object, alert_text(alert, "to"));
	_cleanup_free_ char *subject = utf8_line(whole, SUBJECT_MAX);
	const char *at = subject;

	while (is_plain(*at))
		at++;
	if (!*at) {
		buffer_printf(b, "Subject: %s\r\n", subject);
		return;
	}
	buffer_printf(b, "Subject:");
	for (at = subject; *at;) {
		buffer_printf(b, " =?UTF-8?Q?");
		for (size_t n = utf8_fit(at, WORD_BYTES); n; n--)
			buffer_printf(b, "=%02X", (unsigned char)*at++);
		buffer_printf(b, "?=\r\n");
	}
}

/* Quoted-printable (RFC 2045). */
static void add_body(struct buffer *b, const char *text)
{
	for (size_t line = b->len; *text; text++) {
		if (*text == '\n' || b->len - line > BODY_COLUMNS) {
			buffer_printf(b, "%s\r\n", *text == '\n' ? "" : "=");
			line = b->len;
		}
		if (is_plain(*text) && !text_starts(text, " \n"))
			buffer_add(b, text, 1);
		else if (*text != '\n')
			buffer_printf(b, "=%02X", (unsigned char)*text);
	}
}

static const char *or_dash(const char *text)
{
	return *text ? text : "-";
}

char *alert_mail(const json_t *alert, const char *from, const char *to, struct timespec now)
{
	long long id = json_integer_value(json_object_get(alert, "id"));
	_cleanup_free_ char *body = hv_xasprintf(
	    "%s\n\nTime:   %s\nHost:   %s\nChange: %s -> %s\nAlert:  %lld, sent by %s\n",
	    alert_text(alert, "text"), alert_text(alert, "time"),
	    or_dash(alert_text(alert, "node")), or_dash(alert_text(alert, "from")),
	    alert_text(alert, "to"), id, alert_text(alert, "sender"));
	struct buffer b = {0};
	char date[40] = "";
	struct tm tm;

	if (localtime_r(&now.tv_sec, &tm))
		strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S %z", &tm);
	buffer_printf(&b, "From: hvcluster <%s>\r\nTo: ", from);
	for (; *to; to++)
		buffer_printf(&b, "%c%s", *to, *to == ',' ? "\r\n " : "");
	buffer_printf(&b, "\r\nDate: %s\r\nMessage-ID: <hvcluster.%lld.%lld.%ld%s>\r\n", date, id,
		      (long long)now.tv_sec, now.tv_nsec, from + strcspn(from, "@"));
	add_subject(&b, alert);
	buffer_printf(&b, "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
			  "Content-Type: text/plain; charset=UTF-8\r\n"
			  "Content-Transfer-Encoding: quoted-printable\r\n\r\n");
	add_body(&b, body);
	return buffer_take(&b);
}
