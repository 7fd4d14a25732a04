# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

# programs_of BUILD: the paths of the product's programs in a build folder, a line each.
programs_of() {
    local file
    local files=("$1"/libexec/*)
    # Older commits build their helper programs beside the sources' objects.
    [ -d "$1/libexec" ] || files=("$1"/{fence,hypervisor,setup}/* "$1/clusterd/lease-keeper")
    for file in "$1/clusterd/clusterd" "$1/cli/hvcluster" "${files[@]}"; do
        [ ! -f "$file" ] || [ ! -x "$file" ] || echo "$file"
    done
}
