/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster host remove, host set: changes of corosync's node list that a member asks for. */
#include "base/text.h"
#include "cli/cli.h"
#include "cli/output/notice.h"
#include "cli/host/zones.h"

#include <arpa/inet.h>
#include <string.h>

#define ASK_MS 10000

/* Our own servers refuse its name, but libvirtd and corosync judge only by keys. */
static void warn_of_keys(struct cli *cli, const char *host)
{
	_cleanup_response_ Hv__ControlResponse *api = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__ApiRequest query = HV__API_REQUEST__INIT;

	cli_notice(
	    cli, NOTICE_SECRET_EXPOSED,
	    "%s keeps the cluster's keys and passwords, so its root can still control libvirt "
	    "on every host, and disturb corosync. When it has left, wipe it, or run there: "
	    "rm -r /etc/corosync/authkey /etc/hvcluster/pki /etc/pki/libvirt /etc/pki/qemu %s",
	    host, cli_state_dir());
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_API;
	request.api = &query;
	if (client_ask(&cli->client, cli->service, &request, ASK_MS, &api) == CLIENT_ANSWERED &&
	    api->body_case == HV__CONTROL_RESPONSE__BODY_API && *api->api->settings->ca_certificate)
		cli_notice(cli, NOTICE_SECRET_EXPOSED,
			   "%s also has the key of the API's CA, so it could pose as the cluster "
			   "to clients. When it has left, end that with " QUOTED_CMD(
			       "hvcluster api set --new-ca"),
			   host);
}

enum hv_rc cmd_node_remove(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_buffer_ struct buffer names = {0}, subject = {0};
	_cleanup_free_ char *look = hv_xasprintf("hvcluster host show %s", cli->args[0]);
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeRemove removal = HV__NODE_REMOVE__INIT;
	enum hv_rc rc = cli_ask_node(cli, &response);

	if (rc != HV_OK)
		return rc;
	if (response->node_show->node->self)
		return cli_fail(cli, HV_REFUSED, SAME_COMMAND " on another host",
				"%s is this host: its clusterd stops during the removal, and could "
				"not report the result",
				cli->args[0]);
	for (size_t i = 0; i < cli->n_args; i++) {
		rc = cli_check_name(cli, "host", cli->args[i]);
		if (rc != HV_OK)
			return rc;
		buffer_join(&names, ",", "%s", cli->args[i]);
		buffer_join(&subject, ", ", "host %s", cli->args[i]);
	}
	removal.node = names.data;
	command.body_case = HV__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &removal;
	rc = cli_command(
	    cli, &command,
	    &(struct request_words){subject.data, "removed from the cluster", look, NULL, NULL});
	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++)
		warn_of_keys(cli, cli->args[i]);
	return rc;
}

/* The cluster compares addresses as text, so they get their canonical form. */
static bool read_address(const char *typed, char ret[INET6_ADDRSTRLEN])
{
	int family = strchr(typed, ':') ? AF_INET6 : AF_INET;
	struct in6_addr raw;

	return inet_pton(family, typed, &raw) == 1 &&
	       inet_ntop(family, &raw, ret, INET6_ADDRSTRLEN);
}

enum hv_rc cmd_node_set(struct cli *cli)
{
	const char *pair = cli->args[1];
	bool second = strncmp(pair, "link2=", strlen("link2=")) == 0;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeAddress change = HV__NODE_ADDRESS__INIT;
	_cleanup_free_ char *done = NULL;
	char address[INET6_ADDRSTRLEN];

	if (strncmp(pair, "zone=", strlen("zone=")) == 0)
		return zones_set(cli, cli->args[0], pair + strlen("zone="));
	if ((!second && strncmp(pair, "address=", strlen("address=")) != 0) ||
	    !read_address(strchr(pair, '=') + 1, address))
		return cli_fail(
		    cli, HV_BAD_INPUT, "hvcluster host set HOST address=10.0.0.12",
		    "'host set' takes address=IP, link2=IP or zone=ZONE, not " SUBJECT_CUT(80),
		    pair);
	change.node = (char *)cli->args[0];
	change.link = second ? 1 : 0;
	change.address = address;
	command.body_case = HV__COMMAND__BODY_NODE_ADDRESS;
	command.node_address = &change;
	done = hv_xasprintf("moved to address %s", address);
	return cli_change(cli, &command, "show", done);
}
