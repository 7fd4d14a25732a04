/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/subnets.h"

#include "base/text.h"
#include "proto/message.h"
#include "proto/wording.h"
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

#include <sys/socket.h>

#define LABEL_MAX 63
#define LABEL_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789"
#define HOST_BITS_MIN 3 /* for a gateway, a server and some guests */
#define PREFIX_MIN 8
#define PREFIX_6 64 /* dnsmasq's DHCPv6 takes no larger subnet */
#define VALUE SUBJECT_CUT(100)

/* clang-format off */
#define OF struct subnet
static const struct field subnet_fields[] = {
	NAME(1, subnet),
	TEXT(2, gateway),
	TEXT(3, range),
	TEXT(4, server),
};
TABLE(subnet, "a subnet is damaged");
#undef OF

#define OF struct subnets
static const struct field subnets_fields[] = {
	OWNED(1, of, subnet, 2),
	TEXTS(2, dns, SUBNET_DNS_MAX),
	TEXT(3, domain),
	NUMBER(4, dhcp),
	NUMBER(5, forwards),
};
TABLE(subnets, "a network's subnets are damaged");
#undef OF
/* clang-format on */

void subnets_done(struct subnets *s)
{
	record_clear(&record_subnets, s);
	*s = (struct subnets){0};
}

/* ---- in numbers */

static int family_of(const char *text)
{
	return strchr(text, ':') ? AF_INET6 : AF_INET;
}

static struct subnet *subnet_of(const struct subnets *s, int family)
{
	for (size_t i = 0; i < s->n_of; i++)
		if (family_of(s->of[i].subnet) == family)
			return &s->of[i];
	return NULL;
}

static struct ip_address last_usable(const struct subnet_facts *f)
{
	return ip_step(ip_with_host_bits(f->network, f->prefix, true), -1);
}

/* Without a range the first address is left for a later gateway. */
bool subnet_facts(const struct subnets *s, int family, struct subnet_facts *ret)
{
	const struct subnet *one = subnet_of(s, family);

	*ret = (struct subnet_facts){0};
	ret->prefix = one ? subnet_read(one->subnet, &ret->network) : 0;
	if (!ret->prefix)
		return false;
	if (one->gateway)
		ip_read(one->gateway, &ret->gateway);
	if (one->server)
		ip_read(one->server, &ret->server);
	if (!one->range || !ip_range_read(one->range, &ret->first, &ret->last)) {
		ret->first = ip_step(ip_step(ret->network, 1), 1);
		ret->last = last_usable(ret);
	}
	return true;
}

static bool is_usable(const struct subnet_facts *f, const struct ip_address *a)
{
	const struct ip_address first = ip_step(f->network, 1), last = last_usable(f);

	return ip_is_within(a, &first, &last);
}

bool subnet_can_give(const struct subnet_facts *f, const struct ip_address *a)
{
	return is_usable(f, a) && ip_compare(a, &f->server) != 0;
}

bool subnet_offers(const struct subnets *s, const struct subnet_facts *f,
		   const struct ip_address *a)
{
	return subnet_can_give(f, a) && ip_is_within(a, &f->first, &f->last) &&
	       ip_compare(a, &f->gateway) != 0 && !texts_have(s->dns, s->n_dns, ip_text(a).text);
}

/* ---- names */

char *host_label_of(const char *name)
{
	struct buffer label = {0};
	bool has_gap = false;

	for (; *name && label.len + has_gap < LABEL_MAX; name++) {
		const char small = (char)(*name >= 'A' && *name <= 'Z' ? *name + 'a' - 'A' : *name);

		if (!strchr(LABEL_LETTERS, small) && (small != '-' || !label.len)) {
			has_gap = label.len;
			continue;
		}
		buffer_printf(&label, "%s%c", has_gap ? "-" : "", small);
		has_gap = false;
	}
	while (label.len && label.data[label.len - 1] == '-')
		label.data[--label.len] = '\0';
	return label.data;
}

char *subnets_domain(const struct subnets *s, const char *network)
{
	_cleanup_free_ char *label = host_label_of(network);

	return s->domain ? hv_xstrdup(s->domain)
			 : hv_xasprintf("%s.internal", label ? label : "vms");
}

