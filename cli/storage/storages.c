/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/storage/storages.h"

#include "cli/output/notice.h"
#include "cli/query.h"
#include "proto/beside_backups.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"

#include <string.h>

#define SPACE_MS 3000 /* a silent host must not hold up the list */

static bool is_usable_on(const Hv__StorageItem *s, const char *node)
{
	for (size_t i = 0; i < s->n_hosts; i++)
		if (s->hosts[i]->usable && (!node || strcmp(s->hosts[i]->node, node) == 0))
			return true;
	return false;
}

static int by_place(const void *place, const void *space)
{
	return strcmp(place, (*(Hv__StorageSpace *const *)space)->place);
}

/* False: the host has not told the size. */
static bool take_space(Hv__StorageItem *s, const struct host_reply *from)
{
	const Hv__HostSpace *host = from->body;
	Hv__StorageSpace *const *space = NULL;

	if (host && host->n_storages && is_usable_on(s, from->node))
		space = bsearch(s->place, host->storages, host->n_storages, sizeof(*host->storages),
				by_place);
	if (!space)
		return false;
	s->size_bytes = (*space)->size_bytes;
	s->free_bytes = (*space)->free_bytes;
	s->trash_bytes = (*space)->trash_bytes;
	s->used_percent = (*space)->used_percent;
	return true;
}

/* False: another host may know more. */
static bool ask_space(struct cli *cli, bool all, Hv__StorageListResponse *list)
{
	const struct host_query query = {
	    .kind = HV_QUERY_STORAGE_SPACE, .all = all, .quiet = true, .timeout_ms = SPACE_MS};
	_cleanup_replies_ struct host_replies replies = {0};
	bool complete = true;

	if (cli_query(cli, &query, &replies) != HV_OK)
		return false;
	for (size_t i = 0; i < list->n_storages; i++) {
		Hv__StorageItem *s = list->storages[i];
		bool known = s->size_bytes || !is_usable_on(s, NULL);

		for (size_t k = 0; !known && k < replies.count; k++)
			known = take_space(s, &replies.at[k]);
		complete = complete && known;
	}
	return complete;
}

enum hv_rc cli_storages(struct cli *cli, const char *name, bool quiet, Hv__ControlResponse **ret)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	enum hv_rc rc;

	query.name = (char *)(name ? name : "");
	rc = (quiet ? cli_ask_list_quietly
		    : cli_ask_list)(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base, ret);
	if (rc == HV_OK && (*ret)->storage_list->n_storages &&
	    !ask_space(cli, false, (*ret)->storage_list))
		ask_space(cli, true, (*ret)->storage_list);
	return rc;
}

bool cli_storage_excludes(struct cli *cli, const char *folder, const char *node, const char *maker)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	const Hv__StorageItem *inner = NULL;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base,
				 &response) != HV_OK)
		return false;
	for (size_t i = 0; i < response->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = response->storage_list->storages[i];

		if (!s->automatic &&
		    innermost_place(folder, &s->place, 1, inner ? inner->place : NULL))
			inner = s;
	}
	if (inner && maker && !storage_kind_has(storage_kind_find(inner->kind), CAN_SHARE) &&
	    strcmp(node, maker) != 0)
		return true;
	for (size_t i = 0; inner && i < inner->n_only_hosts; i++)
		if (strcmp(inner->only_hosts[i], node) == 0)
			return false;
	return inner && inner->n_only_hosts;
}

void cli_storage_warn_of_backups(struct cli *cli, const char *folder, bool named)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__StorageItem *s;

	if (!*folder || cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST,
					     &query.base, &r) != HV_OK)
		return;
	s = INNERMOST_ITEM(folder, r->storage_list->storages, r->storage_list->n_storages, place);
	if (s && *s->backup_target && (named || !s->vms))
		cli_notice(cli, NOTICE_BESIDE_BACKUPS, BESIDE_BACKUPS, s->name, s->backup_target);
}

bool cli_file_ask(struct cli *cli, const char *path, struct host_replies *ret)
{
	_cleanup_message_ Hv__CanRunQuery *request = MESSAGE_NEW(can_run_query);
	const struct host_query query = {
	    .kind = HV_QUERY_CAN_RUN, .request = &request->base, .all = true, .quiet = true};

	message_set(&request->xml, "<domain/>");
	request->running = request->dry_run = true; /* the XML is taken as it is */
	MESSAGE_APPEND(request, files, hv_xstrdup(path));
	return cli_query(cli, &query, ret) == HV_OK;
}

bool cli_file_is_missing(const void *answer)
{
	const Hv__CanRunAnswer *a = answer;

	for (size_t i = 0; a && i < a->n_obstacles; i++)
		if (strcmp(a->obstacles[i]->kind, "file") == 0)
			return true;
	return false;
}
