/* SPDX-License-Identifier: GPL-2.0-or-later */
/* image add. */
#include "base/size.h"
#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/image/lookup.h"
#include "cli/image/store.h"
#include "cli/output/notice.h"
#include "cli/storage/storages.h"
#include "proto/image_name.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <jansson.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HELP "hvcluster help image add"

/* Malloc'ed. */
static char *name_of_source(const char *source)
{
	return image_is_url(source) ? image_name_of_url(source) : hv_xstrdup(basename(source));
}

static enum hv_rc read_name(struct cli *cli, char **ret)
{
	const char *source = cli->args[0], *given = cli->options.name;
	_cleanup_free_ char *why = NULL;
	struct stat st;

	*ret = given ? hv_xstrdup(given) : name_of_source(source);
	if (!given && strcmp(source, "-") == 0)
		return cli_fail(cli, HV_USAGE, "hvcluster image add - --name debian.iso",
				"an image from the standard input needs " OPT("--name"));
	if (!given && !**ret && image_is_url(source))
		return cli_fail(
		    cli, HV_USAGE, OPT("--name") " debian.iso",
		    "the URL does not end in a file's name, so the image needs " OPT("--name"));
	if (!image_is_url(source) && strcmp(source, "-") != 0 && stat(source, &st) == 0 &&
	    S_ISDIR(st.st_mode))
		return cli_fail(cli, HV_BAD_INPUT, HELP, "%s is a folder", source);
	why = image_check_new_name(*ret);
	if (why)
		return cli_fail(cli, HV_BAD_INPUT, given ? HELP : OPT("--name NAME") "; " HELP,
				"%s", why);
	return HV_OK;
}

/* A publisher's list has the source's name, which --name may have replaced. */
static enum hv_rc read_checksum(struct cli *cli, const char *name, struct checksum *ret)
{
	_cleanup_free_ char *published = name_of_source(cli->args[0]);
	_cleanup_free_ char *why = checksum_parse(cli->options.checksum, published, ret);

	if (why) {
		free(why);
		why = checksum_parse(cli->options.checksum, name, ret);
	}
	return why ? cli_fail(cli, HV_BAD_INPUT, HELP, "%s", why) : HV_OK;
}

static enum hv_rc read_options(struct cli *cli, struct new_image *image)
{
	const struct options *o = &cli->options;

	if (o->progress && !o->json)
		return cli_fail(cli, HV_USAGE, HELP, OPT("--progress") " needs " OPT("--json"));
	if (o->image_size && !o->image_size[strspn(o->image_size, "0123456789")])
		image->bytes = strtoull(o->image_size, NULL, 10);
	if (o->image_size && (!image->bytes || image->bytes > INT64_MAX))
		return cli_fail(
		    cli, HV_BAD_INPUT, HELP,
		    OPT("--size") " takes a number of bytes above 0, not " SUBJECT_CUT(40),
		    o->image_size);
	return o->image_storage ? cli_check_name(cli, "storage", o->image_storage) : HV_OK;
}

static enum hv_rc check_place(struct cli *cli, const struct host_reply *host, const char *name)
{
	const Hv__ImageList *list = host->body;
	const Hv__ImageStorage *s = list->storages[0];
	_cleanup_free_ char *path = image_path_in(s->folder, name);

	if (list->n_images)
		return cli_fail(cli, HV_EXISTS,
				"another name, or " QUOTED_CMD("hvcluster image remove") " first",
				"%s exists already", list->images[0]->id);
	if (s->elsewhere)
		return cli_fail(cli, HV_REFUSED, SAME_COMMAND " on a host that has the storage",
				"this host cannot use storage %s, but %s can", s->name, host->node);
	if (!s->writable)
		return cli_fail(cli, HV_REFUSED, "another storage, with " OPT("--storage"),
				"storage %s is mounted read-only", s->name);
	if (strlen(path) > HV_PATH_MAX)
		return cli_fail(cli, HV_BAD_INPUT, "a shorter name",
				"the image's path would be longer than %d bytes", HV_PATH_MAX);
	return image_store_check(cli, s->folder, name);
}

