/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/secure_boot.h"

#include "base/text.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "cli/query.h"
#include "proto/secure_boot.h"
#include "setup/check/report.h"

#define VMS_PER_QUERY 32
#define VMS_NAMED 20
#define VIEW_MS 30000

static enum hv_rc ask_page(struct cli *cli, Hv__SecureBootRequest *body, bool quiet,
			   Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_SECURE_BOOT;
	request.secure_boot = body;
	if (!quiet)
		return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_SECURE_BOOT, ret);
	request.version = HV_IPC_VERSION;
	if (client_ask(&cli->client, cli->service, &request, VIEW_MS, ret) != CLIENT_ANSWERED)
		return HV_FAILED;
	return (*ret)->body_case == HV__CONTROL_RESPONSE__BODY_SECURE_BOOT ? HV_OK : HV_FAILED;
}

/* Not cli_ask_list(), because a page may have no item to go on from. */
enum hv_rc secure_boot_view(struct cli *cli, const char *vm, bool quiet, Hv__ControlResponse **ret)
{
	Hv__SecureBootRequest body = HV__SECURE_BOOT_REQUEST__INIT;
	enum hv_rc rc;

	body.vm = (char *)(vm ? vm : "");
	body.without_vms = !vm;
	rc = ask_page(cli, &body, quiet, ret);
	while (rc == HV_OK && (*ret)->secure_boot->more) {
		_cleanup_response_ Hv__ControlResponse *page = NULL;
		Hv__SecureBootResponse *all = (*ret)->secure_boot;

		body.after = all->next;
		rc = ask_page(cli, &body, quiet, &page);
		if (rc != HV_OK)
			break;
		for (size_t i = 0; i < page->secure_boot->n_vms; i++)
			MESSAGE_APPEND(all, vms, message_copy(&page->secure_boot->vms[i]->base));
		all->more = page->secure_boot->more;
		message_set(&all->next, page->secure_boot->next);
	}
	return rc;
}

static enum hv_rc ask_host(struct cli *cli, const Hv__SecureBootResponse *view, const char *node,
			   Hv__BootVm **vms, size_t count, struct host_replies *ret)
{
	Hv__BootSurvey survey = HV__BOOT_SURVEY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_SECURE_BOOT, .request = &survey.base, .node = node, .quiet = true};

	survey.certificates = view->certificates;
	survey.n_certificates = view->n_certificates;
	survey.vms = vms;
	survey.n_vms = count;
	return cli_query_one(cli, &query, ret);
}

/* Fills in the findings of VM number `first`, and of later ones of its host. */
static void survey_from(struct cli *cli, const Hv__SecureBootResponse *view, size_t first,
			Hv__BootFinding **findings)
{
	_cleanup_replies_ struct host_replies replies = {0};
	const char *node = view->vms[first]->node;
	size_t places[VMS_PER_QUERY] = {0}, count = 0;
	Hv__BootVm *vms[VMS_PER_QUERY] = {0};
	const Hv__BootFindings *found;
	enum hv_rc rc;

	for (size_t i = first; i < view->n_vms && count < VMS_PER_QUERY; i++) {
		if (strcmp(view->vms[i]->node, node) != 0)
			continue;
		places[count] = i;
		vms[count++] = view->vms[i];
	}
	rc = ask_host(cli, view, node, vms, count, &replies);
	found = rc == HV_OK ? replies.at[0].body : NULL;
	if (found && found->n_vms == count) {
		for (size_t i = 0; i < count; i++)
			findings[places[i]] = message_copy(&found->vms[i]->base);
		return;
	}
	/* The host is not worth another wait. */
	for (size_t i = first; i < view->n_vms; i++) {
		if (strcmp(view->vms[i]->node, node) != 0)
			continue;
		findings[i] = MESSAGE_NEW(boot_finding);
		findings[i]->name = hv_xstrdup(view->vms[i]->name);
		findings[i]->error =
		    hv_xasprintf("%s: %s", node, hv_rc_text(found ? HV_PROTOCOL : rc));
	}
}

