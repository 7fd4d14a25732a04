/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/peer.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ANCESTORS_MAX 16

/* The number behind `key` at the beginning of a process's file. False: the process is gone. */
static bool proc_number(pid_t pid, const char *file, const char *key, uint32_t *ret)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/%s", (int)pid, file);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[512] = "", *at;
	int64_t number;

	if (fd < 0)
		return false;
	at = read(fd, text, sizeof(text) - 1) > 0 ? strstr(text, key) : NULL;
	close(fd);
	if (!at)
		return false;
	at += strlen(key);
	at[strspn(at, "0123456789")] = '\0';
	if (!hv_parse_number(at, 0, UINT32_MAX, &number))
		return false;
	*ret = (uint32_t)number;
	return true;
}

/* The nearest real user other than root among a process and its ancestors: sudo's caller. */
static uid_t ancestor_uid_of(pid_t pid)
{
	uint32_t uid, at = (uint32_t)pid;

	/* The kernel escapes newlines in a process's name, so these keys cannot be forged. */
	for (int i = 0; i < ANCESTORS_MAX && at > 1; i++) {
		if (!proc_number((pid_t)at, "status", "\nUid:\t", &uid))
			break;
		if (uid)
			return uid;
		if (!proc_number((pid_t)at, "status", "\nPPid:\t", &at))
			break;
	}
	return PEER_NO_LOGIN;
}

/* A service, such as a CI runner or an API, has no login, and may use sudo all the same. */
static uid_t login_uid_of(const struct ucred *cred)
{
	uint32_t uid;

	if (proc_number(cred->pid, "loginuid", "", &uid) && uid != PEER_NO_LOGIN)
		return uid;
	return cred->uid == 0 ? ancestor_uid_of(cred->pid) : PEER_NO_LOGIN;
}

bool peer_init(struct peer *ret, int fd, bool worker)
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
			     .login_uid = worker ? PEER_NO_LOGIN : login_uid_of(&cred),
			     .worker = worker,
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
