/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The session of files.h, and `backups files`. */
#include "cli/backups/files.h"

#include "base/clock.h"
#include "base/frame_io.h"
#include "base/size.h"
#include "cli/output/document.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "proto/message.h"

#include <jansson.h>
#include <poll.h>
#include <string.h>
#include <time.h>

#define DRAW_MS 250

void files_done(struct files *f)
{
	progress_end(&f->progress);
	message_freep(&f->opened);
	host_replies_done(&f->link);
	lookup_done(&f->lookup);
}

/* ---- the stream */

/* The host has the time limits, and the stream ends with the host. */
static enum hv_rc receive(struct files *f, Hv__FilesPart **ret)
{
	static uint64_t drawn_ms;
	Hv__OpInfo op = HV__OP_INFO__INIT;
	enum hv_rc rc;

	op.permille = f->permille;
	do {
		if (mono_ms() - drawn_ms >= DRAW_MS) {
			drawn_ms = mono_ms();
			progress_show(&f->progress, f->title, &op, drawn_ms);
		}
	} while (poll(&(struct pollfd){.fd = f->link.stream, .events = POLLIN}, 1, DRAW_MS) <= 0);
	rc = frame_receive(f->link.stream, &hv__files_part__descriptor, FRAME_SEND_MS, ret);
	if (rc != HV_OK || (*ret)->end)
		progress_clear(&f->progress);
	f->broken = rc != HV_OK;
	if (rc != HV_OK)
		return cli_fail(f->cli, HV_TRY_AGAIN, SAME_COMMAND " again",
				"the connection to %s has ended", f->link.at[0].node);
	if ((*ret)->rc == HV_OK)
		return HV_OK;
	return cli_fail(f->cli, (*ret)->rc <= HV_BAD_CONFIG ? (enum hv_rc)(*ret)->rc : HV_FAILED,
			NULL, "%s", (*ret)->text);
}

static enum hv_rc check_path(struct cli *cli, const char *path)
{
	if (*path == '/')
		return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT,
			"a path such as /etc/fstab; Windows' C:\\Users is /Users",
			"the path " SUBJECT_CUT(80) " does not begin with '/'", path);
}

enum hv_rc files_open(struct cli *cli, const char *path, struct files *f)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_BACKUP_FILES, .request = &request.base};
	enum hv_rc rc = check_path(cli, path);

	f->cli = cli;
	if (rc == HV_OK)
		rc = lookup_point(cli, cli->args[0], cli->options.point, &f->lookup, &f->point);
	if (rc != HV_OK)
		return rc;
	if (!cli->options.point && f->lookup.n_unreadable)
		cli_notice(cli, NOTICE_INCOMPLETE, "there may be newer restore points: %s",
			   f->lookup.unreadable[0]);
	request.target = (char *)f->point->target;
	request.vm = f->point->point->uuid;
	request.point = f->point->point->id;
	request.by_filesystem = cli->options.by_filesystem;
	if (f->point->point->damaged)
		cli_notice(cli, NOTICE_POINT_DAMAGED,
			   "restore point %s is damaged, so some files cannot be read",
			   request.point);
	progress_begin(&f->progress, &cli->err,
		       cli->options.json || (cli->options.to && strcmp(cli->options.to, "-") == 0),
		       mono_ms());
	snprintf(f->title, sizeof(f->title), "opening restore point %s", request.point);
	rc = cli_query_one(cli, &query, &f->link);
	if (rc == HV_OK)
		rc = receive(f, &f->opened);
	for (size_t i = 0; rc == HV_OK && i < f->opened->n_notes; i++)
		cli_notice(cli, NOTICE_POINT, "%s", f->opened->notes[i]);
	return rc;
}

enum hv_rc files_ask(struct files *f, const char *path, bool fetch, files_take *take, void *user)
{
	Hv__FilesRequest request = HV__FILES_REQUEST__INIT;
	enum hv_rc rc = check_path(f->cli, path);

