/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/firewall_rule.h"

#include "base/text.h"
#include "proto/tags.h"

#include <netinet/in.h>

#define EXAMPLE "as in tcp/22,from=10.0.5.0/24"
#define IPPROTO_OSPF 89
#define IPPROTO_VRRP 112

static const struct {
	const char *name;
	unsigned number;
} protocols[] = {
    {"any", PROTOCOL_ANY},   {"all", PROTOCOL_ANY},  {"icmp", PROTOCOL_ICMP},
    {"ping", PROTOCOL_PING}, {"tcp", IPPROTO_TCP},   {"udp", IPPROTO_UDP},
    {"gre", IPPROTO_GRE},    {"esp", IPPROTO_ESP},   {"ospf", IPPROTO_OSPF},
    {"vrrp", IPPROTO_VRRP},  {"sctp", IPPROTO_SCTP},
};

static const char *const guard_names[] = {"mac", "vlan", "protocol", "dhcp", "router", "address"};

/* Cuts the text at the first of the separators, and returns that part without spaces around it. */
static char *next_part(char **rest, const char *separators)
{
	char *part = *rest + strspn(*rest, " "), *end = part + strcspn(part, separators);

	*rest = *end ? end + 1 : NULL;
	while (end > part && end[-1] == ' ')
		end--;
	*end = '\0';
	return part;
}

static char *in_small_letters(char *text)
{
	for (char *at = text; *at; at++)
		if (*at >= 'A' && *at <= 'Z')
			*at += 'a' - 'A';
	return text;
}

static char *read_ports(const char *text, struct firewall_rule *r)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);
	char *rest = copy;
	const char *begin = next_part(&rest, "-:");
	int64_t first, last;

	if (r->protocol != IPPROTO_TCP && r->protocol != IPPROTO_UDP)
		return hv_xasprintf("'%s' does not fit: only tcp and udp have ports", text);
	if (!hv_parse_number(begin, 1, UINT16_MAX, &first) ||
	    !hv_parse_number(rest ? next_part(&rest, "") : begin, first, UINT16_MAX, &last))
		return hv_xasprintf(
		    "'%s' is no port from 1 to 65535, and no range such as 8000-8100", text);
	if (r->n_ports == FIREWALL_RANGES_MAX)
		return hv_xasprintf("a rule has at most %d ports or ranges: begin another at '%s'",
				    FIREWALL_RANGES_MAX, text);
	r->ports[r->n_ports++] = (struct port_range){(uint16_t)first, (uint16_t)last};
	return NULL;
}

/* The kernel looks behind these headers of IPv6, so a rule for one would never match. */
static bool is_extension(int64_t number)
{
	return number == IPPROTO_ROUTING || number == IPPROTO_FRAGMENT || number == IPPROTO_NONE ||
	       number == IPPROTO_DSTOPTS;
}

static char *read_protocol(char *rest, struct firewall_rule *r)
{
	const char *name = in_small_letters(next_part(&rest, "/"));
	int64_t number;

	for (size_t i = 0; i < ARRAY_SIZE(protocols); i++) {
		if (strcmp(name, protocols[i].name) == 0) {
			r->protocol = protocols[i].number;
			return rest ? read_ports(rest, r) : NULL;
		}
	}
	if (strcmp(name, "ip") != 0 || !rest)
		return hv_xasprintf("'%s' is no protocol: begin with tcp, udp, ping, icmp, gre, "
				    "esp, ospf, vrrp, sctp, ip/NUMBER or any, " EXAMPLE,
				    name);
	if (!hv_parse_number(rest, 1, UINT8_MAX, &number) || is_extension(number))
		return hv_xasprintf("'%s' is not the number of an IP protocol", rest);
	r->protocol = (unsigned)number;
	return NULL;
}

char *firewall_subnet_read(const char *text, struct ip_address *ret, unsigned *ret_prefix)
{
	_cleanup_free_ char *address = hv_xstrndup(text, strcspn(text, "/"));

	if (!ip_read(address, ret))
		return hv_xasprintf("'%.64s' is no IPv4 or IPv6 address", address);
	*ret_prefix = subnet_or_address_read(text, ret);
	if (!*ret_prefix && strcmp(text + strlen(address), "/0") != 0)
		return hv_xasprintf("the prefix of '%.64s' is no number from 0 to %u", text,
				    ip_bits(ret));
	if (!ip_host_bits_are(ret, *ret_prefix, false))
		return hv_xasprintf("'%.64s' may mean one address or its whole network: write %s, "
				    "or the network's first address with the prefix",
				    text, address);
	return NULL;
}

static char *name_peer(struct firewall_rule *r, enum peer_kind kind, const char *name)
{
	r->peer = kind;
	snprintf(r->name, sizeof(r->name), "%s", name);
	return NULL;
}

static char *read_tag(const char *text, struct firewall_rule *r)
{
	_cleanup_free_ char *tag = tags_parse(text);

	if (!tag || !*tag || strlen(tag) != strlen(text) || strchr(tag, ','))
		return hv_xasprintf("'%s' is no tag: " TAG_FORM, text);
	return name_peer(r, PEER_TAG, tag);
}

