/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text.h"
#include "cli/replica/replicas.h"
#include "cli/backups/lookup.h"

enum hv_rc replica_fail_missing(struct cli *cli, const char *vm)
{
	return cli_fail(cli, HV_NOT_FOUND, "hvcluster replica list",
			"there is no replicated VM " SUBJECT, vm);
}

enum hv_rc replicas_ask(struct cli *cli, const char *vm, Hv__ControlResponse **ret)
{
	Hv__ReplicaListRequest query = HV__REPLICA_LIST_REQUEST__INIT;
	enum hv_rc rc = vm ? cli_check_name(cli, "VM", vm) : HV_OK;

	query.vm = (char *)(vm ? vm : "");
	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_REPLICA_LIST, &query.base, ret);
	if (rc == HV_OK && vm && (*ret)->replica_list->n_vms != 1)
		return replica_fail_missing(cli, vm);
	return rc;
}

enum hv_rc replicas_ask_sites(struct cli *cli, Hv__ControlResponse **ret)
{
	Hv__SiteListRequest query = HV__SITE_LIST_REQUEST__INIT;

	return cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_SITE_LIST, &query.base, ret);
}

const Hv__ReplicaInfo *replica_named(const Hv__ReplicaListResponse *list, const char *name)
{
	for (size_t i = 0; i < list->n_vms; i++)
		if (strcmp(list->vms[i]->name, name) == 0)
			return list->vms[i];
	return NULL;
}

const Hv__SiteInfo *replica_site_named(const Hv__SiteListResponse *list, const char *name)
{
	for (size_t i = 0; i < list->n_sites; i++)
		if (strcmp(list->sites[i]->name, name) == 0)
			return list->sites[i];
	return NULL;
}

const char *replica_age(char buf[FORMAT_LEN], uint64_t ms)
{
	return format_duration(buf, ms ? (ms + 999) / 1000 * 1000 : 1000);
}

/* A clusterd of an older release tells only the settings. */
char *replica_lacking_disks(const Hv__ReplicaInfo *r)
{
	if (!r->n_lacking_disks && r->settings)
		return names_joined(r->settings->skipped_disks, r->settings->n_skipped_disks);
	return names_joined(r->lacking_disks, r->n_lacking_disks);
}
