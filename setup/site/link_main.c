/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site-link - asks one other site for clusterd, which must not wait for a line.
 *
 * Its standard input is a socket. Each frame SiteQuestion is answered there with a SiteResponse.
 */
#include "base/frame_io.h"
#include "proto/message.h"
#include "setup/site/ask.h"

#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define IDLE_MS 3600000

static bool same_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.data && a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
}

int main(void)
{
	ProtobufCBinaryData former = {0};
	struct join_wire *kept = NULL;

	signal(SIGPIPE, SIG_IGN);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	for (;;) {
		_cleanup_message_ Hv__SiteQuestion *question = NULL;
		_cleanup_message_ Hv__SiteResponse *answer = NULL;
		ProtobufCBinaryData peer;

		if (frame_receive(STDIN_FILENO, &hv__site_question__descriptor, IDLE_MS,
				  &question) != HV_OK ||
		    !question->peer)
			break;
		/* The host that is connected may be none of the site any more. */
		peer = message_pack(&question->peer->base);
		if (!same_bytes(former, peer))
			join_wire_close(steal_ptr(kept));
		free(former.data);
		former = peer;
		answer = site_ask(question, &kept);
		if (!frame_send(STDIN_FILENO, &answer->base, FRAME_SEND_MS))
			break;
	}
	free(former.data);
	join_wire_close(kept);
	return 0;
}
