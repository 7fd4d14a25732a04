/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `array add`, `array remove` and `storage recount`. */
#include "cli/lun/array.h"

#include "base/text.h"
#include "cli/file.h"
#include "cli/lun/survey.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "resource/state/disk_array.h"
#include "resource/state/lun.h"
#include "storage/lvm/luns.h"
#include "storage/lvm/wwid.h"

#include <arpa/inet.h>
#include <jansson.h>
#include <unistd.h>

#define ALL_ARRAYS "hvcluster array list"
#define ISCSI_PORT 3260

char *array_portal_normalize(const char *typed)
{
	_cleanup_free_ char *copy = hv_xstrdup(typed + (*typed == '['));
	char *end = *typed == '[' ? strchr(copy, ']') : NULL, *colon = strrchr(copy, ':');
	char address[INET6_ADDRSTRLEN];
	int64_t port = ISCSI_PORT;
	struct in6_addr bytes;
	int family;

	if (*typed == '[' && (!end || (end[1] && end + 1 != colon)))
		return NULL;
	if (end ? end + 1 == colon : colon && colon == strchr(copy, ':')) {
		*colon = '\0';
		if (!hv_parse_number(colon + 1, 1, UINT16_MAX, &port))
			return NULL;
	}
	if (end)
		*end = '\0';
	family = strchr(copy, ':') ? AF_INET6 : AF_INET;
	if (inet_pton(family, copy, &bytes) != 1 ||
	    !inet_ntop(family, &bytes, address, sizeof(address)))
		return NULL;
	return family == AF_INET6 ? hv_xasprintf("[%s]:%d", address, (int)port)
				  : hv_xasprintf("%s:%d", address, (int)port);
}

static enum hv_rc read_portals(struct cli *cli, char ***list, size_t *count)
{
	_cleanup_free_ char *words = cli->options.portals ? hv_xstrdup(cli->options.portals) : NULL;

	for (char *rest = words, *word; (word = strsep(&rest, ","));) {
		char *portal = array_portal_normalize(word + strspn(word, " "));

		if (!portal)
			return cli_fail(
			    cli, HV_BAD_INPUT, OPT("--portals") " 10.1.0.10,10.2.0.10",
			    ABOUT("--portals") "'%.64s' is no IP address, with or without "
					       ":PORT",
			    word);
		*list = hv_xrealloc(*list, *count + 1, sizeof(**list));
		(*list)[(*count)++] = portal;
	}
	return HV_OK;
}

