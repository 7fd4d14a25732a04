/* SPDX-License-Identifier: GPL-2.0-or-later */
/* login_user.h - the cluster's own users, who log in with a password (api.h). PURE. */
#ifndef HV_RESOURCE_STATE_LOGIN_USER_H
#define HV_RESOURCE_STATE_LOGIN_USER_H

#include "proto/login.pb-c.h"
#include "resource/state/api.h"

#define LOGIN_USERS_MAX 1024
#define LOGIN_ENTRIES_MAX 4096
#define TOTP_STEP_MS 30000
#define TOTP_SECRET_LEN 32 /* 160 bits in base32 */
#define RECOVERY_CODES 10

/* The place of the first user whose name is not before `name`. */
size_t login_user_place(const struct login_user *users, size_t count, const char *name);
const struct login_user *login_user_find(const struct api *api, const char *name);
/* A user of the directory who has a second factor or a setup code. `id` may be NULL. */
const struct login_user *login_entry_find(const struct api *api, const char *id);
unsigned login_user_recovery_codes(const struct login_user *u);
/* With the secrets. The caller frees. */
Hv__LoginUser *login_user_message(const struct login_user *u);

/* As hv_name_valid(), but without capitals, so that Alice and alice are not two people. */
bool login_user_name_valid(const char *name);
/* NULL, or a static sentence. Secrets may be empty, as in a debug bundle's history. */
const char *login_user_fault(const Hv__LoginUser *u);

#endif
