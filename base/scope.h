/* SPDX-License-Identifier: GPL-2.0-or-later */
/* scope.h - the words that start a program which must outlive clusterd's service, and end after it at a shutdown. */
#ifndef HV_BASE_SCOPE_H
#define HV_BASE_SCOPE_H

#include <unistd.h>

/* `description` begins with "--description=". The words live until the end of the block. */
#define OUTLIVING(description, ...)                                                                \
	(access("/run/systemd/system", F_OK) != 0                                                  \
	     ? (const char *const[]){__VA_ARGS__, NULL}                                            \
	     : (const char *const[]){"systemd-run", "--scope", "--quiet", "--collect",             \
				     description, "--property=Before=clusterd.service",            \
				     "--property=After=network-online.target",                     \
				     "--property=After=remote-fs.target", __VA_ARGS__, NULL})

#endif
