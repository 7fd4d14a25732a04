/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/remains.h"

#include "proto/message.h"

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
		ret->answered = true;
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
