/* SPDX-License-Identifier: GPL-2.0-or-later */
/* missing_file.h - how the hosts of every release word a file that is gone. */
#ifndef HV_HYPERVISOR_DEFINITION_MISSING_FILE_H
#define HV_HYPERVISOR_DEFINITION_MISSING_FILE_H

/* Follows the file's name. clusterd/requests/verdict.c looks for it in verdicts without codes. */
#define FILE_MISSING "does not exist"

#endif