static enum hv_rc send_command(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("array %s", cli->args[0]);
	const struct request_words words = {subject, done, ALL_ARRAYS, NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *response = NULL;

	return done ? cli_command(cli, command, &words) : cli_send(cli, command, &words, &response);
}

static enum hv_rc send_add(struct cli *cli, Hv__ArrayAdd *add, const char *done)
{
	Hv__Command command = HV__COMMAND__INIT;

	command.body_case = HV__COMMAND__BODY_ARRAY_ADD;
	command.array_add = add;
	return send_command(cli, &command, done);
}

static enum hv_rc send_remove(struct cli *cli, Hv__ArrayRemove *remove, const char *done)
{
	Hv__Command command = HV__COMMAND__INIT;

	command.body_case = HV__COMMAND__BODY_ARRAY_REMOVE;
	command.array_remove = remove;
	return send_command(cli, &command, done);
}

/* ---- array add */

static enum hv_rc read_secret(struct cli *cli, Hv__ArrayAdd *add)
{
	const char *path = cli->options.password_file;
	_cleanup_free_ char *warning = NULL, *why = NULL;
	char *secret = NULL;
	enum hv_rc rc;

	if (!cli->options.user != !path)
		return cli_fail(
		    cli, HV_USAGE, "hvcluster help array add",
		    OPT("--chap-user") " and " OPT("--chap-secret-file") " need each other");
	if (!path)
		return HV_OK;
	/* The secret itself may have been typed in place of its file, so the word is not repeated. */
	if (strcmp(path, "-") != 0 && access(path, F_OK) != 0)
		return cli_fail(cli, HV_IO, OPT("--chap-secret-file") " -, and type it",
				"the file that is named for the secret cannot be found");
	rc = strcmp(path, "-") == 0
		 ? secret_from_stream(cli->in, cli->err.file, "CHAP secret: ", &secret, &why)
		 : secret_from_file(path, &secret, &warning, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster help array add", "%s", why);
	if (warning)
		cli_notice(cli, NOTICE_SECRET_EXPOSED, "%s", warning);
	message_set(&add->user, cli->options.user);
	message_set(&add->secret, secret);
	secret_free(secret);
	return HV_OK;
}

static enum hv_rc read_array(struct cli *cli, Hv__ArrayAdd *add)
{
	_cleanup_free_ char *targets = cli->options.target ? hv_xstrdup(cli->options.target) : NULL;
	enum hv_rc rc = cli_check_name(cli, "array", cli->args[0]);

	message_set(&add->name, cli->args[0]);
	for (char *rest = targets, *target; (target = strsep(&rest, ","));)
		MESSAGE_APPEND(add, targets, hv_xstrdup(target));
	if (rc == HV_OK)
		rc = read_portals(cli, &add->portals, &add->n_portals);
	return rc == HV_OK ? read_secret(cli, add) : rc;
}

/* The first failure, if all hosts that have answered have one there. */
static const Hv__PortalState *failure_of_all(const Hv__ArrayItem *item, const char *portal)
{
	const Hv__PortalState *first = NULL;

	for (size_t i = 0; i < item->n_states; i++) {
		const Hv__PortalState *s = item->states[i];

		if (strcmp(s->portal, portal) != 0)
			continue;
		if (s->n_targets || portal_is(s, "connected"))
			return NULL;
		first = first ? first : s;
	}
	return first;
}

const Hv__PortalState *array_refusal(const Hv__ArrayItem *item, const Hv__ArrayAdd *former)
{
	for (size_t i = 0; i < former->n_portals; i++) {
		const Hv__PortalState *refusal = NULL;
		bool is_connected = false;

		for (size_t k = 0; k < item->n_states; k++) {
			const Hv__PortalState *s = item->states[k];

			if (strcmp(s->portal, former->portals[i]) != 0)
				continue;
			is_connected |= portal_is(s, "connected");
			if (!refusal && portal_is(s, "refused"))
				refusal = s;
		}
		if (refusal && !is_connected)
			return refusal;
	}
	return NULL;
}

/* With a wrong secret the hosts would lose the array at their next boot. */
static enum hv_rc undo_refused(struct cli *cli, const Hv__ArrayAdd *add, Hv__ArrayAdd *old,
			       const Hv__ArrayItem *item)
{
	const Hv__PortalState *s =
	    old && (*add->user || add->n_targets) ? array_refusal(item, old) : NULL;
	enum hv_rc rc;

	if (!s)
		return HV_OK;
	old->replaces = true;
	rc = send_add(cli, old, NULL);
	if (rc != HV_OK)
		return rc;
	return cli_fail(cli, HV_REFUSED, "correct that" COMMA_OR ADD_OPT("--force") " to keep it",
			"the change is undone, because %s refuses it: %s", s->portal, s->text);
}

/* Only what has failed everywhere is undone: the other portals may carry logins that were made by hand. */
static enum hv_rc undo_failures(struct cli *cli, const Hv__ArrayAdd *add, const Hv__ArrayAdd *old,
				const Hv__ArrayItem *item)
{
	_cleanup_message_ Hv__ArrayRemove *remove = MESSAGE_NEW(array_remove);
	const Hv__PortalState *failure = NULL;
	enum hv_rc rc;

	for (size_t i = 0; i < item->n_portals; i++) {
		const Hv__PortalState *s = failure_of_all(item, item->portals[i]);
		const bool is_new =
		    !old || !texts_have(old->portals, old->n_portals, item->portals[i]);

		if (s && is_new)
			MESSAGE_APPEND(remove, portals, hv_xstrdup(s->portal));
		failure = s && is_new && !failure ? s : failure;
	}
	if (!failure)
		return HV_OK;
	message_set(&remove->name, add->name);
	rc = send_remove(cli, remove, NULL);
	if (rc != HV_OK)
		return rc;
	if (remove->n_portals < item->n_portals)
		cli_notice(cli, NOTICE_PARTLY_DONE, "array %s keeps its other portals", add->name);
	return cli_fail(cli, portal_is(failure, "refused") ? HV_REFUSED : HV_FAILED,
			"correct that" COMMA_OR ADD_OPT("--force") " to let the hosts go on trying",
			"portal %s is not added, because no host can log in there: %s",
			failure->portal, failure->text);
}

static void tell_logins(struct cli *cli, const Hv__ArrayItem *item)
{
	size_t connected = 0;

	for (size_t i = 0; i < item->n_states; i++) {
		const Hv__PortalState *s = item->states[i];

		connected += portal_is(s, "connected");
		if (!portal_is(s, "connected"))
			cli_notice(cli, NOTICE_FINDING, "%s goes on trying %s: %s", s->node,
				   s->portal, *s->text ? s->text : "it has no answer yet");
		else if (*s->text)
			cli_notice(cli, NOTICE_NOT_CHECKED, "%s at %s: %s", s->node, s->portal,
				   s->text);
	}
	if (item->n_portals == 1)
		cli_notice(cli, NOTICE_FINDING,
			   "with one portal, a single cable or controller takes the array away");
	if (!cli->options.json)
		out_printf(&cli->out, PLAIN,
			   "array %s: %zu of %zu logins work. Its LUNs: " ALL_LUNS "\n", item->name,
			   connected, item->n_states);
}

static enum hv_rc connect_array(struct cli *cli, Hv__ArrayAdd *add, Hv__ArrayAdd *old)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = send_add(cli, add, "recorded, and the hosts log in");
	const Hv__ArrayItem *item;

	fflush(cli->out.file);
	if (rc == HV_OK)
		rc = array_states(cli, true, &r);
	item = rc == HV_OK ? array_item(r->array_list, add->name) : NULL;
	if (!item)
		return rc;
	array_warn_of_initiators(cli, r->array_list);
	if (!cli->options.force)
		rc = undo_refused(cli, add, old, item);
	if (!cli->options.force && rc == HV_OK)
		rc = undo_failures(cli, add, old, item);
	if (rc == HV_OK)
		tell_logins(cli, item);
	return rc;
}

enum hv_rc cmd_array_add(struct cli *cli)
{
	_cleanup_message_ Hv__ArrayAdd *add = MESSAGE_NEW(array_add), *old = NULL;
	_cleanup_(snapshot_done) struct snapshot now = {0};
	enum hv_rc rc = read_array(cli, add);

	if (rc == HV_OK)
		rc = snapshot_fetch(cli, &now);
	if (rc != HV_OK)
		return rc;
	if (cluster_array(now.c, add->name))
		old = disk_array_command(cluster_array(now.c, add->name));
	if (cli->options.dry_run)
		return send_add(cli, add, NULL);
	cli->json_held = json_array();
	return json_release(cli, connect_array(cli, add, old));
}

/* ---- array remove */

static bool is_by_iscsi(const Hv__ListedLun *lun)
{
	for (size_t i = 0; i < lun->n_hosts; i++)
		if (strcmp(lun->hosts[i]->transport, "iscsi") == 0)
			return true;
	return false;
}

/* A storage that no host reaches may be on this array, too. */
static bool may_use_iscsi(const struct storage *s, const Hv__LunList *list)
{
	bool is_seen = false;

	for (size_t i = 0; i < list->n_luns; i++) {
		if (!wwid_listed(s->source, list->luns[i]->wwid))
			continue;
		if (is_by_iscsi(list->luns[i]))
			return true;
		is_seen = true;
	}
	return !is_seen;
}

static enum hv_rc check_last_paths(struct cli *cli, const Hv__ListedLun *lun, char *const *portals,
				   size_t count)
{
	for (size_t i = 0; i < lun->n_hosts; i++)
		if ((lun_is(lun, "storage") || lun->hosts[i]->n_names) &&
		    lun_needs_portals(lun->hosts[i], portals, count))
			return cli_fail(cli, HV_REFUSED,
					"add another portal first, or remove what uses the LUN",
					"%s would lose its last path to LUN %s: %s",
					lun->hosts[i]->node, lun->wwid, lun->text);
	return HV_OK;
}

/* A host that is down cannot tell of its paths, but needs a portal when it is back. */
static enum hv_rc plan_removal(struct cli *cli, const struct cluster *c, Hv__ArrayRemove *remove)
{
	const struct disk_array *a = cluster_array(c, remove->name);
	_cleanup_survey_ struct lun_survey s = {.c = c};
	enum hv_rc rc = a ? lun_survey(cli, &s) : HV_OK;

	for (size_t i = 0; a && rc == HV_OK && i < s.list->n_luns; i++)
		rc =
		    remove->n_portals
			? check_last_paths(cli, s.list->luns[i], remove->portals, remove->n_portals)
			: check_last_paths(cli, s.list->luns[i], a->portals, a->n_portals);
	for (size_t i = 0; a && rc == HV_OK && i < cluster_lun_count(c); i++) {
		const struct storage *t = cluster_storage_by_name(c, cluster_lun_at(c, i)->storage);

		if (may_use_iscsi(t, s.list))
			MESSAGE_APPEND(remove, storages, hv_xstrdup(t->name));
	}
	return rc;
}

static enum hv_rc disconnect(struct cli *cli, Hv__ArrayRemove *remove)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = send_remove(cli, remove, remove->n_portals ? "changed" : "removed");

	return rc == HV_OK ? array_states(cli, true, &r) : rc;
}

