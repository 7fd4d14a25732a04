# SPDX-License-Identifier: GPL-2.0-or-later
# One make, with a fragment from each top folder. The libraries' link lines are the architecture: see ARCHITECTURE.md.
# A module is a line in its library's _SOURCES, a unit test one in UNIT_TESTS.
ACLOCAL_AMFLAGS = -I build-aux
# On Debian 13 libcurl has "-isystem FOLDER", which sorting would tear apart.
DEPENDENCY_CFLAGS = $(sort $(PROTOBUF_C_CFLAGS) $(NETTLE_CFLAGS) $(QB_CFLAGS) $(COROSYNC_CFLAGS) $(SQLITE_CFLAGS) $(ZLIB_CFLAGS) \
	$(LIBVIRT_CFLAGS) $(LIBXML_CFLAGS) $(GNUTLS_CFLAGS) $(JANSSON_CFLAGS) $(SYSTEMD_CFLAGS) $(LIBARCHIVE_CFLAGS) $(CRITERION_CFLAGS) \
	$(GCRYPT_CFLAGS) $(ZSTD_CFLAGS) $(NBD_CFLAGS) $(WEBSOCKETS_CFLAGS) $(LDAP_CFLAGS) $(QRENCODE_CFLAGS)) $(CURL_CFLAGS)
# libtirpc's headers do not pass our warnings.
RPC_CFLAGS = $(TIRPC_CFLAGS:-I%=-isystem%)
AM_CFLAGS = $(HV_CFLAGS) $(DEPENDENCY_CFLAGS)
AM_LDFLAGS = $(HV_LDFLAGS) -Wl,--as-needed
# For ./check: sanitizers compile twice as fast with -Og. Only the code that the simulator computes with is worth -O2.
QUICK_CFLAGS = -g1 $(if $(filter base/% proto/% quorum/% fence/% resource/% tests/sim/%,$@),-O2,-Og -Wno-maybe-uninitialized)
# $(builddir) first: the generated protobuf headers.
PLAIN_CPPFLAGS = -I$(builddir) -I$(srcdir) -D_GNU_SOURCE
AM_CPPFLAGS = $(PLAIN_CPPFLAGS) -DHV_VERSION='"$(VERSION)"' -DHV_LIBEXEC_DIR='"$(pkglibexecdir)"' \
	-DHV_STATE_DIR='"$(localstatedir)/lib/hvcluster"' -DHV_RUN_DIR='"/run/hvcluster"'

bin_PROGRAMS =
sbin_PROGRAMS =
# Helper programs find each other in their own folder, so all are built into libexec/.
pkglibexec_PROGRAMS =
check_PROGRAMS =
noinst_PROGRAMS =
EXTRA_PROGRAMS =
noinst_LIBRARIES =
check_LIBRARIES =
TESTS =
BUILT_SOURCES =
CLEANFILES =
EXTRA_DIST =
DISTCHECK_CONFIGURE_FLAGS = --enable-werror

# Each may use libproto, those before it, and a part of libc (tests/structure/check).
PURE = libcorosync_conf libjudge libreplog libfence_pure libstate libplacement libcontroller libresource

include base/base.am
include proto/proto.am
include quorum/quorum.am
include fence/fence.am
include resource/resource.am
include pki/pki.am
include storage/storage.am
include setup/setup.am
include backup/backup.am
include hypervisor/hypervisor.am
include clusterd/clusterd.am
include cli/cli.am
include api/api.am
include monitoring/monitoring.am
include cockpit/cockpit.am
include tests/tests.am

# make lint names the files that the release lacks.
EXTRA_DIST += debian/changelog debian/control debian/copyright debian/hvcluster-doc.docs debian/hvcluster.default \
	debian/hvcluster.install debian/hvcluster.postinst debian/hvcluster.postrm debian/hvcluster.prerm debian/rules \
	debian/needrestart/clusterd.service debian/needrestart/hvcluster.conf debian/build-clean debian/repository \
	debian/source/format .ci/run .clang-format ARCHITECTURE.md COPYING HACKING.md README.md demo doc
EXTRA_DIST += $(addsuffix /README.md,api backup base cli clusterd debian fence hypervisor man monitoring pki proto quorum resource \
	setup storage tests)
# Automake repeats a source for each program, and passes the list in one argument, which may have 128 KiB.
override DISTFILES = $(sort $(DIST_COMMON) $(DIST_SOURCES) $(EXTRA_DIST))

# ./check has the name of a target, which would be made if it stood in EXTRA_DIST.
dist-hook:
	cp -p $(srcdir)/check $(distdir)/check
	find $(distdir) -name __pycache__ -prune -exec rm -rf {} +
