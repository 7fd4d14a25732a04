/* SPDX-License-Identifier: GPL-2.0-or-later */
/* api_probe.h - finds out who answers at an address. */
#ifndef HV_SETUP_API_PROBE_H
#define HV_SETUP_API_PROBE_H

#include "base/base.h"
#include "proto/rc.h"

/*
 * A TLS handshake, within about a second. *ret is the server's certificate as PEM, which is not
 * verified. HV_NO_DAEMON: no connection was made. The caller frees.
 */
enum hv_rc api_probe(const char *address, unsigned port, char **ret, char **ret_why);
/* Does a machine on one of this host's links claim the address? Takes a second if none does. */
bool api_address_answers(const char *ip);

#endif
