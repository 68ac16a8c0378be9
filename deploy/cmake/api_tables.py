#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Makes the tables of proto/rpc/rpc_api.h from the admin API's .proto files: HTTP routes, the
OpenAPI document, and the descriptors for gRPC reflection.

usage: api_tables.py DESCRIPTOR_SET OUTPUT.c

A method's route follows from its names. For the service ThingService:

    List                       GET    /v1/things
    Create, Add                POST   /v1/things
    Get                        GET    /v1/things/{key}
    Update, Change, Set        PATCH  /v1/things/{key}
    Delete, Remove, Destroy    DELETE /v1/things/{key}
    ListX, GetX, Count         GET    /v1/things[/{key}]:listX
    any other                  POST   /v1/things[/{key}]:other

The key is the first field of the requests of Get or Delete. A comment "HTTP: VERB PATH" on a
method overrides this.

The first sentence of the comment before a method is its summary. "Required: a, b." there lists
the fields that a request must have. admin/http/rest_openapi.c adds the roles, and the summaries
and required fields of configuration objects.
"""
import json
import pathlib
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from embed import Embedder
from google.protobuf import descriptor_pb2  # type: ignore[import-untyped]

Json = dict[str, Any]
Field = descriptor_pb2.FieldDescriptorProto
VERBS = {"List": "GET", "Create": "POST", "Add": "POST", "Get": "GET", "Update": "PATCH",
         "Change": "PATCH", "Set": "PATCH", "Delete": "DELETE", "Remove": "DELETE",
         "Destroy": "DELETE"}
OVERRIDE = re.compile(r"HTTP: (GET|POST|PATCH|DELETE) (/\S+)\s*")
REQUIRED = re.compile(r"Required: ([\w, ]+)\.\s*")
RULER = re.compile(r"----.*----")  # between the sections of a file
INT32 = {"type": "integer", "minimum": -2**31, "maximum": 2**31 - 1}
INT64 = {"type": "string", "format": "int64", "pattern": "^-?[0-9]{1,19}$"}
UINT64 = {"type": "string", "format": "uint64", "pattern": "^[0-9]{1,20}$"}
SCALARS: dict[int, Json] = {
    Field.TYPE_STRING: {"type": "string"},
    Field.TYPE_BYTES: {"type": "string", "format": "byte", "contentEncoding": "base64"},
    Field.TYPE_BOOL: {"type": "boolean"},
    Field.TYPE_DOUBLE: {"type": "number"},
    Field.TYPE_INT32: INT32,
    Field.TYPE_SINT32: INT32,
    Field.TYPE_UINT32: {"type": "integer", "minimum": 0, "maximum": 2**32 - 1},
    Field.TYPE_INT64: INT64,
    Field.TYPE_SINT64: INT64,
    Field.TYPE_UINT64: UINT64,
    Field.TYPE_FIXED64: UINT64,
}
# The descriptions of fields that many messages have, unless they have a comment.
PAGE_FIELDS = {"page_token": "The previous page's `nextPageToken`; empty: the first page.",
               "next_page_token": "Empty on the last page."}
OBJECT_FIELDS = {"name": "Unique, without regard to case.",
                 "uuid": "Stays the same when the object is renamed.",
                 "version": "Grows with each change. A change with a stale one is refused; 0: any.",
                 "notice": "A remark on the change. A warning begins with `warning: `."}
CHANGE_FIELDS = {"name": "The object's present name; empty: `object.name`.",
                 "object": "The new values.",
                 "fields": "The fields of `object` that the caller has set."}
PROBLEM: Json = {
    "type": "object", "description": "An error (RFC 9457).",
    "required": ["type", "title", "status", "detail", "code"],
    "properties": {"type": {"type": "string"}, "title": {"type": "string"},
                   "status": {"type": "integer"}, "detail": {"type": "string"},
                   "code": {"type": "string", "description": "The gRPC status code."},
                   "hint": {"type": "string", "description": "The suggested next step."}}}


@dataclass
class Route:
    verb: str
    path: str
    service: str  # with its package
    method: Any
    comment: str
    required: list[str]  # JSON names
    is_object: bool  # the body is the request's `object`, and its keys are `fields`
    is_sliced: bool  # a list without paging of its own, which the HTTP layer adds


def lower_first(name: str) -> str:
    return name[:1].lower() + name[1:]


def plural(name: str) -> str:
    return re.sub(r"(?<=s)$", "e", re.sub(r"(?<![aeiou])y$", "ie", name)) + "s"


def reference(name: str) -> Json:
    return {"$ref": "#/components/schemas/" + name}


class Api:
    def __init__(self, files: list[Any]) -> None:
        self.files = files
        self.types: dict[str, Any] = {}  # by full name with the leading dot, like type_name
        self.names: dict[str, str] = {}  # the same without the package
        self.comments: dict[str, str] = {}
        self.symbols: dict[str, int] = {}  # to the number of the file
        for number, file in enumerate(files):
            self.add_file(number, file)

    def add_file(self, number: int, file: Any) -> None:
        notes = {}
        for at in file.source_code_info.location:
            is_method = len(at.path) == 4 and at.path[0] == 6  # its role follows it
            text = at.leading_comments + ("" if is_method else at.trailing_comments)
            notes[tuple(at.path)] = " ".join(RULER.sub("", text).split())

        def add(name: str, path: tuple[int, ...]) -> str:
            self.comments["." + name] = notes.get(path, "")
            self.symbols[name] = number
            return name

        def add_type(item: Any, scope: str, path: tuple[int, ...]) -> None:
            name = add(f"{scope}.{item.name}", path)
            self.types["." + name] = item
            self.names["." + name] = name.removeprefix(file.package + ".")
            for tag, members in ((3, "nested_type"), (4, "enum_type")):
                for i, member in enumerate(getattr(item, members, ())):
                    add_type(member, name, (*path, tag, i))
            for i, field in enumerate(getattr(item, "field", ())):
                self.comments[f".{name}.{field.name}"] = notes.get((*path, 2, i), "")

        for tag, items in ((4, file.message_type), (5, file.enum_type)):
            for i, item in enumerate(items):
                add_type(item, file.package, (tag, i))
        for i, service in enumerate(file.service):
            name = add(f"{file.package}.{service.name}", (6, i))
            for k, method in enumerate(service.method):
                add(f"{name}.{method.name}", (6, i, 2, k))

    def fields(self, type_name: str) -> list[str]:
        return [field.name for field in self.types[type_name].field]

    # ---- Routes

    def service_routes(self, package: str, service: Any) -> Iterator[Route]:
        first = {m.name: next(iter(self.types[m.input_type].field), None) for m in service.method}
        is_collection = "List" in first
        keys = [first[name] for name in ("Get", "Delete", "Remove", "Destroy") if first.get(name)]
        key = keys[0] if keys and is_collection else None
        noun = lower_first(service.name.removesuffix("Service"))
        base = "/v1/" + (plural(noun) if is_collection else noun)
        for method in service.method:
            name = f"{package}.{service.name}"
            fields = self.fields(method.input_type)
            is_object = "object" in fields and "fields" in fields
            is_read = method.server_streaming or method.name.startswith(("List", "Get", "Count"))
            verb = VERBS.get(method.name, "GET" if is_read else "POST")
            has_key = (key and fields[:1] == [key.name] and
                       method.name not in ("List", "Create", "Add") and
                       (method.name in VERBS or not method.name.startswith("List")))
            path = base + (f"/{{{key.json_name}}}" if key and has_key else "")
            path += "" if method.name in VERBS else ":" + lower_first(method.name)
            comment = self.comments[f".{name}.{method.name}"]
            if override := OVERRIDE.search(comment):
                verb, path = override.groups()
            is_sliced = method.name.startswith("List") and "page_token" not in fields
            json_names = {f.name: f.json_name for f in self.types[method.input_type].field}
            required = [json_names[field] for names in REQUIRED.findall(comment)
                        for field in names.split(", ")]
            comment = REQUIRED.sub("", OVERRIDE.sub("", comment)).strip()
            yield Route(verb, path, name, method, comment, required, is_object, is_sliced)

    def routes(self) -> list[Route]:
        routes = [route for file in self.files for service in file.service
                  for route in self.service_routes(file.package, service)]
        seen: dict[tuple[str, str], str] = {}
        for route in routes:
            name = f"{route.service}.{route.method.name}"
            other = seen.setdefault((route.verb, re.sub(r"\{\w+\}", "{}", route.path)), name)
            if other != name:
                sys.exit(f"{name} and {other} both have the route {route.verb} {route.path}: "
                         "give one an HTTP comment")
        return routes

    # ---- OpenAPI

    def field_schema(self, owner: str, field: Any) -> Json:
        schema = dict(SCALARS.get(field.type) or reference(self.names[field.type_name]))
        if field.label == Field.LABEL_REPEATED:
            schema = {"type": "array", "items": schema}
        common = next((known for known in (OBJECT_FIELDS, CHANGE_FIELDS)
                       if known.keys() <= set(self.fields(owner))), PAGE_FIELDS)
        if comment := self.comments[f"{owner}.{field.name}"] or common.get(field.name):
            schema["description"] = comment
        return schema

    def type_schema(self, name: str) -> Json:
        item = self.types[name]
        if isinstance(item, descriptor_pb2.EnumDescriptorProto):
            schema: Json = {"type": "string", "enum": [value.name for value in item.value]}
        else:
            schema = {"type": "object", "additionalProperties": False, "properties": {
                field.json_name: self.field_schema(name, field) for field in item.field}}
        if self.comments[name]:
            schema["description"] = self.comments[name]
        return schema

    def operation(self, route: Route) -> Json:
        request = route.method.input_type
        in_path = re.findall(r"\{(\w+)\}", route.path)
        has_body = route.verb in ("POST", "PATCH")
        parameters = [{"name": field.json_name,
                       "required": field.json_name in in_path + route.required,
                       "in": "path" if field.json_name in in_path else "query",
                       "schema": self.field_schema(request, field)}
                      for field in self.types[request].field
                      if field.json_name in in_path or not has_body]
        if route.verb == "GET" and self.names[request] == "ObjectRequest":
            parameters = [one for one in parameters if one["name"] != "version"]
        if route.is_sliced:
            parameters += [
                {"name": "pageSize", "in": "query", "schema": SCALARS[Field.TYPE_UINT32]},
                {"name": "pageToken", "in": "query", "schema": {"type": "string"}}]
        is_stream = route.method.server_streaming
        media = ("application/x-ndjson", "text/event-stream") if is_stream else (
            "application/json",)
        answer = {"schema": reference(self.names[route.method.output_type])}
        tag = route.service.rpartition(".")[2]
        summary, *more = re.split(r"(?<=\.) ", route.comment, maxsplit=1)
        operation: Json = {
            "operationId": f"{tag}_{route.method.name}", "tags": [tag],
            "summary": summary, "description": "".join(more), "parameters": parameters,
            "x-grpc-method": f"/{route.service}/{route.method.name}",
            "x-request": reference(self.names[request]),
            "responses": {"200": {"description": "Done.", "content": dict.fromkeys(media, answer)},
                          "default": {"$ref": "#/components/responses/Problem"}}}
        if has_body:
            body = next((field.type_name for field in self.types[request].field
                         if route.is_object and field.name == "object"), request)
            schema = reference(self.names[body])
            if route.required:
                schema["required"] = route.required
            operation["requestBody"] = {"required": bool(route.required),
                                        "content": {"application/json": {"schema": schema}}}
        return operation

    def openapi(self, routes: list[Route]) -> Json:
        schemas = {self.names[name]: self.type_schema(name) for name in self.types}
        paths: Json = {}
        for route in routes:
            paths.setdefault(route.path, {})[route.verb.lower()] = self.operation(route)
            if route.is_sliced:
                schemas[self.names[route.method.output_type]]["properties"]["nextPageToken"] = {
                    "type": "string", "description": "Empty on the last page."}
        tags = {route.service.rpartition(".")[2]: self.comments["." + route.service]
                for route in routes}
        return {
            "openapi": "3.1.0",
            "info": {"title": "presenced admin API", "version": "v1",
                     "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"}},
            "servers": [{"url": "/"}], "security": [{"token": []}, {"certificate": []}],
            "tags": [{"name": name, "description": text} for name, text in sorted(tags.items())],
            "paths": paths,
            "components": {
                "schemas": {**schemas, "Problem": PROBLEM},
                "securitySchemes": {"token": {"type": "http", "scheme": "bearer"},
                                    "certificate": {"type": "mutualTLS"}},
                "responses": {"Problem": {"description": "Refused or failed.", "content": {
                    "application/problem+json": {"schema": reference("Problem")}}}}}}


def c_source(api: Api, embed: Embedder) -> str:
    routes = api.routes()
    numbers = {file.name: number for number, file in enumerate(api.files)}

    def closure(file: Any) -> int:
        bits = 1 << numbers[file.name]
        for name in file.dependency:
            bits |= closure(api.files[numbers[name]])
        return bits

    if len(api.files) > 64:
        sys.exit("rpc_api_file.needs has room for 64 files")
    document = json.dumps(api.openapi(routes), separators=(",", ":")).encode()
    return "".join([
        '#include "proto/rpc/rpc_api.h"\n',
        "static const struct rpc_api_route routes[] = {\n",
        *(f'{{"{r.verb}", "{r.path}", "/{r.service}/{r.method.name}", {r.is_object:d}, '
          f"{r.is_sliced:d}}},\n" for r in routes),
        "};\nstatic const struct rpc_api_file files[] = {\n",
        *(f'{{"{file.name}", {embed.span(file.SerializeToString())}, {closure(file)}u}},\n'
          for file in api.files),
        "};\nstatic const struct rpc_api_symbol symbols[] = {\n",
        *(f'{{"{name}", {number}}},\n' for name, number in api.symbols.items()),
        f"}};\nconst struct rpc_api rpc_api = {{routes, {len(routes)}, files, {len(api.files)}, "
        f"symbols, {len(api.symbols)}, {embed.span(document)}}};\n"])


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    files = descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path(sys.argv[1]).read_bytes()).file
    output = pathlib.Path(sys.argv[2])
    output.write_text(c_source(Api(list(files)), Embedder(output)))


if __name__ == "__main__":
    main()
