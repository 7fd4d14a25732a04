/* SPDX-License-Identifier: GPL-2.0-or-later */
/* device add, set and remove. */
#include "base/text.h"
#include "cli/device/devices.h"
#include "cli/output/notice.h"
#include "cli/pause.h"
#include "cli/query.h"
#include "cli/parse/values.h"
#include "proto/message.h"
#include "resource/state/device.h"

#include <ctype.h>

#define HELP "hvcluster help device add"
#define ALL_DEVICES "hvcluster device list"
#define COUNT_TRIES 25
#define COUNT_PAUSE_MS 200

/* ---- the request */

static Hv__DevicePlace *place_on(Hv__DeviceAdd *add, const char *node)
{
	Hv__DevicePlace *place;

	for (size_t i = 0; i < add->n_places; i++)
		if (strcmp(add->places[i]->node, node) == 0)
			return add->places[i];
	place = MESSAGE_NEW(device_place);
	message_set(&place->node, node);
	MESSAGE_APPEND(add, places, place);
	return place;
}

char *named_device_spelling(const char *addresses)
{
	_cleanup_free_ char *copy = hv_xstrdup(addresses);
	struct buffer all = {0};

	for (char *rest = copy, *word; (word = strsep(&rest, ","));) {
		size_t serial =
		    text_starts(word, ADDRESS_USB) ? strlen(ADDRESS_USB "0529:0001") : SIZE_MAX;
		const char *pci;

		for (size_t i = 0; i < serial && word[i]; i++)
			word[i] = (char)tolower((unsigned char)word[i]);
		pci = text_starts(word, ADDRESS_VFS) ? text_after(word, ADDRESS_VFS) : word;
		buffer_join(&all, ",", "%.*s%s%s", (int)(pci - word), word,
			    strcspn(pci, ":") == 2 ? "0000:" : "", pci);
	}
	return buffer_take(&all);
}

static enum hv_rc read_places(struct cli *cli, Hv__DeviceAdd *add)
{
	for (size_t i = 1; i < cli->n_args; i++) {
		const char *word = cli->args[i], *equals = strchr(word, '=');
		_cleanup_free_ char *node = NULL, *more = NULL, *all = NULL;
		Hv__DevicePlace *place;

		if (!equals || !equals[1])
			return cli_fail(cli, HV_BAD_INPUT, HELP,
					"units are given as HOST=ADDRESS, not as " SUBJECT_CUT(80),
					word);
		node = hv_xstrndup(word, (size_t)(equals - word));
		more = named_device_spelling(equals + 1);
		place = place_on(add, node);
		all = hv_xasprintf("%s%s%s", place->addresses, *place->addresses ? "," : "", more);
		message_set(&place->addresses, all);
	}
	return HV_OK;
}

/* `old` may be NULL. */
static bool is_new_place(const Hv__NamedDevice *old, const Hv__DevicePlace *place)
{
	for (size_t i = 0; old && i < old->n_hosts; i++)
		if (strcmp(old->hosts[i]->node, place->node) == 0)
			return strcmp(old->hosts[i]->addresses, place->addresses) != 0;
	return true;
}

static bool has_host(const Hv__NamedDevice *d, const char *node)
{
	for (size_t i = 0; i < d->n_hosts; i++)
		if (strcmp(d->hosts[i]->node, node) == 0)
			return true;
	return false;
}

static void keep_the_rest(struct cli *cli, Hv__DeviceAdd *add, const Hv__NamedDevice *old)
{
	size_t kept = 0;

	for (size_t i = 0; i < add->n_places; i++)
		if (value_is(add->places[i]->addresses, "none") &&
		    !has_host(old, add->places[i]->node))
			cli_notice(cli, NOTICE_DEVICE_FAULT,
				   "device %s has no units on '%.63s' to take away", old->name,
				   add->places[i]->node);
	add->replaces = true;
	if (!*add->model)
		message_set(&add->model, old->model);
	for (size_t i = 0; i < old->n_hosts; i++) {
		Hv__DevicePlace *place = place_on(add, old->hosts[i]->node);

		if (!*place->addresses)
			message_set(&place->addresses, old->hosts[i]->addresses);
	}
	for (size_t i = 0; i < add->n_places; i++)
		if (value_is(add->places[i]->addresses, "none"))
			message_freep(&add->places[i]);
		else
			add->places[kept++] = add->places[i];
	add->n_places = kept;
}

