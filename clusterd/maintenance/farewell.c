/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/maintenance/farewell.h"

#include "base/child_watch.h"
#include "clusterd/process/logging.h"

#include <fcntl.h>
#include <string.h>

struct farewell {
	farewell_known *known;
	void *user;
	struct child_watch systemctl;
};

enum node_leaving farewell_read_jobs(const char *text)
{
	static const char *const reboots[] = {"reboot.target", "kexec.target",
					      "soft-reboot.target"};
	static const char *const ends[] = {"poweroff.target", "halt.target", "shutdown.target"};

	for (size_t i = 0; i < ARRAY_SIZE(reboots); i++)
		if (strstr(text, reboots[i]))
			return NODE_REBOOTS;
	for (size_t i = 0; i < ARRAY_SIZE(ends); i++)
		if (strstr(text, ends[i]))
			return NODE_SHUTS_DOWN;
	return NODE_STAYS;
}

static void on_end(const struct child_result *r, void *user)
{
	const struct farewell *f = user;

	if (r->end == CHILD_TIMED_OUT)
		log_warning("systemd does not say whether this host goes down");
	f->known(f->user, farewell_read_jobs(r->output));
}

struct farewell *farewell_begin(qb_loop_t *loop, farewell_known *known, void *user)
{
	const char *const argv[] = {"systemctl", "list-jobs", "--no-legend", "--plain", NULL};
	const struct child_spec spec = {
	    .argv = argv, .out = CHILD_KEEP, .timeout_ms = FAREWELL_ASK_US / HV_US_PER_MS};
	struct farewell *f = hv_xcalloc(1, sizeof(*f));

	f->known = known;
	f->user = user;
	child_watch_start(&f->systemctl, loop, QB_LOOP_HIGH, &spec, on_end, f);
	if (!child_start_error(f->systemctl.child))
		return f;
	farewell_free(f);
	return NULL;
}

void farewell_free(struct farewell *f)
{
	if (!f)
		return;
	child_watch_stop(&f->systemctl);
	free(f);
}
