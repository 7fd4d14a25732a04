/* SPDX-License-Identifier: GPL-2.0-or-later */
/* server.h - hypervisord's query socket: one connection, and one thread, for each host query. */
#ifndef HV_HYPERVISOR_QUERY_SERVER_H
#define HV_HYPERVISOR_QUERY_SERVER_H

#include "hypervisor/conn.h"

#include <stdbool.h>

/* Call once. False: errno says why. */
bool query_server_start(const char *run_dir, struct mailbox *mailbox, struct conn *conn);
/* Answers the query on `fd` in the caller's thread, and closes `fd`. For the fuzzer. */
void query_server_answer(int fd);

#endif
