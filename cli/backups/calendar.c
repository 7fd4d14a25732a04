/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/calendar.h"

#include "base/child.h"

#include <ctype.h>
#include <jansson.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define ASK_MS 10000
#define SAID_MAX 4096
#define ZONES "/usr/share/zoneinfo/"
#define EXAMPLES                                                                                   \
	OPT("--schedule")                                                                          \
	" 02:30, 'Mon..Fri 22:00' or 'Sun 03:00 Europe/Berlin' "                                   \
	"(systemd.time(7))"

char *calendar_host_zone(void)
{
	char link[PATH_MAX] = "";
	const char *name = readlink("/etc/localtime", link, sizeof(link) - 1) > 0
			       ? strstr(link, "zoneinfo/")
			       : NULL;

	return hv_xstrdup(name ? name + strlen("zoneinfo/") : "UTC");
}

/* The normalized form is "[DAYS ]DATE TIME[ ZONE]". NULL: it has no zone. */
static char *own_zone(const char *form)
{
	size_t len = strcspn(form, "\n");
	const char *space = memrchr(form, ' ', len);

	return space && isalpha((unsigned char)space[1])
		   ? hv_xstrndup(space + 1, (size_t)(form + len - space - 1))
		   : NULL;
}

/* systemd also takes this host's abbreviation, such as CEST, which names no zone on other hosts. */
static bool is_zone(const char *name)
{
	_cleanup_free_ char *path = hv_xasprintf(ZONES "%s", name);

	return strcmp(name, "UTC") == 0 || access(path, R_OK) == 0;
}

/* The result is that of child_ask_with(). */
static int analyze(const char *calendar, char said[static SAID_MAX])
{
	const char *const argv[] = {"systemd-analyze", "calendar", "--", calendar, NULL};
	const struct child_spec spec = {
	    .argv = argv, .timeout_ms = ASK_MS, .in = CHILD_NOTHING, .err = CHILD_NOTHING};

	return child_ask_with(&spec, said, SAID_MAX);
}

/* The last word of a refused calendar, if it stands where a zone would and the rest is valid. */
static char *unknown_zone(const char *calendar)
{
	const char *space = strrchr(calendar, ' ');
	_cleanup_free_ char *rest = NULL;
	char said[SAID_MAX];

	if (!space || !isalpha((unsigned char)space[1]) || is_zone(space + 1))
		return NULL;
	rest = hv_xasprintf("%.*s UTC", (int)(space - calendar), calendar);
	return analyze(rest, said) == 0 ? hv_xstrdup(space + 1) : NULL;
}

static enum hv_rc refuse_zone(struct cli *cli, const char *zone)
{
	return cli_fail(cli, HV_BAD_INPUT, "timedatectl list-timezones",
			ABOUT("--schedule")
			    SUBJECT_CUT(200) " is not the name of a time zone, as Europe/Berlin is",
			zone);
}

enum hv_rc calendar_check(struct cli *cli, const char *calendar, char **ret_zone)
{
	char said[SAID_MAX] = "";
	int status = analyze(calendar, said);
	const char *form = strstr(said, "Normalized form: ");
	_cleanup_free_ char *zone = status > 0 ? unknown_zone(calendar) : NULL;

	if (zone)
		return refuse_zone(cli, zone);
	if (status < 0)
		return cli_fail(cli, HV_FAILED, "systemd-analyze calendar daily",
				"the schedule cannot be checked: systemd-analyze %s",
				status == CHILD_HANGS ? "hangs" : "cannot be run");
	if (status || !form)
		return cli_fail(cli, HV_BAD_INPUT, EXAMPLES, SUBJECT_CUT(200) " is not a calendar",
				calendar);
	if (strstr(said, "Next elapse: never"))
		return cli_fail(cli, HV_BAD_INPUT, EXAMPLES,
				"the calendar " SUBJECT_CUT(200) " has no date in the future",
				calendar);
	zone = own_zone(form);
	if (zone && !is_zone(zone))
		return refuse_zone(cli, zone);
	*ret_zone = zone ? steal_ptr(zone) : calendar_host_zone();
	return HV_OK;
}

json_t *calendar_next_dates(const char *calendar, const char *zone)
{
	static const char *const labels[] = {"Next elapse: ", " #2: ", " #3: "};
	_cleanup_free_ char *variable = hv_xasprintf("TZ=%s", zone);
	const char *const argv[] = {"systemd-analyze", "calendar", "--iterations=3", "--",
				    calendar,	       NULL};
	const char *const env[] = {variable, NULL};
	const struct child_spec spec = {.argv = argv,
					.env = env,
					.timeout_ms = ASK_MS,
					.in = CHILD_NOTHING,
					.err = CHILD_NOTHING};
	json_t *dates = json_array();
	char said[SAID_MAX] = "";

	child_ask_with(&spec, said, sizeof(said));
	for (size_t i = 0; i < ARRAY_SIZE(labels); i++) {
		const char *date = strstr(said, labels[i]);

		if (!date)
			break;
		date += strlen(labels[i]);
		json_array_append_new(dates, json_stringn(date, strcspn(date, "\n")));
	}
	return dates;
}
