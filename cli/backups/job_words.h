/* SPDX-License-Identifier: GPL-2.0-or-later */
/* job_words.h - reads a backup job from the command line. Failures are reported. */
#ifndef HV_CLI_BACKUPS_JOB_WORDS_H
#define HV_CLI_BACKUPS_JOB_WORDS_H

#include "cli/cli.h"

/* Both fill `set->job`, which must exist. `fields` gets what was typed. */
enum hv_rc job_words_of_add(struct cli *cli, Hv__BackupJobSet *set);
enum hv_rc job_words_of_set(struct cli *cli, Hv__BackupJobSet *set);

#endif
