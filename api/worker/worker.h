/* SPDX-License-Identifier: GPL-2.0-or-later */
/* worker.h - answers one call of hvcluster-api (proto/api.proto). */
#ifndef HV_API_WORKER_WORKER_H
#define HV_API_WORKER_WORKER_H

#include "api/worker/call.h"

struct worker_account {
	uid_t uid;
	gid_t gid;
};

/*
 * Logs in, becomes the account unless the token is an administrator's, and answers. The present
 * folder is empty, and the worker's own.
 */
void worker_run(int fd, const char *service, const struct worker_account *account);
/* The part after the login. */
void worker_answer(struct call *call);

#endif
