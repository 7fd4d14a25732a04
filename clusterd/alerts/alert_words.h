/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_words.h - what mail and chat messages take from an alert's JSON (alert_call.h). No I/O. */
#ifndef HV_CLUSTERD_ALERTS_ALERT_WORDS_H
#define HV_CLUSTERD_ALERTS_ALERT_WORDS_H

#include "base/text.h"

#include <jansson.h>

/* May begin alert-send's input, before the proxy's URL, user and password. An earlier clusterd sends none. */
#define ALERT_PROXY_MARK "proxy\f"

/* "" if the alert lacks the key. */
const char *alert_text(const json_t *alert, const char *key);
bool alert_is_incident(const json_t *alert);
/* The alert's title, such as a mail's subject: one line of at most 200 bytes. The caller frees. */
char *alert_title(const json_t *alert);
/* Can it stand unencoded in a header, or in quoted-printable text? */
static inline bool is_plain(char c)
{
	return c >= ' ' && c <= '~' && c != '=';
}
/* Adds a header's value after a space. If it needs encoding (RFC 2047), `fold` parts its words. */
void header_add_value(struct buffer *b, const char *value, const char *fold);

#endif
