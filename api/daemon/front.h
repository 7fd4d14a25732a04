/* SPDX-License-Identifier: GPL-2.0-or-later */
/* front.h - what stands in front of the API: trusted proxies, and the names of its page. No I/O. */
#ifndef HV_API_DAEMON_FRONT_H
#define HV_API_DAEMON_FRONT_H

#include "api/daemon/request.h"

#include <netinet/in.h>

#define FRONT_TEXT_MAX 4096

/* `text` is that of API_FRONT_FILE. It replaces the former one. */
void front_set(const char *text);

/* Addresses of IPv4 are mapped, here and below. */
bool front_trusts(const struct in6_addr *address);
/*
 * The client of a request that came from `sender`: the last address in X-Forwarded-For that is no
 * trusted proxy. Earlier addresses are ignored, because the client can forge them.
 */
struct in6_addr front_client(const struct request *r, const struct in6_addr *sender);
/* Does its Origin name the host that it asks, or one of the API's names on the proxy's port? */
bool front_is_own_page(const struct request *r);
/* Refuses what another site's page may have made a browser send with the cookie or a password. */
enum refusal front_check_origin(const struct request *r);

#endif
