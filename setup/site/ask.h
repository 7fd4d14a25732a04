/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ask.h - puts one question to another site, for site-link or for a restore. */
#ifndef HV_SETUP_SITE_ASK_H
#define HV_SETUP_SITE_ASK_H

#include "setup/site/dial.h"

#define SITE_PAGES_MAX 24 /* of a word; that many fit into a frame for clusterd */

/*
 * The whole word, the offer or the presence, or why there is none. The caller frees. `*kept` is the connection of the
 * former question, or NULL; one that fails is replaced.
 */
Hv__SiteResponse *site_ask(const Hv__SiteQuestion *question, struct join_wire **kept);

#endif