/* ---- the hosts' verdicts */

static enum hv_rc check_unit(struct cli *cli, Hv__DeviceAdd *add, const char *node,
			     Hv__DeviceUnit *u)
{
	_cleanup_free_ char *other = hv_xasprintf("is the model %s, not %s", u->model, add->model);

	if (!*add->model)
		message_set(&add->model, u->model);
	if (*u->model && !tags_have(add->model, u->model))
		message_set(&u->problem, other);
	if (!*u->problem)
		return HV_OK;
	if (!cli->options.skip_host_check && !value_is(u->state, "taken"))
		return cli_fail(cli, HV_REFUSED, ALL_DEVICES " " OPT("--all"), "%s on %s %s",
				u->address, node, u->problem);
	cli_notice(cli, NOTICE_DEVICE_FAULT, "%s on %s does not count for now: it %s", u->address,
		   node, u->problem);
	return HV_OK;
}

static enum hv_rc ask_place(struct cli *cli, const Hv__DeviceAdd *add, Hv__DevicePlace *place,
			    struct host_replies *ret)
{
	Hv__DeviceQuery request = HV__DEVICE_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_NAMED_DEVICES,
					 .request = &request.base,
					 .node = place->node,
					 .quiet = true};
	Hv__DeviceAdd planned = *add;

	planned.places = &place;
	planned.n_places = 1;
	request.planned = &planned;
	return cli_query_one(cli, &query, ret);
}

uint32_t named_device_usable(struct cli *cli, const Hv__DeviceAdd *add, Hv__DevicePlace *place,
			     struct buffer *faults)
{
	_cleanup_replies_ struct host_replies replies = {0};
	const Hv__HostUnits *seen =
	    ask_place(cli, add, place, &replies) == HV_OK ? replies.at[0].body : NULL;
	uint32_t usable = 0;

	if (!seen)
		buffer_join(faults, "; ", "%s did not answer", place->node);
	for (size_t i = 0; seen && i < seen->n_units; i++) {
		const Hv__DeviceUnit *u = seen->units[i];

		if (!*u->problem)
			usable++;
		else if (usable == i)
			buffer_join(faults, "; ", "%s on %s %s", u->address, place->node,
				    u->problem);
	}
	return usable;
}

/* Takes the model from the first unit, unless the request has one. A host that is away judges later. */
static enum hv_rc check_place(struct cli *cli, Hv__DeviceAdd *add, Hv__DevicePlace *place,
			      uint32_t *usable)
{
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = ask_place(cli, add, place, &replies);
	const Hv__HostUnits *seen;

	if (replies.result != CLIENT_ANSWERED ||
	    (rc == HV_NOT_FOUND && !cli->options.skip_host_check))
		return cli_query_report(cli, &replies);
	if (rc != HV_OK) {
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "%s did not answer: its units count once it has checked them",
			   place->node);
		return HV_OK;
	}
	seen = replies.at[0].body;
	for (size_t i = 0; rc == HV_OK && i < seen->n_units; i++) {
		rc = check_unit(cli, add, place->node, seen->units[i]);
		*usable += !*seen->units[i]->problem;
	}
	return rc;
}

/* The next command may start a VM with the new units. `usable` has their number for each place. */
static bool is_counted(struct cli *cli, const Hv__DeviceAdd *add, const uint32_t *usable)
{
	Hv__NamedDeviceRequest query = HV__NAMED_DEVICE_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__NamedDevice *d;

	query.device = add->name;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_NAMED_DEVICES, &query.base, &r) !=
		HV_OK ||
	    !r->named_devices->n_devices)
		return true;
	d = r->named_devices->devices[0];
	for (size_t i = 0; i < add->n_places; i++)
		for (size_t k = 0; k < d->n_hosts; k++)
			if (strcmp(d->hosts[k]->node, add->places[i]->node) == 0 &&
			    d->hosts[k]->units < usable[i])
				return false;
	return true;
}

