/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * session_child.h - the process that runs a session's command.
 *
 * The child gets and returns files as ApiPieces on descriptor 3. Its messages are those for
 * the client, except {"passed": ...}. A file comes as the client's text, then data up to `end`.
 */
#ifndef HV_API_WORKER_SESSION_CHILD_H
#define HV_API_WORKER_SESSION_CHILD_H

#include "api/worker/call.h"

/* The first byte of a binary message. */
enum session_channel { CHANNEL_INPUT, CHANNEL_OUTPUT, CHANNEL_ERRORS, CHANNEL_FILE };

struct session_child {
	const struct call *call;
	const char *const *words;
	bool terminal;
	bool bare; /* no files, and an error is a message */
};

/* For child_spec. Returns the command's exit status. */
int session_child_run(void *session_child);
/* Sends a binary message of a channel. */
bool channel_message_send(int fd, enum session_channel channel, const void *data, size_t len);

#endif
