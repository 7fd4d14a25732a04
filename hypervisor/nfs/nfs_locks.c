/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nfs-locks ask SERVER CLIENT - does the server know this client (proto/nfs.h)? Changes nothing.
 * nfs-locks release SERVER CLIENT DISK... - tells the server that the client has rebooted, which ends
 * its locks. The disks are those that only the dead client can have locked.
 *
 * Both print a line, and exit with an enum hv_rc: NOT_FOUND for an unknown client, REFUSED, or FAILED.
 *
 * A release is EXCHANGE_ID, which makes an unconfirmed record, and CREATE_SESSION, which replaces
 * the client by that record (RFC 8881, 18.35.4). Each is sent only if a disk is still locked. So
 * a machine that has taken the name since, such as the host in its next boot, is not hit: its mount
 * has ended the locks. A mount after that look voids the record on nfs-ganesha, but not on Linux's
 * server. The brain's hold covers that moment (resource/controller/fence/nfs_release.h).
 */
#include "base/child.h"
#include "base/fail.h"
#include "hypervisor/nfs/nfs_call.h"
#include "proto/ids.h"
#include "proto/nfs.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <unistd.h>

#define RPC_NFS 100003
#define RPC_COMPOUND 1
#define ANSWER_S 5
#define DELAY_TRIES 10
#define DELAY_US 200000

/* xdrproc_t is variadic, and the compiler takes this type as a match for any. */
#define XDR_PROC(function) ((xdrproc_t)(void (*)(void))(function))

void fail_exit(enum hv_rc rc, const char *text)
{
	puts(text);
	fflush(stdout);
	_exit((int)rc);
}

/* The operation may end when clusterd has restarted, and no call may come after that. */
static void end_with_parent(void)
{
	struct pollfd out = {.fd = STDOUT_FILENO};

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || poll(&out, 1, 0) != 0)
		_exit(HV_CANCELLED);
}

static struct addrinfo *parse_server(const char *server, uint32_t *ret_minor)
{
	const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
				       .ai_socktype = SOCK_STREAM};
	_cleanup_free_ char *address = hv_xstrdup(server + (*server == '['));
	char *port = strrchr(address, ':'), *version = port ? strstr(port, "/4.") : NULL;
	struct addrinfo *found = NULL;

	if (!version)
		fail(HV_BAD_INPUT, "'%s' is not ADDRESS:PORT/VERSION", server);
	*ret_minor = (uint32_t)strtoul(version + strlen("/4."), NULL, 10);
	*port++ = *version = '\0';
	address[strcspn(address, "]")] = '\0';
	if (!*ret_minor || getaddrinfo(address, port, &hints, &found) != 0)
		fail(HV_BAD_INPUT, "'%s' needs a numeric address, and NFS 4.1 or later", server);
	return found;
}

static CLIENT *connect_to(const struct addrinfo *to)
{
	const struct timeval limit = {ANSWER_S, 0};
	const struct linger reset = {.l_onoff =
					 1}; /* the kernel sends nothing after this process */
	const struct netbuf peer = {to->ai_addrlen, to->ai_addrlen, to->ai_addr};
	int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	CLIENT *rpc;

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) != 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) != 0)
		fail_errno("make", "a socket");
	bindresvport_sa(fd, NULL); /* some servers demand a port below 1024 */
	if (connect(fd, to->ai_addr, to->ai_addrlen) != 0)
		fail(HV_FAILED, "it cannot be reached: %s",
		     strerror(errno == EINPROGRESS ? ETIMEDOUT : errno));
	rpc = clnt_vc_create(fd, &peer, RPC_NFS, 4, 0, 0);
	if (!rpc)
		fail(HV_FAILED, "%s", clnt_spcreateerror("it cannot be called"));
	/* The kernel's credentials. With any further group Linux's server sees another principal. */
	rpc->cl_auth = authunix_create("hvcluster", 0, 0, 0, NULL);
	if (!rpc->cl_auth)
		fail_errno("make", "credentials");
	return rpc;
}

static enum clnt_stat send_op(CLIENT *rpc, struct nfs_call *call, enum nfs_op op)
{
	const struct timeval limit = {ANSWER_S, 0};

