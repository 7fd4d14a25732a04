/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The findings of `hvcluster check` about storages on shared LUNs. */
#include "cli/lun/lun.h"

#include "base/text.h"
#include "cli/query.h"
#include "setup/check/report.h"
#include "storage/lvm/wwid.h"

static void judge_queueing(const char *node, const Hv__SeenLun *lun, Hv__CheckReport *r)
{
	if (!*lun->queueing)
		finding_fix(
		    report_add(
			r, CHECK_LUN_QUEUEING, node,
			"multipathd does not look after LUN %s, so a failed path never returns",
			lun->wwid),
		    "on %s: systemctl enable --now multipathd", node);
	else if (strcmp(lun->queueing, "on") != 0)
		finding_fix(report_add(r, CHECK_LUN_QUEUEING, node,
				       "queueing is %s when LUN %s has no path", lun->queueing,
				       lun->wwid),
			    "on %s: put 'no_path_retry queue' into the overrides of "
			    "/etc/multipath.conf; multipathd reconfigure",
			    node);
}

static void judge_nvme(const char *node, const Hv__SeenLun *lun, Hv__CheckReport *r)
{
	size_t i = 0;

	while (i < lun->n_paths && !lun->paths[i]->gives_up_s)
		i++;
	if (i < lun->n_paths)
		finding_fix(
		    report_add(r, CHECK_LUN_QUEUEING, node,
			       "NVMe gives up a path to LUN %s for good after an outage of %u s",
			       lun->wwid, lun->paths[i]->gives_up_s),
		    "on %s: add --ctrl-loss-tmo=-1 to each line of /etc/nvme/discovery.conf; "
		    "echo -1 | tee /sys/class/nvme/*/ctrl_loss_tmo",
		    node);
}

void lun_judge_paths(const char *node, const Hv__SeenLun *lun, Hv__CheckReport *r)
{
	if (lun->n_paths == 1)
		finding_fix(
		    report_add(r, CHECK_LUN_PATHS, node, "LUN %s has only one path%s", lun->wwid,
			       lun->multipath ? "" : ", and no multipath device"),
		    "drain %s, set up multipath-tools and a second path there, and reboot it",
		    node);
	if (lun->multipath)
		judge_queueing(node, lun, r);
	judge_nvme(node, lun, r);
	for (size_t i = 0; i < lun->n_paths; i++) {
		const char *target = lun->paths[i]->manual_target;

		if (*target)
			finding_fix(
			    report_add(r, CHECK_LUN_LOGIN, node,
				       "the host does not log in to %s at boot", target),
			    "on %s: iscsiadm -m node -T %s -o update -n node.startup -v automatic",
			    node, target);
	}
}

static void judge_host(const Hv__StorageItem *s, const Hv__StorageHost *h,
		       const struct host_replies *replies, Hv__CheckReport *r)
{
	const Hv__HostLuns *seen = NULL;

	if (strcmp(h->state, "offline") == 0 || strcmp(h->state, "excluded") == 0)
		return;
	for (size_t i = 0; i < replies->count; i++)
		if (strcmp(replies->at[i].node, h->node) == 0)
			seen = replies->at[i].body;
	if (seen && *seen->lacks)
		finding_fix(report_add(r, CHECK_STORAGE_MISSING, h->node, "storage %s needs %s",
				       s->name, seen->lacks),
			    "on %s: apt install lvm2; modprobe fuse", h->node);
	else if (!h->usable && strcmp(h->state, "waiting") != 0)
		finding_fix(report_add(r, CHECK_STORAGE_MISSING, h->node, "storage %s: %s", s->name,
				       h->text),
			    "hvcluster storage luns");
	if (!seen)
		finding_fix(
		    report_add(r, CHECK_INCOMPLETE, h->node, "the paths to LUNs were not checked"),
		    "hvcluster storage luns");
	for (size_t i = 0; seen && i < seen->n_luns; i++)
		if (wwid_listed(s->source, seen->luns[i]->wwid))
			lun_judge_paths(h->node, seen->luns[i], r);
}

static void ask_hosts(struct cli *cli, const Hv__StorageListResponse *list,
		      struct host_replies *ret)
{
	_cleanup_message_ Hv__LunQuery *request = MESSAGE_NEW(lun_query);
	const struct host_query query = {HV_QUERY_LUNS, &request->base, .all = true, .quiet = true};

	for (size_t i = 0; i < list->n_storages; i++) {
		const Hv__StorageItem *s = list->storages[i];
		_cleanup_free_ char *source = lun_is_kind(s->kind) ? hv_xstrdup(s->source) : NULL;

		for (char *rest = source, *wwid; (wwid = strsep(&rest, ","));)
			MESSAGE_APPEND(request, names, hv_xstrdup(wwid));
	}
	if (request->n_names)
		cli_query(cli, &query, ret);
}

void lun_check(struct cli *cli, Hv__CheckReport *r)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *known = NULL;
	_cleanup_replies_ struct host_replies replies = {0};

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base,
				 &known) != HV_OK)
		return;
	ask_hosts(cli, known->storage_list, &replies);
	for (size_t i = 0; i < known->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = known->storage_list->storages[i];

		if (!lun_is_kind(s->kind))
			continue;
		MESSAGE_APPEND(r, storage, hv_xstrdup(s->place));
		for (size_t k = 0; k < s->n_hosts; k++)
			judge_host(s, s->hosts[k], &replies, r);
	}
}
