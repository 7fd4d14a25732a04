/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * login.h - the routes of single sign-on. Their worker stays root, which alone may add a login. It
 * reads neither path nor body, and hands the caller's bytes on to api-login (cli/login/job.h).
 */
#ifndef HV_API_WORKER_LOGIN_H
#define HV_API_WORKER_LOGIN_H

#include "api/worker/call.h"

/* For a call with a LoginStep, in place of call_log_in(). */
void login_answer(struct call *call);
/* Gives the page its token. */
void login_set_cookie(struct call *call, const char *token);

#endif
