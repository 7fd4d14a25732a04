/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/fence_machine.h"

#include "resource/state/cluster_priv.h"

#include <string.h>

#define UUID_BYTES 16
#define DISTINCT_BYTES_MIN 5 /* some makers write only a MAC address behind zeros */

static int digit(char c)
{
	const char digits[] = "0123456789abcdef";
	const char *at = c ? strchr(digits, c >= 'A' && c <= 'F' ? c - 'A' + 'a' : c) : NULL;

	return at ? (int)(at - digits) : -1;
}

/* Dashes are skipped. */
static bool read_uuid(const char *text, uint8_t ret[UUID_BYTES])
{
	size_t n = 0;

	for (; *text; text++) {
		int value = digit(*text);

		if (*text == '-')
			continue;
		if (value < 0 || n == 2 * (size_t)UUID_BYTES)
			return false;
		ret[n / 2] = (uint8_t)(n % 2 ? ret[n / 2] << 4 | value : value);
		n++;
	}
	return n == 2 * (size_t)UUID_BYTES;
}

static void reverse(uint8_t *bytes, size_t n)
{
	for (size_t i = 0; i < n / 2; i++) {
		uint8_t byte = bytes[i];

		bytes[i] = bytes[n - 1 - i];
		bytes[n - 1 - i] = byte;
	}
}

/* SMBIOS has the first three fields in the order of x86. */
static void swap_fields(uint8_t uuid[UUID_BYTES])
{
	reverse(uuid, 4);
	reverse(uuid + 4, 2);
	reverse(uuid + 6, 2);
}

/* In any order that BMCs use: as it is written, as SMBIOS has it, and both from the last byte on. */
static bool same_machine(const uint8_t said[UUID_BYTES], const char *host_uuid)
{
	uint8_t host[UUID_BYTES], other[UUID_BYTES];

	if (!host_uuid || !read_uuid(host_uuid, host))
		return false;
	for (unsigned order = 0; order < 4; order++) {
		memcpy(other, host, UUID_BYTES);
		if (order & 1)
			swap_fields(other);
		if (order & 2)
			reverse(other, UUID_BYTES);
		if (memcmp(said, other, UUID_BYTES) == 0)
			return true;
	}
	return false;
}

hv_node_id fence_machine_other(const struct cluster *c, const struct node *n, const char *uuid)
{
	uint8_t said[UUID_BYTES];
	hv_node_id other = 0;

	if (!read_uuid(uuid, said) || !n->setup.host_uuid || same_machine(said, n->setup.host_uuid))
		return 0;
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *o = cluster_node_at(c, i);

		if (o != n && same_machine(said, o->setup.host_uuid))
			other = o->id;
	}
	return other;
}

bool fence_machine_is(const struct node *n, const char *uuid)
{
	uint8_t said[UUID_BYTES];

	return uuid && read_uuid(uuid, said) && same_machine(said, n->setup.host_uuid);
}

bool fence_machine_has_twin(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *o = cluster_node_at(c, i);

		if (o == n || !o->configured)
			continue;
		if (fence_machine_is(n, o->setup.host_uuid))
			return true;
		for (size_t k = 0; k < o->n_devices; k++)
			if (o->devices[k]->other == n->id)
				return true;
	}
	return false;
}

/* A machine outside the cluster may have such a UUID, too. */
static bool is_placeholder(const uint8_t uuid[UUID_BYTES])
{
	static const char *const known[] = {
	    "03000200-0400-0500-0006-000700080009", "00010203-0405-0607-0809-0a0b0c0d0e0f",
	    "01020304-0506-0708-090a-0b0c0d0e0f10", "00112233-4455-6677-8899-aabbccddeeff",
	    "12345678-1234-5678-90ab-cddeefaabbcc", "4c4c4544-0000-2010-8020-80c04f202020"};
	size_t distinct = 0;

	for (size_t i = 0; i < ARRAY_SIZE(known); i++)
		if (same_machine(uuid, known[i]))
			return true;
	for (size_t i = 0; i < UUID_BYTES; i++)
		distinct += !memchr(uuid, uuid[i], i);
	return distinct < DISTINCT_BYTES_MIN;
}

static bool read_host_uuid(const struct node *n, uint8_t ret[UUID_BYTES])
{
	return n->setup.host_uuid && read_uuid(n->setup.host_uuid, ret);
}

bool fence_machine_is_not(const struct node *n, const char *uuid)
{
	uint8_t said[UUID_BYTES];

	return read_uuid(uuid, said) && !is_placeholder(said) &&
	       !same_machine(said, n->setup.host_uuid);
}

/*
 * A host reports the UUID of its libvirt, and of two equal boards one gets another UUID there, so
 * that VMs can migrate. Only its BMC shows the board's. A member is not the machine that is off.
 */
static bool may_be_hidden_twin(const struct node *n)
{
	uint8_t uuid[UUID_BYTES];

	if (!read_host_uuid(n, uuid))
		return true;
	for (size_t i = 0; i < n->n_devices; i++)
		if (n->devices[i]->same_uuid)
			return false;
	return !node_is_member(n);
}

bool fence_machine_is_unique(const struct cluster *c, const struct node *n)
{
	uint8_t uuid[UUID_BYTES];

	if (!read_host_uuid(n, uuid) || is_placeholder(uuid) || fence_machine_has_twin(c, n))
		return false;
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *o = cluster_node_at(c, i);

		if (o != n && o->configured && may_be_hidden_twin(o))
			return false;
	}
	return true;
}
