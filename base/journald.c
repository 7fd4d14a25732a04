/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/journald.h"

#include "base/utf8.h"

#define SD_JOURNAL_SUPPRESS_LOCATION /* the caller's location is sent instead */

#include <qb/qblog.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#define COMMON_FIELDS 7

static const char *syslog_identifier;
static _Thread_local const struct journald_field *extra;
static _Thread_local size_t n_extra;

void journald_set_fields(const struct journald_field *fields, size_t count)
{
	extra = fields;
	n_extra = count;
}

static struct iovec field(char *text)
{
	return (struct iovec){text, strlen(text)};
}

static void send_line(int32_t target, struct qb_log_callsite *site, struct timespec *when,
		      const char *message)
{
	_cleanup_free_ struct iovec *fields = hv_xcalloc(COMMON_FIELDS + n_extra, sizeof(*fields));
	int n = 0;

	/* journalctl hides a whole message for one character that was cut. */
	fields[n++] = field(utf8_clean(hv_xasprintf("MESSAGE=%s", message)));
	fields[n++] = field(hv_xasprintf("PRIORITY=%d", site->priority));
	fields[n++] = field(hv_xasprintf("SYSLOG_IDENTIFIER=%s", syslog_identifier));
	fields[n++] = field(hv_xasprintf("SYSLOG_FACILITY=%d", LOG_FAC(LOG_DAEMON)));
	fields[n++] = field(hv_xasprintf("CODE_FILE=%s", site->filename));
	fields[n++] = field(hv_xasprintf("CODE_LINE=%u", site->lineno));
	fields[n++] = field(hv_xasprintf("CODE_FUNC=%s", site->function));
	for (size_t i = 0; i < n_extra; i++)
		if (*extra[i].value)
			fields[n++] =
			    field(utf8_clean(hv_xasprintf("%s=%s", extra[i].name, extra[i].value)));
	sd_journal_sendv(fields, n);
	while (n > 0)
		free(fields[--n].iov_base);
}

/* systemd.exec(5), $JOURNAL_STREAM */
static bool stderr_is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	_cleanup_free_ char *own = NULL;
	struct stat st;

	if (!stream || fstat(STDERR_FILENO, &st) < 0)
		return false;
	own =
	    hv_xasprintf("%llu:%llu", (unsigned long long)st.st_dev, (unsigned long long)st.st_ino);
	return strcmp(own, stream) == 0;
}

int journald_target(const char *identifier, int fallback)
{
	int target = stderr_is_journal() ? qb_log_custom_open(send_line, NULL, NULL, NULL) : -1;

	syslog_identifier = identifier;
	return target < 0 ? fallback : target;
}
