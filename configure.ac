dnl SPDX-License-Identifier: GPL-2.0-or-later
AC_PREREQ([2.71])
AC_INIT([hvcluster], [0.20.0], [], [hvcluster])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_SRCDIR([proto/log.proto])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects tar-pax no-dist-gzip dist-xz parallel-tests -Wall -Wno-portability])
AM_SILENT_RULES([yes])
AC_USE_SYSTEM_EXTENSIONS
AC_PROG_CC
AM_PROG_AR
AC_PROG_RANLIB
AC_PROG_SED
PKG_PROG_PKG_CONFIG

PKG_CHECK_MODULES([PROTOBUF_C], [libprotobuf-c >= 1.4])
PKG_CHECK_MODULES([QB], [libqb >= 2.0])
PKG_CHECK_MODULES([COROSYNC], [libcpg libvotequorum libcmap libquorum libcfg libcorosync_common])
PKG_CHECK_MODULES([SQLITE], [sqlite3])
PKG_CHECK_MODULES([ZLIB], [zlib])
PKG_CHECK_MODULES([LIBVIRT], [libvirt >= 9.0 libvirt-qemu])
PKG_CHECK_MODULES([NETTLE], [nettle])
PKG_CHECK_MODULES([GNUTLS], [gnutls >= 3.7])
PKG_CHECK_MODULES([LIBXML], [libxml-2.0])
PKG_CHECK_MODULES([JANSSON], [jansson])
PKG_CHECK_MODULES([YAML], [yaml-0.1])
PKG_CHECK_MODULES([CRYPT], [libxcrypt])
PKG_CHECK_MODULES([LIBARCHIVE], [libarchive])
PKG_CHECK_MODULES([GCRYPT], [libgcrypt >= 1.10])
PKG_CHECK_MODULES([ZSTD], [libzstd >= 1.5])
PKG_CHECK_MODULES([NBD], [libnbd >= 1.14])
PKG_CHECK_MODULES([CURL], [libcurl >= 7.88])
PKG_CHECK_MODULES([LDAP], [ldap >= 2.5 lber])
PKG_CHECK_MODULES([QRENCODE], [libqrencode])
PKG_CHECK_MODULES([WEBSOCKETS], [libwebsockets >= 4.1 openssl >= 3.0])
PKG_CHECK_MODULES([SYSTEMD], [libsystemd])
PKG_CHECK_MODULES([XKB], [xkbcommon >= 1.0])
PKG_CHECK_MODULES([TIRPC], [libtirpc])
PKG_CHECK_MODULES([NFTABLES], [libnftables >= 1.0.6])
PKG_CHECK_MODULES([FUSE], [fuse3 >= 3.14])
AC_CHECK_HEADER([rbd/librbd.h], [], [AC_MSG_ERROR([librbd not found: install librbd-dev])])
PKG_CHECK_MODULES([CRITERION], [criterion], [have_criterion=yes], [have_criterion=no])
AM_CONDITIONAL([HAVE_CRITERION], [test "x$have_criterion" = xyes])
AC_PATH_PROG([PROTOC_C], [protoc-c])
AS_IF([test -z "$PROTOC_C"], [AC_MSG_ERROR([protoc-c not found: install protobuf-c-compiler])])
# cockpit/install-guide turns the guide into pages for the browser.
AC_PATH_PROG([CMARK_GFM], [cmark-gfm])
AS_IF([test -z "$CMARK_GFM"], [AC_MSG_ERROR([cmark-gfm not found: install cmark-gfm])])
AC_PATH_PROG([CLANG_FORMAT], [clang-format-19], [clang-format-19])

# Disk images are larger than 2 GiB. Not AC_SYS_LARGEFILE: most files do not include config.h.
AC_COMPILE_IFELSE([AC_LANG_PROGRAM([[#include <sys/types.h>]], [[_Static_assert(sizeof(off_t) >= 8, "");]])],
	[], [CPPFLAGS="$CPPFLAGS -D_FILE_OFFSET_BITS=64"])

AC_ARG_ENABLE([sanitize], [AS_HELP_STRING([--enable-sanitize@<:@=trap@:>@], [build with address and undefined-behaviour sanitizers])])
AC_ARG_ENABLE([coverage], [AS_HELP_STRING([--enable-coverage], [build for gcov])])
AC_ARG_WITH([systemdsystemunitdir], [AS_HELP_STRING([--with-systemdsystemunitdir=DIR], [where the service file goes (PREFIX/lib/systemd/system)])],
	[systemdsystemunitdir=$withval], [systemdsystemunitdir='${prefix}/lib/systemd/system'])
AC_SUBST([systemdsystemunitdir])
AC_ARG_ENABLE([werror], [AS_HELP_STRING([--enable-werror], [warnings are errors])])

HV_CFLAGS="-std=gnu17 -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wswitch-enum -Wvla -Wundef -Wformat=2 -Wno-unused-parameter -fno-strict-aliasing -fvisibility=hidden"
dnl From GCC 15 on, {0} clears only a union's first member. protobuf-c's initializers and its parser need the whole union cleared.
AC_MSG_CHECKING([whether $CC takes -fzero-init-padding-bits])
given_CFLAGS=$CFLAGS
CFLAGS="$CFLAGS -Werror -fzero-init-padding-bits=all"
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[extern int any;]])], [HV_CFLAGS="$HV_CFLAGS -fzero-init-padding-bits=all"; AC_MSG_RESULT([yes])],
	[AC_MSG_RESULT([no])])
CFLAGS=$given_CFLAGS
AS_IF([test "x$enable_werror" = xyes], [HV_CFLAGS="$HV_CFLAGS -Werror"])
dnl Relocating the sanitizers' tables would double the page faults of each start, and labs start thousands of programs.
AS_CASE([$enable_sanitize], [yes|trap], [HV_CFLAGS="$HV_CFLAGS -fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer"
	HV_LDFLAGS="-fsanitize=address,undefined -no-pie"])
dnl The same checks without their messages, whose data is half of a program and of the time that it takes to start.
AS_IF([test "x$enable_sanitize" = xtrap], [HV_CFLAGS="$HV_CFLAGS -fsanitize-undefined-trap-on-error"])
AS_IF([test "x$enable_coverage" = xyes], [HV_CFLAGS="$HV_CFLAGS --coverage -DHV_COVERAGE -O0" HV_LDFLAGS="$HV_LDFLAGS --coverage"])
AC_SUBST([HV_CFLAGS])
AC_SUBST([HV_LDFLAGS])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT
