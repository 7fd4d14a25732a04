/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The checks of a raw disk. It has no header, so other signs count. */
#include "hypervisor/vm_files/image_checks.h"

#include "base/size.h"
#include "proto/image_name.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

static bool has_boot_signature(const struct open_image *f)
{
	return f->header[510] == 0x55 && f->header[511] == 0xaa;
}

/* A disk that was overwritten with an ISO once may keep its descriptor, but is far larger. */
static bool is_iso(const struct open_image *f)
{
	const uint64_t block = 2048;
	uint8_t descriptor[88];

	image_peek(f, 16 * block, descriptor, sizeof(descriptor));
	return memcmp(descriptor, "\1CD001", 6) == 0 &&
	       f->size <= 2 * little_endian(descriptor + 80, 4) * block + HV_MIB;
}

/* Counts the partition's sectors in. */
static void reach(uint64_t *end, uint64_t first, uint64_t count)
{
	if (first < UINT64_MAX / SECTOR / 2 && first + count > *end)
		*end = first + count;
}

static void reach_gpt_partitions(const struct open_image *f, uint64_t *end)
{
	uint8_t header[SECTOR], entry[48];

	image_peek(f, SECTOR, header, sizeof(header));
	if (memcmp(header, "EFI PART", 8) != 0)
		return;
	for (uint64_t i = 0; i < little_endian(header + 80, 4) && i < 128; i++) {
		image_peek(
		    f, little_endian(header + 72, 8) * SECTOR + i * little_endian(header + 84, 4),
		    entry, sizeof(entry));
		if (little_endian(entry, 8))
			reach(end, little_endian(entry + 40, 8), 1);
	}
}

/* In bytes; 0: there is no table. A boot sector may have code in its place, with other flags. */
static uint64_t end_of_partitions(const struct open_image *f)
{
	const uint8_t *table = f->header + 446, protects_gpt = 0xee;
	uint64_t end = 0;

	if (!has_boot_signature(f))
		return 0;
	for (size_t i = 0; i < 4; i++)
		if (table[i * 16] & 0x7f)
			return 0;
	for (const uint8_t *entry = table; entry < table + 64; entry += 16)
		if (entry[4] == protects_gpt)
			reach_gpt_partitions(f, &end);
		else if (entry[4])
			reach(&end, little_endian(entry + 8, 4), little_endian(entry + 12, 4));
	return end * SECTOR;
}

static uint64_t end_of_ext(const uint8_t *super)
{
	const unsigned wide = 0x80; /* the feature "64bit" */
	uint64_t shift = little_endian(super + 24, 4), blocks = little_endian(super + 4, 4);

	/* Two bytes of magic also occur by chance, so the block size and revision must fit. */
	if (little_endian(super + 56, 2) != 0xef53 || shift > 6 || little_endian(super + 76, 4) > 1)
		return 0;
	if (super[96] & wide)
		blocks |= little_endian(super + 336, 4) << 32;
	return blocks << (10 + shift);
}

/* In bytes, by the superblock of a disk without partitions; 0: none is known. */
static uint64_t end_of_volume(const struct open_image *f)
{
	const uint8_t *h = f->header;
	uint64_t sector = little_endian(h + 11, 2), few_sectors = little_endian(h + 19, 2);
	uint8_t lvm[SECTOR], ext[SECTOR], btrfs[SECTOR];

	image_peek(f, SECTOR, lvm, SECTOR);
	image_peek(f, 1024, ext, SECTOR);
	image_peek(f, 65536, btrfs, SECTOR);
	if (memcmp(h, "XFSB", 4) == 0)
		return big_endian(h + 8, 8) * big_endian(h + 4, 4);
	if (memcmp(h + 3, "NTFS    ", 8) == 0)
		return little_endian(h + 40, 8) * sector;
	if (memcmp(h + 3, "EXFAT   ", 8) == 0)
		return little_endian(h + 72, 8) << (h[108] & 15);
	if (memcmp(h + 54, "FAT1", 4) == 0 || memcmp(h + 82, "FAT32   ", 8) == 0)
		return (few_sectors ? few_sectors : little_endian(h + 32, 4)) * sector;
	if (memcmp(lvm, "LABELONE", 8) == 0)
		return little_endian(lvm + 64, 8);
	if (memcmp(btrfs + 64, "_BHRfS_M", 8) == 0)
		return little_endian(btrfs + 209, 8); /* of this one device */
	return end_of_ext(ext);
}

static void need_end(const struct open_image *f)
{
	uint64_t partitions = end_of_partitions(f);
	uint64_t end = partitions ? partitions : end_of_volume(f);

	if (end > f->size)
		fail(HV_CORRUPT,
		     "%s is incomplete: it has %" PRIu64 " bytes, and %s up to byte %" PRIu64
		     ". Copy it again; if its maker left the end out, extend it with 'truncate -s'",
		     f->image->name, f->size, partitions ? "partitions" : "a volume", end);
}

/* A server's error page, or a pointer of Git LFS. */
static bool is_text(const struct open_image *f)
{
	for (size_t i = 0; i < SECTOR && i < f->size; i++)
		if (iscntrl(f->header[i]) && !isspace(f->header[i]))
			return false;
	return f->size < HV_MIB;
}

void image_check_raw(struct open_image *f)
{
	const char *name = f->image->name;

	if (!f->size)
		fail(HV_BAD_INPUT, "%s is empty: copy it again", name);
	if (is_text(f))
		fail(HV_BAD_INPUT,
		     "%s is not a disk image but a text or web page: download the image itself",
		     name);
	if (is_iso(f) || path_has_suffix(name, ".iso"))
		fail(HV_BAD_INPUT, "%s is an ISO image, and no disk: give it as --cdrom", name);
	vmdk_refuse_part(f);
	need_end(f);
	if (f->size % SECTOR)
		fail(HV_BAD_INPUT,
		     "%s is not a disk image (qcow2, raw, VMDK, VHDX, VHD or VDI), or is "
		     "incomplete: copy it again",
		     name);
	/* A fixed VHD has no header; without its footer it is cut short. */
	if (*image_container_of(name) && (!has_boot_signature(f) || path_has_suffix(name, ".vhd")))
		fail(HV_BAD_INPUT,
		     "%s lacks the %s of a %s file: copy it again, or name it *.raw if it is a raw "
		     "disk",
		     name, path_has_suffix(name, ".vhd") ? "footer" : "header",
		     image_container_of(name));
}
