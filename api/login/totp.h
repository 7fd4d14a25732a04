/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * totp.h - the second factor: TOTP (RFC 6238) with SHA-1, six digits and 30 s, which all apps
 * have, and recovery codes. The brain decides whether a code is still unused.
 */
#ifndef HV_API_LOGIN_TOTP_H
#define HV_API_LOGIN_TOTP_H

#include "base/base.h"

bool totp_secret_valid(const char *secret);
/* The period whose code this is: that of the date, or one beside it. 0: none. Spaces are ignored. */
uint64_t totp_step_of(const char *secret, const char *code, uint64_t date_ms);
/* For an app: otpauth://totp/... The caller frees, also below. */
char *totp_uri(const char *secret, const char *user, const char *site);

/* Which of the joined hashes is the code's, from 1. 0: none. */
unsigned recovery_number_of(const char *hashes, const char *code);

#endif