static void await_count(struct cli *cli, const Hv__DeviceAdd *add, const uint32_t *usable)
{
	for (int i = 0; i < COUNT_TRIES && !is_counted(cli, add, usable); i++)
		pause_within(COUNT_PAUSE_MS, 0);
}

void named_device_await(struct cli *cli, const Hv__DeviceAdd *add)
{
	_cleanup_buffer_ struct buffer faults = {0};
	uint32_t usable[HV_MAX_NODES] = {0};

	for (size_t i = 0; i < add->n_places; i++)
		usable[i] = named_device_usable(cli, add, add->places[i], &faults);
	if (faults.len)
		cli_notice(cli, NOTICE_DEVICE_FAULT, "device %s lacks units: %s", add->name,
			   faults.data);
	await_count(cli, add, usable);
}

/* ---- commands */

static enum hv_rc device_send(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("device %s", cli->args[0]);

	return cli_command(cli, command,
			   &(struct request_words){subject, done, ALL_DEVICES, NULL, NULL});
}

/* `old` NULL: the device is new. */
static enum hv_rc put_device(struct cli *cli, const Hv__NamedDevice *old)
{
	_cleanup_message_ Hv__DeviceAdd *add = MESSAGE_NEW(device_add);
	Hv__Command command = HV__COMMAND__INIT;
	uint32_t usable[HV_MAX_NODES] = {0};
	enum hv_rc rc = read_places(cli, add);

	message_set(&add->name, cli->args[0]);
	if (cli->options.device_model)
		add->model = named_device_spelling(cli->options.device_model);
	if (old)
		keep_the_rest(cli, add, old);
	if (rc == HV_OK && named_device_fault(add))
		return cli_fail(cli, HV_BAD_INPUT, HELP, "%s", named_device_fault(add));
	for (size_t i = 0; rc == HV_OK && i < add->n_places; i++)
		if (cli->options.device_model || is_new_place(old, add->places[i]))
			rc = check_place(cli, add, add->places[i], &usable[i]);
	if (rc != HV_OK)
		return rc;
	if (!*add->model)
		return cli_fail(cli, HV_REFUSED, OPT("--model VENDOR:PRODUCT"),
				"no host has shown a unit, so the model is not known");
	command.body_case = HV__COMMAND__BODY_DEVICE_ADD;
	command.device_add = add;
	rc = device_send(cli, &command, old ? "changed" : "added");
	if (rc == HV_OK)
		await_count(cli, add, usable);
	if (rc == HV_OK && add->n_places == 1)
		cli_notice(cli, NOTICE_NO_FAILOVER,
			   "only one host has this device, so its VMs cannot fail over");
	return rc;
}

enum hv_rc cmd_named_device_add(struct cli *cli)
{
	return put_device(cli, NULL);
}

enum hv_rc cmd_named_device_set(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	if (cli->n_args < 2 && !cli->options.device_model)
		return cli_fail(cli, HV_USAGE, "hvcluster help device set",
				"'device set' needs HOST=ADDRESS or " OPT("--model"));
	rc = named_devices_fetch(cli, cli->args[0], &r);
	if (rc != HV_OK)
		return rc;
	if (r->stale || !r->named_devices->n_devices) /* an old state would undo later changes */
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	return put_device(cli, r->named_devices->devices[0]);
}

enum hv_rc cmd_named_device_remove(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__DeviceRemove body = HV__DEVICE_REMOVE__INIT;
	enum hv_rc rc = cli_check_name(cli, "device", cli->args[0]);

	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_DEVICE_REMOVE;
	command.device_remove = &body;
	return rc == HV_OK ? device_send(cli, &command, "removed") : rc;
}
