/* SPDX-License-Identifier: GPL-2.0-or-later */
/* access_token.h - the secret with which a remote caller logs in (proto/api.h). */
#ifndef HV_BASE_ACCESS_TOKEN_H
#define HV_BASE_ACCESS_TOKEN_H

/* The caller frees both. */
char *access_token_new(void);
/* In hexadecimal. A token is random, so a slow hash would add nothing. */
char *access_token_hash(const char *token);

#endif
