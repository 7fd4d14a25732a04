/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz.h - the entry that libFuzzer and standalone.c call. By hand, with clang, in a build folder:
 *   make fuzzers && ../tests/fuzz/fuzzers run 1000000 peer event
 */
#ifndef HV_TESTS_FUZZ_H
#define HV_TESTS_FUZZ_H

#include "base/base.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/*
 * Declares __wrap_NAME(), which the fuzzer defines. The other files then call it instead of NAME(),
 * and __real_NAME() is the original. For what would start a process, sleep or use the network.
 */
#define FUZZ_WRAP(name) extern typeof(name) __wrap_##name, __real_##name

/* A folder of this process, in memory if possible. It is removed at exit. */
const char *fuzz_folder(void);
/* Makes the empty file `name` ("/etc/file") in that folder, and returns a descriptor for fuzz_fill(). */
int fuzz_file(const char *name);
void fuzz_fill(int fd, const void *data, size_t len);
/* Takes the first byte off the input; 0 if it is empty. */
uint8_t fuzz_take_byte(const uint8_t **data, size_t *size);
/* Is it UTF-8 without characters that control a terminal or reorder text, but for those in `allowed`? */
bool fuzz_text_clean(const char *text, size_t len, const char *allowed);

/* FNV-1a: what only some inputs are asked for, their bytes decide. */
static inline uint64_t fuzz_hash(const uint8_t *data, size_t size)
{
	uint64_t h = 14695981039346656037ULL;

	for (size_t i = 0; i < size; i++)
		h = (h ^ data[i]) * 1099511628211ULL;
	return h ^ h >> 32;
}

#endif
