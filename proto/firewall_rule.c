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
    {"vrrp", IPPROTO_VRRP},  {"sctp", IPPROTO_SCTP}, {"tcp+udp", PROTOCOL_TCP_AND_UDP},
};

/* Stored rules have these names, so a line never changes. */
static const struct {
	const char *name, *ports;
} services[] = {
    {"dns", "tcp+udp/53"},     {"http", "tcp/80"},	   {"https", "tcp+udp/443"},
    {"imaps", "tcp/993"},      {"kerberos", "tcp+udp/88"}, {"ldap", "tcp/389"},
    {"ldaps", "tcp/636"},      {"mysql", "tcp/3306"},	   {"mssql", "tcp/1433"},
    {"nfs", "tcp/2049"},       {"ntp", "udp/123"},	   {"postgresql", "tcp/5432"},
    {"rdp", "tcp+udp/3389"},   {"redis", "tcp/6379"},	   {"smb", "tcp/445"},
    {"smtp", "tcp/25"},	       {"snmp", "udp/161"},	   {"ssh", "tcp/22"},
    {"submission", "tcp/587"}, {"syslog", "udp/514"},	   {"wireguard", "udp/51820"},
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

	if (r->protocol != IPPROTO_TCP && r->protocol != IPPROTO_UDP &&
	    r->protocol != PROTOCOL_TCP_AND_UDP)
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
			r->has_new_word |= r->protocol == PROTOCOL_TCP_AND_UDP;
			return rest ? read_ports(rest, r) : NULL;
		}
	}
	if (strcmp(name, "ip") != 0 || !rest)
		return hv_xasprintf(
		    "'%s' is no protocol: begin with tcp, udp, ping, icmp, gre, "
		    "esp, ospf, vrrp, sctp, ip/NUMBER, any, or a service such as ssh, " EXAMPLE,
		    name);
	if (!hv_parse_number(rest, 1, UINT8_MAX, &number) || is_extension(number))
		return hv_xasprintf("'%s' is not the number of an IP protocol", rest);
	r->protocol = (unsigned)number;
	return NULL;
}

