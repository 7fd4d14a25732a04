/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_format.h - tells a chat service by its webhook's address. */
#ifndef HV_CLI_ALERTS_ALERT_FORMAT_H
#define HV_CLI_ALERTS_ALERT_FORMAT_H

/* A value of --format; NULL: the address tells nothing. `server` is HOST[:PORT], `url` may be "". */
const char *alert_format_guess(const char *server, const char *url);

#endif
