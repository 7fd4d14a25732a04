/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert_chat.h - an alert as a message for Teams, Slack, Discord or ntfy. No I/O.
 *
 * Alerts quote names and other programs' errors. None of that may become markup or mention anybody,
 * and a message that is too long for its service is shortened.
 */
#ifndef HV_CLUSTERD_ALERTS_ALERT_CHAT_H
#define HV_CLUSTERD_ALERTS_ALERT_CHAT_H

#include "clusterd/alerts/alert_words.h"

struct chat_post {
	const char *content_type;
	char *headers; /* one on each line; NULL: none */
	char *body;
};

/* False: there is no such format. */
bool alert_chat(const json_t *alert, const char *format, struct chat_post *ret);
void chat_post_done(struct chat_post *post);
/* The error code in the body of a service's refusal, or NULL. Never a sentence. The caller frees. */
char *chat_error_code(const char *format, const char *answer);
/* The sentence there, or NULL. It may quote secrets (base/refusal_text.h). The caller frees. */
char *chat_error_text(const char *format, const char *answer);

#endif
