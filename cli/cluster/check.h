/* SPDX-License-Identifier: GPL-2.0-or-later */
/* check.h - `hvcluster check` for the commands that set up a host, and its HTML report. */
#ifndef HV_CLI_CLUSTER_CHECK_H
#define HV_CLI_CLUSTER_CHECK_H

#include "cli/cli.h"
#include "setup/check/judge.h"
#include "setup/join_ask.h"
#include "setup/token.h"

/* Both only print findings, with --json to the error stream: the command goes on. */
void check_after_setup(struct cli *cli);
/* Compares CPU and storage of this host, `name`, with a member's. Changes nothing on either. */
void check_before_join(struct cli *cli, const char *name, const struct join_members *members,
		       const struct token *token);

/* "5. add a fence device (host2): hvcluster help fence add". The caller frees. */
char *check_step_text(const Hv__CheckStep *step);

/* check_snapshots.c: compares the records of snapshots with their files. `self` is this host. */
void check_snapshots(struct cli *cli, const char *self, Hv__CheckReport *report);

/* check_html.c: one page that loads nothing else. */
void check_write_html(FILE *file, const Hv__CheckReport *report, const struct survey *survey);
/* check_records.c: adds the findings about the VMs' records on the storages. */
void check_records(struct cli *cli, Hv__CheckReport *report);

#endif
