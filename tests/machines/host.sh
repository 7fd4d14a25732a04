# What is different where a lab's hosts are machines with a systemd: these functions replace those of tests/lab/lib.
#
# A machine is systemd-nspawn in the host's network namespace and cgroup. Its disk begins as the Debian in
# LAB_ROOT; what it changes is in DISKS/hostN/changes. Never write there while it runs (overlayfs).
# shellcheck shell=bash

# What Debian's installer asks for: names. Each machine knows its own only.
conf_write() {
    local disk=$DISKS/host$1
    mkdir -p "$disk"/{changes/etc,work,root} || die "cannot create the disk $disk"
    LAB_STOCK=1 conf_names "$1" "$disk/changes/etc"
    conf_boot_id "$disk/changes/etc"
    # A machine has no /dev/kvm, and tests replace its /etc/default/hvcluster.
    mkdir -p "$disk/changes/etc/systemd/system.conf.d"
    printf '[Manager]\nDefaultEnvironment=HVCLUSTER_ALLOW_EMULATION=1\n' >"$disk/changes/etc/systemd/system.conf.d/lab.conf"
}

# systemd-nspawn mounts a new boot id over the kernel's at each boot. But ProtectKernelTunables gives clusterd a fresh /proc,
# which shows the kernel's again. So a copy is mounted there: nspawn's own file is deleted, and cannot be mounted again.
# The systemd of Debian 13 keeps nspawn's mount, and nothing can be mounted over a deleted file.
conf_boot_id() {
    grep -qx VERSION_CODENAME=bookworm "$LAB_ROOT/usr/lib/os-release" || return 0
    mkdir -p "$1/tmpfiles.d"
    cat >"$1/tmpfiles.d/boot-id.conf" <<'TEXT'
C /run/boot-id - - - - /proc/sys/kernel/random/boot_id
TEXT
    mkdir -p "$1/systemd/system/clusterd.service.d"
    cat >"$1/systemd/system/clusterd.service.d/boot-id.conf" <<'TEXT'
[Service]
BindReadOnlyPaths=/run/boot-id:/proc/sys/kernel/random/boot_id
TEXT
}

# The exit status becomes the one of a host that has called reboot(2) (host_went).
host_run() {
    local i=$1 group=$2 disk=$DISKS/host$1 status=0 options=() looker
    find "$group" -mindepth 1 -depth -type d -exec rmdir {} + 2>/dev/null
    [ -z "$LAB_WATCHDOG" ] || options+=(--bind="$STATE/watchdog/host$i/watchdog:/dev/watchdog0")
    await "$STEP_S" 0.02 host_note_systemd "$i" &
    looker=$!
    (
        run_in "$group" setsid nsenter --mount="/proc/$3/ns/mnt" unshare --mount --propagation private \
            "$LAB_SRC/../machines/boot" "$LAB_ROOT" "$disk" --machine="$LAB_NAME-host$i" --hostname="host$i" \
            --network-namespace-path="/run/netns/$(host_netns "$i")" "${options[@]}"
    ) || status=$?
    [ -s "$STATE/hosts/host$i.booted" ] || kill "$looker" 2>/dev/null
    case $status in
    0) return 130 ;;
    133) return 129 ;;
    esac
    return $status
}

# Notes systemd's number as others know it, by which commands enter the machine.
host_note_systemd() {
    local state=$STATE/hosts/host$1 pid
    for pid in $(host_pids "$1"); do
        grep -qs '^NSpid:.*[[:space:]]1$' "/proc/$pid/status" && grep -qsx systemd "/proc/$pid/comm" || continue
        echo "$pid" >"$state.pid"
        echo up >"$state.booted"
        return 0
    done
    return 1
}

# host_enter N PID1 CMD...
host_enter() {
    local group pid=$2
    group=$(host_cgroup "$1")/commands
    shift 2
    mkdir -p "$group"
    run_in "$group" nsenter --target "$pid" --mount --net --pid --uts --ipc --cgroup --root --wd \
        env -i "TERM=${TERM:-dumb}" HOME=/root LANG=C.UTF-8 USER=root LOGNAME=root SHELL=/bin/bash \
        PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
}

# ready N EXPECTED: has it booted?
host_ready() {
    [[ $(timeout 20 "$LAB_SRC/lab" exec "host$1" systemctl is-system-running 2>/dev/null) =~ ^(running|degraded)$ ]]
}

host_install() {
    local host=${1:-} folder
    host_number "$host" >/dev/null || exit 1
    shift
    folder=$(mktemp -d "$SHARED/packages.XXXXXX") && cp -- "$@" "$folder" ||
        die "which packages?" "machines install host1 hvcluster_*.deb"
    "$LAB_SRC/lab" exec "$host" sh -c "DEBIAN_FRONTEND=noninteractive apt-get -q -y install /srv/vms/${folder##*/}/*.deb"
}

host_logs() {
    host_exec "${1:-}" journalctl --no-pager --quiet --output=short-precise --unit="${2:-clusterd}"
}