	if (rc != HV_OK)
		return rc;
	request.path = (char *)path;
	request.fetch = fetch;
	snprintf(f->title, sizeof(f->title), "reading");
	/* A host that has ended the session has left its reason in the stream. */
	frame_send(f->link.stream, &request.base, FRAME_SEND_MS);
	for (bool first = true, end = false; rc == HV_OK && !end; first = false) {
		_cleanup_message_ Hv__FilesPart *part = NULL;

		rc = receive(f, &part);
		if (rc != HV_OK)
			break;
		end = part->end;
		rc = first == !!part->file ? take(f, part, user)
					   : cli_fail(f->cli, HV_PROTOCOL, "hvcluster upgrade",
						      "the host's answer is not understood");
		f->broken = rc != HV_OK;
	}
	return rc;
}

/* ---- backups files */

struct listing {
	json_t *document;
	struct table table;
};

static const char *date_text(char buf[FORMAT_LEN], int64_t time_s)
{
	time_t then = (time_t)time_s;
	struct tm t;

	return localtime_r(&then, &t) && strftime(buf, FORMAT_LEN, "%Y-%m-%d %H:%M", &t) ? buf
											 : "-";
}

static void add_entry(const struct cli *cli, struct listing *l, const Hv__GuestFile *e)
{
	char buf[FORMAT_LEN];

	if (cli->options.json) {
		json_array_append_new(json_object_get(l->document, "entries"), json_of(&e->base));
		return;
	}
	table_cell(&l->table, PLAIN, "%s", e->type);
	table_cell(&l->table, PLAIN, "%s", strcmp(e->type, "file") ? "-" : HV_SIZE_TEXT(e->bytes));
	table_cell(&l->table, PLAIN, "%s",
		   strcmp(e->type, "unreadable") ? date_text(buf, e->time_s) : "-");
	table_cell(&l->table, strcmp(e->type, "folder") ? PLAIN : BOLD, "%s%s%s", e->name,
		   *e->link ? " -> " : "", e->link);
}

static enum hv_rc take_entries(struct files *f, const Hv__FilesPart *part, void *listing)
{
	struct listing *l = listing;

	if (part->file)
		json_object_set_new(l->document, "file", json_of(&part->file->base));
	if (part->file && strcmp(part->file->type, "folder") != 0 && !f->cli->options.json)
		add_entry(f->cli, l, part->file);
	for (size_t i = 0; i < part->n_entries; i++)
		add_entry(f->cli, l, part->entries[i]);
	return HV_OK;
}

static enum hv_rc list_path(struct files *f, const char *path)
{
	json_auto_t *document =
	    json_pack("{so so s[] s[]}", "point", json_of(&f->point->point->base), "target",
		      json_text(f->point->target), "notes", "entries");
	struct listing l = {.document = document};
	struct cli *cli = f->cli;
	char date[FORMAT_LEN];
	enum hv_rc rc;

	for (size_t i = 0; i < f->opened->n_notes; i++)
		json_array_append_new(json_object_get(document, "notes"),
				      json_text(f->opened->notes[i]));
	table_init(&l.table, 0, "TYPE|>SIZE|DATE|NAME");
	rc = files_ask(f, path, false, take_entries, &l);
	if (rc == HV_OK && cli->options.json) {
		json_show(cli, f->link.response, steal_ptr(document), cli->options.more_paths);
	} else if (rc == HV_OK) {
		out_printf(
		    &cli->out, DIM, "%s in restore point %s of %s%s\n",
		    json_string_value(json_object_get(json_object_get(document, "file"), "name")),
		    f->point->point->id,
		    date_text(date, (int64_t)(point_wall_ms(f->point->point) / 1000)),
		    table_rows(&l.table) ? ":" : " is empty.");
		if (table_rows(&l.table))
			table_print(&l.table, &cli->out);
	}
	table_done(&l.table);
	if (cli->options.more_paths) /* the caller waits for an error, too */
		document_flush(cli);
	fflush(cli->out.file);
	return rc;
}

enum hv_rc cmd_backups_files(struct cli *cli)
{
	const char *path = cli->args[1] ? cli->args[1] : "/";
	_cleanup_files_ struct files f = {0};
	enum hv_rc rc = files_open(cli, path, &f);
	_cleanup_free_ char *line = NULL;
	size_t room = 0;

	if (rc != HV_OK)
		return rc;
	rc = list_path(&f, path);
	while (cli->options.more_paths && !f.broken && getline(&line, &room, cli->in) > 0) {
		enum hv_rc next;

		line[strcspn(line, "\n")] = '\0';
		next = list_path(&f, line);
		rc = rc == HV_OK ? next : rc;
	}
	return rc;
}
