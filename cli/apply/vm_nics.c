/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps for a VM's network interfaces. */
#include "base/subnet.h"
#include "cli/apply/defaults.h"
#include "cli/apply/firewall.h"
#include "cli/apply/left_out.h"
#include "cli/apply/vm.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "proto/tags.h"

#define SETTINGS "model,link,inbound,outbound"
#define GUARDS "guard,addresses"
#define NONE SIZE_MAX

/* ---- which interface an entry means */

static bool has_ip(const json_t *now, const char *word)
{
	struct ip_address ip;

	if (subnet_or_address_read(word, &ip))
		return value_has(json_object_get(now, ".ips"), ip_text(&ip).text);
	return value_is(word, "auto") ? json_object_get(now, "ip") != NULL
				      : value_has(json_object_get(now, "ip"), word);
}

/* A family that `ip` lacks keeps its address, and a gateway is a router by itself. */
static void forget_met_wishes(json_t *changed, const json_t *now)
{
	const json_t *ips = json_object_get(changed, "ip"),
		     *serves = json_object_get(changed, "serves");
	bool is_met = json_array_size(ips) || !json_object_get(now, "ip");

	for (size_t i = 0; text_in(ips, i); i++)
		is_met &= has_ip(now, text_in(ips, i));
	if (is_met)
		json_object_del(changed, "ip");
	if (has_ip(now, "gateway") &&
	    value_has(serves, "dhcp") == value_has(json_object_get(now, "serves"), "dhcp"))
		json_object_del(changed, "serves");
}

static json_t *changed_keys(const json_t *nic, const json_t *now)
{
	json_t *changed = compare_keys(nic_fields, nic, now);

	if (is_at(now, ".bridge", text_at(changed, "network")))
		json_object_del(changed, "network");
	forget_met_wishes(changed, now);
	return changed;
}

enum likeness { OTHER_NETWORK, SAME_NETWORK, EQUAL };

static enum likeness likeness_of(const json_t *nic, const json_t *now)
{
	json_auto_t *changed = changed_keys(nic, now);

	if (json_object_get(changed, "network"))
		return OTHER_NETWORK;
	return json_object_size(changed) ? SAME_NETWORK : EQUAL;
}

static size_t take_by_mac(const json_t *present, bool *taken, const char *mac)
{
	for (size_t i = 0; *mac && i < json_array_size(present); i++) {
		if (taken[i] || !is_at(json_array_get(present, i), "mac", mac))
			continue;
		taken[i] = true;
		return i;
	}
	return NONE;
}

/*
 * Entries without a MAC address take the free interfaces in their order. If there are fewer entries,
 * one may have been deleted anywhere, so each may skip ahead to an interface that is more like it.
 */
static void match_by_order(const json_t *wanted, const json_t *present, bool *taken, size_t *match)
{
	_cleanup_free_ size_t *rest = hv_xcalloc(json_array_size(present) + 1, sizeof(*rest));
	size_t n_rest = 0, entries = 0, next = 0;

	for (size_t i = 0; i < json_array_size(present); i++)
		if (!taken[i])
			rest[n_rest++] = i;
	for (size_t i = 0; i < json_array_size(wanted); i++)
		entries += !*text_at(json_array_get(wanted, i), "mac");
	for (size_t i = 0; i < json_array_size(wanted) && next < n_rest; i++) {
		const json_t *nic = json_array_get(wanted, i);

		if (*text_at(nic, "mac"))
			continue;
		entries--;
		for (size_t k = next + 1; k + entries < n_rest; k++)
			if (likeness_of(nic, json_array_get(present, rest[k])) >
			    likeness_of(nic, json_array_get(present, rest[next])))
				next = k;
		match[i] = rest[next++];
		taken[match[i]] = true;
	}
}

/* An entry that is put before others would move their MAC addresses into other networks. */
static enum hv_rc refuse_shift(struct plan *plan, const json_t *wanted, const json_t *present,
			       const size_t *match, const json_t *added)
{
	if (*text_at(added, "mac") || !*text_at(added, "network"))
		return HV_OK;
	for (size_t i = 0; i < json_array_size(wanted); i++) {
		const json_t *nic = json_array_get(wanted, i),
			     *now = json_array_get(present, match[i]);

		if (now && !*text_at(nic, "mac") && likeness_of(nic, now) == OTHER_NETWORK &&
		    likeness_of(added, now) != OTHER_NETWORK)
			return plan_refuse(
			    plan, HV_REFUSED,
			    "new interfaces at the end of 'nics'" OR_ELSE
			    "'mac' for the present ones",
			    "its interface %zu would leave %s for %s, and a new one take its place",
			    match[i] + 1, text_at(added, "network"), text_at(nic, "network"));
	}
	return HV_OK;
}

/* ---- steps */

static struct step *nic_step(struct plan *plan, enum step_action action, const char *title,
			     const json_t *present, size_t i)
{
	struct step *step = step_add(plan, action, title, plan->name);
	const char *mac = text_at(json_array_get(present, i), "mac");

	if (*mac)
		step_word(step, "%s", mac);
	else
		step_word(step, "%zu", i + 1);
	return step;
}

