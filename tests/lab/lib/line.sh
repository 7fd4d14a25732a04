# The line between two labs that are sites (LAB_SITE): a cable between their switches, which route.
#
#   site S   10.77.S0.N   its hosts' cluster network; the switch is 10.77.S0.254
#   line     10.77.9.S
# shellcheck shell=bash

line_usage() {
    die "'line' needs to, cut, slow or restore" "lab line to OTHER-LAB"
}

line_to() {
    local other=hvlab-${1:-}-sw site
    site=$(sed -n 's/^LAB_SITE=//p' "$LAB_RUN/${1:-}/settings" 2>/dev/null)
    [[ $LAB_SITE$site =~ ^(12|21)$ ]] || die "a line needs two labs that are up as sites 1 and 2" \
        "LAB_NAME=east LAB_SITE=1 lab up 1; LAB_NAME=west LAB_SITE=2 lab up 1"
    ip -n "$SWITCH" link add line type veth peer name line netns "$other" ||
        die "cannot lay the line" "lab line restore, if there is one already"
    { line_end_up "$SWITCH" "$LAB_SITE" && line_end_up "$other" "$site"; } || die "cannot route the line"
    echo "$other $site" >"$STATE/line"
    echo "$SWITCH $LAB_SITE" >"$LAB_RUN/$1/line"
    line_both line_end_restore
}

# line_end_up SWITCH SITE
line_end_up() {
    ip netns exec "$1" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' && ip -n "$1" -batch - <<TEXT
address add 10.77.${2}0.254/24 dev cluster
address add 10.77.9.$2/24 dev line
link set line up
TEXT
}

# line_both FUNCTION ARGS...: calls it for each end, with that switch and the number of the other site.
line_both() {
    local call=$1 other site
    shift
    read -r other site 2>/dev/null <"$STATE/line" || die "this lab has no line" "lab line to OTHER-LAB"
    "$call" "$SWITCH" "$site" "$@" && "$call" "$other" "$LAB_SITE" "$@"
}

# Packets vanish without an answer, as on a real line.
line_end_cut() {
    ip -n "$1" route replace blackhole "10.77.${2}0.0/24"
}

line_end_slow() {
    tc -n "$1" qdisc replace dev line root tbf rate "$3" burst 32kb latency 200ms
}

line_end_restore() {
    tc -n "$1" qdisc del dev line root 2>/dev/null
    ip -n "$1" route replace "10.77.${2}0.0/24" via "10.77.9.$2"
}

lab_line() {
    case ${1:-} in
    to)      line_to "${2:-}" ;;
    cut)     line_both line_end_cut ;;
    slow)    line_both line_end_slow "${2:-1mbit}" ;;
    restore) line_both line_end_restore ;;
    *)       line_usage ;;
    esac
}