enum hv_rc secure_boot_survey(struct cli *cli, const Hv__SecureBootResponse *view, bool quiet,
			      Hv__BootFindings **ret)
{
	_cleanup_replies_ struct host_replies own = {0};
	enum hv_rc rc = ask_host(cli, view, NULL, NULL, 0, &own);
	const Hv__BootFindings *here = own.at[0].body;
	Hv__BootFindings *all;

	if (rc != HV_OK && !quiet)
		cli_query_report(cli, &own);
	if (rc != HV_OK)
		return rc;
	*ret = all = MESSAGE_NEW(boot_findings);
	texts_set(&all->missing, &all->n_missing, here->missing, here->n_missing);
	all->vms = hv_xcalloc(view->n_vms + 1, sizeof(void *));
	all->n_vms = view->n_vms;
	for (size_t i = 0; i < view->n_vms; i++)
		if (!all->vms[i])
			survey_from(cli, view, i, all->vms);
	return HV_OK;
}

void secure_boot_warn(struct cli *cli, const char *node)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_replies_ struct host_replies replies = {0};
	_cleanup_free_ char *names = NULL;
	const Hv__BootFindings *found;

	if (project_binds_caller(cli) || secure_boot_view(cli, NULL, true, &r) != HV_OK ||
	    ask_host(cli, r->secure_boot, node, NULL, 0, &replies) != HV_OK)
		return;
	found = replies.at[0].body;
	names = names_joined(found->missing, found->n_missing);
	if (*names)
		cli_notice(cli, NOTICE_SECURE_BOOT,
			   "the cluster lacks certificates for Secure Boot (%s), so newer loaders "
			   "may not start in new VMs: " SEE_CMD("hvcluster help secure-boot add"),
			   names);
}

/* ---- check */

/* Malloc'ed; "": the VM has all certificates. */
static char *verdict_of(const Hv__BootFinding *vm)
{
	return *vm->error ? hv_xstrdup(vm->error) : names_joined(vm->missing, vm->n_missing);
}

/* Makes one finding of the VMs with the same verdict as the first, and takes them out. */
static void report_alike(Hv__BootFinding **vms, size_t count, Hv__CheckReport *report)
{
	_cleanup_free_ char *verdict = verdict_of(vms[0]);
	_cleanup_buffer_ struct buffer names = {0};
	bool unknown = *vms[0]->error;
	size_t alike = 0;

	for (size_t i = 0; i < count; i++) {
		_cleanup_free_ char *its = vms[i] ? verdict_of(vms[i]) : NULL;

		if (!its || strcmp(its, verdict) != 0)
			continue;
		if (alike++ < VMS_NAMED)
			buffer_join(&names, ", ", "%s", vms[i]->name);
		hv__boot_finding__free_unpacked(steal_ptr(vms[i]), NULL);
	}
	if (alike > VMS_NAMED)
		buffer_printf(&names, " and %zu more", alike - VMS_NAMED);
	if (unknown)
		finding_fix(report_add(report, CHECK_INCOMPLETE, "",
				       "the Secure Boot certificates of %s were not read: %s",
				       names.data, verdict),
			    "hvcluster secure-boot status");
	else if (*verdict)
		finding_fix(
		    report_add(report, CHECK_SECURE_BOOT_VM, "", "Secure Boot of %s lacks %s",
			       names.data, verdict),
		    "suspend BitLocker in the guest, stop the VM, then: hvcluster vm enrol %s",
		    alike == 1 ? names.data : "VM");
}

void secure_boot_check(struct cli *cli, Hv__CheckReport *report)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_message_ Hv__BootFindings *found = NULL;
	_cleanup_free_ char *names = NULL;
	enum hv_rc rc;

	if (secure_boot_view(cli, "", true, &r) != HV_OK || !r->secure_boot->n_vms ||
	    r->secure_boot->upgrading)
		return;
	rc = secure_boot_survey(cli, r->secure_boot, true, &found);
	if (rc != HV_OK) {
		finding_fix(report_add(report, CHECK_INCOMPLETE, "",
				       "the Secure Boot certificates were not read: %s",
				       hv_rc_text(rc)),
			    "hvcluster secure-boot status");
		return;
	}
	names = names_joined(found->missing, found->n_missing);
	if (*names)
		finding_fix(report_add(report, CHECK_SECURE_BOOT, "",
				       "the cluster lacks certificates for Secure Boot: %s", names),
			    "install python3-virt-firmware on every host (Debian 12: from the "
			    "backports), or: " BOOT_ADD_COMMAND);
	for (size_t i = 0; i < found->n_vms; i++)
		if (found->vms[i])
			report_alike(found->vms + i, found->n_vms - i, report);
}
