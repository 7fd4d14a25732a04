/* SPDX-License-Identifier: GPL-2.0-or-later */
/* password.h - makes and compares the hashes of passwords, which is slow: never in a main loop. */
#ifndef HV_CLI_LOGIN_PASSWORD_H
#define HV_CLI_LOGIN_PASSWORD_H

#include "base/base.h"

#define PASSWORD_LEAST 8 /* characters */
#define PASSWORD_MAX 256 /* bytes */
#define BASE32_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"

/* Of a new password for a user of the cluster: NULL, or a static sentence. */
const char *password_fault(const char *password);
/* By crypt(5), with a new salt; `cost` 0 is the method's default. NULL: see errno. The caller frees. */
char *password_hash_with(const char *password, const char *method, unsigned long cost);
/* For a user of the cluster. */
char *password_hash(const char *password);
/* An empty `hash` fits nothing and takes as long, so that the time does not tell who exists. */
bool password_matches(const char *password, const char *hash);

/* `count` random ones of BASE32_DIGITS. The caller frees, also below. */
char *random_base32(size_t count);
/* 80 random bits that are easy to type: "k3vq-7dxm-2rta-wz5e". */
char *password_random(void);
/* A typed code without capitals, spaces and dashes. */
char *code_plain(const char *code);
/* Of a recovery code or a setup code. It is random, so a slow hash would add nothing. */
char *random_code_hash(const char *code);

#endif
