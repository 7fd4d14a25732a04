/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/compat/address_window.h"

#include "base/file.h"
#include "base/text.h"
#include "hypervisor/compat/device_sysfs.h"
#include "proto/device_names.h"

#include <inttypes.h>

#define QEMU_BITS 40
#define OVMF_BITS_MOST 46
#define WINDOW_SHIFT 3
#define BARS 6		   /* the first lines of `resource` */
#define IS_64_BIT 0x100000 /* IORESOURCE_MEM_64 */

/* Each function has a bridge of its own, which is aligned to its largest BAR. */
static uint64_t room_of(const char *folder)
{
	_cleanup_free_ char *path = path_join(folder, "resource");
	uint64_t sum = 0, largest = 1;
	char text[1024], *at = text;

	file_peek(path, text, sizeof(text));
	for (int i = 0; i < BARS; i++) {
		uint64_t first = strtoull(at, &at, 16), last = strtoull(at, &at, 16);
		uint64_t size = strtoull(at, &at, 16) & IS_64_BIT ? last - first + 1 : 0;

		sum += size;
		largest = size > largest ? size : largest;
	}
	return (sum + largest - 1) / largest * largest;
}

static uint64_t room_of_cards(xmlDocPtr doc)
{
	uint64_t room = 0;

	TREE_EACH (n, tree_section(doc, "devices")) {
		_cleanup_free_ char *address = host_device_address(n);
		_cleanup_free_ char *folder =
		    address && text_starts(address, DEVICE_PCI) ? device_folder(address) : NULL;

		room += folder ? room_of(folder) : 0;
	}
	return room;
}

/* 0: the guest has the host's. */
static unsigned own_bits(xmlNodePtr cpu)
{
	if (tree_is(cpu, "maxphysaddr", "mode", "emulate"))
		return (unsigned)strtoul(tree_get(cpu, "maxphysaddr", "bits"), NULL, 10);
	return tree_child(cpu, "maxphysaddr") || tree_is(cpu, NULL, "mode", "host-passthrough") ||
		       tree_is(cpu, NULL, "mode", "maximum")
		   ? 0
		   : QEMU_BITS;
}

/* The guest's other devices need some room, too. */
static bool fits(uint64_t room, unsigned bits)
{
	return room < UINT64_C(1) << (bits - WINDOW_SHIFT);
}

char *address_window_fit(char **xml, unsigned host_bits)
{
	_cleanup_doc_ xmlDocPtr doc = host_bits > WINDOW_SHIFT ? tree_read(*xml) : NULL;
	unsigned most = host_bits < OVMF_BITS_MOST ? host_bits : OVMF_BITS_MOST, had, bits;
	uint64_t room = doc ? room_of_cards(doc) : 0;

	if (!room)
		return NULL;
	had = own_bits(tree_section(doc, "cpu"));
	for (bits = had > WINDOW_SHIFT && had < most ? had : most;
	     bits < most && !fits(room, bits);)
		bits++;
	if (had && bits > had) {
		xmlNodePtr cpu = tree_ensure(xmlDocGetRootElement(doc), "cpu");
		_cleanup_free_ char *number = hv_xasprintf("%u", bits);

		tree_set(cpu, "maxphysaddr", "mode", "emulate");
		tree_set(cpu, "maxphysaddr", "bits", number);
		free(*xml);
		*xml = tree_text(xmlDocGetRootElement(doc));
	}
	if (fits(room, bits))
		return NULL;
	return hv_xasprintf("its cards need %" PRIu64 " GiB of addresses, and %u address bits give "
			    "UEFI %" PRIu64 " GiB for all devices: a card may not work",
			    room >> 30, bits, UINT64_C(1) << (bits - WINDOW_SHIFT) >> 30);
}
