/* SPDX-License-Identifier: GPL-2.0-or-later */
/* api.h - what the programs of the remote API agree on (doc/internals/api.md). */
#ifndef HV_PROTO_API_H
#define HV_PROTO_API_H

#define API_PORT 8443
#define API_ACCOUNT "hvcluster-api"	      /* user and group of the daemon */
#define API_WORKER_ACCOUNT "hvcluster-worker" /* of the workers for roles below administrator */
#define API_LOGIN_ACCOUNT "hvcluster-login"   /* of api-login */

/* Belongs to root, and API_ACCOUNT's group may read it. */
#define API_FOLDER "/run/hvcluster-api"
#define API_RUN_SOCKET "run.sock" /* api-runner's (api.proto) */
#define API_TLS_FILE "tls.pem"	  /* the certificates, then the key; replaced in one step */
#define API_PORT_FILE "port"	  /* a number and a newline */
#define API_FRONT_FILE "front"	  /* lines "name NAME" and "proxy ADDRESS/PREFIX" */
#define API_READY_FILE "ready"	  /* the monotonic second until which the host counts as ready */

/* A token is the prefix and 64 hexadecimal digits in lower case. */
#define API_TOKEN_PREFIX "hvt_"
#define API_TOKEN_LEN 68
#define API_COOKIE "__Host-hvcluster"		 /* has the page's token */
#define API_SEED_COOKIE "__Host-hvcluster-login" /* of a login in progress (api/login/flow.h) */

#define API_HEADERS "accept", "content-type", "if-match", "if-none-match"
#define API_PIECE_MAX 32768
#define API_EVENTS_TYPE "text/event-stream"
#define API_LINES_TYPE "application/x-ndjson"
#define API_WORKERS_MAX 256   /* requests that a host works on at a time */
#define API_LOGIN_CALLS_MAX 6 /* of these, without a token */

#endif
