/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/members/setting_up.h"

#include "base/clock.h"
#include "cli/await.h"
#include "cli/output/notice.h"
#include "cli/output/show_protection.h"
#include "pki/files.h"
#include "pki/nodes.h"
#include "proto/storage_kind.h"
#include "setup/address.h"
#include "setup/host.h"

#include <string.h>
#include <unistd.h>

#define AWAIT_MS 90000
#define RETRY_MS 200 /* for one more try, if the connection was old */
#define COLUMN 16
#define PROTECTION_MS 5000

/* ---------------------------------------------------------------- may it be done? */

enum hv_rc setup_allowed(struct cli *cli)
{
	_cleanup_free_ char *hint = NULL;
	const char *name, *unit;

	if (access("/run/systemd/system", F_OK) != 0)
		return cli_fail(
		    cli, HV_REFUSED, "doc/reference/by-hand.md says how to do it by hand",
		    "systemd does not run here, and corosync, libvirtd and clusterd are "
		    "started by it");
	if (!host_rival(&name, &unit))
		return HV_OK;
	hint = hv_xasprintf("systemctl disable --now %s, if nothing here needs it. That may stop "
			    "its VMs: see doc/reference/by-hand.md",
			    unit);
	return cli_fail(cli, HV_REFUSED, hint,
			"%s is set up on this host and may start and stop VMs, too; nothing was "
			"changed",
			name);
}

/* ---------------------------------------------------------------- choosing */

/* "10.0.0.1 on eno1, 10.1.0.1 on eno2" */
static char *list_addresses(const struct own_address *all, size_t n)
{
	char *text = hv_xstrdup(n ? "" : "it has none that others can reach");

	for (size_t i = 0; i < n; i++) {
		char *longer = hv_xasprintf("%s%s%s on %s", text, i ? ", " : "", all[i].text,
					    all[i].interface);

		free(text);
		text = longer;
	}
	return text;
}

static enum hv_rc not_ours(struct cli *cli, const char *typed, const struct own_address *all,
			   size_t n)
{
	_cleanup_free_ char *list = list_addresses(all, n);

	return cli_fail(cli, HV_BAD_INPUT, "ip address",
			"%s is no address of this host for others to use: %s", typed, list);
}

static enum hv_rc choose_addresses(struct cli *cli, struct member *m)
{
	const char *typed[MEMBER_LINKS] = {cli->options.address, cli->options.link2};
	struct own_address all[ADDRESSES_MAX];
	size_t n = own_addresses(all);

	for (size_t i = 0; i < MEMBER_LINKS; i++) {
		if (typed[i] && (strlen(typed[i]) > HV_NAME_MAX || !pki_address_is_own(typed[i])))
			return not_ours(cli, typed[i], all, n);
		if (typed[i])
			snprintf(m->address[i], sizeof(m->address[i]), "%s", typed[i]);
	}
	if (!*m->address[0] && !n)
		return cli_fail(cli, HV_REFUSED, "ip address",
				"this host has no address at which others can reach it");
	/* The first link never gets the address that was typed for the second one. */
	for (size_t i = 0; !*m->address[0] && i < n; i++)
		if (strcmp(all[i].text, m->address[1]) != 0)
			memcpy(m->address[0], all[i].text, sizeof(all[i].text));
	if (!*m->address[0] || strcmp(m->address[0], m->address[1]) == 0)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help init",
				"both links have the address %s: the second one is for another "
				"network",
				m->address[1]);
	return HV_OK;
}

/* A watchdog that /etc/default/hvcluster already names is kept. */
static bool keep_watchdog(struct member *m)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" WATCHDOG_DEFAULTS, m->root), *why = NULL;
	_cleanup_free_ char *device = NULL;
	_cleanup_datum_ gnutls_datum_t text = {0};

	if (access(path, F_OK) == 0 && pki_file_read(path, &text, &why) == HV_OK)
		device = watchdog_option((const char *)text.data);
	return device && watchdog_device_look(m->root, device, &m->watchdog) == HV_OK;
}

enum hv_rc setup_choose_watchdog(struct cli *cli, struct member *m)
{
	const char *typed = cli->options.watchdog;