/* In small letters, and without a last dot. NULL: it is no domain. */
static char *domain_read(const char *text)
{
	_cleanup_free_ char *copy = hv_xstrndup(text, strlen(text) - text_ends(text, "."));
	_cleanup_buffer_ struct buffer domain = {0};

	for (char *rest = copy, *part; (part = strsep(&rest, "."));) {
		_cleanup_free_ char *label = host_label_of(part);

		if (!label || strlen(label) != strlen(part) ||
		    part[strspn(part, LABEL_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ-")])
			return NULL;
		buffer_join(&domain, ".", "%s", label);
	}
	return domain.len <= SUBNET_DOMAIN_MAX ? buffer_take(&domain) : NULL;
}

/* ---- a command */

struct typed {
	const char *option;
	char *const *at;
	size_t count;
};

static bool is_none(const char *text)
{
	return strcmp(text, "none") == 0;
}

static char *fault_of(const struct typed *t, const char *value, const char *why)
{
	return wording_format(LEAD_OPT("%s") VALUE " %s", t->option, value, why);
}

/* The item of this family: "none" if the list clears it, NULL if it stays. */
static const char *item_of(const struct typed *t, int family)
{
	for (size_t i = 0; i < t->count; i++)
		if (!is_none(t->at[i]) && family_of(t->at[i]) == family)
			return t->at[i];
	return texts_have(t->at, t->count, "none") ? "none" : NULL;
}

static char *check_each_once(const struct typed *t)
{
	for (size_t i = 0; i < t->count; i++)
		if (!is_none(t->at[i]) && item_of(t, family_of(t->at[i])) != t->at[i])
			return fault_of(
			    t, t->at[i],
			    "is a second one: a network has one for IPv4, and one for IPv6");
	return NULL;
}

static char *read_subnet(const struct typed *t, const char *text, char **ret)
{
	struct ip_address a;
	const unsigned prefix = subnet_read(text, &a);

	if (!prefix || !ip_is_of_machine(&a))
		return fault_of(t, text, "is no subnet such as 10.0.7.0/24 or fd00:7::/64");
	if (!ip_host_bits_are(&a, prefix, false))
		return fault_of(t, text,
				"is an address: give the subnet's first one with the prefix");
	if (prefix < (a.family == AF_INET ? PREFIX_MIN : PREFIX_6) ||
	    prefix > ip_bits(&a) - HOST_BITS_MIN)
		return fault_of(t, text,
				"needs a prefix from /8 to /29, or for IPv6 from /64 to /125");
	*ret = hv_xasprintf("%s/%u", ip_text(&a).text, prefix);
	return NULL;
}

static char *plan_subnet(const struct typed *t, const struct subnet *old, int family,
			 struct subnets *s)
{
	const char *text = item_of(t, family);
	struct subnet *one;

	if (text ? is_none(text) : !old)
		return NULL;
	one = record_list_insert(&s->of, &s->n_of, sizeof(*one), s->n_of);
	if (old) {
		text_set_optional(&one->gateway, old->gateway);
		text_set_optional(&one->range, old->range);
		text_set_optional(&one->server, old->server);
	}
	return read_subnet(t, text ? text : old->subnet, &one->subnet);
}

/* Sets an address or a range, which must be in the subnet. So must one that stays. */
static char *plan_part(const struct typed *t, const struct subnet_facts *f, bool is_range,
		       char **part)
{
	const char *given = item_of(t, f->network.family), *text = given ? given : *part;
	struct ip_address first, last;

	if (!text || is_none(text)) {
		free(steal_ptr(*part));
		return NULL;
	}
	if (is_range ? !ip_range_read(text, &first, &last) : !ip_read(text, &first))
		return fault_of(t, text,
				is_range ? "is no range such as 10.0.7.100-10.0.7.199"
					 : "is not an address");
	if (!is_usable(f, &first) || (is_range && !is_usable(f, &last)))
		return fault_of(t, text,
				given ? "is outside the subnet, or has its first or last address"
				      : "would be outside the subnet: give another one, or none");
	free(*part);
	*part = is_range ? hv_xasprintf("%s-%s", ip_text(&first).text, ip_text(&last).text)
			 : hv_xstrdup(ip_text(&first).text);
	return NULL;
}

/*
 * The last address, or the one before it. IPv6 has a shorter one. Other machines may have any address outside the range,
 * unless the network is private.
 */
static void choose_server(const struct subnet_facts *f, bool is_private, struct subnet *one)
{
	struct ip_address first, a = last_usable(f);

	if (one->range && !is_private)
		ip_range_read(one->range, &first, &a);
	else if (a.family == AF_INET6 && f->prefix < 112)
		a = ip_step(ip_with_host_bits(f->network, 112, true), -1);
	if (one->gateway && strcmp(one->gateway, ip_text(&a).text) == 0)
		a = ip_step(a, -1);
	one->server = hv_xstrdup(ip_text(&a).text);
}

enum { GATEWAYS, RANGES, SERVERS, PARTS };

static char *plan_parts(const struct typed parts[PARTS], int family, bool is_private,
			struct subnets *s)
{
	struct subnet *one = subnet_of(s, family);
	struct subnet_facts f;
	struct ip_address server;
	char *fault = NULL;

	for (const struct typed *t = parts; t < parts + PARTS; t++)
		if (!one && item_of(t, family) && !is_none(item_of(t, family)))
			return fault_of(t, item_of(t, family), "needs a --subnet of its kind");
	if (!subnet_facts(s, family, &f))
		return NULL;
	if (one->server && (!ip_read(one->server, &server) || !is_usable(&f, &server)))
		free(steal_ptr(one->server));
	fault = plan_part(&parts[GATEWAYS], &f, false, &one->gateway);
	fault = fault ? fault : plan_part(&parts[RANGES], &f, true, &one->range);
	fault = fault ? fault : plan_part(&parts[SERVERS], &f, false, &one->server);
	if (!s->dhcp)
		free(steal_ptr(one->server));
	else if (!one->server)
		choose_server(&f, is_private, one);
	if (!fault && one->server && one->gateway && strcmp(one->server, one->gateway) == 0)
		return fault_of(&parts[GATEWAYS], one->gateway,
				"is the DHCP server's address, which is no router: give that "
				"another one with --dhcp-address");
	return fault;
}

static char *plan_dns(const struct subnets *old, const Hv__Subnets *cmd, struct subnets *s)
{
	const struct typed t = {"--dns", cmd->n_dns ? cmd->dns : old->dns,
				cmd->n_dns ? cmd->n_dns : old->n_dns};
	struct ip_address a;

	for (size_t i = 0; i < t.count; i++) {
		if (is_none(t.at[i]))
			continue;
		if (!ip_read(t.at[i], &a) || !ip_is_of_machine(&a))
			return fault_of(&t, t.at[i], "is not the address of a machine");
		if (s->n_dns == SUBNET_DNS_MAX)
			return fault_of(&t, t.at[i], "is one too many: a network has four");
		MESSAGE_APPEND(s, dns, hv_xstrdup(ip_text(&a).text));
	}
	if (!*cmd->domain)
		text_set_optional(&s->domain, old->domain);
	else if (!is_none(cmd->domain) && !(s->domain = domain_read(cmd->domain)))
		return fault_of(
		    &(struct typed){.option = "--domain"}, cmd->domain,
		    "is no domain: letters, digits and '-', with dots between, at most 189");
	return NULL;
}

static char *plan_switch(const char *option, const char *word, bool *value)
{
	if (*word && strcmp(word, "on") != 0 && strcmp(word, "off") != 0)
		return fault_of(&(struct typed){.option = option}, word, "is neither on nor off");
	*value = *word ? strcmp(word, "on") == 0 : *value;
	return NULL;
}

char *subnets_plan(const struct subnets *old, const Hv__Subnets *cmd, bool is_private,
		   struct subnets *ret)
{
	const struct typed subnets = {"--subnet", cmd->subnets, cmd->n_subnets};
	const struct typed parts[PARTS] = {
	    {"--gateway", cmd->gateways, cmd->n_gateways},
	    {"--range", cmd->ranges, cmd->n_ranges},
	    {"--dhcp-address", cmd->dhcp_addresses, cmd->n_dhcp_addresses}};
	static const int families[] = {AF_INET, AF_INET6};
	char *fault = check_each_once(&subnets);

	*ret =
	    (struct subnets){.dhcp = old->n_of ? old->dhcp : is_private, .forwards = old->forwards};
	for (size_t i = 0; !fault && i < PARTS; i++)
		fault = check_each_once(&parts[i]);
	fault = fault ? fault : plan_switch("--dhcp", cmd->dhcp, &ret->dhcp);
	fault = fault ? fault : plan_switch("--forward-dns", cmd->forward_dns, &ret->forwards);
	for (size_t i = 0; !fault && i < ARRAY_SIZE(families); i++) {
		fault = plan_subnet(&subnets, subnet_of(old, families[i]), families[i], ret);
		fault = fault ? fault : plan_parts(parts, families[i], is_private, ret);
	}
	fault = fault ? fault : plan_dns(old, cmd, ret);
	if (fault || ret->n_of)
		return fault;
	subnets_done(ret);
	return cmd->n_subnets ? NULL
			      : hv_xstrdup("the network needs a " OPT("--subnet") " for that");
}

static void add_item(char ***list, size_t *count, const char *text)
{
	if (!text)
		return;
	*list = hv_xrealloc(*list, *count + 1, sizeof(**list));
	(*list)[(*count)++] = hv_xstrdup(text);
}

Hv__Subnets *subnets_message(const struct subnets *s, const char *none)
{
	Hv__Subnets *m = MESSAGE_NEW(subnets);

#define X(list, member)                                                                            \
	for (size_t i = 0; i < s->n_of; i++)                                                       \
		add_item(&m->list, &m->n_##list, s->of[i].member);                                 \
	add_item(&m->list, &m->n_##list, m->n_##list < 2 ? none : NULL);
	X(subnets, subnet)
	X(gateways, gateway)
	X(ranges, range)
	X(dhcp_addresses, server)
#undef X
	texts_set(&m->dns, &m->n_dns, s->dns, s->n_dns);
	add_item(&m->dns, &m->n_dns, s->n_dns ? NULL : none);
	message_set(&m->domain, s->domain ? s->domain : none ? none : "");
	message_set(&m->dhcp, s->dhcp ? "on" : "off");
	message_set(&m->forward_dns, s->forwards ? "on" : "off");
	return m;
}