static char *read_service(char *text, struct firewall_rule *r)
{
	for (size_t i = 0; i < ARRAY_SIZE(services); i++) {
		if (strcmp(in_small_letters(text), services[i].name) == 0) {
			_cleanup_free_ char *ports = hv_xstrdup(services[i].ports);

			r->has_new_word = true;
			return read_protocol(ports, r);
		}
	}
	return read_protocol(text, r);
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

static char *read_vm(const char *text, struct firewall_rule *r)
{
	_cleanup_free_ char *vm = hv_xstrndup(text, strcspn(text, "@"));
	const char *network = strchr(text, '@');

	r->has_new_word = true;
	return hv_name_valid(vm) && (!network || hv_name_valid(network + 1))
		   ? name_peer(r, PEER_VM, text)
		   : hv_xasprintf("'%s' is neither a VM's name nor VM@NETWORK", text);
}

static char *read_addresses(const char *text, struct firewall_rule *r)
{
	unsigned prefix = 0;
	char *fault;

	r->peer = PEER_ADDRESSES;
	if (strchr(text, '-')) {
		r->has_new_word = true;
		return ip_range_read(text, &r->first, &r->last)
			   ? NULL
			   : hv_xasprintf("'%s' is no range such as 10.0.5.10-10.0.5.20", text);
	}
	fault = firewall_subnet_read(text, &r->first, &prefix);
	r->last = ip_with_host_bits(r->first, prefix, true);
	return fault;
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
	if (text_starts(text, "vm:"))
		return read_vm(text_after(text, "vm:"), r);
	if (strspn(text, "0123456789abcdefABCDEF.:-") < strcspn(text, "/") ||
	    !text[strcspn(text, ".:")])
		return hv_xasprintf("'%s' is none of: an address, a network, a range, tag:TAG, "
				    "project:PROJECT, group:GROUP, vm:VM, any",
				    text);
	return read_addresses(text, r);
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

static bool has_key(const char *small, const char *key)
{
	for (const char *at = small + 1; (at = strstr(at, key)); at++)
		if (at[-1] < 'a' || at[-1] > 'z')
			return true;
	return false;
}

char *firewall_comment_fault(const char *text)
{
	_cleanup_free_ char *small = in_small_letters(hv_xstrdup(text));
	const char *comment = strstr(small, "comment=");

	if (comment && strchr(small, '=') > comment &&
	    (has_key(comment, "from=") || has_key(comment, "to=")))
		return hv_xstrdup("from= and to= must stand before comment=, which takes the rest "
				  "of the rule");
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
	fault = read_service(next_part(&rest, ","), ret);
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

bool firewall_rule_has_protocol(const struct firewall_rule *r, unsigned protocol)
{
	return r->protocol == PROTOCOL_ANY || r->protocol == protocol ||
	       (r->protocol == PROTOCOL_TCP_AND_UDP &&
		(protocol == IPPROTO_TCP || protocol == IPPROTO_UDP));
}

bool firewall_rule_has_port(const struct firewall_rule *r, unsigned port)
{
	for (size_t i = 0; i < r->n_ports; i++)
		if (port >= r->ports[i].first && port <= r->ports[i].last)
			return true;
	return !r->n_ports;
}

char *firewall_rule_addresses(const struct firewall_rule *r)
{
	const struct ip_text first = ip_text(&r->first), last = ip_text(&r->last);
	unsigned prefix = ip_bits(&r->first);

	while (!ip_same_prefix(&r->first, &r->last, prefix))
		prefix--;
	if (prefix == ip_bits(&r->first))
		return hv_xstrdup(first.text);
	if (ip_host_bits_are(&r->first, prefix, false) && ip_host_bits_are(&r->last, prefix, true))
		return hv_xasprintf("%s/%u", first.text, prefix);
	return hv_xasprintf("%s-%s", first.text, last.text);
}

const char *firewall_service_at(size_t i, const char **ret_ports)
{
	if (i >= ARRAY_SIZE(services))
		return NULL;
	*ret_ports = services[i].ports;
	return services[i].name;
}

const char *firewall_action_word(enum firewall_action action)
{
	return (const char *const[]){"allow", "deny", "block", "except"}[action];
}

const char *firewall_default_word(enum firewall_default value, bool outgoing)
{
	return value == DEFAULT_ALLOW		    ? "allow"
	       : value == DEFAULT_DENY || !outgoing ? "deny"
						    : "auto";
}

bool firewall_default_read(const char *word, bool outgoing, uint32_t *ret)
{
	for (*ret = DEFAULT_USUAL; *ret <= DEFAULT_ALLOW; ++*ret)
		if (strcmp(word, firewall_default_word(*ret, outgoing)) == 0)
			return true;
	return false;
}

bool firewall_default_closes(enum firewall_default value, bool outgoing, bool has_allow)
{
	return value == DEFAULT_DENY || (value == DEFAULT_USUAL && (!outgoing || has_allow));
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
	static const char *const kinds[] = {[PEER_TAG] = "tag",
					    [PEER_PROJECT] = "project",
					    [PEER_GROUP] = "group",
					    [PEER_VM] = "vm"};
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

const char *firewall_multicast_of(unsigned protocol, int family)
{
	if (protocol == IPPROTO_VRRP)
		return family == AF_INET ? "224.0.0.18" : "ff02::12";
	if (protocol == IPPROTO_OSPF)
		return family == AF_INET ? "224.0.0.5" : "ff02::5";
	return NULL;
}

const char *firewall_protocol_name(unsigned protocol)
{
	for (size_t i = 0; i < ARRAY_SIZE(protocols); i++)
		if (protocols[i].number == protocol)
			return protocols[i].name;
	return NULL;
}
