/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/portal.h"

#include <string.h>

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define PORTAL_MAX 53
#define TARGET_MAX 223
#define CHAP_MAX 255

bool portal_valid(const char *portal)
{
	const bool is_v6 = *portal == '[';
	const char *at = portal + is_v6;
	const size_t len = strspn(at, is_v6 ? DIGITS "abcdef:." : DIGITS ".");
	int64_t port;

	at += len;
	if (len < 2 || strlen(portal) > PORTAL_MAX || (is_v6 && *at++ != ']'))
		return false;
	return *at == ':' && hv_parse_number(at + 1, 1, UINT16_MAX, &port);
}

bool iscsi_target_valid(const char *target)
{
	const size_t len = strlen(target);

	return len <= TARGET_MAX && strspn(target, LETTERS) &&
	       strspn(target, LETTERS DIGITS ".:-_") == len;
}

/* CHAP's user and secret must each fit one line of open-iscsi's records. */
static bool chap_valid(const char *text)
{
	const size_t len = strlen(text);

	for (size_t i = 0; i < len; i++)
		if (text[i] < ' ' || text[i] > '~')
			return false;
	return !len || (len <= CHAP_MAX && *text != ' ' && text[len - 1] != ' ');
}

const char *array_add_fault(const Hv__ArrayAdd *add)
{
	if (!hv_name_valid(add->name))
		return "that is no name for an array";
	if (add->n_portals > ARRAY_PORTALS_MAX || add->n_targets > ARRAY_TARGETS_MAX)
		return "an array has at most 16 portals and 64 named targets";
	for (size_t i = 0; i < add->n_portals; i++)
		if (!portal_valid(add->portals[i]))
			return "a portal is an IP address, perhaps with :PORT";
	for (size_t i = 0; i < add->n_targets; i++)
		if (!iscsi_target_valid(add->targets[i]))
			return "a target has a name such as iqn.2003-01.org.example:vms";
	if (!*add->user != !*add->secret)
		return "CHAP needs both a user and a secret";
	if (!chap_valid(add->user) || !chap_valid(add->secret))
		return "CHAP's user and secret have up to 255 characters of ASCII, and no blank at "
		       "either end";
	return NULL;
}
