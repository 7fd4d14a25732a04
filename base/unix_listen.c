/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/unix_listen.h"

#include "base/file.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

int unix_listen(const char *path, int flags)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd;

	if (strlen(path) >= sizeof(address.sun_path)) {
		errno = ENAMETOOLONG;
		return -1;
	}
	memcpy(address.sun_path, path, strlen(path));
	unlink(path);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);
	/* No client can connect before listen(), and by then the mode is set. */
	if (fd >= 0 && bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
	    chmod(path, 0600) == 0 && listen(fd, SOMAXCONN) == 0)
		return fd;
	closep(&fd);
	return -1;
}