enum hv_rc cmd_array_remove(struct cli *cli)
{
	_cleanup_message_ Hv__ArrayRemove *remove = MESSAGE_NEW(array_remove);
	_cleanup_(snapshot_done) struct snapshot now = {0};
	enum hv_rc rc = cli_check_name(cli, "array", cli->args[0]);

	message_set(&remove->name, cli->args[0]);
	if (rc == HV_OK)
		rc = read_portals(cli, &remove->portals, &remove->n_portals);
	if (rc == HV_OK)
		rc = snapshot_fetch(cli, &now);
	if (rc == HV_OK)
		rc = plan_removal(cli, now.c, remove);
	if (rc != HV_OK)
		return rc;
	if (cli->options.dry_run)
		return send_remove(cli, remove, NULL);
	cli->json_held = json_array();
	return json_release(cli, disconnect(cli, remove));
}

/* ---- storage recount */

enum hv_rc cmd_storage_recount(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("storage %s", cli->args[0]);
	Hv__PathsRecount body = HV__PATHS_RECOUNT__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "storage", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	body.storage = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_PATHS_RECOUNT;
	command.paths_recount = &body;
	return cli_command(
	    cli, &command,
	    &(struct request_words){subject, "its paths are counted anew", .look = ALL_LUNS});
}
