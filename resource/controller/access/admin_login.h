/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin_login.h - between the commands of logins and those of their sources. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_ACCESS_ADMIN_LOGIN_H
#define HV_RESOURCE_CONTROLLER_ACCESS_ADMIN_LOGIN_H

#include "resource/controller/answer.h"

/* ---- admin_login.c */
/* Ends the logins of one user, or with NULL those of the whole source. */
void logins_end(struct cluster *c, enum login_source source, const char *user);

/* ---- admin_user.c, for a login of a user who exists */
/* Judges the code and the changes. A wrong code is counted. */
struct answer user_judge_login(struct cluster *c, const Hv__AccessLoginAdd *cmd);
/* Uses the code up, and makes the changes. */
void user_take_login(struct cluster *c, const Hv__AccessLoginAdd *cmd);

#endif
