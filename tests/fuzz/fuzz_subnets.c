/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as a network's subnets and as a VM's nic_addresses. What is accepted reads back the same. */
#include "proto/message.h"
#include "resource/state/nic_addresses.h"

#include "tests/fuzz/fuzz.h"

#include <string.h>

static void check_entries(const char *text)
{
	_cleanup_free_ char *written = NULL, *again = NULL;
	struct nic_addresses all;

	if (!nic_addresses_read(text, &all))
		return;
	written = nic_addresses_text(&all);
	hv_assert(nic_addresses_read(written, &all));
	again = nic_addresses_text(&all);
	hv_assert(written ? again && strcmp(written, again) == 0 : !again);
}

/* Each line is a value, and its first letter says of which option. */
static Hv__Subnets *command_of(char *text)
{
	Hv__Subnets *cmd = MESSAGE_NEW(subnets);

	for (const char *line; (line = strsep(&text, "\n")) && *line;) {
		if (*line == 's')
			MESSAGE_APPEND(cmd, subnets, hv_xstrdup(line + 1));
		else if (*line == 'g')
			MESSAGE_APPEND(cmd, gateways, hv_xstrdup(line + 1));
		else if (*line == 'r')
			MESSAGE_APPEND(cmd, ranges, hv_xstrdup(line + 1));
		else if (*line == 'a')
			MESSAGE_APPEND(cmd, dhcp_addresses, hv_xstrdup(line + 1));
		else if (*line == 'n')
			MESSAGE_APPEND(cmd, dns, hv_xstrdup(line + 1));
		else
			message_set(&cmd->domain, line + 1);
	}
	return cmd;
}

static void check_subnets(char *text)
{
	static const struct subnets none;
	_cleanup_message_ Hv__Subnets *cmd = command_of(text), *saved = NULL;
	_cleanup_subnets_ struct subnets first = {0}, second = {0};
	_cleanup_free_ char *fault = subnets_plan(&none, cmd, true, &first);

	if (fault || !first.n_of)
		return;
	saved = subnets_message(&first, NULL);
	fault = subnets_plan(&none, saved, false, &second);
	hv_assert(!fault && second.n_of == first.n_of && second.n_dns == first.n_dns);
	for (size_t i = 0; i < first.n_of; i++)
		hv_assert(strcmp(first.of[i].subnet, second.of[i].subnet) == 0 &&
			  strcmp(first.of[i].server, second.of[i].server) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xcalloc(1, size + 1);

	if (size)
		memcpy(text, data, size);
	check_entries(text);
	check_subnets(text);
	return 0;
}
