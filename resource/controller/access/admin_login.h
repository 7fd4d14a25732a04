/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin_login.h - between the commands of logins and those of their sources. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_ACCESS_ADMIN_LOGIN_H
#define HV_RESOURCE_CONTROLLER_ACCESS_ADMIN_LOGIN_H

#include "resource/controller/answer.h"

/* ---- admin_login.c */
/* Ends the logins of one user, or with NULL those of the whole source. */
void logins_end(struct cluster *c, enum login_source source, const char *user);

/* Of one user of the directory, also under former names. */
void logins_end_entry(struct cluster *c, const char *entry_id);
/* Ends the logins that lack a required second factor. */
void logins_end_lacking(struct cluster *c);

/* ---- admin_user.c */
struct answer answer_no_user(const char *name);
/* After each change in the lists `users` and `entries`. */
void users_renew_digest(struct api *api);
/* For a login of a user who exists: judges the user and the changes, and changes the password. */
struct answer user_judge_login(const struct cluster *c, const Hv__AccessLoginAdd *cmd);
void user_take_login(struct cluster *c, const Hv__AccessLoginAdd *cmd);

/* ---- admin_factor.c */
struct account {
	struct login_user *u; /* NULL: a user of the directory without a record */
	enum login_source source;
};
/* These also remove the setup code. The second one tells of it, and ends the user's logins. */
void factor_store(const struct cluster *c, struct login_user *u, const Hv__LoginUser *to,
		  bool by_setup_code);
void factor_change(struct cluster *c, const char *actor, struct account a, const Hv__LoginUser *to,
		   bool by_setup_code);
/* `login` is the command's draft. Judges the codes and the requirement. A wrong code is counted. */
struct answer factor_judge_login(struct cluster *c, const struct access_token *login,
				 const Hv__AccessLoginAdd *cmd);
/* Uses the codes up, and makes the user's changes. */
void factor_take_login(struct cluster *c, const struct access_token *login,
		       const Hv__AccessLoginAdd *cmd);

#endif
