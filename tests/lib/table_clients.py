"""Both clients behind one interface, so that each test of tables runs in both. Results are plain dicts and lists."""

import dataclasses
import json
import pathlib
import shutil
import subprocess
from decimal import Decimal

from tests.lib.harness import check
from tests.lib.package import javascript

import dsn  # isort: skip


class Failed(Exception):
    """`code` is that of a Refused, or "Unreachable", or "argument"."""

    def __init__(self, code, message):
        super().__init__(f"{code}: {message}")
        self.code = code


def fails(code, words, function, *args, **options):
    try:
        check(False, f"expected {code} with {words!r}, got {function(*args, **options)!r:.300}")
    except Failed as failure:
        check(failure.code == code and words in str(failure), f"expected {code} with {words!r}, got {failure}")


@dataclasses.dataclass
class Remote:
    """A client or one of its tables. A table also has field(key, name), which reads that field of a row's value."""

    driver: object
    client: object
    name: object = None

    def table(self, name):
        return Remote(self.driver, self.client, name)

    def __getattr__(self, method):
        return lambda *args, **options: self.driver.run(self.client, self.name, method, args, options)


class Driver:
    def open(self, kind, *urls, **options):
        return Remote(self, self.run(None, None, kind, urls, options))

    def expect(self, found, wanted, what):
        """Also compares the types, because 1 == True == Decimal(1)."""
        found, wanted = (json.dumps(self.tag(each), sort_keys=True) for each in (found, wanted))
        check(found == wanted, f"{type(self).__name__}: {what}: expected {wanted:.600}, got {found:.600}")

    def tag(self, value):
        if isinstance(value, dict):
            return {name: self.tag(item) for name, item in value.items()}
        if isinstance(value, (list, tuple)):
            return [self.tag(item) for item in value]
        if isinstance(value, Decimal):
            return self.tag_decimal(f"{value:f}")
        if isinstance(value, bytes):
            return {"$bytes": value.hex()}
        return {"$int": str(value)} if type(value) is int else value


class Python(Driver):
    @staticmethod
    def tag_decimal(text):
        return {"$decimal": text}

    def plain(self, value):
        if dataclasses.is_dataclass(value):
            return {name: self.plain(item) for name, item in vars(value).items()}
        return [self.plain(item) for item in value] if isinstance(value, list) else value

    def run(self, client, table, method, args, options):
        try:
            if client is None:
                return getattr(dsn, method)(*args, **options)
            target = client if table is None else client.table(table)
            if method == "field":
                return target.get(args[0], **options).value[args[1]]
            if method == "stateU64":
                return target.state(f"/state/app/{args[0]}/{dsn.address_bytes(args[1]).hex()}", **options).number
            result = getattr(target, method)(*args, **options)
            return self.plain(list(result) if method == "scan" else result)
        except dsn.Error as error:
            raise Failed(getattr(error, "code", type(error).__name__), error) from None
        except (TypeError, ValueError, KeyError) as error:
            raise Failed("argument", error) from error


class JavaScript(Driver):
    tag_decimal = str

    def __init__(self, folder):
        shutil.copy(pathlib.Path(__file__).with_name("table_client.js"), javascript(folder))
        self.node = subprocess.Popen(["node", "table_client.js"], cwd=folder, stdin=subprocess.PIPE,
                                     stdout=subprocess.PIPE, encoding="utf-8")

    def close(self):
        self.node.kill()
        self.node.communicate()

    def run(self, client, table, method, args, options):
        def revive(item):
            return int(item["$int"]) if "$int" in item else bytes.fromhex(item["$bytes"]) if "$bytes" in item else item

        request = {"client": client, "table": table, "method": method, "args": self.tag(args),
                   "options": self.tag(options)}
        print(json.dumps(request), file=self.node.stdin, flush=True)
        line = self.node.stdout.readline()
        answer = json.loads(line, object_hook=revive)
        if "error" in answer:
            raise Failed(answer["error"], answer["message"])
        if method == "get" and answer["result"]:
            row = json.loads(line)["result"]
            check(all(type(value) is not int for part in row.values() for value in part.values()), f"no bigint: {row}")
        return answer["result"]
