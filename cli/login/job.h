/* SPDX-License-Identifier: GPL-2.0-or-later */
/* job.h - has api-login do a step of a login. Linking libcurl and libldap would slow every command's start. */
#ifndef HV_CLI_LOGIN_JOB_H
#define HV_CLI_LOGIN_JOB_H

#include "proto/api.pb-c.h"

#define LOGIN_PROVIDER_MS 10000 /* for all requests of a job */
#define LOGIN_WRONG_TEXT "the user name or the password is wrong"
#define LOGIN_MESSAGE_MAX (256 << 10)

/* Gives up when the peer of the socket `caller` leaves; -1: none. Never NULL; the caller frees. */
Hv__LoginResult *login_job_run(const Hv__LoginJob *job, int caller);

#endif
