/* SPDX-License-Identifier: GPL-2.0-or-later */
/* calendar.h - checks a job's schedule, which is spelled as in systemd.time(7). */
#ifndef HV_CLI_BACKUPS_CALENDAR_H
#define HV_CLI_BACKUPS_CALENDAR_H

#include "cli/cli.h"

/*
 * Refuses a calendar that systemd does not understand, or that has no date in the future; that is
 * reported. *ret_zone (the caller frees) is the calendar's own time zone, or else this host's.
 */
enum hv_rc calendar_check(struct cli *cli, const char *calendar, char **ret_zone);
/* The next three dates of a checked calendar, or as many as it has: an array of texts, in `zone`. */
struct json_t *calendar_next_dates(const char *calendar, const char *zone);
/* The zone of a calendar that names none. The caller frees. */
char *calendar_host_zone(void);

#endif