static char *read_peer(const char *text, struct firewall_rule *r)
{
	const char *tag = text_after(text, "tag:"), *project = text_after(text, "project:");
	const char *group = text_after(text, "group:");

	if (strcmp(text, "any") == 0)
		return NULL;
	if (tag)
		return read_tag(tag, r);
	if (project)
		return hv_name_valid(project) ? name_peer(r, PEER_PROJECT, project)
					      : hv_xasprintf("'%s' is no project's name", project);
	if (group)
		return firewall_group_name_valid(group)
			   ? name_peer(r, PEER_GROUP, group)
			   : hv_xasprintf("'%s' is no firewall group's name", group);
	if (strspn(text, "0123456789abcdefABCDEF.:") < strcspn(text, "/") ||
	    !text[strcspn(text, ".:")])
		return hv_xasprintf("'%s' is none of: an address, a network, tag:TAG, "
				    "project:PROJECT, group:GROUP, any",
				    text);
	r->peer = PEER_SUBNET;
	return firewall_subnet_read(text, &r->subnet, &r->prefix);
}

/* A peer behind comment= would be mere text, and the rule would let everybody in. */
static char *check_comment(const char *text)
{
	for (const char *at = text; (at = strpbrk(at, ", ")); at++)
		if (text_starts(at + 1, "from=") || text_starts(at + 1, "to="))
			return hv_xasprintf(
			    "'%s' must stand before comment=, which takes the rest of the rule",
			    at + 1);
	return NULL;
}

char *firewall_rule_read(const char *text, struct firewall_rule *ret)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);
	char *rest = copy, *fault;
	bool has_peer = false;

	*ret = (struct firewall_rule){0};
	if (strlen(text) > FIREWALL_RULE_MAX || !notes_valid(text) || text[strcspn(text, "\n\t")])
		return hv_xasprintf("a rule is one line of UTF-8 with at most %d bytes",
				    FIREWALL_RULE_MAX);
	fault = read_protocol(next_part(&rest, ","), ret);
	while (rest && !fault) {
		const char *part = next_part(&rest, ",");
		const char *from = text_after(part, "from="), *to = text_after(part, "to=");

		if (text_starts(part, "comment="))
			return has_peer ? NULL : check_comment(text + (part - copy));
		if (has_peer)
			return hv_xasprintf("'%s' needs a rule of its own: only comment= may "
					    "follow from= or to=",
					    part);
		has_peer = from || to;
		ret->outgoing = to != NULL;
		if (has_peer)
			fault = read_peer(from ? from : to, ret);
		else if (ret->n_ports && !strchr(part, '='))
			fault = read_ports(part, ret);
		else
			fault = hv_xasprintf("'%s' is not from=, to= or comment=, " EXAMPLE, part);
	}
	return fault;
}

char *firewall_group_project(const char *group)
{
	return strchr(group, ':') ? hv_xstrndup(group, strcspn(group, ":")) : NULL;
}

bool firewall_group_name_valid(const char *name)
{
	_cleanup_free_ char *project = firewall_group_project(name);

	return project ? hv_name_valid(project) && hv_name_valid(name + strlen(project) + 1)
		       : hv_name_valid(name) && strcmp(name, "none") != 0;
}

char *firewall_peer_name(const char *group, const struct firewall_rule *rule)
{
	static const char *const kinds[] = {
	    [PEER_TAG] = "tag", [PEER_PROJECT] = "project", [PEER_GROUP] = "group"};
	_cleanup_free_ char *project = firewall_group_project(group);

	if (!kinds[rule->peer])
		return NULL;
	return hv_xasprintf("%s%s%s:%s", project ? project : "", project ? "/" : "",
			    kinds[rule->peer], rule->name);
}

static uint32_t guards_named(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(guard_names); i++)
		if (strcmp(name, guard_names[i]) == 0)
			return 1U << i;
	return strcmp(name, "on") == 0 ? GUARDS_ALL : 0;
}

bool firewall_guards_read(const char *text, uint32_t *ret)
{
	_cleanup_free_ char *copy = in_small_letters(hv_xstrdup(text));

	*ret = 0;
	for (char *rest = strcmp(copy, "off") == 0 ? NULL : copy; rest;) {
		const char *part = next_part(&rest, ",");
		const bool lifts = *part == '-';
		const uint32_t named = guards_named(part + lifts);

		/* "-dhcp" alone must not mean "off". */
		if (!named || (lifts && !(*ret & named)))
			return false;
		*ret = lifts ? *ret & ~named : *ret | named;
	}
	return true;
}

char *firewall_guards_text(uint32_t guards)
{
	struct buffer text = {0};

	if (!guards || guards == GUARDS_ALL)
		return hv_xstrdup(guards ? "on" : "off");
	for (size_t i = 0; i < ARRAY_SIZE(guard_names); i++)
		if (guards & 1U << i)
			buffer_join(&text, ",", "%s", guard_names[i]);
	return buffer_take(&text);
}

const char *firewall_protocol_name(unsigned protocol)
{
	for (size_t i = 0; i < ARRAY_SIZE(protocols); i++)
		if (protocols[i].number == protocol)
			return protocols[i].name;
	return NULL;
}
