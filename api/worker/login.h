/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * login.h - the routes below /v1/login. Their worker stays root, which alone may add a login. It
 * parses neither path nor body, and hands the caller's bytes on to api-login (cli/login/job.h).
 */
#ifndef HV_API_WORKER_LOGIN_H
#define HV_API_WORKER_LOGIN_H

#include "api/worker/call.h"

/* For a call with a LoginStep, in place of call_log_in(). */
void login_answer(struct call *call);
/* Gives the page its token. */
void login_set_cookie(struct call *call, const char *token);

/* ---- between login.c and login_password.c. NULL or false: the call was refused. */
void login_answer_password(struct call *call);
/* Of a user of the cluster, or with `found` of that user of the directory. */
Hv__ControlResponse *login_ask_credentials(struct call *call, const char *user,
					   Hv__AccessLoginAdd *found);
/* Points the command's user and groups at the result's. */
void login_name_user(Hv__AccessLoginAdd *add, const Hv__LoginResult *result);
/* Adds a login for the result's user and groups, and sets its cookie. `add` has the other fields. */
bool login_add(struct call *call, const Hv__LoginResult *result, Hv__AccessLoginAdd add);
/* A place is a lock on one byte of the file, until that is closed. False: all are taken. */
bool login_take_place(int fd, int places);

#endif
