/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/subnet.h"

#include "proto/ids.h"

#include <arpa/inet.h>
#include <string.h>

static bool bit(const struct ip_address *a, unsigned i)
{
	return a->bytes[i / 8] & (0x80 >> (i % 8));
}

bool ip_read(const char *text, struct ip_address *ret)
{
	*ret = (struct ip_address){.family = strchr(text, ':') ? AF_INET6 : AF_INET};
	return inet_pton(ret->family, text, ret->bytes) == 1;
}

unsigned ip_bits(const struct ip_address *a)
{
	return a->family == AF_INET ? 32 : 128;
}

bool ip_host_bits_are(const struct ip_address *a, unsigned prefix, bool value)
{
	for (unsigned i = prefix; i < ip_bits(a); i++)
		if (bit(a, i) != value)
			return false;
	return true;
}

unsigned ip_read_prefix(const char *text, const struct ip_address *a)
{
	struct ip_address mask;
	unsigned prefix = 0;
	int64_t number;

	if (hv_parse_number(text, 1, ip_bits(a), &number))
		return (unsigned)number;
	if (a->family != AF_INET || !ip_read(text, &mask) || mask.family != AF_INET)
		return 0;
	while (prefix < 32 && bit(&mask, prefix))
		prefix++;
	return ip_host_bits_are(&mask, prefix, false) ? prefix : 0;
}

bool ip_same_prefix(const struct ip_address *a, const struct ip_address *b, unsigned prefix)
{
	for (unsigned i = 0; i < prefix; i++)
		if (bit(a, i) != bit(b, i))
			return false;
	return a->family == b->family;
}

int ip_compare(const struct ip_address *a, const struct ip_address *b)
{
	return a->family != b->family ? a->family - b->family
				      : memcmp(a->bytes, b->bytes, ip_bits(a) / 8);
}

bool ip_is_within(const struct ip_address *a, const struct ip_address *first,
		  const struct ip_address *last)
{
	return ip_compare(first, a) <= 0 && ip_compare(a, last) <= 0;
}

struct ip_address ip_step(struct ip_address a, int by)
{
	for (unsigned i = ip_bits(&a) / 8; i-- > 0;) {
		a.bytes[i] = (uint8_t)(a.bytes[i] + by);
		if (a.bytes[i] != (by > 0 ? 0 : UINT8_MAX))
			break;
	}
	return a;
}

struct ip_address ip_with_host_bits(struct ip_address a, unsigned prefix, bool value)
{
	for (unsigned i = prefix; i < ip_bits(&a); i++)
		if (bit(&a, i) != value)
			a.bytes[i / 8] ^= 0x80 >> (i % 8);
	return a;
}

struct ip_text ip_text(const struct ip_address *a)
{
	struct ip_text t = {""};

	inet_ntop(a->family, a->bytes, t.text, sizeof(t.text));
	return t;
}

bool ip_is_multicast(const struct ip_address *a)
{
	return a->family == AF_INET ? a->bytes[0] >> 4 == 0xe : a->bytes[0] == 0xff;
}

bool ip_is_of_machine(const struct ip_address *a)
{
	if (a->family == AF_INET)
		return a->bytes[0] && a->bytes[0] != 127 && a->bytes[0] < 224 &&
		       (a->bytes[0] != 169 || a->bytes[1] != 254);
	return a->bytes[0] && a->bytes[0] < 0xfe;
}

static bool read_address(const char *text, size_t len, struct ip_address *ret)
{
	_cleanup_free_ char *copy = hv_xstrndup(text, len);

	return ip_read(copy, ret);
}

bool ip_range_read(const char *text, struct ip_address *ret_first, struct ip_address *ret_last)
{
	const size_t len = strcspn(text, "-");

	return text[len] && read_address(text, len, ret_first) &&
	       ip_read(text + len + 1, ret_last) && ret_first->family == ret_last->family &&
	       ip_compare(ret_first, ret_last) <= 0;
}

unsigned subnet_read(const char *text, struct ip_address *ret)
{
	size_t len = strcspn(text, "/");

	return text[len] && read_address(text, len, ret) ? ip_read_prefix(text + len + 1, ret) : 0;
}

unsigned subnet_or_address_read(const char *text, struct ip_address *ret)
{
	return ip_read(text, ret) ? ip_bits(ret) : subnet_read(text, ret);
}

bool subnet_valid(const char *subnet)
{
	struct ip_address net;

	return subnet_read(subnet, &net) != 0;
}

char *subnet_find(const char *subnet, const char *addresses)
{
	struct ip_address net, one;
	unsigned prefix = subnet_read(subnet, &net);

	if (!addresses || !prefix)
		return NULL;
	for (const char *at = addresses; *at; at += strspn(at, " ")) {
		size_t len = strcspn(at, " ");

		if (read_address(at, len, &one) && ip_same_prefix(&net, &one, prefix))
			return hv_xstrndup(at, len);
		at += len;
	}
	return NULL;
}