	call->op = op;
	return clnt_call(rpc, RPC_COMPOUND, XDR_PROC(nfs_call_encode), (char *)call,
			 XDR_PROC(nfs_call_decode), (char *)call, limit);
}

static void demand(CLIENT *rpc, struct nfs_call *call, enum nfs_op op, enum nfs_status wanted)
{
	for (int tries = 0; tries < DELAY_TRIES; tries++) {
		enum clnt_stat stat = send_op(rpc, call, op);

		if (stat == RPC_TIMEDOUT || stat == RPC_CANTRECV || stat == RPC_CANTSEND)
			fail(HV_FAILED, "it does not answer (%s)", clnt_sperrno(stat));
		if (stat != RPC_SUCCESS)
			fail(HV_REFUSED, "it refuses the call (%s)", clnt_sperrno(stat));
		if (call->status == wanted)
			return;
		if (call->status == NFS4ERR_NOENT)
			fail(HV_NOT_FOUND, "it knows no client '%s'", call->owner);
		if (call->status != NFS4ERR_DELAY)
			fail(HV_REFUSED, "it refuses the call (NFS status %u)", call->status);
		usleep(DELAY_US);
	}
	fail(HV_FAILED, "it is too busy to answer");
}

static const char *ask(CLIENT *rpc, struct nfs_call *call)
{
	call->only_asks = true;
	demand(rpc, call, NFS_EXCHANGE_ID, NFS4ERR_NOT_SAME);
	call->only_asks = false;
	return "it knows the client";
}

static bool any_locked(char *const *disks, size_t count)
{
	_cleanup_free_ char *probe = child_program("storage-probe");
	_cleanup_free_ const char **argv = hv_xcalloc(count + 3, sizeof(char *));
	char said[HV_TEXT_MAX] = "";
	int status;

	argv[0] = probe;
	argv[1] = "--locked";
	memcpy(argv + 2, disks, count * sizeof(char *));
	status = child_ask(argv, ANSWER_S * 1000, said, sizeof(said));
	if (status != 0)
		fail(HV_FAILED, "the disks' locks cannot be seen: %s", *said ? said : "no answer");
	return *said;
}

static const char *release(CLIENT *rpc, struct nfs_call *call, char *const *disks, size_t count)
{
	static const char needless[] = "no disk is locked, so nothing was to be done";

	if (!count)
		fail(HV_FAILED, "no VM that waits has a disk of its own there");
	if (!any_locked(disks, count))
		return needless;
	ask(rpc, call); /* with an unknown name the next two would succeed, too */
	demand(rpc, call, NFS_EXCHANGE_ID, NFS4_OK);
	if (!any_locked(disks, count))
		return needless;
	demand(rpc, call, NFS_CREATE_SESSION, NFS4_OK);
	/* A record that is left ends with its lease, or at the host's next mount. */
	if (send_op(rpc, call, NFS_DESTROY_SESSION) == RPC_SUCCESS)
		send_op(rpc, call, NFS_DESTROY_CLIENTID);
	return "it has dropped the host's locks";
}

int main(int argc, char **argv)
{
	bool releases = argc >= 4 && strcmp(argv[1], "release") == 0;
	struct nfs_call call = {0};
	CLIENT *rpc;

	if (!releases && !(argc == 4 && strcmp(argv[1], "ask") == 0))
		fail(HV_BAD_INPUT,
		     "usage: nfs-locks ask|release SERVER CLIENT [DISK...]   (hvcluster calls it)");
	end_with_parent();
	signal(SIGPIPE, SIG_IGN);
	if (getrandom(call.verifier, sizeof(call.verifier), 0) != sizeof(call.verifier))
		fail_errno("get", "random bytes");
	rpc = connect_to(parse_server(argv[2], &call.minor));
	call.owner = hv_xasprintf("Linux NFSv4.%u %s", call.minor, argv[3]);
	fail_exit(HV_OK,
		  releases ? release(rpc, &call, argv + 4, (size_t)argc - 4) : ask(rpc, &call));
}
