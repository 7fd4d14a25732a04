/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster quorum device add, remove: a witness breaks ties between the hosts. */
#include "base/text.h"
#include "cli/dry_run.h"
#include "cli/members/setting_up.h"
#include "cli/host/zones.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "pki/nodes.h"
#include "setup/host.h"
#include "setup/witness.h"

#include <string.h>
#include <unistd.h>

/* `witness` "": remove the device. */
static enum hv_rc change(struct cli *cli, const char *witness)
{
	const struct request_words words = {"quorum device", *witness ? "added" : "removed",
					    "hvcluster quorum", NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__QuorumDevice device = HV__QUORUM_DEVICE__INIT;
	char self[HV_NAME_MAX + 1];
	enum hv_rc rc;

	pki_self_name("", self);
	device.witness = (char *)witness;
	if (*witness)
		device.source = self;
	command.body_case = HV__COMMAND__BODY_QUORUM_DEVICE;
	command.quorum_device = &device;
	rc = zones_read_label(cli, cli->options.zone, &device.zone);
	if (rc == HV_OK)
		rc = cli_command(cli, &command, &words);
	if (rc == HV_OK)
		zones_warn(cli, NULL);
	if (rc == HV_OK && !cli->options.json)
		setup_say_protection(cli, *witness);
	return rc;
}

/* The certificate database is about to be replaced: no device and no change may be using it. */
static enum hv_rc check_unused(struct cli *cli, const struct ring_conf *conf)
{
	_cleanup_free_ char *witness = ring_device_value(conf->base, "host");
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__RingRequest ring = HV__RING_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_RING;
	request.ring = &ring;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_RING, &response);
	if (rc == HV_OK && *response->ring->change)
		return cli_fail(cli, HV_BUSY, "hvcluster status", "%s", response->ring->problem);
	if (rc == HV_OK && witness)
		return cli_fail(cli, HV_EXISTS, "hvcluster quorum device remove",
				"the cluster has a quorum device already, at %s", witness);
	return rc;
}

/* Refuses early what would fail only after the login to the witness. */
static enum hv_rc check_cluster(struct cli *cli, const struct ring_conf *conf, const char *witness)
{
	_cleanup_free_ char *why = ring_device_refusal(conf, witness);

	if (why)
		return cli_fail(cli, HV_REFUSED, "hvcluster help quorum device", "%s", why);
	if (!qdevice_installed(""))
		return cli_fail(cli, HV_REFUSED, QDEVICE_INSTALL ", on every host",
				"corosync-qdevice is not installed");
	return HV_OK;
}

/* No refusal: a guest on a private network may have any address. */
static void warn_of_own_vm(struct cli *cli, const char *witness)
{
	const struct host_query query = {HV_QUERY_ADDRESSES, .all = true, .quiet = true};
	_cleanup_replies_ struct host_replies r = {0};

	if (cli_query(cli, &query, &r) != HV_OK)
		return;
	for (size_t i = 0; i < r.count; i++) {
		const Hv__HostAddresses *all = r.at[i].body;

		for (size_t k = 0; all && k < all->n_vms; k++)
			if (texts_have(all->vms[k]->addresses, all->vms[k]->n_addresses, witness))
				cli_notice(
				    cli, NOTICE_PROTECTION_LOST,
				    "a VM on %s has the address %s. If that is the witness, it "
				    "fails with its host, and no VM fails over",
				    r.at[i].node, witness);
	}
}

static enum hv_rc get_certificate(struct cli *cli, const struct ring_conf *conf,
				  const char *witness)
{
	const char *answer = cli->options.certificate, *typed = cli->args[1];
	_cleanup_free_ char *cluster = ring_conf_value(conf, "totem", "cluster_name"), *why = NULL;
	_cleanup_free_ char *login = hv_xasprintf("%s%s", strchr(typed, '@') ? "" : "root@", typed);
	_cleanup_free_ char *without_ssh = hv_xasprintf(
	    "without ssh: copy " WITNESS_SCRIPT
	    " to the witness, run 'sh witness.sh >witness.pem' there as root, copy that file here, "
	    "and run 'hvcluster quorum device add %s --certificate witness.pem'",
	    witness);
	enum hv_rc rc = dry_run_before_write();

	if (rc != HV_OK) {
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "the witness and its certificate were not checked");
		return rc;
	}
	rc = answer ? HV_OK : witness_request(cluster ? cluster : "", &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, NULL, "%s", why);
	if (!answer)
		rc = witness_sign(login, &why);
	if (rc == HV_OK)
		rc = witness_import(answer ? answer : WITNESS_ANSWER, &why);
	return rc == HV_OK ? rc
			   : cli_fail(cli, rc, without_ssh, "%s; the cluster was not changed", why);
}

static enum hv_rc add(struct cli *cli)
{
	const char *at = strrchr(cli->args[1], '@'), *witness = at ? at + 1 : cli->args[1];
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	if (!hv_address_valid(witness))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help quorum device",
				SUBJECT_CUT(80) " is no IP address or host name", witness);
	rc = host_read_conf("", &conf, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster status", COROSYNC_CONF ": %s", why);
	rc = zones_read_label(cli, cli->options.zone, &(char *){NULL});
	if (rc == HV_OK)
		rc = check_unused(cli, &conf);
	if (rc == HV_OK)
		rc = check_cluster(cli, &conf, witness);
	if (rc == HV_OK)
		warn_of_own_vm(cli, witness);
	if (rc == HV_OK)
		rc = dry_run_go_on(get_certificate(cli, &conf, witness));
	return rc == HV_OK ? change(cli, witness) : rc;
}

enum hv_rc cmd_quorum_device(struct cli *cli)
{
	bool is_bare = cli->n_args == 1 && !cli->options.certificate;

	if (strcmp(cli->args[0], "add") == 0 && cli->n_args == 2)
		return add(cli);
	if (strcmp(cli->args[0], "set") == 0 && is_bare && cli->options.zone)
		return zones_set(cli, NULL, cli->options.zone);
	if (strcmp(cli->args[0], "remove") == 0 && is_bare && !cli->options.zone)
		return change(cli, "");
	return cli_fail(cli, HV_USAGE, "hvcluster help quorum device",
			"write 'quorum device add HOST', 'quorum device set --zone ZONE' or "
			"'quorum device remove'");
}
