/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text.h"
#include "cli/backups/location.h"
#include "cli/parse/path_word.h"

#include "proto/storage_kind.h"
#include "storage/innermost.h"

#include <string.h>

#define FORMS "/srv/backup, the name of a storage, or s3:https://HOST/BUCKET"

bool location_is_s3(const char *location)
{
	return text_starts(location, "s3:");
}

static enum hv_rc read_s3(struct cli *cli, const char *word, char **ret)
{
	const char *host = strstr(word, "://"), *bucket = host ? strchr(host + 3, '/') : NULL;
	size_t len = strlen(word);

	/* Without a path, the host must be BUCKET.HOST. */
	if ((!text_starts(word, "s3:https://") && !text_starts(word, "s3:http://")) || !host ||
	    bucket == host + 3 || !((bucket && bucket[strspn(bucket, "/")]) || strchr(host, '.')))
		return cli_fail(cli, HV_BAD_INPUT, "s3:https://HOST/BUCKET[/PREFIX]",
				SUBJECT_CUT(200) " does not name a server and a bucket", word);
	while (word[len - 1] == '/')
		len--;
	*ret = hv_xstrndup(word, len);
	return HV_OK;
}

static enum hv_rc read_storage(struct cli *cli, const char *name, char **ret)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base, &r);

	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < r->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = r->storage_list->storages[i];

		if (strcmp(s->name, name) != 0)
			continue;
		if (!storage_at_has(s->place, CAN_FOLDERS))
			return cli_fail(cli, HV_BAD_INPUT, FORMS,
					"storage %s is a %s, and backups need a folder", name,
					s->kind);
		*ret = hv_xasprintf("%s/backups", s->place);
		storage_place_tidy(*ret);
		return HV_OK;
	}
	return cli_fail(cli, HV_NOT_FOUND,
			CMD("hvcluster storage list") OR_ELSE "a folder's absolute path",
			"there is no storage " SUBJECT, name);
}

enum hv_rc location_read(struct cli *cli, const char *word, char **ret)
{
	if (*word == '/' || *word == '.') {
		*ret = path_word_absolute(word);
		storage_place_tidy(*ret);
		return HV_OK;
	}
	if (strchr(word, '@')) /* the word is not repeated: it may have a key in it */
		return cli_fail(cli, HV_BAD_INPUT,
				FORMS
				"; " OPT("--key-id") " and " OPT("--secret-key-file") " for S3",
				"a location has no user name or key in it");
	if (location_is_s3(word))
		return read_s3(cli, word, ret);
	if (hv_name_valid(word))
		return read_storage(cli, word, ret);
	return cli_fail(
	    cli, HV_BAD_INPUT,
	    strstr(word, ":/") && !strstr(word, "://")
		? CMD("hvcluster storage add NAME PATH --nfs SERVER:/EXPORT") ", then that NAME"
		: FORMS,
	    SUBJECT_CUT(200) " is neither an absolute path, nor a storage, nor a bucket", word);
}

/* The result lies in *ret_list. NULL: none, or not known. */
static const Hv__StorageItem *storage_of(struct cli *cli, const char *location,
					 Hv__ControlResponse **ret_list)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	const Hv__StorageListResponse *list;

	if (location_is_s3(location) ||
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base,
				 ret_list) != HV_OK)
		return NULL;
	list = (*ret_list)->storage_list;
	return INNERMOST_ITEM(location, list->storages, list->n_storages, place);
}

enum hv_rc location_check_storage(struct cli *cli, const char *location)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__StorageItem *s = storage_of(cli, location, &r);
	enum storage_kind kind;

	if (!s)
		return HV_OK;
	kind = storage_kind_find(s->kind);
	if (!storage_kind_has(kind, CAN_FOLDERS) || storage_kind_has(kind, CAN_COPIES))
		return HV_OK;
	return cli_fail(cli, HV_REFUSED, "a folder elsewhere, NFS or S3",
			"storage " SUBJECT " is %s, which cannot keep backups", s->name,
			storage_kind_title(kind));
}

char *location_warning(struct cli *cli, const char *location)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__StorageItem *inner = storage_of(cli, location, &r);

	if (!inner || !inner->vms)
		return hv_xstrdup("");
	return hv_xasprintf(
	    "%s is on storage %s, which has disks of VMs: if that storage is lost, so "
	    "are their backups, and if backups fill it, the VMs pause",
	    location, inner->name);
}
