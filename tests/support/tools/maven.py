# SPDX-License-Identifier: Apache-2.0
"""Java programs from Maven Central. pom.xml pins the plugins, and refuses old tools."""

import pathlib
import shutil

from cases import Skip
from company.stock_client import run

POM = pathlib.Path(__file__).resolve().with_name("pom.xml")


def need_java() -> None:
    if not shutil.which("mvn") or not shutil.which("java"):
        raise Skip("install Java 25 and Maven 3.10: ./deploy/packages java")


def fetch(artifact: str, folder: pathlib.Path) -> None:
    """artifact: GROUP:NAME:VERSION[:TYPE]"""
    need_java()
    options = (f"-Dartifact={artifact}", f"-DoutputDirectory={folder}")
    run("mvn", "-q", "-B", "-f", POM, *options, "validate", "dependency:copy")
