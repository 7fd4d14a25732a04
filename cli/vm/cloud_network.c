/* SPDX-License-Identifier: GPL-2.0-or-later */
/* --ip, --gateway and --dns as cloud-init's network configuration, version 1, which all its releases read. */
#include "cli/vm/new_vm.h"

#include "base/subnet.h"
#include "cli/output/notice.h"
#include "proto/seed.h"

#include <arpa/inet.h>
#include <jansson.h>
#include <string.h>
#include <sys/random.h>

#define DNS_OPTIONS OPT("--dns") " and " OPT("--dns-search")

#define EXAMPLE                                                                                    \
	OPT("--ip") " 192.0.2.10/24 " OPT("--gateway") " 192.0.2.1 " OPT("--dns") " 192.0.2.53"
#define WORDS_MAX 64

struct address {
	struct ip_address ip;
	unsigned prefix;
	char text[INET6_ADDRSTRLEN];
	json_t *subnet; /* borrowed */
};

struct network {
	struct cli *cli;
	json_t *interfaces;
	struct address own[WORDS_MAX];
	size_t n_own;
	bool uses_dhcp, asks_log;
};

/* Each option takes several values between commas or spaces. The array is the caller's. */
static json_t *split(const char *const *values, size_t count)
{
	json_t *words = json_array();

	for (size_t i = 0; i < count; i++) {
		_cleanup_free_ char *copy = hv_xstrdup(values[i]);

		for (char *rest = copy, *word; (word = strsep(&rest, ", \t\r\n"));)
			if (*word)
				json_array_append_new(words, json_text(word));
	}
	return words;
}
#define WORDS_EACH(word, words)                                                                    \
	for (size_t _i = 0; ((word) = json_string_value(json_array_get(words, _i))); _i++)

/* Only an address that a machine can have. */
static bool read_address(const char *text, struct address *ret)
{
	*ret = (struct address){0};
	return ip_read(text, &ret->ip) &&
	       inet_ntop(ret->ip.family, ret->ip.bytes, ret->text, sizeof(ret->text)) &&
	       !ip_host_bits_are(&ret->ip, 0, false) &&
	       ret->ip.bytes[0] < (ret->ip.family == AF_INET ? 224 : 255);
}

static bool is_own(const struct network *n, const struct address *a)
{
	for (size_t i = 0; i < n->n_own; i++)
		if (ip_same_prefix(&n->own[i].ip, &a->ip, ip_bits(&a->ip)))
			return true;
	return false;
}

static enum hv_rc refuse(struct network *n, const char *option, const char *word, const char *why)
{
	return cli_fail(n->cli, HV_BAD_INPUT, EXAMPLE, LEAD_OPT("%s") SUBJECT_CUT(64) " %s", option,
			word, why);
}

static bool is_loopback(const struct address *a)
{
	return a->ip.family == AF_INET ? a->ip.bytes[0] == 127 : strcmp(a->text, "::1") == 0;
}

/* cloud-init's type of a subnet whose address the guest finds by itself, or the log gives; else NULL. */
static const char *automatic_type(const char *word)
{
	static const char *const types[][2] = {{"dhcp", "dhcp"},
					       {"dhcp6", "dhcp6"},
					       {"slaac", "ipv6_slaac"},
					       {"auto", SEED_AUTO},
					       {"gateway", SEED_GATEWAY}};

	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (strcasecmp(word, types[i][0]) == 0)
			return types[i][1];
	return NULL;
}

static enum hv_rc add_subnet(struct network *n, const char *word, json_t *subnets)
{
	_cleanup_free_ char *host = hv_xstrndup(word, strcspn(word, "/"));
	const char *prefix = strchr(word, '/');
	struct address a;

