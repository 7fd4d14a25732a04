/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/peer.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

static uid_t login_uid_of(pid_t pid)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/loginuid", (int)pid);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[16] = "";
	int64_t uid = 0;
	bool known;

	if (fd < 0)
		return PEER_NO_LOGIN;
	known = read(fd, text, sizeof(text) - 1) > 0 && hv_parse_number(text, 0, UINT32_MAX, &uid);
	close(fd);
	return known ? (uid_t)uid : PEER_NO_LOGIN;
}

bool peer_init(struct peer *ret, int fd)
{
	_cleanup_free_ gid_t *groups = NULL;
	struct ucred cred;
	socklen_t len = sizeof(cred), size = 0;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) < 0)
		return false;
	/* Root's groups do not matter. For other users the first call tells the size. */
	if (cred.uid != 0 && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &size) < 0 &&
	    errno != ERANGE)
		return false;
	groups = hv_xcalloc(1 + size / sizeof(gid_t), sizeof(gid_t));
	groups[0] = cred.gid;
	if (size && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups + 1, &size) < 0)
		return false;
	*ret = (struct peer){.uid = cred.uid,
			     .login_uid = login_uid_of(cred.pid),
			     .groups = steal_ptr(groups),
			     .n_groups = 1 + size / sizeof(gid_t)};
	return true;
}

void peer_done(struct peer *peer)
{
	free(steal_ptr(peer->groups));
}

bool peer_in_group(const struct peer *peer, gid_t gid)
{
	for (size_t i = 0; i < peer->n_groups; i++)
		if (peer->groups[i] == gid)
			return true;
	return false;
}
