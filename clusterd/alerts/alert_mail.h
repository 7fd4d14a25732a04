/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_mail.h - an alert as the text of a mail (RFC 5322), in seven bits. No I/O. */
#ifndef HV_CLUSTERD_ALERTS_ALERT_MAIL_H
#define HV_CLUSTERD_ALERTS_ALERT_MAIL_H

#include "clusterd/alerts/alert_words.h"

#include <time.h>

/* `to` has commas between its addresses, which alert_add_fault() has passed. The caller frees. */
char *alert_mail(const json_t *alert, const char *from, const char *to, struct timespec now);

#endif