	if (automatic_type(word)) {
		n->uses_dhcp |= strcasecmp(word, "dhcp") == 0;
		n->asks_log |= strcasecmp(word, "auto") == 0 || strcasecmp(word, "gateway") == 0;
		json_array_append_new(subnets, json_pack("{ss}", "type", automatic_type(word)));
		return HV_OK;
	}
	if (!read_address(host, &a) || is_loopback(&a))
		return refuse(
		    n, "--ip", word,
		    "is neither an address of a machine nor dhcp, dhcp6, slaac, auto or gateway");
	a.prefix = prefix ? ip_read_prefix(prefix + 1, &a.ip) : 0;
	if (!a.prefix)
		return refuse(n, "--ip", word,
			      "needs the length of its prefix, such as /24 or /64");
	if (a.ip.family == AF_INET && a.prefix < 31 &&
	    ip_host_bits_are(&a.ip, a.prefix, a.ip.bytes[3] & 1))
		return refuse(n, "--ip", word, "is the subnet's own or its broadcast address");
	if (is_own(n, &a) || n->n_own == WORDS_MAX)
		return refuse(n, "--ip", word,
			      is_own(n, &a) ? "is given twice" : "is one too many");
	a.subnet = json_pack("{ss so}", "type", a.ip.family == AF_INET ? "static" : "static6",
			     "address", json_sprintf("%s/%u", a.text, a.prefix));
	json_array_append_new(subnets, a.subnet);
	n->own[n->n_own++] = a;
	return HV_OK;
}

/* The addresses from `first` on belong to the latest interface. */
static void note_addresses(const struct network *n, size_t first, Hv__VmSpec *spec)
{
	for (size_t i = first; i < n->n_own; i++) {
		Hv__GivenAddress *given = MESSAGE_NEW(given_address);

		given->mac = hv_xstrdup(spec->macs[spec->n_macs - 1]);
		given->ip = hv_xstrdup(n->own[i].text);
		MESSAGE_APPEND(spec, addresses, given);
	}
}

/* cloud-init finds the interface by its MAC address, so that is chosen here. */
static enum hv_rc add_interface(struct network *n, const char *value, Hv__VmSpec *spec)
{
	json_auto_t *words = split(&value, 1), *subnets = json_array();
	enum hv_rc rc = json_array_size(words) ? HV_OK : refuse(n, "--ip", value, "is empty");
	size_t first = n->n_own;
	const char *word;
	uint8_t r[5]; /* the 24 bits after QEMU's 52:54:00 would collide among thousands of VMs */

	WORDS_EACH (word, words)
		rc = rc == HV_OK ? add_subnet(n, word, subnets) : rc;
	hv_assert(getrandom(r, sizeof(r), 0) == sizeof(r));
	MESSAGE_APPEND(spec, macs,
		       hv_xasprintf("52:%02x:%02x:%02x:%02x:%02x", r[0], r[1], r[2], r[3], r[4]));
	new_vm_take_mac(n->cli, spec, spec->n_macs - 1);
	note_addresses(n, first, spec);
	json_array_append_new(n->interfaces,
			      json_pack("{ss so ss sO}", "type", "physical", "name",
					json_sprintf("eth%zu", spec->n_macs - 1), "mac_address",
					spec->macs[spec->n_macs - 1], "subnets", subnets));
	return rc;
}

/* A router of IPv6 is usually named by its link-local address. */
static bool reaches(const struct address *own, const struct address *gateway)
{
	return ip_same_prefix(&own->ip, &gateway->ip, own->prefix) ||
	       (own->ip.family == AF_INET6 && gateway->ip.family == AF_INET6 &&
		gateway->ip.bytes[0] == 0xfe && gateway->ip.bytes[1] >> 6 == 2);
}

static enum hv_rc add_gateway(struct network *n, const char *word, Hv__VmSpec *spec)
{
	const struct address *by = NULL;
	struct address a;

