/* SPDX-License-Identifier: GPL-2.0-or-later */
/* files.h - runs the program vm-files (hypervisor/vm_files/main.c). */
#ifndef HV_HYPERVISOR_TASK_FILES_H
#define HV_HYPERVISOR_TASK_FILES_H

#include "hypervisor/task/step.h"
#include "proto/change.pb-c.h"
#include "storage/program.h"

#include <protobuf-c/protobuf-c.h>

/* `state_dir` is borrowed for good. */
void vm_files_init(const char *state_dir);
const char *vm_files_state_dir(void);
struct program *vm_files_start(const char *verb, const ProtobufCMessage *input);
/* The same, with a copy of `fd` as its descriptor 3. */
struct program *vm_files_start_with(const char *verb, const ProtobufCMessage *input, int fd);
/* The message that the program has printed. NULL: it is not understood. */
void *vm_files_output(const struct program *p, const ProtobufCMessageDescriptor *type);
/* After a failure: the result that its exit status stands for. */
enum hv_rc vm_files_failure(const struct program *p);
/*
 * For a job that may have a question with `before_start`. False: a newer image lies on one of the VM's
 * disks, or the answer is awaited; *ret is what the job does instead. As for a command, a storage that
 * does not answer in time is no obstacle. The caller frees *asking.
 */
bool files_are_latest(struct job *j, struct program **asking, uint64_t *asked_us,
		      enum job_step *ret);
/* The step change-create for a disk that is converted from an image. */
enum job_step files_convert_step(struct step *s, const Hv__VmChange *change);

#endif
