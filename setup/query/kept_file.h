/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kept_file.h - completes a plan's NeedQuestion from clusterd/requests/kept_records.h. */
#ifndef HV_SETUP_QUERY_KEPT_FILE_H
#define HV_SETUP_QUERY_KEPT_FILE_H

#include "proto/query.pb-c.h"

#include <stdbool.h>

/* False: the plan names a file that cannot be read, so its query must not be sent. */
bool kept_file_apply(Hv__QueryPlan *plan);

#endif
