/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/nic_addresses.h"

#include "resource/state/cluster_priv.h"

#include <sys/socket.h>

#define SERVABLE (GUARD_DHCP | GUARD_ROUTER)

/* ---- the text */

bool nic_serves_read(const char *text, uint32_t *ret)
{
	*ret = 0;
	return strcmp(text, "none") == 0 ||
	       (firewall_guards_read(text, ret) && *ret && !(*ret & ~(uint32_t)SERVABLE));
}

static bool read_ips(char *list, struct nic_address *entry)
{
	struct ip_address ip;

	for (const char *word; (word = strsep(&list, ","));) {
		if (!ip_read(word, &ip) || entry->ip[ip.family == AF_INET6].family)
			return false;
		entry->ip[ip.family == AF_INET6] = ip;
	}
	return true;
}

static bool read_word(char *word, struct nic_addresses *all)
{
	struct nic_address *entry = all->count ? &all->at[all->count - 1] : NULL;
	const char *network = text_after(word, "on=");

	if (entry && network) {
		snprintf(entry->network, sizeof(entry->network), "%s", network);
		return hv_name_valid(network);
	}
	if (entry && text_starts(word, "ip="))
		return read_ips(word + strlen("ip="), entry);
	if (entry && text_starts(word, "serves="))
		return nic_serves_read(text_after(word, "serves="), &entry->serves);
	if (all->count == NIC_ENTRIES_MAX || strlen(word) != NIC_MAC_LEN)
		return false;
	all->at[all->count] = (struct nic_address){0};
	return nic_mac_read(word, all->at[all->count++].mac);
}

bool nic_addresses_read(const char *text, struct nic_addresses *ret)
{
	_cleanup_free_ char *copy = text && strcmp(text, "none") != 0 ? hv_xstrdup(text) : NULL;
	bool ok = true;

	ret->count = 0;
	for (char *rest = copy, *word; ok && (word = strsep(&rest, "; "));)
		ok = !*word || read_word(word, ret);
	for (size_t i = 0; i < ret->count; i++)
		ok &= *ret->at[i].network != '\0';
	ret->count = ok ? ret->count : 0;
	return ok;
}

char *nic_addresses_text(const struct nic_addresses *all)
{
	struct buffer text = {0};

	for (const struct nic_address *e = all->at; e < all->at + all->count; e++) {
		_cleanup_free_ char *serves = firewall_guards_text(e->serves);

		if (!e->ip[0].family && !e->ip[1].family && !e->serves)
			continue;
		buffer_join(&text, "; ", "%s on=%s", e->mac, e->network);
		if (e->ip[0].family)
			buffer_printf(&text, " ip=%s", ip_text(&e->ip[0]).text);
		if (e->ip[1].family)
			buffer_printf(&text, "%s%s",
				      e->ip[0].family ? "," : " ip=", ip_text(&e->ip[1]).text);
		if (e->serves)
			buffer_printf(&text, " serves=%s", serves);
	}
	return text.data;
}

struct nic_address *nic_addresses_find(const struct nic_addresses *all, const char *mac,
				       const struct network *net)
{
	char small[NIC_MAC_LEN + 1];

	for (size_t i = 0; net && i < all->count && nic_mac_read(mac, small); i++)
		if (strcmp(all->at[i].mac, small) == 0 &&
		    strcmp(all->at[i].network, net->name) == 0)
			return (struct nic_address *)&all->at[i];
	return NULL;
}

bool nic_address_is_gateway(const struct nic_address *entry, const struct network *net)
{
	struct subnet_facts f;

	for (const struct ip_address *ip = entry->ip; ip < entry->ip + ARRAY_SIZE(entry->ip); ip++)
		if (ip->family && subnet_facts(&net->subnets, ip->family, &f) &&
		    ip_compare(ip, &f.gateway) == 0)
			return true;
	return false;
}

/* ---- the index */

static int by_address(const void *a, const void *b)
{
	const struct given_address *x = a, *y = b;
	const int order = strcmp(x->network, y->network);

	return order ? order : ip_compare(&x->ip, &y->ip);
}

static struct given_address key_of(const char *network, struct ip_address ip)
{
	struct given_address key = {.ip = ip};

	snprintf(key.network, sizeof(key.network), "%s", network);
	return key;
}

const struct given_address *given_address_find(const struct cluster *c, const char *network,
					       const struct ip_address *ip)
{
	const struct given_address key = key_of(network, *ip);

	return set_find(&c->given_addresses, &key);
}

static size_t place_of(const struct cluster *c, const char *network, int family)
{
	const struct given_address key = key_of(network, (struct ip_address){.family = family});

	return set_lower(&c->given_addresses, &key);
}

size_t given_address_count(const struct cluster *c, const char *network)
{
	return place_of(c, network, AF_INET6 + 1) - place_of(c, network, 0);
}

const struct given_address *given_address_at(const struct cluster *c, const char *network, size_t n)
{
	return n < given_address_count(c, network)
		   ? c->given_addresses.items[place_of(c, network, 0) + n]
		   : NULL;
}

/* False: it is taken. */
bool given_address_index(struct cluster *c, struct vm *vm, const struct nic_address *entry,
			 struct ip_address ip, bool adds)
{
	struct given_address key = key_of(entry->network, ip);
	struct given_address *found = set_find(&c->given_addresses, &key);

	if (adds && !found) {
		key.vm = vm;
		memcpy(key.mac, entry->mac, sizeof(key.mac));
		return set_add(&c->given_addresses, hv_xmemdup(&key, sizeof(key)));
	}
	if (!adds && found && found->vm == vm) {
		set_remove(&c->given_addresses, found);
		free(found);
	}
	return false;
}

void given_addresses_index(struct cluster *c, struct vm *vm, bool adds)
{
	struct nic_addresses all;

	nic_addresses_read(vm->nic_addresses, &all);
	for (const struct nic_address *e = all.at; e < all.at + all.count; e++)
		for (size_t i = 0; i < ARRAY_SIZE(e->ip); i++)
			if (e->ip[i].family)
				given_address_index(c, vm, e, e->ip[i], adds);
}

void given_addresses_init(struct cluster *c)
{
	set_init(&c->given_addresses, by_address);
}

void given_addresses_done(struct cluster *c)
{
	for (size_t i = 0; i < c->given_addresses.count; i++)
		free(c->given_addresses.items[i]);
	set_done(&c->given_addresses);
}