/* `value` NULL: the default. */
static void put_key(struct step *step, const char *key, const json_t *value)
{
	const struct config_field *f = field_find(nic_fields, key);

	if ((f->none || f->preset) && field_is_preset(f, value))
		step_word(step, "%s=%s", key, f->none ? f->none : f->preset);
	else
		step_pair(step, key, value);
}

/* Beside NICs with guards of their own, a new one would get all their guards and addresses. */
static enum hv_rc add_nic(struct plan *plan, const json_t *nic, bool beside_guards)
{
	struct step *step = step_add(plan, ACTION_ADD, "nic add", plan->name);

	if (!*text_at(nic, "network"))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "a new interface needs the key 'network'");
	step_word(step, "%s", text_at(nic, "network"));
	EACH_TAG (key, "mac," SETTINGS)
		if (!field_is_preset(field_find(nic_fields, key), json_object_get(nic, key)))
			step_pair(step, key, json_object_get(nic, key));
	if (json_object_get(nic, "ip"))
		put_key(step, "ip", json_object_get(nic, "ip"));
	if (json_array_size(json_object_get(nic, "serves")))
		put_key(step, "serves", json_object_get(nic, "serves"));
	EACH_TAG (key, GUARDS)
		if (!field_is_preset(field_find(nic_fields, key), json_object_get(nic, key)))
			put_key(step, key, json_object_get(nic, key));
		else if (beside_guards)
			put_key(step, key, NULL);
	return HV_OK;
}

static enum hv_rc change_nic(struct plan *plan, const json_t *nic, const json_t *have, size_t i)
{
	const json_t *present = json_object_get(have, "nics"), *now = json_array_get(present, i);
	json_auto_t *changed = changed_keys(nic, now);
	struct step *step = NULL;

	EACH_TAG (key, "network," SETTINGS "," GUARDS ",ip,serves") {
		if (!json_object_get(changed, key))
			continue;
		step = step ? step : nic_step(plan, ACTION_CHANGE, "nic set", present, i);
		put_key(step, key, json_object_get(changed, key));
	}
	return json_object_get(changed, "model")
		   ? vm_need_stopped(plan, have, "an interface's model")
		   : HV_OK;
}

static void remove_nic(struct plan *plan, const json_t *want, const json_t *have, size_t i)
{
	struct step *step;

	if (!plan->cli->options.prune) {
		if (*text_at(have,
			     "uuid")) /* a forecast is planned again, and would say it twice */
			cli_notice(
			    plan->cli, NOTICE_NOT_APPLIED,
			    "VM %s keeps its interface %zu, which 'nics' lacks; --prune removes it",
			    plan->name, i + 1);
		return;
	}
	step = nic_step(plan, ACTION_REMOVE, "nic remove", json_object_get(have, "nics"), i);
	if (!flag_at(have, ".new") || *text_at(want, "xml"))
		step_loses(step, "VM %s loses its interface %s.", plan->name,
			   text_in(step->words, 1));
}

enum hv_rc vm_plan_nics(struct plan *plan, const json_t *want, const json_t *have)
{
	const json_t *wanted = json_object_get(want, "nics"),
		     *present = json_object_get(have, "nics");
	const size_t count = json_array_size(wanted);
	_cleanup_free_ bool *taken = hv_xcalloc(json_array_size(present) + 1, sizeof(*taken));
	_cleanup_free_ size_t *match = hv_xcalloc(count + 1, sizeof(*match));
	const bool guarded =
	    !*text_at(have, ".role") && (nics_have_guards(wanted) || nics_have_guards(present));
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; i < count; i++)
		match[i] = take_by_mac(present, taken, text_at(json_array_get(wanted, i), "mac"));
	match_by_order(wanted, present, taken, match);
	for (size_t i = 0; rc == HV_OK && i < count; i++)
		if (match[i] == NONE)
			rc = refuse_shift(plan, wanted, present, match, json_array_get(wanted, i));
	for (size_t i = 0; rc == HV_OK && i < count; i++) {
		_cleanup_free_ char *part = hv_xasprintf("interface %zu: ", i + 1);
		json_t *nic = json_array_get(wanted, i);

		if (!flag_at(have, ".new"))
			defaults_compare(plan, nic_fields, nic, json_array_get(present, match[i]),
					 part);
		rc = match[i] == NONE ? add_nic(plan, nic, guarded)
				      : change_nic(plan, nic, have, match[i]);
	}
	for (size_t i = 0; vm_misses_list(plan, want, have, "nics") && i < json_array_size(present);
	     i++)
		left_out_part(plan, LEFT_UNLISTED, "interface %zu", i + 1);
	/* From the last on, so that the numbers of the others stay. */
	for (size_t i = json_array_size(present); rc == HV_OK && wanted && i-- > 0;)
		if (!taken[i])
			remove_nic(plan, want, have, i);
	return rc;
}
