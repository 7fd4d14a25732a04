/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Addresses are parsed and written anew, so that no text of a plan becomes syntax. */
#include "hypervisor/firewall/keeper/render.h"

#include <arpa/inet.h>
#include <netinet/ether.h>

void render_fault(struct rendering *r, char *fault)
{
	if (r->fault)
		free(fault);
	else
		r->fault = fault;
}

struct subnet_text subnet_text(const struct ip_address *address, unsigned prefix)
{
	struct subnet_text s = {address->family == AF_INET6,
				.is_single = prefix == ip_bits(address)};
	_cleanup_free_ char *number = hex_of(address->bytes, sizeof(address->bytes)), *mask = NULL;
	uint8_t bits[sizeof(address->bytes)] = {0};

	inet_ntop(address->family, address->bytes, s.text, sizeof(s.text));
	snprintf(s.raw, sizeof(s.raw), "0x%s", number);
	if (s.is_single)
		return s;
	for (unsigned i = 0; i < prefix; i++)
		bits[i / 8] |= 0x80 >> i % 8;
	mask = hex_of(bits, sizeof(bits));
	snprintf(s.raw, sizeof(s.raw), "& 0x%s == 0x%s", mask, number);
	snprintf(s.text + strlen(s.text), sizeof(s.text) - strlen(s.text), "/%u", prefix);
	return s;
}

struct subnet_text render_subnet(struct rendering *r, const char *text)
{
	struct ip_address address;
	unsigned prefix = 0;

	render_fault(r, firewall_subnet_read(text, &address, &prefix));
	return subnet_text(&address, prefix);
}

struct mac_text render_mac(struct rendering *r, const char *text)
{
	struct ether_addr mac = {0};
	const uint8_t *b = mac.ether_addr_octet;
	struct mac_text m;

	if (!ether_aton_r(text, &mac))
		render_fault(r, hv_xasprintf("'%.64s' is no MAC address", text));
	snprintf(m.text, sizeof(m.text), "%02x:%02x:%02x:%02x:%02x:%02x", b[0], b[1], b[2], b[3],
		 b[4], b[5]);
	snprintf(m.raw, sizeof(m.raw), "0x%02x%02x%02x%02x%02x%02x", b[0], b[1], b[2], b[3], b[4],
		 b[5]);
	return m;
}

/* Returns the set's name, and whether it still needs its elements. */
static bool add_set(const struct way *w, const char *base, const char *suffix, const char *type,
		    const char **ret_name)
{
	_cleanup_free_ char *name = hv_xasprintf("%s%s", base, suffix);
	const bool is_new = !ruleset_find(w->table, OBJECT_SET, name);

	*ret_name = ruleset_add(w->table, OBJECT_SET, name, type, "")->name;
	return is_new;
}

static char *name_of(const Hv__FilterPeer *peer, const char *part)
{
	_cleanup_free_ char *key = hv_xasprintf("%s %s", peer->name, part);

	return object_name("peer", key);
}

const char *render_macs(const struct way *w, const Hv__FilterPeer *peer, const char *part,
			struct rule_texts macs)
{
	_cleanup_free_ char *name = macs.count ? name_of(peer, part) : NULL;
	const char *set = NULL;

	if (name && add_set(w, name, "", "type ether_addr", &set))
		for (size_t i = 0; i < macs.count; i++)
			ruleset_add(w->table, OBJECT_ELEMENT, set,
				    render_mac(w->r, macs.at[i]).text, "");
	return set;
}

/* The set NAME itself has the raw bits, which only a bridge's addresses need. */
const char *render_addresses(const struct way *w, const Hv__FilterPeer *peer, const char *part,
			     struct rule_texts addresses)
{
	_cleanup_free_ char *name = addresses.count ? name_of(peer, part) : NULL;
	const bool is_bridge = text_starts(peer->name, FIREWALL_BRIDGE_PEER);
	const char *raw = NULL, *v4, *v6;

	if (!name || !add_set(w, name, "", "typeof @th,64,128", &raw))
		return raw;
	add_set(w, name, "_4", "type ipv4_addr", &v4);
	add_set(w, name, "_6", "type ipv6_addr", &v6);
	for (size_t i = 0; i < addresses.count; i++) {
		const char *space = strrchr(addresses.at[i], ' ');
		const struct subnet_text s =
		    render_subnet(w->r, space ? space + 1 : addresses.at[i]);

		if (s.is_single)
			ruleset_add(w->table, OBJECT_ELEMENT, s.is_6 ? v6 : v4, s.text, "");
		if (s.is_single && s.is_6 && is_bridge)
			ruleset_add(w->table, OBJECT_ELEMENT, raw, s.raw, "");
	}
	return raw;
}
