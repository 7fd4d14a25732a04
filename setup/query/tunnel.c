/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/query/tunnel.h"

#include "base/frame_io.h"
#include "base/thread.h"
#include "pki/nodes.h"
#include "proto/query_kind.h"
#include "setup/join_ask.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define HANDSHAKE_MS 8000

struct tunnel {
	struct join_wire *wire;
	int fd;
};

int tunnel_connect(const char *root, const char *name)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int error, fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	snprintf(address.sun_path, sizeof(address.sun_path), "%s" HV_RUN_DIR "/%s", root, name);
	if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

int tunnel_to_keeper(const char *root, const char *uuid, const Hv__ReplicaCaller *caller)
{
	_cleanup_free_ char *name = hv_xasprintf("replica/%s.sock", uuid);
	int fd = hv_uuid_valid(uuid) ? tunnel_connect(root, name) : -1;

	if (fd < 0 || frame_send(fd, &caller->base, HANDSHAKE_MS))
		return fd;
	close(fd);
	return -1;
}

enum hv_rc tunnel_open_local(const char *root, int *ret_fd, char **ret_why)
{
	int fd = tunnel_connect(root, QUERY_SOCKET);

	if (fd >= 0) {
		*ret_fd = fd;
		return HV_OK;
	}
	*ret_why = hv_xasprintf("hypervisord does not listen (%s)", strerror(errno));
	return HV_TRY_AGAIN;
}

/* Tries the node's links in their order. */
static int connect_node(const char *name, char **ret_why)
{
	_cleanup_free_ struct pki_nodes *nodes = hv_xcalloc(1, sizeof(*nodes));
	_cleanup_free_ char *why = hv_xstrdup("corosync.conf has no address");
	const struct pki_node *node;
	int fd = -1;

	pki_nodes_read("", nodes);
	node = pki_node_of(nodes, name);
	for (size_t i = 0; node && fd < 0 && i < PKI_LINKS; i++) {
		if (!*node->addresses[i])
			continue;
		free(steal_ptr(why));
		fd = join_connect(node->addresses[i], JOIN_PORT, &why);
	}
	if (fd < 0)
		*ret_why = hv_xasprintf("no connection to TCP port %d (%s)", JOIN_PORT, why);
	return fd;
}

static enum hv_rc verify_node(struct join_wire *wire, const char *node, char **ret_why)
{
	char name[HV_NAME_MAX + 1];
	uint8_t ca[PKI_ID_LEN];
	struct pki_uses uses;
	enum hv_rc rc;

	pki_uses_find("", &uses);
	rc = pki_crt_id(uses.at[PKI_LIBVIRT_SERVER].ca, ca, ret_why);
	if (rc == HV_OK)
		rc = join_wire_peer(wire, ca, name, ret_why);
	if (rc != HV_OK || strcmp(name, node) == 0)
		return rc;
	*ret_why = hv_xasprintf("the host at its address has the certificate of %s", name);
	return HV_REFUSED;
}

static enum hv_rc request_tunnel(struct join_wire *wire, const char *keeper, char **ret_why)
{
	_cleanup_answer_ Hv__JoinResponse *answer = NULL;
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinTunnel tunnel = HV__JOIN_TUNNEL__INIT;
	ProtobufCMessage *message;

	tunnel.keeper = (char *)keeper;
	request.version = JOIN_VERSION;
	request.body_case = HV__JOIN_REQUEST__BODY_TUNNEL;
	request.tunnel = &tunnel;
	if (join_wire_send(wire, &request.base, ret_why) != HV_OK ||
	    join_wire_receive(wire, &hv__join_response__descriptor, HANDSHAKE_MS, &message,
			      ret_why) != HV_OK)
		return HV_TRY_AGAIN;
	answer = (Hv__JoinResponse *)message;
	if (answer->rc != HV_OK)
		*ret_why = hv_xstrdup(answer->text);
	return (enum hv_rc)answer->rc;
}

static void *forward(void *arg)
{
	struct tunnel *t = arg;

	join_wire_forward(t->wire, t->fd, NULL, NULL);
	close(t->fd);
	join_wire_close(t->wire);
	free(t);
	return NULL;
}

/* Takes `wire` if it succeeds. */
static enum hv_rc start_forwarding(struct join_wire *wire, int *ret_fd, char **ret_why)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0) {
		struct tunnel *t = hv_xmemdup(&(struct tunnel){wire, ends[1]}, sizeof(*t));

		if (thread_start(forward, t)) {
			*ret_fd = ends[0];
			return HV_OK;
		}
		close(ends[0]);
		close(ends[1]);
		free(t);
	}
	*ret_why = hv_xstrdup("this host is out of sockets or threads");
	return HV_LIMIT;
}

/* Takes `fd`, which may be -1. */
static enum hv_rc shake_hands(int fd, const char *node, struct join_wire **ret, char **ret_why)
{
	struct join_wire *wire;
	enum hv_rc rc;

	if (fd < 0)
		return HV_TRY_AGAIN;
	rc = join_wire_open(fd, true, "", HANDSHAKE_MS, &wire, ret_why);
	if (rc != HV_OK) /* to callers, HV_PROTOCOL means an older release */
		return rc == HV_PROTOCOL ? HV_TRY_AGAIN : rc;
	rc = verify_node(wire, node, ret_why);
	if (rc == HV_OK)
		*ret = wire;
	else
		join_wire_close(wire);
	return rc;
}

/* NULL: the node does not answer there. clusterd tells the administrator (migration_paths.h). */
static struct join_wire *open_at(const char *node, const char *address)
{
	_cleanup_free_ char *why = NULL;
	struct join_wire *wire = NULL;

	shake_hands(join_connect(address, JOIN_PORT, &why), node, &wire, &why);
	return wire;
}

bool tunnel_reaches(const char *node, const char *address)
{
	struct join_wire *wire = open_at(node, address);
	bool reached = wire != NULL;

	join_wire_close(wire);
	return reached;
}

enum hv_rc tunnel_dial(const char *node, const char *address, const char *keeper,
		       struct tunnel_line *ret, char **ret_why)
{
	struct join_wire *wire = *address ? open_at(node, address) : NULL;
	bool fell_back = *address && !wire;
	enum hv_rc rc =
	    wire ? HV_OK : shake_hands(connect_node(node, ret_why), node, &wire, ret_why);

	if (rc == HV_OK)
		rc = request_tunnel(wire, keeper, ret_why);
	if (rc == HV_OK)
		*ret = (struct tunnel_line){wire, fell_back};
	else
		join_wire_close(wire);
	return rc;
}

enum hv_rc tunnel_open(const char *node, const char *address, int *ret_fd, char **ret_why)
{
	struct tunnel_line line = {0};
	enum hv_rc rc = tunnel_dial(node, address, "", &line, ret_why);

	if (rc == HV_OK)
		rc = start_forwarding(line.wire, ret_fd, ret_why);
	if (rc != HV_OK)
		join_wire_close(line.wire);
	return rc;
}
