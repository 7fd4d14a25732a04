/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/restore_sites.h"

#include "base/clock.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "setup/site/ask.h"

#include <nettle/base16.h>
#include <string.h>

#define RETRY_MS 30000 /* a site that is back may have taken the VM over */

struct asked_site {
	struct join_wire *wire;
	char *failure;
};

enum presence { IS_FREE, IS_OFF, RUNS, CANNOT_TELL };

void restore_sites_done(struct restore_sites *s)
{
	for (size_t i = 0; s->asked && i < s->list->site_list->n_sites; i++) {
		join_wire_close(s->asked[i].wire);
		free(s->asked[i].failure);
	}
	free(s->asked);
	response_freep(&s->list);
}

bool restore_is_said_off(const struct cli *cli, const char *name)
{
	_cleanup_free_ char *all = hv_xasprintf(",%s,", cli->options.off ? cli->options.off : "");
	_cleanup_free_ char *one = hv_xasprintf(",%s,", name);

	return *name && strstr(all, one);
}

static enum presence ask(const Hv__SiteInfo *site, struct asked_site *asked, const char *uuid)
{
	_cleanup_free_ uint8_t *ca = hv_xcalloc(strlen(site->ca) + 1, 1);
	_cleanup_message_ Hv__SiteResponse *answer = NULL;
	Hv__SiteQuestion question = HV__SITE_QUESTION__INIT;
	Hv__ReplicaPeer peer = HV__REPLICA_PEER__INIT;
	struct base16_decode_ctx decoder;

	if (asked->failure)
		return CANNOT_TELL;
	base16_decode_init(&decoder);
	peer.ca.data = ca;
	if (!base16_decode_update(&decoder, &peer.ca.len, ca, strlen(site->ca), site->ca))
		peer.ca.len = 0;
	peer.hosts = site->hosts;
	peer.n_hosts = site->n_hosts;
	peer.addresses = site->addresses;
	peer.n_addresses = site->n_addresses;
	question.peer = &peer;
	question.presence = (char *)uuid;
	answer = site_ask(&question, &asked->wire);
	if (answer->rc == HV_OK)
		return answer->presence->runs ? RUNS : answer->presence->is_free ? IS_FREE : IS_OFF;
	asked->failure = hv_xstrndup(answer->text, HV_TEXT_MAX);
	return CANNOT_TELL;
}

static void judge(const struct cli *cli, const Hv__SiteInfo *site, struct asked_site *asked,
		  struct site_doubt *vm)
{
	bool said_off =
	    restore_is_said_off(cli, site->name) || restore_is_said_off(cli, site->cluster);
	_cleanup_free_ char *fact = NULL;
	enum presence presence;

	/* In a disaster nobody should wait for a site that is known to be gone. */
	if (said_off && strcmp(site->state, "connected") != 0)
		return;
	presence = ask(site, asked, vm->uuid);
	if (presence <= IS_OFF || (presence == CANNOT_TELL && said_off))
		return;
	fact = presence == RUNS ? hv_xasprintf("site %s runs VM %s", site->name, vm->name)
				: hv_xasprintf("site %s cannot tell whether it runs VM %s (%s)",
					       site->name, vm->name, asked->failure);
	if (said_off) {
		MESSAGE_APPEND(vm, warnings, hv_xasprintf("%s, in spite of --off", fact));
	} else if (presence == CANNOT_TELL && vm->runs_here) {
		MESSAGE_APPEND(vm, warnings, steal_ptr(fact));
	} else {
		vm->held = true;
		MESSAGE_APPEND(vm, warnings,
			       hv_xasprintf("%s, so it is left stopped here. Start it only when it "
					    "is off there; --off %s tells a restore so",
					    fact, site->name));
	}
}

static enum presence ask_if_connected(const Hv__SiteInfo *site, const char *uuid)
{
	struct asked_site asked = {0};
	enum presence presence =
	    strcmp(site->state, "connected") == 0 ? ask(site, &asked, uuid) : CANNOT_TELL;

	join_wire_close(asked.wire);
	free(asked.failure);
	return presence;
}

void restore_sites_list_free(struct cli *cli, const char *uuid, struct name_list *ret)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__SiteListRequest query = HV__SITE_LIST_REQUEST__INIT;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_SITE_LIST, &query.base, &r) !=
	    HV_OK)
		return;
	for (size_t i = 0; i < r->site_list->n_sites; i++)
		if (ask_if_connected(r->site_list->sites[i], uuid) == IS_FREE)
			name_list_add(ret, r->site_list->sites[i]->name);
}

/* While a replication goes on, the roles decide where the VM runs. */
static bool may_run_elsewhere(const Hv__VmInfo *vm)
{
	return vm && !*vm->node &&
	       (!*vm->replica_role ||
		(strcmp(vm->replica_role, "source") == 0 &&
		 (strcmp(vm->replica, "refused") == 0 || strcmp(vm->replica, "ended") == 0)));
}

/* Only sites that are connected are asked, so that a lost one delays no start. */
enum hv_rc restore_sites_check_start(struct cli *cli, const char *name)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL, *shown = NULL;
	Hv__SiteListRequest query = HV__SITE_LIST_REQUEST__INIT;
	Hv__VmShowRequest show = HV__VM_SHOW_REQUEST__INIT;

	show.name = (char *)name;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_SITE_LIST, &query.base, &r) !=
		HV_OK ||
	    !r->site_list->n_sites ||
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &show.base, &shown) !=
		HV_OK ||
	    !may_run_elsewhere(shown->vm_show->vm))
		return HV_OK;
	for (size_t i = 0; i < r->site_list->n_sites; i++) {
		const Hv__SiteInfo *site = r->site_list->sites[i];

		if (ask_if_connected(site, shown->vm_show->vm->uuid) != RUNS)
			continue;
		if (!cli->options.force)
			return cli_fail(cli, HV_REFUSED, "stop it there, or " GIVE_OPT("--force"),
					"site %s runs VM %s, so it would run at both sites",
					site->name, name);
		cli_notice(cli, NOTICE_RUNS_TWICE, "site %s runs VM %s too", site->name, name);
	}
	return HV_OK;
}

enum hv_rc restore_sites_ask(struct cli *cli, struct restore_sites *s, struct site_doubt *vm)
{
	Hv__SiteListRequest query = HV__SITE_LIST_REQUEST__INIT;
	bool retries = mono_ms() >= s->retry_ms;
	enum hv_rc rc =
	    s->list ? HV_OK
		    : cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_SITE_LIST, &query.base, &s->list);

	if (rc != HV_OK)
		return rc;
	if (!s->asked)
		s->asked = hv_xcalloc(s->list->site_list->n_sites + 1, sizeof(*s->asked));
	for (size_t i = 0; i < s->list->site_list->n_sites; i++) {
		if (retries)
			free(steal_ptr(s->asked[i].failure));
		if (strcmp(s->list->site_list->sites[i]->state, "ended") != 0)
			judge(cli, s->list->site_list->sites[i], &s->asked[i], vm);
	}
	if (retries)
		s->retry_ms = mono_ms() + RETRY_MS;
	return HV_OK;
}
