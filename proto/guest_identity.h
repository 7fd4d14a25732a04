/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guest_identity.h - the spellings of the UUID by which a guest knows its machine. Pure. */
#ifndef HV_PROTO_GUEST_IDENTITY_H
#define HV_PROTO_GUEST_IDENTITY_H

#include "base/base.h"
#include "proto/ids.h"

#define UUID_DIGITS 32
#define VMWARE_SERIAL "VMware-"		   /* and the 16 bytes of uuid.bios */
#define IMPORT_NOTE "urn:hvcluster:import" /* hypervisor/definition/identity.h */

/* False: the text is not 32 hexadecimal digits, with blanks, hyphens and braces among them. */
bool identity_read_digits(const char *text, char ret[UUID_DIGITS + 1]);
/* The UUID with the bytes of its first three fields reversed, as SMBIOS stores them. `uuid` is valid. */
void identity_swap_uuid(const char *uuid, char ret[HV_UUID_LEN + 1]);
/* Is the serial number only a spelling of a UUID: VMware's, or this one in either order? It may be "". */
bool identity_serial_is_uuid(const char *serial, const char *uuid);

#endif
