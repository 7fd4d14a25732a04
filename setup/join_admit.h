/* SPDX-License-Identifier: GPL-2.0-or-later */
/* join_admit.h - the join server's answers to a new host that has a token. */
#ifndef HV_SETUP_JOIN_ADMIT_H
#define HV_SETUP_JOIN_ADMIT_H

#include "setup/join_call.h"

/* Describes the cluster, so that the host can check itself first. */
enum hv_rc admit_hello(struct call *c);
/* Has the cluster add the host, and sends it the keys. */
enum hv_rc admit_host(struct call *c, const Hv__JoinHost *h);

#endif
