# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy without its path analyzer on the C files that differ from the last release.

    lint_units.py BUILD

A changed header is checked through a file that includes it. CI's slices and
`tests/run tidy lint` check every file, with the analyzer.

The files are checked in the translation units of source_groups.py. If a unit has a finding, its
files are checked one by one, and only that result counts.

Files that are newer than the last checks of .clang-tidy also get those.
"""

import collections
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy/cmake"))
from release.released import PREVIOUS, RELEASES
from source_groups import groups_of

FOLDERS = ("base", "proto", "replication", "cluster", "admin", "node", "tests")
CHECKS = "-clang-analyzer-*"
ENTRIES = ("main", "LLVMFuzzerTestOneInput")  # renamed in a unit
UNIT_FLAGS = ("-Wno-missing-prototypes", "-Wno-shadow")  # both would come from the joining


def git_paths(*arguments):
    listed = subprocess.run(["git", *arguments], cwd=ROOT, stdout=subprocess.PIPE, text=True,
                            check=arguments[0] != "grep")  # which fails without a match
    return set(listed.stdout.splitlines())


def changed_since_release():
    untracked = git_paths("ls-files", "-o", "--exclude-standard")
    return git_paths("diff", "--name-only", PREVIOUS) | untracked


def changed_files():
    changed = changed_since_release()
    if any(name.endswith(".clang-tidy") for name in changed):
        changed |= git_paths("ls-files", "*.c")
    headers = sorted(name for name in changed if name.endswith(".h"))
    for header in headers:
        if header[:-1] + "c" in changed:
            continue
        users = git_paths("grep", "--untracked", "-lF", f'#include "{header}"')
        if users and not users & changed:
            user = min(users, key=lambda name: (name.endswith(".h"), name))
            changed.add(user)
            headers += [user] * user.endswith(".h")
    return {ROOT / name for name in changed}


def units_of(build):
    """Lists of (file, flags), for files with the same folder and flags."""
    paths, changed = collections.defaultdict(list), changed_files()
    for entry in json.loads((build / "compile_commands.json").read_text()):
        path = pathlib.Path(entry["file"])
        if path not in changed or not any(path.is_relative_to(ROOT / folder) for folder in FOLDERS):
            continue
        flags = shlex.split(entry["command"])[1:]
        paths[tuple(flags[: flags.index("-o")])].append(path)
    return [(files, flags) for flags in paths for files in groups_of(paths[flags])]


def tidy(build, path, flags, *options, checks=CHECKS):
    """The findings; empty if there are none."""
    command = ["clang-tidy-22", "-quiet", f"-checks={checks}", *options, path, "--", *flags]
    done = subprocess.run(command, cwd=build, capture_output=True, text=True, check=False)
    return f"{path}:\n{done.stdout}{done.stderr}" if done.returncode else ""


def check(build, number, files, flags):
    if len(files) > 1:
        lines = []
        for n, path in enumerate(files):
            lines += [f"#undef {name}\n#define {name}(...) {name.lower()}_{n}(__VA_ARGS__)"
                      for name in ENTRIES]
            lines.append(f'#include "{path}"')
        unit = build / "lint" / f"{number}.c"
        unit.write_text("/* NOLINTBEGIN */\n" + "\n".join(lines) + "\n/* NOLINTEND */\n")
        if not tidy(build, unit, flags + UNIT_FLAGS, f"--config-file={ROOT / '.clang-tidy'}"):
            return ""
        print(f"checking the files of {unit} one by one", flush=True)
    return "".join(tidy(build, path, flags) for path in files)


def check_newer_files(build, units):
    later = (ROOT / ".clang-tidy").read_text().partition("predate the rest")[2]
    checks = ",".join(re.findall(r"(?m)^  - -(\S+)$", later))
    older = git_paths("ls-tree", "-r", "--name-only", RELEASES["0.6.0"])
    newer = {ROOT / name for name in git_paths("ls-files", "-co", "--exclude-standard", "*.[ch]")
             if name not in older}
    headers = "|".join(re.escape(str(path)) for path in newer if path.suffix == ".h")
    return "".join(tidy(build, path, flags, f"-header-filter=^({headers or '-'})$",
                        checks=f"-*,{checks}")
                   for files, flags in units for path in files if path in newer)


def main():
    build = pathlib.Path(sys.argv[1]).resolve()
    (build / "lint").mkdir(exist_ok=True)
    units = units_of(build)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        findings = "".join(pool.map(lambda n: check(build, n, *units[n]), range(len(units))))
    findings += check_newer_files(build, units)
    print(findings or f"no findings in {sum(len(files) for files, _ in units)} files")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
