#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Fails when an object file exports a symbol that does not begin with the name of
# its source file, or one that a library we link already exports.
# The C library's time() is replaced on purpose (base/sys/monoclock.c), so it has a fixed name.
# usage: check_names.sh OBJECT... -- LIBRARY...
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
objects=$folder/objects symbols=$folder/symbols ours=$folder/ours theirs=$folder/theirs
touch "$ours" "$theirs"
bad=0

while [ $# -gt 0 ] && [ "$1" != -- ]; do
    printf '%s\0' "$1"
    shift
done >"$objects"
xargs -0 nm -A -g --defined-only <"$objects" >"$symbols"
# A line is "PATH:ADDRESS TYPE SYMBOL". Symbols that begin with __ are the compiler's.
awk -v ours="$ours" '$NF !~ /^__/ {
    print $NF >ours
    path = $0; sub(/:[^:]*$/, "", path)
    stem = path; sub(/.*\//, "", stem); sub(/\..*/, "", stem)
    if (stem == "monoclock" && $NF == "time")
        next
    if ($NF != stem && $NF != "main" && index($NF, stem "_") != 1) {
        print path ": " $NF " does not begin with " stem "_"
        bad = 1
    }
} END { exit bad }' "$symbols" || bad=1
[ $# -eq 0 ] || shift

for library; do
    nm -D --defined-only "$library" | awk '{ sub(/@.*/, "", $3); print $3 }' >>"$theirs"
done
sort -u -o "$ours" "$ours"
sort -u -o "$theirs" "$theirs"
for symbol in $(comm -12 "$ours" "$theirs"); do
    echo "$symbol: a linked library exports it too"
    bad=1
done
exit $bad
