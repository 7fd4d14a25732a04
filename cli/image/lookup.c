/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/image/lookup.h"

#include "cli/output/notice.h"
#include "proto/image_name.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define TRIES 1000 /* clusterd reads some more definitions with each */

/* NULL: the word does not begin with a storage's name and a colon. */
static char *storage_in(const char *word)
{
	_cleanup_free_ char *storage = hv_xstrndup(word, strcspn(word, ":"));

	return strchr(word, ':') && hv_name_valid(storage) ? steal_ptr(storage) : NULL;
}

bool image_is_named(const char *word)
{
	_cleanup_free_ char *storage = storage_in(word);

	return storage && access(word, F_OK) != 0;
}

bool image_is_bare_name(const char *word)
{
	return image_kind_of(word) && !strpbrk(word, "/:") && access(word, F_OK) != 0;
}

bool image_is_url(const char *word)
{
	_cleanup_free_ char *scheme = storage_in(word);

	return scheme && strncmp(word + strlen(scheme), "://", strlen("://")) == 0;
}

enum hv_rc image_ask(struct cli *cli, struct host_query query, const char *storage,
		     const char *name, struct host_replies *ret)
{
	Hv__ImageQuery request = HV__IMAGE_QUERY__INIT;
	enum hv_rc rc = HV_TRY_AGAIN;
	bool quiet = query.quiet;

	request.storage = (char *)(storage ? storage : "");
	request.name = (char *)(name ? name : "");
	query.request = &request.base;
	query.quiet = true;
	for (int i = 0; i < TRIES && rc == HV_TRY_AGAIN; i++) {
		host_replies_done(ret);
		rc = cli_query_one(cli, &query, ret);
	}
	return rc == HV_OK || quiet ? rc : cli_query_report(cli, ret);
}

enum hv_rc image_look(struct cli *cli, const char *vm, const char *storage, const char *name,
		      struct host_replies *ret)
{
	enum hv_rc rc = image_ask(cli, (struct host_query){.kind = HV_QUERY_IMAGE_LIST, .vm = vm},
				  storage, name, ret);
	const Hv__ImageList *list = ret->at[0].body;

	if (rc != HV_OK)
		return rc;
	if (!list->n_storages)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster image list",
				"the storage has no folder, which images need");
	if (*list->storages[0]->error)
		return cli_fail(cli, HV_IO, "hvcluster storage list", "%s",
				list->storages[0]->error);
	return HV_OK;
}

enum hv_rc image_find(struct cli *cli, const char *vm, const char *word, struct host_replies *ret)
{
	_cleanup_free_ char *storage = storage_in(word);
	const char *name = storage ? word + strlen(storage) + 1 : word;
	const Hv__ImageList *list;
	enum hv_rc rc;

	if (image_is_url(word))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster image add URL --checksum SUM",
				"an image must be fetched into a storage before it is used");
	if (!*name || *word == '/')
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster image list",
				"an image is named STORAGE:NAME, not " SUBJECT_CUT(200), word);
	rc = image_look(cli, vm, storage, name, ret);
	list = ret->at[0].body;
	if (rc == HV_OK && !list->n_images)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster image list",
				"storage %s has no image " SUBJECT, list->storages[0]->name, name);
	return rc;
}

static enum hv_rc find_bare_name(struct cli *cli, const char *vm, const char *name,
				 struct host_replies *ret)
{
	const struct host_query query = {.kind = HV_QUERY_IMAGE_LIST, .vm = vm, .quiet = true};
	const Hv__ImageList *list =
	    image_ask(cli, query, NULL, name, ret) == HV_OK ? ret->at[0].body : NULL;

	if (!list || !list->n_images)
		return cli_fail(
		    cli, HV_NOT_FOUND,
		    "its path, or STORAGE:NAME from " QUOTED_CMD("hvcluster image list"), "%s: %s",
		    name, strerror(ENOENT));
	cli_notice(cli, NOTICE_UNDERSTOOD, "%s is the image %s", name, list->images[0]->id);
	return HV_OK;
}

enum hv_rc image_path(struct cli *cli, const char *vm, const char *word, char **ret)
{
	_cleanup_replies_ struct host_replies found = {0};
	enum hv_rc rc =
	    (image_is_bare_name(word) ? find_bare_name : image_find)(cli, vm, word, &found);
	const Hv__ImageList *list = found.at[0].body;

	if (rc != HV_OK)
		return rc;
	hv_assert(list);
	*ret = hv_xstrdup(list->images[0]->path);
	return HV_OK;
}
