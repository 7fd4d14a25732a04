/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site-tunnel UUID - connects a VM's sender to the keeper of its copy at another site.
 *
 * Its standard input is a socket. It reads a frame ReplicaPeer there, answers with a KeeperFrame that
 * says whether the keeper was found, and then carries the stream.
 */
#include "proto/frame_io.h"
#include "proto/message.h"
#include "proto/replicawire.pb-c.h"
#include "setup/site/dial.h"
#include "setup/site/stream.h"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

int main(int argc, char **argv)
{
	_cleanup_message_ Hv__ReplicaPeer *peer = NULL;
	_cleanup_message_ Hv__SiteResponse *answer = NULL;
	_cleanup_free_ char *text = NULL;
	Hv__SiteRequest request = HV__SITE_REQUEST__INIT;
	Hv__KeeperFrame frame = HV__KEEPER_FRAME__INIT;
	Hv__SiteVm vm = HV__SITE_VM__INIT;
	struct join_wire *wire = NULL;

	signal(SIGPIPE, SIG_IGN);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (argc != 2 || !hv_uuid_valid(argv[1]) ||
	    frame_receive(STDIN_FILENO, &hv__replica_peer__descriptor, FRAME_SEND_MS, &peer) !=
		HV_OK) {
		fputs("site-tunnel: no VM or no site; only vm-replica starts this program\n",
		      stderr);
		return 2;
	}
	vm.uuid = argv[1];
	request.body_case = HV__SITE_REQUEST__BODY_STREAM;
	request.stream = &vm;
	answer = site_dial(peer, &request, &wire);
	frame.rc = answer->rc;
	if (answer->rc == HV_OBSTACLE) /* as the keeper would have said it */
		frame.text = text = hv_xasprintf("site %s says: %s", peer->name, answer->text);
	else if (!wire)
		frame.text = text = hv_xasprintf("no connection to the copy at site %s (%s)",
						 peer->name, answer->text);
	if (frame_send(STDIN_FILENO, &frame.base, FRAME_SEND_MS) && wire)
		site_stream(wire, STDIN_FILENO);
	join_wire_close(wire);
	return frame.rc != HV_OK;
}
