/* SPDX-License-Identifier: GPL-2.0-or-later */
/* raw_terminal.h - lends the user's terminal to a guest, and restores it, also after a signal. */
#ifndef HV_CLI_VM_RAW_TERMINAL_H
#define HV_CLI_VM_RAW_TERMINAL_H

#define RAW_TERMINAL_ESCAPE 0x1d /* Ctrl-] */

/*
 * Descriptors that are no terminal are left alone. The escape key ends the process with status 0,
 * whatever it waits for.
 */
void raw_terminal_begin(int in, int out);
void raw_terminal_end(void);

#endif
