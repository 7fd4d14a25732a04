/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/host/zones.h"

#include "base/text.h"
#include "cli/backups/lookup.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "resource/state/zone.h"

enum hv_rc zones_check_name(struct cli *cli, const char *zone)
{
	enum hv_rc rc = cli_check_name(cli, "zone", zone);

	return rc == HV_OK ? lookup_gate(cli, GATE_ZONES) : rc;
}

enum hv_rc zones_read_label(struct cli *cli, const char *typed, char **ret)
{
	*ret = (char *)(typed && !value_is(typed, ZONE_NONE) ? typed : "");
	return **ret ? zones_check_name(cli, *ret) : HV_OK;
}

void zones_warn(struct cli *cli, const char *zone)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;

	if ((zone && !*zone) ||
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STATUS, &query.base, &r) != HV_OK)
		return;
	for (size_t i = 0; i < r->status->n_zones; i++) {
		const Hv__ZoneInfo *it = r->status->zones[i];

		if (it->n_lacks && (!zone || value_is(it->name, zone)))
			cli_notice(cli, NOTICE_ZONE_AT_RISK,
				   "the cluster would not outlive zone %s (%s): %s. Remedy: %s",
				   it->name, it->lacks[0]->aspect, it->lacks[0]->text,
				   it->lacks[0]->remedy);
	}
}

/* Only corosync knows the witness of an adopted cluster, so the brain cannot refuse this. */
static enum hv_rc check_witness(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__QuorumRequest quorum = HV__QUORUM_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_QUORUM;
	request.quorum = &quorum;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_QUORUM, &r);
	if (rc == HV_OK && !*r->quorum->device_state)
		return cli_fail(cli, HV_NOT_FOUND,
				"hvcluster quorum device add ADDRESS --zone ZONE",
				"the cluster has no quorum device");
	return rc;
}

enum hv_rc zones_set(struct cli *cli, const char *host, const char *typed)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__ZoneSet set = HV__ZONE_SET__INIT;
	enum hv_rc rc = zones_read_label(cli, typed, &set.zone);
	_cleanup_free_ char *done =
	    hv_xasprintf(*set.zone ? "in zone %s" : "in no zone%s", set.zone);
	const struct request_words words = {"quorum device", done, "hvcluster quorum", NULL, NULL};

	if (rc == HV_OK && !host && *set.zone)
		rc = check_witness(cli);
	if (rc != HV_OK)
		return rc;
	set.node = (char *)(host ? host : "");
	set.witness = !host;
	command.body_case = HV__COMMAND__BODY_ZONE_SET;
	command.zone_set = &set;
	rc = host ? cli_change(cli, &command, "show", done) : cli_command(cli, &command, &words);
	if (rc == HV_OK)
		zones_warn(cli, set.zone);
	return rc;
}

static void show_zone(const struct out *o, const Hv__ZoneInfo *zone)
{
	_cleanup_buffer_ struct buffer members = {0};

	for (size_t i = 0; i < zone->n_nodes; i++)
		buffer_join(&members, ", ", "%s", zone->nodes[i]);
	for (size_t i = 0; i < zone->n_storages; i++)
		buffer_join(&members, ", ", "storage %s", zone->storages[i]);
	if (zone->witness)
		buffer_join(&members, ", ", "the witness");
	out_printf(o, PLAIN, "  %s (%s): ", zone->name, members.len ? members.data : "");
	if (zone->n_lacks)
		out_printf(o, RED, "its loss is NOT SURVIVED\n");
	else if (value_is(zone->verdict, "survived"))
		out_printf(o, GREEN, "its loss is survived\n");
	else
		out_printf(o, YELLOW, "%s\n",
			   value_is(zone->verdict, "lost") ? "all its hosts are away"
							   : "not known yet");
	for (size_t i = 0; i < zone->n_lacks; i++) {
		const Hv__ZoneLack *lack = zone->lacks[i];
		_cleanup_free_ char *vms =
		    lack->vms > 1 ? hv_xasprintf(" (%u VMs)", lack->vms) : NULL;
		_cleanup_free_ char *line = hv_xasprintf("%s%s: %s. Remedy: %s", lack->aspect,
							 vms ? vms : "", lack->text, lack->remedy);

		out_wrapped(o, 4, line);
	}
}

void zones_show(const struct out *o, const Hv__StatusResponse *s)
{
	if (s->n_zones)
		out_printf(o, BOLD, "\nZones\n");
	for (size_t i = 0; i < s->n_zones; i++)
		show_zone(o, s->zones[i]);
	for (size_t i = 0; i < s->n_zone_notes; i++)
		out_wrapped(o, 2, s->zone_notes[i]);
}
