/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin_grant.h - the parts of the command GrantSet, which a new token's grants share. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_ACCESS_ADMIN_GRANT_H
#define HV_RESOURCE_CONTROLLER_ACCESS_ADMIN_GRANT_H

#include "resource/controller/answer.h"

/* Why the text names nobody; NULL: it may. A token need not exist. */
const char *grantee_fault(const char *who);
/* Checks the role and what it is on, and that `count` more grants fit. */
struct answer grant_check_scope(const struct cluster *c, const Hv__GrantSet *cmd, size_t count);
/* Of a VM that has this name or UUID, or else of the latest one that had it. NULL: there is none. */
const char *grant_find_uuid(const struct cluster *c, const char *word);

#endif
