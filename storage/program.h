/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * program.h - a child program that works on files in the background, such as qemu-img.
 *
 * The child dies with this process, so a repeated job never writes beside its predecessor.
 * Progress is read from the child's output in qemu-img's form: "(12.50/100%)\r".
 * A qemu-img that reports a failed flush has the exit status HV_IO, although it exits with 0.
 * Finer progress comes from our helpers' marks (base/progress_mark.h), and from qemu-img's reads and writes.
 * One thread at a time may use a program; the thread may differ from call to call.
 */
#ifndef HV_STORAGE_PROGRAM_H
#define HV_STORAGE_PROGRAM_H

#include "base/base.h"
#include "proto/rc.h"

#define PROGRAM_KILL_WAIT_MS 200 /* a child that hangs on storage is left to its thread */

struct program;

/* `input` is the child's standard input, or NULL. Never fails: errors are in the result. */
struct program *program_start(const char *const argv[], const void *input, size_t input_len);
/* The same, with a copy of `fd` as the child's descriptor 3. */
struct program *program_start_with(const char *const argv[], const void *input, size_t input_len,
				   int fd);
/* Without input, for a child whose output may be longer than a message. */
struct program *program_start_wordy(const char *const argv[], size_t output_max);
/* Waits up to `ms`. True: the child has ended. */
bool program_wait(struct program *p, uint32_t ms);
/* Waits until the child has made this file, or has ended. */
void program_await_file(struct program *p, const char *path);
uint32_t program_permille(struct program *p);
/* When the child last made progress, or was started. */
uint64_t program_progress_us(struct program *p);
/* Does not wait: a child that hangs on storage ends later. */
void program_kill(struct program *p);
/* Kills a child that still runs. NULL is fine. */
void program_free(struct program *p);
void program_freep(struct program **p);
#define _cleanup_program_ _cleanup_(program_freep)

/* In a child of ours: the codes of its output (proto/code_list.h). They follow it at the exit. */
void program_tell_codes(uint32_t codes);

/* After the end: NULL for exit status 0, else the child's error messages in one line. */
const char *program_error(const struct program *p);
/* After the end: the standard output without progress, zero-terminated. */
const char *program_output(const struct program *p);
/* After the end: what the child has told with program_tell_codes(). */
uint32_t program_codes(const struct program *p);
/* After the end: the exit status; -1 if the child was killed or never ran. */
int program_status(const struct program *p);

/*
 * For quick programs: waits up to `ms`, then frees `p`.
 * Returns HV_OK, or HV_IO or HV_TIMEOUT with *ret_why (malloc'ed).
 */
enum hv_rc program_run(struct program *p, uint32_t ms, char **ret_why);

#endif
