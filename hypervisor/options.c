/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/options.h"

#include "base/base.h"
#include "base/journald.h"
#include "proto/ids.h"

#include <argp.h>
#include <limits.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "config.h"

static const char *const levels[] = {"emerg",	"alert",  "crit", "err",
				     "warning", "notice", "info", "debug"};

static int64_t number(const char *arg, int64_t min, int64_t max, const char *option,
		      struct argp_state *state)
{
	int64_t n = min;

	if (!hv_parse_number(arg, min, max, &n))
		argp_error(state, "--%s takes a whole number from %lld to %lld, not '%s'", option,
			   (long long)min, (long long)max, arg);
	return n;
}

static error_t parse_option(int key, char *arg, struct argp_state *state)
{
	struct options *o = state->input;

	switch (key) {
	case 'f':
		o->fd = (int)number(arg, 0, INT_MAX, "fd", state);
		return 0;
	case 'u':
		o->uri = arg;
		return 0;
	case 'w':
		o->workers = (unsigned)number(arg, 1, 64, "workers", state);
		return 0;
	case 'r':
		o->reserve_mib = (uint64_t)number(arg, 0, INT64_MAX, "reserve-mib", state);
		return 0;
	case 'i':
		o->stats_ms = (uint32_t)number(arg, 10, 10000, "stats-ms", state);
		return 0;
	case 'd':
		o->run_dir = arg;
		return 0;
	case 's':
		o->state_dir = arg;
		return 0;
	case 'F':
		o->removes_firewall = true;
		return 0;
	case 'l':
		for (int i = 0; i < (int)ARRAY_SIZE(levels); i++)
			if (strcmp(arg, levels[i]) == 0) {
				o->log_level = i;
				return 0;
			}
		argp_error(state, "--log-level must be err, warning, notice, info or debug");
		return 0;
	case ARGP_KEY_END:
		if (o->fd < 0 && !o->removes_firewall)
			argp_error(state, "--fd is missing: hypervisord is started by clusterd");
		return 0;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

static const struct argp_option option_table[] = {
    {"fd", 'f', "N", 0, "The socket to clusterd", 0},
    {"uri", 'u', "URI", 0, "libvirt's URI (qemu:///system)", 0},
    {"workers", 'w', "N", 0, "Calls to libvirt at a time (6)", 0},
    {"reserve-mib", 'r', "N", 0, "Memory kept for the host itself (5 %, at least 512)", 0},
    {"stats-ms", 'i', "N", 0, "Interval of statistics (10000)", 0},
    {"run-dir", 'd', "DIR", 0, "Where starts under way are noted (" HV_RUN_DIR ")", 0},
    {"state-dir", 's', "DIR", 0, "Where the list of the cluster's VMs is (" HV_STATE_DIR ")", 0},
    {"log-level", 'l', "LEVEL", 0, "err, warning, notice, info (default) or debug", 0},
    {"remove-firewall", 'F', NULL, 0, "Only remove the firewall's tables, which opens all guests",
     0},
    {0},
};
static const struct argp argp = {
    .options = option_table,
    .parser = parse_option,
    .doc = "The hypervisor layer of hvcluster. Started and supervised by clusterd.",
};
/* libc looks for this symbol: it must be visible outside the program. */
extern const char *argp_program_version __attribute__((visibility("default")));
const char *argp_program_version = "hypervisord " PACKAGE_VERSION;

void options_parse(struct options *ret, int argc, char **argv)
{
	*ret = (struct options){.fd = -1,
				.log_level = LOG_INFO,
				.uri = "qemu:///system",
				.run_dir = HV_RUN_DIR,
				.state_dir = HV_STATE_DIR,
				.workers = 6};
	argp_parse(&argp, argc, argv, 0, NULL, ret);
}

void options_start_logging(const struct options *opt)
{
	int target;

	qb_log_init("hypervisord", LOG_DAEMON, LOG_INFO);
	target = journald_target("hypervisord", QB_LOG_STDERR);
	qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*",
			  (uint8_t)opt->log_level);
	qb_log_format_set(QB_LOG_STDERR, "%t hypervisord[%P] %7p %b");
	qb_log_ctl(target, QB_LOG_CONF_ENABLED, QB_TRUE);
}
