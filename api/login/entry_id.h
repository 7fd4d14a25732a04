/* SPDX-License-Identifier: GPL-2.0-or-later */
/* entry_id.h - reads the binary ids in a directory's entries. The caller frees each result. */
#ifndef HV_API_LOGIN_ENTRY_ID_H
#define HV_API_LOGIN_ENTRY_ID_H

#include "base/base.h"

/* These give a UUID in small letters, or NULL if the value is malformed. */
char *id_of_object_guid(const void *value, size_t len);
char *id_of_entry_uuid(const void *value, size_t len);

/* A SID names a domain, and ends with the RID, the number of a user or group in it. 0: malformed. */
uint32_t sid_rid(const void *sid, size_t len);
/* The LDAP filter for the object with this RID in the domain of `sid`. NULL: that is malformed. */
char *sid_filter(const void *sid, size_t len, uint32_t rid);

#endif
