/* SPDX-License-Identifier: GPL-2.0-or-later */
/* op_text.h - marks in the text of an operation that has succeeded; HV_WARNING of ids.h is another. */
#ifndef HV_PROTO_OP_TEXT_H
#define HV_PROTO_OP_TEXT_H

/* The whole text of a task that has found the VM as requested already. */
#define HV_UNCHANGED "it was so already"

#endif
