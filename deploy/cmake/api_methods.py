#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the C types of the admin API's methods, as proto/rpc/rpc_typed.h describes them: a
header NAME.rpc.h for each NAME.proto, and api_methods.c.

usage: api_methods.py DESCRIPTOR_SET OUTPUT_FOLDER
"""
import pathlib
import re
import sys
from typing import Any

from google.protobuf import descriptor_pb2  # type: ignore[import-untyped]


def name_parts(message: str) -> list[str]:
    """The parts of a message's full name, with the package of admin_c_package.txt."""
    return message.replace(".presenced.admin.v1.", ".admin.").split(".")[1:]


def c_type(message: str) -> str:
    return "__".join(part[0].upper() + part[1:] for part in name_parts(message))


def c_prefix(message: str) -> str:
    """The prefix that protoc-c gives a message's descriptor and functions."""
    return "__".join(re.sub(r"(?<=[^A-Z])(?=[A-Z])", "_", part).lower()
                     for part in name_parts(message))


def method_declarations(package: str, service: str, method: Any) -> str:
    values = {
        "PATH": f'"/{package}.{service}/{method.name}"',
        "KIND": "RPC_KIND_SERVER_STREAM" if method.server_streaming else "RPC_KIND_UNARY",
        "REQUEST": c_type(method.input_type),
        "RESPONSE": c_type(method.output_type),
        "IN": f"(&{c_prefix(method.input_type)}__descriptor)",
        "OUT": f"(&{c_prefix(method.output_type)}__descriptor)",
        "DISPATCH": f"{c_prefix(method.input_type)}__dispatch",
    }
    name = f"{service}_{method.name}"
    return "".join([f"extern const struct rpc_signature {name}__signature;\n",
                    *(f"#define {name}__{key} {value}\n" for key, value in values.items())])


def requests(files: list[Any]) -> list[str]:
    return sorted({method.input_type for file in files for service in file.service
                   for method in service.method})


def dispatch_prototype(request: str) -> str:
    return (f"void {c_prefix(request)}__dispatch(struct rpc_call *call, "
            "const ProtobufCMessage *request)")


def header_name(file: Any, ending: str) -> str:
    return str(file.name).removesuffix(".proto") + ending


def header(file: Any) -> str:
    return "".join([
        f'#pragma once\n#include "{header_name(file, ".pb-c.h")}"\n',
        '#include "proto/rpc/rpc_typed.h"\n',
        *(dispatch_prototype(request) + ";\n" for request in requests([file])),
        *(method_declarations(file.package, service.name, method)
          for service in file.service for method in service.method)])


def source(files: list[Any]) -> str:
    names = [f"{service.name}_{method.name}" for file in files for service in file.service
             for method in service.method]
    return "".join([
        '#include "proto/rpc/rpc_call.h"\n',
        *(f'#include "{header_name(file, ".rpc.h")}"\n' for file in files),
        *(f"{dispatch_prototype(request)}\n{{\n"
          f"    typedef void handler(struct rpc_call *, const {c_type(request)} *);\n"
          "    ((handler *)call->method->typed_handle)(call, (const void *)request);\n}\n"
          for request in requests(files)),
        *(f"const struct rpc_signature {name}__signature = "
          f"{{{name}__PATH, {name}__IN, {name}__OUT}};\n" for name in names),
        "const struct rpc_signature *const rpc_typed_signatures[] = {\n",
        *(f"    &{name}__signature,\n" for name in names), "    NULL};\n"])


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    packed = pathlib.Path(sys.argv[1]).read_bytes()
    files = [file for file in descriptor_pb2.FileDescriptorSet.FromString(packed).file
             if not file.name.startswith("google/")]
    outputs = {header_name(file, ".rpc.h"): header(file) for file in files}
    outputs["api_methods.c"] = source(files)
    for name, text in outputs.items():
        path = pathlib.Path(sys.argv[2], name)
        path.parent.mkdir(parents=True, exist_ok=True)
        # An unchanged header keeps its time, so that its users are not compiled again.
        if not path.exists() or path.read_text() != text:
            path.write_text(text)


if __name__ == "__main__":
    main()
