/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unix_listen.h - a server's socket that only its own account can reach. */
#ifndef HV_BASE_UNIX_LISTEN_H
#define HV_BASE_UNIX_LISTEN_H

/* Replaces the socket of a former server. `flags` is 0 or SOCK_NONBLOCK. -1: errno. */
int unix_listen(const char *path, int flags);

#endif
