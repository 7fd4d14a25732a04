/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * files.h - small files, read whole, and written whole or not at all.
 */
#ifndef HV_PKI_FILES_H
#define HV_PKI_FILES_H

#include "base/base.h"
#include "proto/rc.h"

#include <gnutls/gnutls.h>
#include <sys/types.h>

#define PKI_FILE_MAX 65536

/* Its memory is cleared first: it may hold a key. */
static inline void pki_datum_done(gnutls_datum_t *d)
{
	if (d->data)
		gnutls_memset(d->data, 0, d->size);
	gnutls_free(d->data);
	d->data = NULL;
}
#define _cleanup_datum_ _cleanup_(pki_datum_done)

/* GnuTLS frees the data, which ends with a NUL that does not count. */
enum hv_rc pki_file_read(const char *path, gnutls_datum_t *ret, char **ret_why);
/* A new file takes the old one's place. gid -1: as it comes. */
enum hv_rc pki_file_write(const char *path, const gnutls_datum_t *data, mode_t mode, gid_t gid,
			  char **ret_why);
/* Makes the folder and those above it. */
enum hv_rc pki_folder_make(const char *path, mode_t mode, char **ret_why);

#endif
