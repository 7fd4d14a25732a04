/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/options.h"

#include "base/base.h"
#include "clusterd/history.h"
#include "resource/state/level.h"

#define HISTORY_MIB_MAX 1048576U
#define STRING_OF(x) STRING(x)
#define STRING(x) #x

#include <argp.h>
#include <string.h>
#include <syslog.h>

#ifndef HV_STATE_DIR
#define HV_STATE_DIR "/var/lib/hvcluster"
#endif
#ifndef HV_LIBEXEC_DIR
#define HV_LIBEXEC_DIR "/usr/libexec/hvcluster"
#endif

/*
 * libc looks for these symbols: they must be visible outside the program, whatever the compiler's
 * default.
 */
extern const char *argp_program_version __attribute__((visibility("default")));
extern error_t argp_err_exit_status __attribute__((visibility("default")));
const char *argp_program_version =
    "clusterd (hvcluster) " HV_VERSION ", level " STRING_OF(HV_LEVEL);
error_t argp_err_exit_status = 2;

enum {
	KEY_STATE_DIR = 256,
	KEY_HYPERVISORD,
	KEY_LOG_LEVEL,
	KEY_LIBVIRT_URI,
	KEY_HISTORY,
	KEY_COROSYNC,
	KEY_WATCHDOG,
	KEY_WATCHDOG_TIMEOUT,
	KEY_WATCHDOG_LEASE,
	KEY_WATCHDOG_ANY_FILE,
	KEY_NO_JOIN
};

static const struct argp_option option_table[] = {
    {"foreground", 'f', NULL, 0, "Log to standard error instead of syslog", 0},
    {"state-dir", KEY_STATE_DIR, "DIR", 0,
     "Where this host keeps its log (default " HV_STATE_DIR ")", 0},
    {"hypervisord", KEY_HYPERVISORD, "PATH", 0,
     "The program that talks to libvirt (default " HV_LIBEXEC_DIR "/hypervisord)", 0},
    {"corosync-control", KEY_COROSYNC, "PATH", 0,
     "The program that stops and starts corosync on a host that keeps the others from working "
     "(default " HV_LIBEXEC_DIR "/corosync-control; empty: never)",
     0},
    {"log-level", KEY_LOG_LEVEL, "LEVEL", 0, "error, warning, notice, info (default) or debug", 0},
    {"history", KEY_HISTORY, "MIB", 0,
     "Size of the history for 'hvcluster replay' (default 64, 0: none)", 0},
    {"watchdog", KEY_WATCHDOG, "DEVICE", 0,
     "The watchdog that resets this host when it is cut off or given up, as /dev/watchdog0 "
     "or id:iTCO_wdt (default: none)",
     0},
    {"watchdog-timeout", KEY_WATCHDOG_TIMEOUT, "S", 0,
     "The watchdog's timeout in seconds (default 5, or more if the lease is long)", 0},
    {"watchdog-lease", KEY_WATCHDOG_LEASE, "MS", 0,
     "How long it is fed after the last contact with the other hosts (default: corosync's token + "
     "consensus + 500)",
     0},
    {"watchdog-any-file", KEY_WATCHDOG_ANY_FILE, NULL, 0,
     "DEVICE need not be a character device: for tests", 0},
    {"no-join-server", KEY_NO_JOIN, NULL, 0,
     "Do not answer hosts that join, nor queries of other hosts (TCP port 5420)", 0},
    {"libvirt-uri", KEY_LIBVIRT_URI, "URI", 0, "What hypervisord connects to", 0},
    {0},
};

static const struct {
	const char *name;
	int level;
} levels[] = {
    {"error", LOG_ERR}, {"warning", LOG_WARNING}, {"notice", LOG_NOTICE},
    {"info", LOG_INFO}, {"debug", LOG_DEBUG},
};

static void parse_level(struct options *o, const char *arg, struct argp_state *state)
{
	for (size_t i = 0; i < ARRAY_SIZE(levels); i++) {
		if (strcmp(levels[i].name, arg) == 0) {
			o->log_level = levels[i].level;
			return;
		}
	}
	argp_error(state, "'%s' is not a log level; say error, warning, notice, info or debug",
		   arg);
}

static unsigned parse_number(const char *option, unsigned min, unsigned max, const char *arg,
			     struct argp_state *state)
{
	int64_t n = 0;

	if (!hv_parse_number(arg, min, max, &n))
		argp_error(state, "--%s takes a whole number from %u to %u, not '%s'", option, min,
			   max, arg);
	return (unsigned)n;
}

static error_t parse_one(int key, char *arg, struct argp_state *state)
{
	struct options *o = state->input;

	switch (key) {
	case 'f':
		o->foreground = true;
		return 0;
	case KEY_STATE_DIR:
		o->state_dir = arg;
		return 0;
	case KEY_HYPERVISORD:
		o->hypervisord = arg;
		return 0;
	case KEY_COROSYNC:
		o->corosync_control = arg;
		return 0;
	case KEY_LOG_LEVEL:
		parse_level(o, arg, state);
		return 0;
	case KEY_HISTORY:
		o->history_mib = parse_number("history", 0, HISTORY_MIB_MAX, arg, state);
		return 0;
	case KEY_WATCHDOG:
		o->watchdog = *arg ? arg : NULL;
		return 0;
	case KEY_WATCHDOG_TIMEOUT:
		o->watchdog_timeout_s = parse_number("watchdog-timeout", 2, 600, arg, state);
		return 0;
	case KEY_WATCHDOG_LEASE:
		o->watchdog_lease_ms = parse_number("watchdog-lease", 500, 60000, arg, state);
		return 0;
	case KEY_NO_JOIN:
		o->no_join_server = true;
		return 0;
	case KEY_WATCHDOG_ANY_FILE:
		o->watchdog_any_file = true;
		return 0;
	case KEY_LIBVIRT_URI:
		o->libvirt_uri = arg;
		return 0;
	case ARGP_KEY_ARG:
		argp_error(state, "'%s' is one word too many", arg);
		return 0;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

void clusterd_options_parse(struct options *ret, int argc, char **argv)
{
	static const struct argp argp = {
	    .options = option_table,
	    .parser = parse_one,
	    .doc = "The hvcluster daemon: a member of the cluster, beside corosync.",
	};

	*ret = (struct options){
	    .log_level = LOG_INFO,
	    .state_dir = HV_STATE_DIR,
	    .history_mib = HISTORY_MIB,
	    .hypervisord = HV_LIBEXEC_DIR "/hypervisord",
	    .corosync_control = HV_LIBEXEC_DIR "/corosync-control",
	};
	argp_parse(&argp, argc, argv, 0, NULL, ret);
}
