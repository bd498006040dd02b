"""Checks an OpenAPI description, and recorded answers against it. Runs in the environment of openapi-spec-validator.

Reads {"description", "answers": [{"method", "path", "status", "type", "body"}]} from stdin. Prints each fault."""

import json
import re
import sys
from typing import Any

from openapi_schema_validator import OAS30Validator
from openapi_spec_validator import validate


def close(schema: Any) -> None:
    """Makes a field that the description lacks an error."""
    if isinstance(schema, dict):
        if "properties" in schema:
            schema.setdefault("additionalProperties", False)
        for part in schema.values():
            close(part)


def main() -> None:
    given = json.load(sys.stdin)
    description = given["description"]
    validate(description)
    close(description["components"])
    untried = {(method, path) for path, methods in description["paths"].items() for method in methods}
    for answer in given["answers"]:
        target, _, query = answer["path"].partition("?")
        paths = [path for path in description["paths"] if re.fullmatch(re.sub("{.*?}", "[^/]+", path), target)]
        [path] = [target] if target in paths else paths  # as in OpenAPI, a concrete path comes first
        operation = description["paths"][path][answer["method"]]
        for name in set(re.findall(r"(\w+)=", query)) - {parameter["name"] for parameter in operation["parameters"]}:
            print(f"{answer['path']}: the parameter {name} is not described")
        response = operation["responses"].get(str(answer["status"]), operation["responses"]["default"])
        schema = {**response["content"][answer["type"]]["schema"], "components": description["components"]}
        for error in OAS30Validator(schema).iter_errors(answer["body"]):
            print(f"{answer['path']}: {error.json_path}: {error.message}")
        if answer["status"] == 200:
            untried.discard((answer["method"], path))
    for method, path in sorted(untried):
        print(f"{method} {path}: no answer with status 200 was recorded")


if __name__ == "__main__":
    main()