	if (typed && strcmp(typed, "none") == 0)
		return HV_OK;
	if (typed && watchdog_device_look(m->root, typed, &m->watchdog) != HV_OK)
		return cli_fail(cli, HV_NOT_FOUND,
				"ls /dev/watchdog*" OR_ELSE OPT("--watchdog") " none",
				"there is no watchdog %s", typed);
	if (!typed && !keep_watchdog(m))
		watchdog_device_find(m->root, &m->watchdog);
	if (m->watchdog.alarm_only)
		return cli_fail(cli, HV_REFUSED,
				typed ? SAME_WITHOUT("--watchdog")
				      : "remove " OPT("--watchdog") " from " WATCHDOG_DEFAULTS,
				"%s (%s) only raises an alarm, and resets no host",
				m->watchdog.path, m->watchdog.identity);
	return HV_OK;
}

enum hv_rc setup_choose(struct cli *cli, struct member *m)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = host_name(m->name, &why);

	if (rc != HV_OK)
		return cli_fail(cli, rc, "hostnamectl set-hostname NAME", "%s", why);
	rc = choose_addresses(cli, m);
	return rc == HV_OK ? setup_choose_watchdog(cli, m) : rc;
}

/* ---------------------------------------------------------------- saying */

void setup_line(struct cli *cli, const char *what, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	if (cli->options.json)
		return;
	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	out_printf(&cli->out, BOLD, "  %s", what);
	out_beside(&cli->out, 2 + (unsigned)strlen(what), COLUMN, text);
}

static void describe_second_link(struct cli *cli, const struct member *m)
{
	struct own_address all[ADDRESSES_MAX];
	size_t n = own_addresses(all);

	if (*m->address[1]) {
		setup_line(cli, "second link", "%s", m->address[1]);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		if (strcmp(all[i].text, m->address[0]) == 0 || strchr(all[i].text, ':'))
			continue;
		setup_line(cli, "second link",
			   "none; with '--link2 %s' the hosts hear each other also when the first "
			   "network fails",
			   all[i].text);
		return;
	}
	setup_line(cli, "second link", "none: when this network fails, the hosts lose each other");
}

void setup_describe_watchdog(struct cli *cli, const struct watchdog_device *w)
{
	if (w->software)
		setup_line(cli, "watchdog",
			   "softdog, the kernel's own: it resets this host when it is cut off, but "
			   "not when the kernel hangs%s%s%s",
			   *w->busy ? ". The hardware's, " : "", w->busy,
			   *w->busy ? ", is in use by another program" : "");
	else if (*w->path)
		setup_line(cli, "watchdog", "%s%s%s%s: resets this host when it is cut off",
			   w->path, *w->identity ? " (" : "", w->identity, *w->identity ? ")" : "");
	else
		setup_line(cli, "watchdog",
			   "none: VMs start elsewhere only when a fence device has switched this "
			   "host off");
}

void setup_describe(struct cli *cli, const struct member *m)
{
	setup_line(cli, "host", "%s, %s%s", m->name, m->address[0],
		   address_may_change(m->address[0])
		       ? " (assigned by DHCP or a router: make it permanent, the cluster needs it)"
		       : "");
	describe_second_link(cli, m);
	setup_describe_watchdog(cli, &m->watchdog);
}

enum hv_rc setup_confirm(struct cli *cli)
{
	char line[16];

	if (cli->options.yes)
		return HV_OK;
	if (cli->options.json || !isatty(fileno(cli->in)))
		return cli_fail(cli, HV_USAGE, SAME_WITH("--yes"),
				NO_TERMINAL "nothing was changed");
	fputs("\nGo on? [Y/n] ", cli->err.file);
	fflush(cli->err.file);
	if (!fgets(line, sizeof(line), cli->in))
		snprintf(line, sizeof(line), "n");
	if (strchr("\nyY", *line))
		return HV_OK;
	return cli_fail(cli, HV_CANCELLED, NULL, "nothing was changed");
}

/* ---------------------------------------------------------------- doing */

enum hv_rc setup_run(struct cli *cli, const struct member *m, const struct member_step *steps,
		     const char *again)
{
	for (; steps->what; steps++) {
		_cleanup_free_ char *why = NULL;
		enum hv_rc rc;

		if (!cli->options.json)
			out_printf(&cli->out, PLAIN, "  %s ... ", steps->what);
		fflush(cli->out.file);
		rc = steps->run(m, &why);
		if (!cli->options.json)
			out_printf(&cli->out, rc == HV_OK ? GREEN : RED, "%s\n",
				   rc == HV_OK ? "done" : "failed");
		if (rc != HV_OK)
			return cli_fail(cli, rc, again, "%s: %s", steps->what, why);
	}
	return HV_OK;
}

