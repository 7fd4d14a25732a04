/* SPDX-License-Identifier: GPL-2.0-or-later */
/* event_priv.h - the parts of event_valid(). A check that fails sets *ret_why to a static text. PURE. */
#ifndef HV_RESOURCE_EVENT_PRIV_H
#define HV_RESOURCE_EVENT_PRIV_H

#include "resource/state/cluster_priv.h"

#include <limits.h>
#include <string.h>

#define HASH_LEN 32 /* SHA-256 */

#define TRY(cond, why)                                                                             \
	do {                                                                                       \
		if (!(cond)) {                                                                     \
			*ret_why = why;                                                            \
			return false;                                                              \
		}                                                                                  \
	} while (0)

static inline bool text_fits(const char *s, size_t max)
{
	return strnlen(s, max + 1) <= max;
}

/* Printable, no control characters but tab: it will be shown on terminals. */
static inline bool text_clean(const char *s, size_t max)
{
	if (!text_fits(s, max))
		return false;
	for (; *s; s++)
		if (((unsigned char)*s < 0x20 && *s != '\t') || *s == 0x7f)
			return false;
	return true;
}

/* Of an enum in proto/log.proto. */
static inline bool in_list(const ProtobufCEnumDescriptor *list, unsigned value)
{
	return value <= INT_MAX && protobuf_c_enum_descriptor_get_value(list, (int)value);
}

/* ---- event_vm_add.c */
bool attributes_valid(Hv__KeyValue *const *pairs, size_t n, const char **ret_why);
bool vm_add_valid(const Hv__VmAdd *a, const char **ret_why);

/* ---- event_replica.c */
bool site_token_add_valid(const Hv__SiteTokenAdd *t, const char **ret_why);
bool site_add_valid(const Hv__SiteAdd *a, const char **ret_why);
bool site_set_valid(const Hv__SiteSet *s, const char **ret_why);
bool replica_add_valid(const Hv__ReplicaAdd *a, const char **ret_why);
bool replica_switch_valid(const Hv__ReplicaSwitch *s, const char **ret_why);
bool replica_accept_valid(const Hv__ReplicaAccept *a, const char **ret_why);
bool site_heard_valid(const Hv__SiteHeard *h, const char **ret_why);
bool replica_report_valid(const Hv__ReplicaReport *r, const char **ret_why);

#endif
