/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * report.h - the list of findings. PURE.
 *
 *     finding_fix(report_add(report, CHECK_KVM, "host2", "there is no %s", path), "modprobe ...");
 */
#ifndef HV_SETUP_CHECK_REPORT_H
#define HV_SETUP_CHECK_REPORT_H

#include "setup/check/codes.h"
#include "proto/check.pb-c.h"
#include "proto/message.h"

/* Returns the finding, which the report owns. The same code, node and text are listed once. */
Hv__CheckFinding *report_add(Hv__CheckReport *r, enum check_code code, const char *node,
			     const char *fmt, ...) _printf_(4, 5);
void finding_fix(Hv__CheckFinding *f, const char *fmt, ...) _printf_(2, 3);
void finding_seen_from(Hv__CheckFinding *f, const char *host);
/* Copies a finding of clusterd, and adds its severity and meaning. */
void report_import(Hv__CheckReport *r, const Hv__CheckFinding *from);
bool report_has(const Hv__CheckReport *r, enum check_code code, const char *node);
/* Errors first, then by code and node. */
void report_sort(Hv__CheckReport *r);

#endif
