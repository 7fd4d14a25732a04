/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `devices`. */
#include "cli/apply/kind.h"
#include "cli/device/devices.h"
#include "proto/device_names.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"model", OPT_DEVICE_MODEL, .flags = FIELD_NO_DEFAULT | FIELD_LOWER_CASE},
	{"units", .shape = SHAPE_MAP, .flags = FIELD_NEEDED | FIELD_NO_DEFAULT, .form = "UNITS", .names = "hosts",
	 .help = "for each host the addresses of its units, between commas"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(device_fields, fields)

static json_t *device_object(const Hv__NamedDevice *d)
{
	json_t *units = json_object();

	for (size_t i = 0; i < d->n_hosts; i++)
		json_object_set_new(units, d->hosts[i]->node, json_text(d->hosts[i]->addresses));
	return json_pack("{so so so}", "model", json_text(d->model), "units", units, ".vms",
			 value_of_names(d->names, d->n_names));
}

static enum hv_rc fetch_devices(struct present *p, const char *name, json_t *into)
{
	Hv__NamedDeviceRequest query = HV__NAMED_DEVICE_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool known;
	enum hv_rc rc = present_has(p, GATE_STOCK, &known);

	if (!known)
		return rc;
	query.device = (char *)(name ? name : "");
	rc = name ? present_look(p, HV__CONTROL_REQUEST__BODY_NAMED_DEVICES, &query.base, &r)
		  : PRESENT_ASK(p, NAMED_DEVICES, &query, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->named_devices->n_devices; i++)
		json_object_set_new(into, r->named_devices->devices[i]->name,
				    device_object(r->named_devices->devices[i]));
	return rc;
}

static enum hv_rc tidy_device(struct plan *plan, json_t *want, const json_t *have)
{
	json_t *units = json_object_get(want, "units");
	json_auto_t *hosts = sorted_keys(units);

	for (size_t i = 0; text_in(hosts, i); i++) {
		_cleanup_free_ char *addresses =
		    named_device_spelling(text_at(units, text_in(hosts, i)));

		if (!device_addresses_valid(addresses))
			return plan_refuse(plan, HV_BAD_INPUT, "hvcluster device list",
					   "an address is " ADDRESS_FORMS);
		json_object_set_new(units, text_in(hosts, i), json_text(addresses));
	}
	return HV_OK;
}

/* A cluster may have more hosts than a command has words. */
static struct step *put_host(struct plan *plan, struct step *step, const char *host,
			     const char *addresses)
{
	if (json_array_size(step->words) == CLI_ARGS_MAX)
		step = step_add(plan, ACTION_CHANGE, "device set", plan->name);
	step_word(step, "%s=%s", host, addresses);
	return step;
}

static void put_values(struct plan *plan, struct step *step, json_t *values, const json_t *have)
{
	json_t *units = json_object_get(values, "units");
	json_auto_t *hosts = sorted_keys(units),
		    *former = sorted_keys(json_object_get(have, "units"));

	if (*text_at(values, "model"))
		step_option(step, OPT_DEVICE_MODEL, text_at(values, "model"));
	for (size_t i = 0; text_in(hosts, i); i++)
		step = put_host(plan, step, text_in(hosts, i), text_at(units, text_in(hosts, i)));
	for (size_t i = 0; units && text_in(former, i); i++)
		if (!json_object_get(units, text_in(former, i)))
			step = put_host(plan, step, text_in(former, i), "none");
}

static void add_device(struct plan *plan, json_t *want)
{
	put_values(plan, step_add(plan, ACTION_ADD, "device add", plan->name), want, NULL);
}

static enum hv_rc change_device(struct plan *plan, json_t *changed, json_t *whole,
				const json_t *have)
{
	put_values(plan, step_add(plan, ACTION_CHANGE, "device set", plan->name), changed, have);
	return HV_OK;
}

static void remove_device(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "device remove", plan->name);
}

const struct kind kind_devices = {.name = "devices",
				  .noun = "device",
				  .help = "A named device, as in 'hvcluster device add'.",
				  .fields = device_fields,
				  .phase = PHASE_NETWORKS,
				  .removal = PHASE_REMOVE_REST,
				  .fetch = fetch_devices,
				  .add = add_device,
				  .change = change_device,
				  .remove = remove_device,
				  .tidy = tidy_device};
