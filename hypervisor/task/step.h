/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * step.h - the job STEP: one step of a VM task (resource/controller/task/task.h).
 *
 * A step function runs on a worker, and returns step_done(), job_finish() or job_wait(); after
 * job_wait() it is called again. It looks first and does what is missing, because the step is sent
 * again after each crash. Before each call the VM is looked up:
 *
 *  - a step whose files something else needs is not called, and fails (HvTask.question);
 *  - what a step discards is moved to the trash first (hypervisor/trash/step.c);
 *  - a step of a live VM that has ended is not called, and the brain hears of an interruption;
 *  - a step that fails while libvirt is away is sent again;
 *  - a step that still waits at its deadline fails with HV_TIMEOUT.
 *
 * A cancellable step watches step_cancelled(). Progress goes into job.permille and job.progress.
 * Work that grows with size also calls job_remainder() or program_poll(), which move the deadline.
 */
#ifndef HV_HYPERVISOR_TASK_STEP_H
#define HV_HYPERVISOR_TASK_STEP_H

#include "hypervisor/conn.h"
#include "hypervisor/job/job.h"
#include "hypervisor/task/step_list.h"
#include "storage/program.h"

struct step {
	struct job *job;
	const Hv__HvTask *task;
	const char *xml; /* the VM's definition in the cluster */
	/* Valid during one call: */
	virConnectPtr v;
	virDomainPtr domain; /* NULL: the VM does not run here */
	/* Kept between calls, but not across a crash: */
	bool activated;		/* activate.h was asked */
	uint64_t orphan_us;	/* since when libvirt does not know the QEMU; 0: it does */
	struct program *asking; /* answers the question; kept when it has */
	uint64_t asked_us;
	struct program *trashing; /* hypervisor/trash/trash.h */
	bool past_trash;
	bool set_aside;		      /* the result tells of the trash already */
	void *data;		      /* see step_data() */
	void *state;		      /* the step's own */
	void (*release)(void *state); /* called in the main loop when the job ends; may be NULL */
};

#define X(name, function) enum job_step function(struct step *s);
STEP_LIST(X)
#undef X

/* files.c. False: the step may not begin, or not yet; *ret is what the job does instead. */
bool files_are_free(struct step *s, enum job_step *ret);

/*
 * firmware.c. Runs "vm-files firmware-VERB" for the VM as `xml` has it, and for the snapshot with this
 * definition file. *ret_said (may be NULL) gets a remark, if there is one. False: the job has failed.
 */
bool step_firmware(struct step *s, const char *verb, const char *xml, const char *definition_file,
		   char **ret_said);
/*
 * Call it before the VM gets the definition `xml`. The state of a TPM that was taken out goes to the new
 * first disk, since no host watches it. False: the job has failed.
 */
bool step_firmware_follow(struct step *s, const char *xml);
/*
 * For step_set_definition(). Puts the state that hosts watch beside the first disk in `xml`, too, because
 * they remember its former place only in memory. They delete that copy when the definition counts.
 */
void step_firmware_precede(struct step *s, const char *xml);
/* The cluster's and this host's packaged certificates; NULL: the step enrols none. The caller frees. */
Hv__BootCertificateAdd *step_boot_certificates(const struct step *s);
/* As step_firmware(), with those. Does nothing without Secure Boot. */
bool step_firmware_enrol(struct step *s, const char *verb, const char *xml, char **ret_said);
/* Merges a former copy of the state into that beside the disks in `xml`, and deletes it. False likewise. */
bool step_firmware_fetch(struct step *s, const char *xml, const char *former);
/* Ends a step that has copied the firmware state of the VM in `xml`, and warns if that may be old. */
enum job_step step_firmware_copied(struct step *s, const char *xml, const char *said,
				   uint32_t codes);

/* The task's data, unpacked and owned by the step. The brain has checked that it is of this type. */
void *step_data(struct step *s, const ProtobufCMessageDescriptor *type);
bool step_cancelled(const struct step *s);

/* Parts of the result. The brain takes them also from a step that fails. All are copied. */
/* False: the XML is not usable, and the job has failed. */
bool step_set_definition(struct step *s, const char *xml);
void step_set_data(struct step *s, const ProtobufCMessage *data);
void step_set_next(struct step *s, const char *step);
/* For the other parts. */
Hv__StepResult *step_result(struct step *s);

/* Success without a text. The latest text of a step is shown when the task ends. */
enum job_step step_done(struct step *s);
/* The same if the VM was as requested already. */
enum job_step step_unchanged(struct step *s);
/* Fails with "WHAT: libvirt's message". */
enum job_step step_libvirt_failed(struct step *s, const char *what);

#endif
