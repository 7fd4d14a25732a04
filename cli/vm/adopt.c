/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm adopt: `vm add` with the definition that libvirt has on one of the hosts. */
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "cli/query.h"
#include "cli/vm/disk_host.h"
#include "cli/vm/labels.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/write_check.h"

#include <string.h>

static const Hv__DomainFound *found_on(const struct host_reply *host)
{
	const Hv__DomainFound *found = host->body;

	return found && *found->xml ? found : NULL;
}

/* The host that runs the domain, else the first that knows it. */
static const struct host_reply *best_host(const struct host_replies *hosts)
{
	const struct host_reply *best = NULL;

	for (const struct host_reply *host = hosts->at; host < hosts->at + hosts->count; host++)
		if (found_on(host) && (!best || found_on(host)->running))
			best = host;
	return best;
}

/* The cluster undefines the domain, and libvirt then drops what it keeps beside the definition. */
static enum hv_rc check_host(struct cli *cli, const struct host_reply *host,
			     const struct host_reply *best)
{
	const Hv__DomainFound *found = found_on(host);
	const char *name = cli->args[0];

	if (host->rc != HV_OK)
		cli_notice(cli, NOTICE_NOT_CHECKED, "%s was not asked: %s", host->node, host->text);
	if (!found)
		return HV_OK;
	if (found->managed_save)
		return cli_fail(cli, HV_REFUSED, "start it there with virsh, then adopt it",
				"%s is saved on %s, and would lose its memory", name, host->node);
	if (found->snapshots && !cli->options.force)
		return cli_fail(
		    cli, HV_REFUSED,
		    "virsh snapshot-delete there" COMMA_OR OPT(
			"--force") " to have libvirt forget them",
		    "%s has snapshots of libvirt on %s, which the cluster cannot take over", name,
		    host->node);
	if (found->running == found_on(best)->running &&
	    strcmp(found->xml, found_on(best)->xml) != 0)
		return cli_fail(cli, HV_REFUSED, "hvcluster vm adopt NAME HOST",
				"%s and %s have different definitions of %s", best->node,
				host->node, name);
	return HV_OK;
}

static enum hv_rc add(struct cli *cli, const struct host_reply *host)
{
	_cleanup_free_ char *done = hv_xasprintf("adopted from %s", host->node);
	const Hv__DomainFound *found = host->body;
	_cleanup_free_ char *disk_host = host_of_local_disks(cli, host->node, found->xml);
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmAdd vm = HV__VM_ADD__INIT;
	_cleanup_labels_ struct labels labels = {0};
	_cleanup_message_ Hv__DiskTotal *disks = NULL;
	enum hv_rc rc;

	vm.xml = found->xml;
	vm.disk_host = disk_host;
	vm.started = found->running;
	vm.priority = cli->options.priority;
	command.body_case = HV__COMMAND__BODY_VM_ADD;
	command.vm_add = &vm;
	rc = labels_for_new_vm(cli, NULL, NULL, &labels, &vm);
	if (rc == HV_OK)
		rc = write_check_add(cli, &vm, found->running ? ADDED_RUNNING : ADDED_NEW);
	if (rc == HV_OK && cli->options.project)
		vm.disks = disks = project_measure(cli, NULL, found->xml, host->node);
	return rc == HV_OK ? cli_change(cli, &command, "explain", done) : rc;
}

enum hv_rc cmd_vm_adopt(struct cli *cli)
{
	Hv__DomainQuery request = HV__DOMAIN_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_FIND_DOMAIN,
					 .request = &request.base,
					 .node = cli->args[1],
					 .all = !cli->args[1]};
	_cleanup_replies_ struct host_replies hosts = {0};
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);
	const struct host_reply *best;

	request.name = (char *)cli->args[0];
	if (rc == HV_OK)
		rc = cli_query(cli, &query, &hosts);
	best = best_host(&hosts);
	for (size_t i = 0; rc == HV_OK && i < hosts.count; i++)
		rc = check_host(cli, &hosts.at[i], best);
	if (rc != HV_OK)
		return rc;
	if (!best)
		return cli_fail(cli, HV_NOT_FOUND, "virsh list --all, on the VM's host",
				"libvirt has no domain " SUBJECT " on %s", request.name,
				query.all ? "any host" : query.node);
	rc = new_vm_check_hosts(cli, found_on(best)->xml, NULL, NULL);
	return rc == HV_OK ? add(cli, best) : rc;
}
