/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tls.h - the server's certificate and key, which change while it runs. */
#ifndef HV_API_DAEMON_TLS_H
#define HV_API_DAEMON_TLS_H

#include <openssl/ssl.h>
#include <stdbool.h>

/* TLS 1.2 or later, with forward secrecy and AEAD only. */
bool tls_restrict(SSL_CTX *context);
/*
 * Gives new connections the file's certificates and key, if it has changed. A file that cannot be
 * used is logged once, and the former ones stay. False: there are none yet.
 */
bool tls_follow(SSL_CTX *context, const char *path);
/* The last certificate of the chain as PEM, until the next change; NULL: the chain lacks the CA. */
const char *tls_issuer(void);

#endif