static const Hv__NodeInfo *own_node(const Hv__StatusResponse *s)
{
	for (size_t i = 0; i < s->n_nodes; i++)
		if (s->nodes[i]->self)
			return s->nodes[i];
	return NULL;
}

static bool takes_part(const Hv__ControlResponse *r)
{
	const Hv__NodeInfo *self;

	if (r->body_case != HV__CONTROL_RESPONSE__BODY_STATUS || !r->status->active)
		return false;
	self = own_node(r->status);
	return self && self->votes && self->hypervisor_ok && strcmp(self->state, "online") == 0;
}

static void say_what_is_left(struct cli *cli, const Hv__NodeInfo *self)
{
	for (size_t i = 0; i < self->n_setup; i++)
		cli_notice(cli, NOTICE_HOST_SETUP, "%s", self->setup[i]);
}

static struct await while_starting(struct cli *cli, unsigned limit_ms)
{
	return (struct await){.cli = cli,
			      .limit_ms = limit_ms,
			      .takes_stale = true,
			      .takes_refusals = true,
			      .daemon_starts = true};
}

static bool await_status(struct await *a)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &status;
	return cli_await(a, &request);
}

bool setup_takes_part(struct cli *cli)
{
	_cleanup_await_ struct await a = while_starting(cli, RETRY_MS);

	return await_status(&a) && takes_part(a.answer);
}

/* Why this host does not take part. */
static const char *reason(const Hv__ControlResponse *r)
{
	const Hv__NodeInfo *self;

	if (r->body_case != HV__CONTROL_RESPONSE__BODY_STATUS)
		return r->text;
	self = own_node(r->status);
	if (self && r->status->active)
		return *self->reason ? self->reason : self->state;
	return r->status->local_reason;
}

/* After a host has got its vote, the hosts still reconnect to the witness. */
static void await_end_of_join(struct await *a)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__RingRequest ring = HV__RING_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_RING;
	request.ring = &ring;
	while (cli_await(a, &request))
		if (a->answer->body_case != HV__CONTROL_RESPONSE__BODY_RING ||
		    strcmp(a->answer->ring->phase, "voting") != 0)
			return;
}

enum hv_rc setup_await(struct cli *cli)
{
	_cleanup_await_ struct await a = while_starting(cli, AWAIT_MS);
	const char *why;

	while (await_status(&a)) {
		if (!takes_part(a.answer))
			continue;
		say_what_is_left(cli, own_node(a.answer->status));
		await_end_of_join(&a);
		return HV_OK;
	}
	why = a.answer ? reason(a.answer) : a.why;
	return cli_fail(
	    cli, HV_TIMEOUT, CMD("hvcluster status") "; journalctl -u clusterd -u corosync",
	    "all is set up, but this host does not take part yet%s%s", *why ? ": " : "", why);
}

/* ---------------------------------------------------------------- afterwards */

static bool has_shared_storage(struct cli *cli)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base, &r) !=
	    HV_OK)
		return false;
	for (size_t i = 0; i < r->storage_list->n_storages; i++)
		if (storage_kind_has(storage_kind_find(r->storage_list->storages[i]->kind),
				     CAN_SHARE))
			return true;
	return false;
}

void setup_say_protection(struct cli *cli, bool wait)
{
	_cleanup_await_ struct await a = while_starting(cli, AWAIT_MS);
	uint64_t end = mono_ms() + (wait ? PROTECTION_MS : 0);
	const Hv__StatusResponse *now = NULL;

	do {
		now = await_status(&a) ? a.answer->status : NULL;
	} while (now && !now->vms_protected && mono_ms() < end);
	if (now)
		show_protection(&cli->out, now);
	if (now && now->vms_protected && !now->vms)
		out_printf(&cli->out, PLAIN,
			   "Before the first VM, set up:\n%s"
			   "  backups:        hvcluster help backups target add\n"
			   "  alerts:         hvcluster help alert\n",
			   has_shared_storage(cli)
			       ? ""
			       : "  shared storage: hvcluster help storage add\n");
}

void setup_offer_bmc(struct cli *cli, const struct member *m)
{
	char address[64];

	if (cli->options.json || !host_bmc(m->root, address))
		return;
	out_printf(
	    &cli->out, PLAIN,
	    "\nThis host has a BMC, which can switch it off when it fails. Write its password "
	    "into a file, and tell the cluster:\n  hvcluster fence add %s ipmi --agent "
	    "fence_ipmilan -o ip=%s -o username=USER -o lanplus=1 --secret-file "
	    "password=FILE\n",
	    m->name, address);
}
