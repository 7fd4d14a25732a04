/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/network/subnets.h"

#include "base/text.h"
#include "proto/message.h"

/* Each option takes several values between commas. clusterd refuses an empty one. */
static void read_list(const struct option_list *typed, char ***items, size_t *count)
{
	for (size_t i = 0; i < typed->count; i++) {
		_cleanup_free_ char *words = hv_xstrdup(typed->items[i]);

		for (char *rest = words, *word; (word = strsep(&rest, ","));) {
			*items = hv_xrealloc(*items, *count + 1, sizeof(**items));
			(*items)[(*count)++] = hv_xstrdup(word + strspn(word, " "));
		}
	}
}

Hv__Subnets *subnets_of_options(const struct options *o)
{
	_cleanup_message_ Hv__Subnets *s = MESSAGE_NEW(subnets);

	read_list(&o->subnets, &s->subnets, &s->n_subnets);
	read_list(&o->gateways, &s->gateways, &s->n_gateways);
	read_list(&o->ranges, &s->ranges, &s->n_ranges);
	read_list(&o->dhcp_addresses, &s->dhcp_addresses, &s->n_dhcp_addresses);
	read_list(&o->dns, &s->dns, &s->n_dns);
	message_set(&s->domain, !o->dns_domain ? "" : *o->dns_domain ? o->dns_domain : "none");
	message_set(&s->dhcp, o->dhcp ? o->dhcp : "");
	message_set(&s->forward_dns, o->forward_dns ? o->forward_dns : "");
	if (!hv__subnets__get_packed_size(s))
		return NULL;
	s->force = o->force;
	return steal_ptr(s);
}

static void show_list(const struct out *o, const char *label, char *const *items, size_t count)
{
	_cleanup_free_ char *text = names_joined(items, count);

	if (count)
		out_printf(o, PLAIN, "%-13s %s\n", label, text);
}

static void show_addresses(const struct out *o, const Hv__NetworkItem *net)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "ADDRESS|VM|NIC|NAME|NOTE");
	for (size_t i = 0; i < net->n_addresses; i++) {
		const Hv__NetworkAddress *a = net->addresses[i];

		table_cell(&t, BOLD, "%s", a->address);
		table_cell(&t, PLAIN, "%s", a->vm);
		table_cell(&t, PLAIN, "%s", a->mac);
		table_cell(&t, PLAIN, "%s", *a->host_name ? a->host_name : "-");
		table_cell(&t, PLAIN, "%s",
			   a->unused	? "the NIC is gone"
			   : a->gateway ? "gateway"
					: "");
	}
	if (net->n_addresses)
		fputc('\n', o->file);
	table_print(&t, o);
	if (net->given > net->n_addresses)
		out_printf(o, PLAIN, "and %zu more\n", net->given - net->n_addresses);
}

void subnets_show(const struct out *o, const Hv__NetworkItem *net)
{
	const Hv__Subnets *s = net->subnets;

	if (!s)
		return;
	fputc('\n', o->file);
	show_list(o, "Subnet", s->subnets, s->n_subnets);
	show_list(o, "Range", s->ranges, s->n_ranges);
	show_list(o, "Gateway", s->gateways, s->n_gateways);
	show_list(o, "Name servers", s->dns, s->n_dns);
	show_list(o, "Domain", &s->domain, *s->domain != '\0');
	show_list(o, "DHCP server", s->dhcp_addresses, s->n_dhcp_addresses);
	if (s->n_dhcp_addresses && !s->n_dns)
		out_printf(o, PLAIN, "%-13s %s\n", "Other names",
			   strcmp(s->forward_dns, "on") == 0 ? "are asked through the host"
							     : "are not answered");
	show_addresses(o, net);
}
