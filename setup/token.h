/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * token.h - the word with which a new host and a cluster know each other.
 *
 * It names the cluster by the SHA-256 of its CA's public key, so the new host can tell an impostor
 * before it says anything. The secret is for the other direction: the cluster keeps its hash, and
 * whether it has expired or been used. The addresses are those of several members: any of them can
 * answer.
 *
 *     "hv" 1 | id (4) | secret (32) | CA (32) | "10.0.0.1,10.0.0.2" NUL... | CRC-32C (4)
 *
 * in base64url, one word. A copy that lacks its end or has an error is told from a token that the
 * cluster does not know. The token with which another site is paired begins with "hs".
 */
#ifndef HV_SETUP_TOKEN_H
#define HV_SETUP_TOKEN_H

#include "pki/pki.h"
#include "proto/ids.h"

#define TOKEN_SECRET_LEN 32
#define TOKEN_ID_LEN 8 /* characters */
#define TOKEN_ADDRESSES 8
#define TOKEN_VALID_S 3600

struct token {
	char id[TOKEN_ID_LEN + 1];
	uint8_t secret[TOKEN_SECRET_LEN];
	uint8_t ca[PKI_ID_LEN];
	char address[TOKEN_ADDRESSES][HV_NAME_MAX + 1];
	size_t n_addresses;
	bool for_site;
};

/* A new id and secret. False: the kernel gives no random numbers. */
bool token_new(struct token *ret);
/* The hash of a token's secret: the cluster stores only this. */
void token_hash(const void *secret, size_t len, uint8_t ret[32]);
/* The caller frees. */
char *token_write(const struct token *t);
/* HV_BAD_INPUT: *ret_why says what is wrong with it. */
enum hv_rc token_read(const char *text, struct token *ret, char **ret_why);
enum hv_rc token_read_for_site(const char *text, struct token *ret, char **ret_why);

#endif
