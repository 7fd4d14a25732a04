/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs in the guest of `cloud-image recorder`. Writes numbered records, each first to vda and then to vdb,
 * and says on the serial port when both have it. tests/e2e/recorder.py reads them.
 *
 *     on a disk    record 17 boot 5f3a90c1
 *     it says      acked 17 boot 5f3a90c1 found 12 11
 *
 * `found` are the highest numbers that the two disks had at boot. It goes on after the lower one.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define SECTOR 512
#define START (48 << 20)
#define SLOTS 16384
#define STRIDE 129 /* each record is in another block of 64 KiB than the one before */
#define PAUSE_US 100000

static _Alignas(4096) char area[SLOTS * SECTOR], record[SECTOR];

static off_t place_of(unsigned number)
{
	return (off_t)(number * STRIDE % SLOTS) * SECTOR;
}

static unsigned highest(int fd)
{
	unsigned number = SLOTS - 1;

	if (pread(fd, area, sizeof(area), START) != sizeof(area))
		err(1, "cannot read the records");
	while (number && !area[place_of(number)])
		number--;
	return number;
}

int main(int argc, char **argv)
{
	int flags = O_RDWR | O_DIRECT | O_SYNC;
	int disks[] = {open("/dev/vda", flags), open("/dev/vdb", flags)};
	unsigned a = highest(disks[0]), b = highest(disks[1]);
	const char *boot = argv[argc - 1];

	for (unsigned number = (a < b ? a : b) + 1; number < SLOTS; number++) {
		snprintf(record, sizeof(record), "record %u boot %s\n", number, boot);
		for (int i = 0; i < 2; i++)
			if (pwrite(disks[i], record, SECTOR, START + place_of(number)) != SECTOR)
				err(1, "cannot write record %u", number);
		printf("acked %u boot %s found %u %u\n", number, boot, a, b);
		fflush(stdout);
		usleep(PAUSE_US);
	}
	return 0;
}
