/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backups extract. The new file has no name until it is whole. A folder's archive comes from the
 * guest's file systems, so it is never unpacked here.
 */
#include "base/size.h"
#include "cli/backups/files.h"
#include "cli/output/new_file.h"

#include <errno.h>
#include <jansson.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct output {
	FILE *file;
	char *folder;
	char *path; /* NULL until the name in `folder` is known, and for standard output */
	struct new_file made;
	bool archive;
	uint64_t bytes, total;
};

static void output_done(struct output *o)
{
	new_file_done(&o->made);
	free(o->path);
	free(o->folder);
}

static enum hv_rc fail_to_write(struct cli *cli, const struct output *o)
{
	const char *name = o->path ? o->path : o->folder ? o->folder : "standard output";

	if (errno == EEXIST)
		return cli_fail(cli, HV_EXISTS, "another name" COMMA_OR OPT("--overwrite"),
				"%s exists", name);
	return cli_fail(cli, HV_IO, "another place after " OPT("--to"), "cannot write %s: %s", name,
			strerror(errno));
}

/* A link is not followed, and a device is not replaced. */
static enum hv_rc check_name(struct cli *cli, const struct output *o)
{
	struct stat st;

	if (lstat(o->path, &st) != 0)
		return errno == ENOENT ? HV_OK : fail_to_write(cli, o);
	if (!S_ISREG(st.st_mode))
		return cli_fail(cli, HV_EXISTS, "another name, or '--to -' for standard output",
				TYPED("%s") " exists, and is no regular file", o->path);
	errno = EEXIST;
	return cli->options.overwrite ? HV_OK : fail_to_write(cli, o);
}

static enum hv_rc open_output(struct cli *cli, struct output *o)
{
	const char *to = cli->options.to;
	_cleanup_free_ char *copy = hv_xstrdup(to);
	enum hv_rc rc = HV_OK;
	struct stat st;

	if (to[strlen(to) - 1] != '/' && (stat(to, &st) != 0 || !S_ISDIR(st.st_mode))) {
		o->path = hv_xstrdup(to);
		rc = check_name(cli, o);
	}
	o->folder = hv_xstrdup(o->path ? dirname(copy) : to);
	if (rc != HV_OK)
		return rc;
	if (!new_file_open(&o->made, o->folder))
		return fail_to_write(cli, o);
	o->file = o->made.file;
	return HV_OK;
}

/* The name comes from the command line, since the guest chooses where a link leads. */
static enum hv_rc choose_name(struct cli *cli, struct output *o)
{
	_cleanup_free_ char *copy = hv_xstrdup(cli->args[1]);
	const char *name = basename(copy);

	if (strcmp(name, "/") == 0 || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
		name = cli->args[0];
	o->path = hv_xasprintf("%s%s%s%s", o->folder, strrchr(o->folder, 0)[-1] == '/' ? "" : "/",
			       name, o->archive ? ".tar" : "");
	return check_name(cli, o);
}

static enum hv_rc take_data(struct files *f, const Hv__FilesPart *part, void *output)
{
	struct output *o = output;

	if (part->file) {
		progress_clear(&f->progress);
		o->archive = strcmp(part->file->type, "folder") == 0;
		o->total = part->file->bytes;
		return o->folder && !o->path ? choose_name(f->cli, o) : HV_OK;
	}
	if (part->data.len && fwrite(part->data.data, part->data.len, 1, o->file) != 1)
		return fail_to_write(f->cli, o);
	o->bytes += part->data.len;
	if (o->total)
		f->permille = (uint32_t)(o->bytes / (o->total / 1000 + 1));
	else
		snprintf(f->title, sizeof(f->title), "reading: %s", HV_SIZE_TEXT(o->bytes));
	return HV_OK;
}

static enum hv_rc finish(struct files *f, struct output *o)
{
	struct cli *cli = f->cli;

	if (fflush(o->file) != 0 ||
	    (o->path && !new_file_finish(&o->made, o->path, cli->options.overwrite)))
		return fail_to_write(cli, o);
	if (o->path && cli->options.json)
		json_show(cli, f->link.response,
			  json_pack("{so so sI sb}", "point", json_of(&f->point->point->base), "to",
				    json_text(o->path), "bytes", (json_int_t)o->bytes, "archive",
				    o->archive),
			  false);
	else if (o->path)
		out_printf(&cli->out, PLAIN, "%s: %s%s from restore point %s\n", o->path,
			   o->archive ? "a tar archive of " : "", HV_SIZE_TEXT(o->bytes),
			   f->point->point->id);
	return HV_OK;
}

enum hv_rc cmd_backups_extract(struct cli *cli)
{
	_cleanup_(output_done) struct output o = {0};
	_cleanup_files_ struct files f = {0};
	const char *to = cli->options.to;
	enum hv_rc rc = HV_OK;

	if (!to || !*to)
		return cli_fail(cli, HV_USAGE,
				OPT("--to FILE") ", " OPT("--to FOLDER") " or '--to -'",
				"no place for the file is named");
	if (strcmp(to, "-") != 0)
		rc = open_output(cli, &o);
	else if (cli->options.json)
		return cli_fail(cli, HV_USAGE, "one of them",
				OPT("--json") " and '--to -' exclude each other");
	else if (cli->out.terminal)
		return cli_fail(
		    cli, HV_USAGE, SAME_COMMAND " with '| less'",
		    "a guest's file is not written to a terminal, which it could command");
	else
		o.file = cli->out.file;
	if (rc == HV_OK)
		rc = files_open(cli, cli->args[1], &f);
	if (rc == HV_OK)
		rc = files_ask(&f, cli->args[1], true, take_data, &o);
	return rc == HV_OK ? finish(&f, &o) : rc;
}
