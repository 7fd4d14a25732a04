/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * answer.h - what site-server answers on one connection (proto/sitewire.proto).
 *
 * site-server has no power of its own. A certificate tells which CA and host are calling; clusterd judges
 * at each request whether that is a host of a paired site, and whether a token is good.
 */
#ifndef HV_SETUP_SITE_ANSWER_H
#define HV_SETUP_SITE_ANSWER_H

#include "setup/join_wire.h"

struct site_place {
	const char *root;    /* the host's files are below it; "": this host */
	const char *service; /* clusterd's: HV_IPC_NAME */
	const char *from;    /* the caller's address */
	void (*known)(void); /* the caller is a paired site's host, and may stay */
};

/* Answers requests until one fails, the caller leaves or is idle, or its stream has ended. */
void site_answer(struct join_wire *w, const struct site_place *place);

#endif
