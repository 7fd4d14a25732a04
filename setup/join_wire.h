/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_wire.h - a TLS 1.3 connection between a host and a member's join server, and the messages of
 * proto/join.proto on it. Connections between two sites (setup/site/) are of the same kind.
 *
 * Both sides block, and never longer than they say. A side is known by the cluster's CA: its
 * certificate is signed by the key with a certain SHA-256. The server always shows a certificate, a
 * new host has none yet.
 */
#ifndef HV_SETUP_JOIN_WIRE_H
#define HV_SETUP_JOIN_WIRE_H

#include "base/pump.h"
#include "pki/pki.h"
#include "proto/ids.h"
#include "proto/ipc.h"
#include "proto/join.pb-c.h"

#define JOIN_VERSION 1
#define JOIN_MESSAGE_MAX (256U << 10)

struct join_wire;

/* This host's certificate as libvirt's server has it, below `root`; NULL: none. `client`: who began
 * the connection. Takes `fd`, also when it fails. */
enum hv_rc join_wire_open(int fd, bool client, const char *root, unsigned timeout_ms,
			  struct join_wire **ret, char **ret_why);
void join_wire_close(struct join_wire *w);

/* Is the other side of the cluster whose CA's key has this SHA-256? HV_REFUSED: it is not, or its
 * certificate is not valid now. `ret_name`: the host that it is for. */
enum hv_rc join_wire_peer(struct join_wire *w, const uint8_t ca[PKI_ID_LEN],
			  char ret_name[HV_NAME_MAX + 1], char **ret_why);
/* The same, whatever the certificate's dates are. */
enum hv_rc join_wire_peer_undated(struct join_wire *w, const uint8_t ca[PKI_ID_LEN],
				  char ret_name[HV_NAME_MAX + 1], char **ret_why);
/* The CA that the other side shows, and that join_wire_peer() has yet to check. False: none. */
bool join_wire_peer_ca(struct join_wire *w, uint8_t ret[PKI_ID_LEN]);

enum hv_rc join_wire_send(struct join_wire *w, const ProtobufCMessage *message, char **ret_why);
/* The caller frees with protobuf_c_message_free_unpacked(). */
enum hv_rc join_wire_receive(struct join_wire *w, const ProtobufCMessageDescriptor *type,
			     unsigned timeout_ms, ProtobufCMessage **ret, char **ret_why);

/* Makes the connection an end of a pump. No message can follow. */
struct pump_end join_wire_end(struct join_wire *w);
/* Pumps between `w` and a socket. `allowed` (may be NULL) is asked each second. */
void join_wire_forward(struct join_wire *w, int fd, bool (*allowed)(void *user), void *user);
/* For a caller that moves the bytes itself. The session's transport is the TCP socket. */
struct gnutls_session_int *join_wire_session(struct join_wire *w);

#endif