/* Before the copy, so that a lost quorum does not throw away a long download. */
static enum hv_rc audit(struct cli *cli, const char *storage, const char *name)
{
	_cleanup_response_ Hv__ControlResponse *accepted = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__ImageChange change = HV__IMAGE_CHANGE__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	change.storage = (char *)storage;
	change.name = (char *)name;
	command.body_case = HV__COMMAND__BODY_IMAGE_CHANGE;
	command.image_change = &change;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = &command;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_COMMAND, &accepted);
}

/* The image is there, whatever the cluster answers now. */
static void show_added(struct cli *cli, const struct host_replies *place,
		       const struct new_image *image, const char *sha256)
{
	const Hv__ImageStorage *s = ((const Hv__ImageList *)place->at[0].body)->storages[0];
	_cleanup_message_ Hv__StoredImage *added = MESSAGE_NEW(stored_image);
	_cleanup_free_ char *warning = NULL;
	struct stat st = {0};

	added->id = hv_xasprintf("%s:%s", s->name, image->name);
	added->path = image_path_in(s->folder, image->name);
	message_set(&added->storage, s->name);
	message_set(&added->name, image->name);
	message_set(&added->kind, image_kind_of(image->name));
	added->size_bytes = image->bytes;
	added->modified_wall_ms =
	    stat(added->path, &st) == 0 ? (uint64_t)st.st_mtime * 1000 : format_now_ms();
	warning = image_store_warning(cli, s->folder, added->path);
	if (warning)
		cli_notice(cli, NOTICE_IMAGE_DOUBT, "%s", warning);
	if (cli->options.json)
		json_show(cli, place->response,
			  json_pack("{so ss so}", "image", json_of(&added->base), "sha256", sha256,
				    "warning", json_text(warning)),
			  cli->options.progress);
	else
		out_printf(&cli->out, PLAIN, "image %s: added, %s, %s%s\n", added->id,
			   HV_SIZE_TEXT(added->size_bytes),
			   *image->checksum.hex ? "checksum verified" : "not verified; SHA-256 ",
			   *image->checksum.hex ? "" : sha256);
}

enum hv_rc cmd_image_add(struct cli *cli)
{
	_cleanup_replies_ struct host_replies place = {0};
	struct new_image image = {.source = cli->args[0]};
	_cleanup_free_ char *name = NULL;
	const Hv__ImageStorage *storage;
	struct checksum sha256;
	enum hv_rc rc = read_options(cli, &image);

	if (rc == HV_OK)
		rc = read_name(cli, &name);
	if (rc == HV_OK && cli->options.checksum)
		rc = read_checksum(cli, name, &image.checksum);
	if (rc == HV_OK)
		rc = image_look(cli, NULL, cli->options.image_storage, name, &place);
	if (rc == HV_OK)
		rc = check_place(cli, &place.at[0], name);
	if (rc != HV_OK)
		return rc;
	storage = ((const Hv__ImageList *)place.at[0].body)->storages[0];
	image.name = name;
	image.folder = storage->folder;
	image.pool_free = storage->free_bytes;
	rc = dry_run_go_on(audit(cli, storage->name, name));
	if (rc == HV_OK)
		rc = dry_run_is_on() ? image_store_try(cli, &image)
				     : image_store(cli, &image, &sha256);
	if (rc == HV_OK && strcmp(image.source, "-") == 0 && !cli->options.checksum &&
	    !cli->options.image_size)
		cli_notice(cli, NOTICE_IMAGE_DOUBT,
			   "the image may be incomplete, because a pipe that breaks looks like one "
			   "that ends: " OPT("--checksum") " or " OPT("--size") " would tell");
	if (rc == HV_OK)
		show_added(cli, &place, &image, sha256.hex);
	return rc;
}
