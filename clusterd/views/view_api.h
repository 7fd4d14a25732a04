/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_api.h - the remote API's state, for the view `api` and for api-keeper. */
#ifndef HV_CLUSTERD_VIEWS_VIEW_API_H
#define HV_CLUSTERD_VIEWS_VIEW_API_H

#include "proto/access.pb-c.h"
#include "resource/state/api.h"
#include "resource/state/cluster.h"

/* The port is never 0. The caller frees with message_freep(). */
Hv__ApiSettings *api_settings_of(const struct api *api, bool with_key);
/* The address by which the other hosts know it, else its name. */
const char *api_host_address(const struct node *n);
/* The host that has the address of "IP/PREFIX" as its own; NULL: none. */
const struct node *api_address_owner(const struct cluster *c, const char *address);

#endif
