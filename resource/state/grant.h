/* SPDX-License-Identifier: GPL-2.0-or-later */
/* grant.h - a role of a token, user or group on a project, a VM or the cluster. PURE. */
#ifndef HV_RESOURCE_STATE_GRANT_H
#define HV_RESOURCE_STATE_GRANT_H

#include "base/base.h"

#define GRANTS_MAX 8192
#define GRANTEE_MAX 255 /* bytes of a user's or a group's name */

struct grant {
	char *who;	      /* "token:ci", "user:alice@example.org" or "group:web" */
	char *project, *uuid; /* at least one is "" */
	char *vm;	      /* its name when the grant was made; only for people */
	uint32_t role;	      /* enum role */
};

/* By `who`, `project` and `uuid`. */
int grant_compare(const struct grant *a, const struct grant *b);

struct cluster;
/* The place of the first grant that is not before `like`. */
size_t grant_place(const struct cluster *c, const struct grant *like);
/* Removes the grants of `who`, or those on `project`; the other is NULL. */
void grants_forget(struct cluster *c, const char *who, const char *project);

#endif
