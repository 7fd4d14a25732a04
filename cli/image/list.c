/* SPDX-License-Identifier: GPL-2.0-or-later */
/* image list and image remove. */
#include "base/size.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/image/lookup.h"
#include "proto/effect_list.h"
#include "proto/message.h"

#include <jansson.h>
#include <string.h>

#define OTHERS_MAX 16 /* storages that are asked for on other hosts, one after the other */
#define USERS_SHOWN 5

/* Fills in a storage that this host lacks. */
static void ask_other_host(struct cli *cli, Hv__ImageList *list, Hv__ImageStorage **storage)
{
	const struct host_query query = {.kind = HV_QUERY_IMAGE_LIST, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	Hv__ImageList *more;

	if (image_ask(cli, query, (*storage)->name, NULL, &replies) != HV_OK)
		return;
	more = replies.at[0].body;
	if (!more->n_storages)
		return;
	message_freep(storage);
	*storage = more->storages[--more->n_storages];
	for (size_t i = 0; i < more->n_images; i++)
		MESSAGE_APPEND(list, images, more->images[i]);
	more->n_images = 0;
}

static char *users_text(const Hv__StoredImage *image)
{
	char *text = hv_xstrdup("");

	for (size_t i = 0; i < image->n_used_by && i <= USERS_SHOWN; i++) {
		_cleanup_free_ char *before = text;

		text = i < USERS_SHOWN
			   ? hv_xasprintf("%s%s%s", before, i ? ", " : "", image->used_by[i])
			   : hv_xasprintf("%s and %zu more", before, image->n_used_by - i);
	}
	return text;
}

static void show_images(const struct out *o, const Hv__ImageList *list)
{
	_cleanup_(table_done) struct table t = {0};
	char ago[FORMAT_LEN];

	table_init(&t, 0, "IMAGE|KIND|>SIZE|MODIFIED|USED BY");
	for (size_t i = 0; i < list->n_images; i++) {
		const Hv__StoredImage *image = list->images[i];
		_cleanup_free_ char *users = users_text(image);

		table_cell(&t, BOLD, "%s", image->id);
		table_cell(&t, PLAIN, "%s", image->kind);
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(image->size_bytes));
		table_cell(&t, DIM, "%s",
			   format_ago(ago, image->modified_wall_ms, format_now_ms()));
		table_cell(&t, PLAIN, "%s", users);
	}
	table_print(&t, o);
	if (!list->n_storages)
		out_printf(
		    o, PLAIN,
		    "No storage for images. Name a shared folder: hvcluster settings set vm_folder "
		    "/srv/vms\n");
	else if (!list->n_images)
		out_printf(o, PLAIN, "No images. Add one: hvcluster help image add\n");
	for (size_t i = 0; i < list->n_storages; i++)
		if (*list->storages[i]->error)
			out_printf(o, YELLOW, "Images of %s are missing here: %s\n",
				   list->storages[i]->name, list->storages[i]->error);
		else if (list->storages[i]->local)
			out_printf(o, DIM,
				   "Storage %s is local: other hosts have their own images.\n",
				   list->storages[i]->name);
}

enum hv_rc cmd_image_list(struct cli *cli)
{
	const struct host_query query = {.kind = HV_QUERY_IMAGE_LIST};
	_cleanup_replies_ struct host_replies replies = {0};
	const char *only = cli->args[0];
	enum hv_rc rc = only ? cli_check_name(cli, "storage", only) : HV_OK;
	Hv__ImageList *list;

	if (rc == HV_OK)
		rc = image_ask(cli, query, only, NULL, &replies);
	if (rc != HV_OK)
		return rc;
	list = replies.at[0].body;
	for (size_t i = 0, asked = 0; !only && i < list->n_storages; i++)
		if (list->storages[i]->elsewhere && asked++ < OTHERS_MAX)
			ask_other_host(cli, list, &list->storages[i]);
	if (cli->options.json) {
		json_show(cli, replies.response, json_of(&list->base), false);
		return HV_OK;
	}
	show_stale(cli, replies.response);
	show_images(&cli->out, list);
	return HV_OK;
}

/* ---- image remove */

static enum hv_rc find_unused(struct cli *cli, struct host_replies *found,
			      const Hv__StoredImage **ret)
{
	enum hv_rc rc = image_find(cli, NULL, cli->args[0], found);
	_cleanup_free_ char *users = NULL, *hint = NULL;

	if (rc != HV_OK)
		return rc;
	*ret = ((const Hv__ImageList *)found->at[0].body)->images[0];
	if (!(*ret)->n_used_by)
		return HV_OK;
	users = users_text(*ret);
	hint = hv_xasprintf("hvcluster %s %s",
			    strcmp((*ret)->kind, "iso") == 0 ? "media eject" : "disk list",
			    (*ret)->used_by[0]);
	cli_fail(cli, HV_REFUSED, hint, "%s is used by VM%s %s", (*ret)->id,
		 (*ret)->n_used_by > 1 ? "s" : "", users);
	return HV_REFUSED;
}

enum hv_rc loss_of_image(struct cli *cli, struct loss *loss)
{
	_cleanup_replies_ struct host_replies found = {0};
	const Hv__StoredImage *image = NULL;
	enum hv_rc rc = find_unused(cli, &found, &image);

	if (rc == HV_OK)
		loss_add(loss, "%s (%s) will be deleted.", image->path,
			 HV_SIZE_TEXT(image->size_bytes));
	return rc;
}

static enum hv_rc tell_deletion(const Hv__StoredImage *image)
{
	_cleanup_free_ char *detail =
	    hv_xasprintf("image %s (%s)", image->name, HV_SIZE_TEXT(image->size_bytes));
	Hv__Effect effect = HV__EFFECT__INIT;

	effect.kind = (char *)effect_kind_info(EFFECT_DATA_DELETED)->code;
	effect.asked = true;
	effect.object = image->storage;
	effect.detail = detail;
	effect.bytes = image->size_bytes;
	dry_run_effect(&effect);
	return dry_run_before_write();
}

enum hv_rc cmd_image_remove(struct cli *cli)
{
	const struct host_query query = {.kind = HV_QUERY_IMAGE_REMOVE};
	_cleanup_replies_ struct host_replies found = {0}, removed = {0};
	const Hv__StoredImage *image = NULL;
	enum hv_rc rc = find_unused(cli, &found, &image);

	if (rc == HV_OK && dry_run_is_on())
		return tell_deletion(image);
	if (rc == HV_OK)
		rc = image_ask(cli, query, image->storage, image->name, &removed);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		json_show(cli, removed.response,
			  json_pack("{so}", "image", json_of(removed.at[0].body)), false);
	else if (((const Hv__ImageList *)found.at[0].body)->storages[0]->local)
		out_printf(&cli->out, PLAIN,
			   "image %s: removed on %s; other hosts keep their own\n", image->id,
			   removed.at[0].node);
	else
		out_printf(&cli->out, PLAIN, "image %s: removed\n", image->id);
	return HV_OK;
}
