/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_remarks.h - remarks on a VM of `backups restore`, which both its plan and its operation give. */
#ifndef HV_PROTO_RESTORE_REMARKS_H
#define HV_PROTO_RESTORE_REMARKS_H

#define REMARK_RESTORED_SINCE "it is left as it is, because another command has restored it since"
#define REMARK_SITE_MAY_RUN "a paired site may run it"

#endif
