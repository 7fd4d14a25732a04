/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/alerts/alert_mail.h"

#define BODY_COLUMNS 72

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

static char *body_of(const json_t *alert, long long id)
{
	if (alert_is_incident(alert))
		return hv_xasprintf("%s\n\n%s\n\nTime:   %s\nAlert:  %lld (%s), sent by %s\n",
				    alert_text(alert, "text"), alert_text(alert, "details"),
				    alert_text(alert, "time"), id, alert_text(alert, "object"),
				    alert_text(alert, "sender"));
	return hv_xasprintf(
	    "%s\n\nTime:   %s\nHost:   %s\nChange: %s -> %s\nAlert:  %lld, sent by %s\n",
	    alert_text(alert, "text"), alert_text(alert, "time"),
	    or_dash(alert_text(alert, "node")), or_dash(alert_text(alert, "from")),
	    alert_text(alert, "to"), id, alert_text(alert, "sender"));
}

char *alert_mail(const json_t *alert, const char *from, const char *to, struct timespec now)
{
	long long id = json_integer_value(json_object_get(alert, "id"));
	_cleanup_free_ char *body = body_of(alert, id), *subject = alert_title(alert);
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
	buffer_printf(&b, "Subject:");
	header_add_value(&b, subject, "\r\n");
	buffer_printf(&b, "\r\nAuto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
			  "Content-Type: text/plain; charset=UTF-8\r\n"
			  "Content-Transfer-Encoding: quoted-printable\r\n\r\n");
	add_body(&b, body);
	return buffer_take(&b);
}
