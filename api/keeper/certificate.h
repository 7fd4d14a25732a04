/* SPDX-License-Identifier: GPL-2.0-or-later */
/* certificate.h - keeps the daemon's API_TLS_FILE valid, and renews the API's CA. */
#ifndef HV_API_KEEPER_CERTIFICATE_H
#define HV_API_KEEPER_CERTIFICATE_H

#include "proto/apikeeper.pb-c.h"

/*
 * Call with each order. Returns the text of the file, which lives until the next call. NULL: there is
 * none, and CONDITION_API_DOWN says why.
 */
const char *api_certificate_keep(const Hv__ApiOrder *order);

#endif
