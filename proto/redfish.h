/* SPDX-License-Identifier: GPL-2.0-or-later */
/* redfish.h - what hvcluster-api and its workers both say in DMTF's Redfish (api/worker/redfish.h). */
#ifndef HV_PROTO_REDFISH_H
#define HV_PROTO_REDFISH_H

#define REDFISH_SEGMENT "redfish"
#define REDFISH_ROOT "/redfish/v1/"
#define REDFISH_SYSTEMS REDFISH_ROOT "Systems"
#define REDFISH_ERROR "Base.1.0.GeneralError"

#endif
