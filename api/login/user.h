/* SPDX-License-Identifier: GPL-2.0-or-later */
/* user.h - checks the password of a user of the cluster and anybody's codes, and prepares the user's changes. */
#ifndef HV_API_LOGIN_USER_H
#define HV_API_LOGIN_USER_H

#include "proto/api.pb-c.h"

/* `job` has a form and credentials. A wrong code is no refusal here: the brain must count it. */
void user_check(const Hv__LoginJob *job, Hv__LoginResult *result);

#endif
