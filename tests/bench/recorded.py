# SPDX-License-Identifier: Apache-2.0
"""The figures that a benchmark prints as it measures them, and writes to its report at the end."""

figures: dict[str, object] = {}


def record(**values: object) -> None:
    figures.update(values)
    for name, value in values.items():
        print(f"# {name}: {value}", flush=True)
