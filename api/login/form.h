/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * form.h - reads the body of POST /v1/login/password: a JSON object of strings.
 *
 *   user, password
 *   source          local, the default, or ldap
 *   code            of the user's app, or a recovery code
 *   setup_code      an administrator's, with second_factor on
 *   new_password    a user of the cluster changes it with this login
 *   second_factor   offer: only asks for a random secret. on: with `secret` and its `code`. off
 */
#ifndef HV_API_LOGIN_FORM_H
#define HV_API_LOGIN_FORM_H

#include "proto/api.pb-c.h"

#include <stdbool.h>

/* Refuses a login in the same words for every cause, to hide which users exist. Returns false. */
bool login_refuse_password(Hv__LoginResult *result);
/* Sets the result's form, or its refusal. Only an offer's password may be empty. */
bool form_read(ProtobufCBinaryData body, Hv__LoginResult *result);

#endif
