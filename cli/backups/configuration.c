/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The configurations that jobs have stored on the targets: listed, and written to a file. */
#include "cli/backups/configuration.h"

#include "base/size.h"
#include "cli/backups/lookup.h"
#include "cli/config_backup/cmd_backup.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "proto/configuration_id.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#define LIST "hvcluster backups configurations"
#define NONE "No configuration is stored. Each run of a backup job stores one.\n"

static void tell_unreadable(struct cli *cli, const struct lookup *l)
{
	for (size_t i = 0; i < l->n_unreadable; i++) {
		_cleanup_free_ char *clean = format_clean(l->unreadable[i], false);

		cli_notice(cli, NOTICE_INCOMPLETE, "not all configurations can be read: %s", clean);
	}
}

enum hv_rc cmd_backups_configurations(struct cli *cli)
{
	_cleanup_(table_done) struct table t = {0};
	_cleanup_lookup_ struct lookup l = {0};
	char buf[FORMAT_LEN];
	enum hv_rc rc;

	cli->args[0] = CONFIGURATION_UUID;
	if (cli->options.json)
		return cmd_backups_list(cli);
	rc = lookup_points(cli, CONFIGURATION_UUID, &l);
	if (rc != HV_OK)
		return rc;
	table_init(&t, 0, "POINT|TARGET|CLUSTER|CLUSTER'S ID|DATE|>SIZE|REMARK");
	for (size_t i = 0; i < l.n_points; i++) {
		const Hv__BackupPoint *p = l.points[i].point;

		table_cell(&t, BOLD, "%s", p->id);
		table_cell(&t, PLAIN, "%s", l.points[i].target);
		table_cell(&t, PLAIN, "%s", p->cluster);
		table_cell(&t, DIM, "%s", p->writer);
		table_cell(&t, PLAIN, "%s", format_moment(buf, point_wall_ms(p), format_now_ms()));
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(p->bytes));
		table_cell(&t, RED, "%s", p->damaged ? "damaged" : "");
	}
	if (l.n_points)
		table_print(&t, &cli->out);
	else if (!l.n_unreadable)
		out_text(&cli->out, PLAIN, NONE);
	fflush(cli->out.file);
	tell_unreadable(cli, &l);
	return l.n_unreadable ? HV_FAILED : HV_OK;
}

/* A cluster has another id on each target. */
static bool same_cluster(const struct found_point *a, const struct found_point *b)
{
	return strcmp(a->point->cluster, b->point->cluster) == 0 &&
	       (a->target != b->target || strcmp(a->point->writer, b->point->writer) == 0);
}

/* The newest of several clusters may be that of the new, empty one. */
const struct found_point *configuration_choose(struct cli *cli, const struct lookup *l,
					       const char *named, enum hv_rc *ret_rc)
{
	const char *id = named ? named : "";
	const struct found_point *chosen = NULL;

	for (size_t i = 0; i < l->n_points; i++) {
		const struct found_point *f = &l->points[i];

		if (strncmp(f->point->id, id, strlen(id)) != 0 || (!*id && f->point->damaged))
			continue;
		for (size_t k = 0; chosen && k < i; k++) {
			if (*id ? strcmp(f->point->id, chosen->point->id) == 0
				: same_cluster(f, &l->points[k]))
				continue;
			*ret_rc = cli_fail(cli, HV_BAD_INPUT, LIST, "%s: name one by its full id",
					   *id ? "several configurations begin so"
					       : "several clusters have stored configurations");
			return NULL;
		}
		if (!chosen || point_rank(f->point) >= point_rank(chosen->point))
			chosen = f;
	}
	if (!chosen)
		*ret_rc = cli_fail(cli, HV_NOT_FOUND, LIST, "%s%s%s was found",
				   *id ? "no configuration " : "no stored configuration", id,
				   !*id && l->n_points ? " that is undamaged" : "");
	return chosen;
}

static enum hv_rc fetch(struct cli *cli, Hv__BackupQuery request, bool quiet, int fd)
{
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_CONFIGURATION, .request = &request.base, .quiet = quiet};

	for (bool more = true; more;) {
		_cleanup_replies_ struct host_replies replies = {0};
		enum hv_rc rc = cli_query_one(cli, &query, &replies);
		const Hv__BackupConfiguration *piece = replies.at[0].body;

		if (rc != HV_OK)
			return rc;
		if (pwrite(fd, piece->data.data, piece->data.len, (off_t)request.offset) !=
		    (ssize_t)piece->data.len)
			return cli_fail(cli, HV_IO, "free some memory",
					"the configuration cannot be held: %s", strerror(errno));
		request.offset += piece->data.len;
		more = piece->more && piece->data.len;
	}
	return HV_OK;
}

enum hv_rc configuration_fetch(struct cli *cli, Hv__BackupQuery request, Hv__Backup **ret)
{
	_cleanup_free_ char *why = NULL;
	int fd = memfd_create("configuration", MFD_CLOEXEC);
	enum hv_rc rc = fetch(cli, request, false, fd);

	if (rc != HV_OK) {
		close(fd);
		return rc;
	}
	rc = backup_file_take(fd, "the stored configuration", ret, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc,
				rc == HV_REFUSED ? "install that release on all hosts" : LIST, "%s",
				why);
	return HV_OK;
}

bool configuration_try_fetch(struct cli *cli, Hv__BackupQuery request, Hv__Backup **ret)
{
	_cleanup_free_ char *why = NULL;
	int fd = memfd_create("configuration", MFD_CLOEXEC);

	if (fetch(cli, request, true, fd) == HV_OK)
		return backup_file_take(fd, "the stored configuration", ret, &why) == HV_OK;
	close(fd);
	return false;
}

static enum hv_rc save(struct cli *cli, const struct found_point *f)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	_cleanup_backup_ Hv__Backup *b = NULL;
	_cleanup_free_ char *why = NULL;
	char moment[FORMAT_LEN];
	enum hv_rc rc;

	request.target = (char *)f->target;
	request.point = f->point->id;
	rc = configuration_fetch(cli, request, &b);
	if (rc != HV_OK)
		return rc;
	rc = backup_file_write(cli->args[0], b, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "another folder", "%s", why);
	backup_show(cli, b, false);
	fflush(cli->out.file);
	cli_notice(cli, NOTICE_POINT,
		   "this configuration was stored on %s %s; next: hvcluster config restore %s",
		   f->target, format_ago(moment, point_wall_ms(f->point), format_now_ms()),
		   cli->args[0]);
	return HV_OK;
}

enum hv_rc cmd_backups_configuration(struct cli *cli)
{
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = backup_check_path(cli, cli->args[0]);
	const struct found_point *f;

	if (rc == HV_OK && cli->args[1])
		rc = lookup_check_id(cli, cli->args[1]);
	if (rc == HV_OK)
		rc = lookup_points(cli, CONFIGURATION_UUID, &l);
	if (rc != HV_OK)
		return rc;
	tell_unreadable(cli, &l);
	prctl(PR_SET_DUMPABLE, 0); /* the configuration has passwords */
	f = configuration_choose(cli, &l, cli->args[1], &rc);
	return f ? save(cli, f) : rc;
}
