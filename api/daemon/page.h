/* SPDX-License-Identifier: GPL-2.0-or-later */
/* page.h - serves the web page's files and the clients for other computers. They are no secret. */
#ifndef HV_API_DAEMON_PAGE_H
#define HV_API_DAEMON_PAGE_H

#include "api/daemon/connection.h"

/* NULL: the installed files. Another folder also has the clients. */
void page_setup(const char *folder);

enum refusal page_begin(struct connection *c);
/* Sends a piece of the file. False: not now. */
bool page_step(struct connection *c);

#endif
