/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/remains.h"

#include "cli/await.h"
#include "proto/message.h"
#include "storage/innermost.h"

#define STORAGES_MS 120000

void remains_done(struct remains *r)
{
	host_replies_done(&r->hosts);
	free((void *)r->files);
	*r = (struct remains){0};
}

const Hv__Remnant *remains_on(const struct remains *r, size_t host, size_t file)
{
	const Hv__Remains *answer = r->hosts.at[host].body;

	return answer && answer->n_files == r->count ? answer->files[file] : NULL;
}

void remains_ask(struct cli *cli, const Hv__RemainsQuery *request, struct remains *ret)
{
	const struct host_query query = {
	    .kind = HV_QUERY_REMAINS, .request = &request->base, .all = true, .quiet = true};

	if (cli_query(cli, &query, &ret->hosts) != HV_OK)
		return;
	for (size_t host = 0; host < ret->hosts.count; host++) {
		const Hv__Remains *answer = ret->hosts.at[host].body;

		if (!answer || (ret->answered && answer->n_files != ret->count)) {
			ret->silent = &ret->hosts.at[host];
			continue;
		}
		if (!ret->answered)
			ret->files = hv_xcalloc(answer->n_files + 1, sizeof(void *));
		ret->answered = answer;
		ret->count = answer->n_files;
		ret->huge_pages = answer->huge_pages;
		for (size_t i = 0; i < ret->count; i++)
			if (!ret->files[i] || answer->files[i]->state > ret->files[i]->state)
				ret->files[i] = answer->files[i];
	}
}

void remains_of_xml(struct cli *cli, const Hv__StorageListResponse *storages, const char *xml,
		    struct remains *ret)
{
	_cleanup_message_ Hv__RemainsQuery *request = MESSAGE_NEW(remains_query);

	message_set(&request->xml, xml);
	for (size_t i = 0; i < storages->n_storages; i++)
		MESSAGE_APPEND(request, places, hv_xstrdup(storages->storages[i]->place));
	remains_ask(cli, request, ret);
}

size_t remains_count(const struct remains *r, Hv__Remnant__Kind kind, Hv__Remnant__State state)
{
	size_t count = 0;

	for (size_t i = 0; i < r->count; i++)
		count += r->files[i]->kind == kind && r->files[i]->state == state;
	return count;
}

size_t remains_count_kind(const struct remains *r, Hv__Remnant__Kind kind)
{
	size_t count = 0;

	for (size_t i = 0; i < r->count; i++)
		count += r->files[i]->kind == kind;
	return count;
}

const Hv__Remnant *remains_disk(const struct remains *r, const char *source)
{
	for (size_t i = 0; i < r->count; i++)
		if (r->files[i]->kind == REMNANT_KIND(DISK) &&
		    strcmp(r->files[i]->source, source) == 0)
			return r->files[i];
	return NULL;
}

static bool lacks_file(const struct remains *r, const char *node, size_t file)
{
	for (size_t host = 0; host < r->hosts.count; host++) {
		const Hv__Remnant *f = remains_on(r, host, file);

		if (f && strcmp(r->hosts.at[host].node, node) == 0)
			return f->state == REMNANT(MISSING);
	}
	return false;
}

bool remains_is_gone(const struct remains *r, const Hv__StorageListResponse *storages, size_t file)
{
	const Hv__StorageItem *s =
	    INNERMOST_ITEM(r->files[file]->source, storages->storages, storages->n_storages, place);
	bool searched = !s;

	if (r->silent || r->files[file]->state != REMNANT(MISSING))
		return false;
	for (size_t i = 0; s && i < s->n_hosts; i++) {
		if (s->hosts[i]->usable && lacks_file(r, s->hosts[i]->node, file))
			searched = true;
		else if (!s->shared && strcmp(s->hosts[i]->state, "excluded") != 0)
			return false;
	}
	return searched;
}

bool remains_must_wait(const Hv__StorageListResponse *list)
{
	for (size_t i = 0; i < list->n_storages; i++)
		for (size_t k = 0; k < list->storages[i]->n_hosts; k++)
			if (strcmp(list->storages[i]->hosts[k]->state, "waiting") == 0)
				return true;
	return false;
}

/* A storage that stays away fails only its own VMs. */
void remains_await_storages(struct cli *cli, uint64_t began_ms)
{
	_cleanup_await_ struct await a = {
	    .cli = cli, .began_ms = began_ms, .limit_ms = STORAGES_MS};
	Hv__StorageListRequest list = HV__STORAGE_LIST_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_STORAGE_LIST;
	request.storage_list = &list;
	while (cli_await(&a, &request) && remains_must_wait(a.answer->storage_list))
		await_step(&a, "the hosts look at the storages");
}
