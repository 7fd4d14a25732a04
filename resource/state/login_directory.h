/* SPDX-License-Identifier: GPL-2.0-or-later */
/* login_directory.h - the settings of the LDAP directory whose users log in (api.h). PURE. */
#ifndef HV_RESOURCE_STATE_LOGIN_DIRECTORY_H
#define HV_RESOURCE_STATE_LOGIN_DIRECTORY_H

#include "proto/login.pb-c.h"
#include "resource/state/api.h"

#define DIRECTORY_URLS_MAX 3
#define DIRECTORY_AD "ad"
#define DIRECTORY_TIMEOUT_DEFAULT_S 3
#define DIRECTORY_TIMEOUT_MAX_S 30

/* Empty if there is no directory. The caller frees. */
Hv__LoginDirectory *login_directory_message(const struct login_directory *d, bool with_secret);
/* For the connection, for TLS, and for each request. */
unsigned login_directory_timeout_s(const Hv__LoginDirectory *d);
/* NULL, or a static sentence. The password may be empty, as in a debug bundle's history. */
const char *login_directory_fault(const Hv__LoginDirectory *d);
/* May the password of `from` be used with `to`? A further server must not be sent it. */
bool login_directory_keeps_account(const Hv__LoginDirectory *from, const Hv__LoginDirectory *to);
/* Does each name of a user or group still mean the same one, as far as the settings show? */
bool login_directory_keeps_names(const Hv__LoginDirectory *from, const Hv__LoginDirectory *to);
/* False: a user who is logged in might be another one now, or have fewer rights. */
bool login_directory_keeps_logins(const Hv__LoginDirectory *from, const Hv__LoginDirectory *to);

#endif