	if (!read_address(word, &a))
		return refuse(n, "--gateway", word, "is not an address");
	if (is_own(n, &a))
		return refuse(n, "--gateway", word, "is the VM's own address");
	for (const struct address *own = n->own; own < n->own + n->n_own; own++) {
		if (own->ip.family == a.ip.family && json_object_get(own->subnet, "gateway"))
			return refuse(n, "--gateway", word, "is a second one of its kind");
		if (!by && reaches(own, &a))
			by = own;
	}
	if (!by)
		return refuse(n, "--gateway", word,
			      "is in no subnet of --ip; other routes need --network-config");
	json_object_set_new(by->subnet, "gateway", json_string(a.text));
	message_set(&spec->addresses[by - n->own]->gateway, a.text);
	return HV_OK;
}

static bool is_domain(const char *word)
{
	static const char letters[] =
	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";

	return !word[strspn(word, letters)] && strlen(word) <= 253 && *word != '.' &&
	       !strstr(word, "..");
}

/* Not every renderer of cloud-init takes name servers apart from a subnet. */
static enum hv_rc add_dns(struct network *n)
{
	const struct options *o = &n->cli->options;
	json_auto_t *servers = split(o->dns.items, o->dns.count);
	json_auto_t *domains = split(o->dns_search.items, o->dns_search.count);
	json_t *subnet =
	    json_array_get(json_object_get(json_array_get(n->interfaces, 0), "subnets"), 0);
	const char *word;
	struct address a;

	WORDS_EACH (word, servers)
		if (!read_address(word, &a))
			return refuse(n, "--dns", word, "is not an address");
	WORDS_EACH (word, domains)
		if (!is_domain(word))
			return refuse(n, "--dns-search", word, "is not a domain");
	if (n->n_own)
		subnet = n->own[0].subnet;
	if (json_array_size(servers))
		json_object_set(subnet, "dns_nameservers", servers);
	if (json_array_size(domains))
		json_object_set(subnet, "dns_search", domains);
	return HV_OK;
}

static enum hv_rc add_all(struct network *n, Hv__VmSpec *spec)
{
	const struct options *o = &n->cli->options;
	json_auto_t *gateways = split(o->gateways.items, o->gateways.count);
	enum hv_rc rc = HV_OK;
	const char *word;

	for (size_t i = 0; rc == HV_OK && (i < o->ips.count || i < o->nets.count); i++)
		rc = add_interface(n, i < o->ips.count ? o->ips.items[i] : "dhcp", spec);
	WORDS_EACH (word, gateways)
		rc = rc == HV_OK ? add_gateway(n, word, spec) : rc;
	return rc == HV_OK ? add_dns(n) : rc;
}

enum hv_rc cloud_network_read(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	json_auto_t *interfaces = json_array(), *config = NULL;
	struct network n = {.cli = cli, .interfaces = interfaces};
	_cleanup_free_ char *text = NULL;
	enum hv_rc rc;

	if (!o->ips.count && (o->gateways.count || o->dns.count || o->dns_search.count))
		return cli_fail(cli, HV_USAGE, EXAMPLE,
				OPT("--gateway") ", " OPT("--dns") " and " OPT(
				    "--dns-search") " need " OPT("--ip") ", which may be dhcp");
	if (!o->ips.count)
		return HV_OK;
	if (o->network_config)
		return cli_fail(cli, HV_USAGE, "put the addresses into the file",
				OPT("--network-config") " excludes " OPT("--ip"));
	rc = add_all(&n, spec);
	if (rc != HV_OK)
		return rc;
	config = json_pack("{si sO}", "version", 1, "config", interfaces);
	text = json_dumps(config, JSON_INDENT(2));
	message_set(&spec->network_config, text);
	if (o->gateways.count && !o->dns.count && !n.uses_dhcp)
		cli_notice(cli, NOTICE_CLOUD_INIT,
			   "without " OPT("--dns") " the guest has no name server");
	if (!n.asks_log && !n.n_own && (o->dns.count || o->dns_search.count))
		cli_notice(cli, NOTICE_CLOUD_INIT,
			   "without a fixed address a guest with netplan may ignore " DNS_OPTIONS
			   "; " OPT("--network-config") " can set them");
	return HV_OK;
}
