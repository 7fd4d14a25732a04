/* SPDX-License-Identifier: GPL-2.0-or-later */
/* options.h - hypervisord's command line, which clusterd composes (`hypervisord --help` has the
 * list). */
#ifndef HV_HYPERVISOR_OPTIONS_H
#define HV_HYPERVISOR_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

struct options {
	int fd;				       /* the socket to clusterd */
	int log_level;			       /* LOG_*, as syslog.h has them */
	const char *uri, *run_dir, *state_dir; /* borrowed from argv, or constants */
	uint32_t stats_ms;		       /* 0: the default */
	unsigned workers;		       /* 1 to 64 */
	uint64_t reserve_mib;		       /* 0: calculated from the host's memory (health.h) */
	bool removes_firewall;
};

/* Fills in defaults, too. Ends the program with a message if the command line is wrong. */
void options_parse(struct options *ret, int argc, char **argv);
void options_start_logging(const struct options *opt);

#endif
