/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc.h - the control socket: what clusterd and its clients agree on.
 *
 * clusterd listens on UNIX sockets of type SOCK_SEQPACKET: for root, for the remote API's workers,
 * and for all other users, so that root never waits in the others' queue. On a new connection it
 * sends one byte, enum ipc_greeting.
 * Every later packet is one frame of proto/wire.h with a packed ControlRequest or
 * ControlResponse, of at most HV_IPC_MAX bytes.
 *
 * One request is answered by one response, now or later; a client has one request outstanding. Its
 * reading side waits longer than what it asked the daemon to wait.
 */
#ifndef HV_PROTO_IPC_H
#define HV_PROTO_IPC_H

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#define HV_IPC_NAME "/run/hvcluster" /* the sockets' paths begin with this */
#define HV_IPC_VERSION 1	     /* ControlRequest.version */

#define JOIN_PORT 5420	/* of the join server, for hosts that join: TCP, proto/join.proto */
#define PROBE_PORT 5420 /* of lease-keeper: UDP, proto/probe.proto */

enum ipc_greeting {
	IPC_READY = 1,
	IPC_FULL = 2, /* the connection is closed */
};

/* Ancillary data of a response that carries a descriptor. */
union ipc_attachment {
	char room[CMSG_SPACE(sizeof(int))];
	struct cmsghdr header;
};

static inline void ipc_attach(struct msghdr *packet, union ipc_attachment *attachment, int fd)
{
	attachment->header.cmsg_len = CMSG_LEN(sizeof(fd));
	attachment->header.cmsg_level = SOL_SOCKET;
	attachment->header.cmsg_type = SCM_RIGHTS;
	memcpy(CMSG_DATA(&attachment->header), &fd, sizeof(fd));
	packet->msg_control = attachment;
	packet->msg_controllen = sizeof(*attachment);
}

enum ipc_socket { IPC_USERS, IPC_ROOT, IPC_WORKERS, IPC_SOCKETS };

static inline struct sockaddr_un ipc_address(const char *service, enum ipc_socket which)
{
	static const char *const names[IPC_SOCKETS] = {"users", "root", "workers"};
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(address.sun_path, sizeof(address.sun_path), "%s-%s.sock", service, names[which]);
	return address;
}

#endif
