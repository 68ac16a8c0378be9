# SPDX-License-Identifier: Apache-2.0
"""The steps of a random walk, and how often it takes each."""

from collections.abc import Callable

steps: dict[Callable[..., object], float] = {}  # weights by method


def step[F: Callable[..., object]](weight: float) -> Callable[[F], F]:
    def register(method: F) -> F:
        steps[method] = weight
        return method

    return register
