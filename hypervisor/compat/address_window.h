/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address_window.h - gives a guest enough address bits for the memory of its PCI cards.
 *
 * OVMF maps the cards into an eighth of the guest's addresses. It leaves a card that does not fit
 * without an address, and neither it nor QEMU says so.
 */
#ifndef HV_HYPERVISOR_COMPAT_ADDRESS_WINDOW_H
#define HV_HYPERVISOR_COMPAT_ADDRESS_WINDOW_H

/*
 * Raises the bits in *xml, which is about to be started, up to `host_bits`; 0: they are not known.
 * Returns a warning if those are too few, else NULL. The caller frees.
 */
char *address_window_fit(char **xml, unsigned host_bits);

#endif
