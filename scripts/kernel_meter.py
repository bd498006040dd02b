#!/usr/bin/env python3
"""kernel_meter.py KERNEL.wasm: adds the step counter to a linked kernel, in place.

rollup-kernel/kernel/runtime/sandbox.h explains the design. This script copies every function that the export
sandbox.entry can reach, except the other exports named sandbox.*, and changes the copies:

- A run of instructions subtracts its length from $steps. Function entries and loop heads stop if $steps is negative.
- `unreachable`, a division by zero and a call through a null pointer stop instead of trapping.
- The instructions that lead straight to `unreachable` are free. So the message of a check costs nothing while it holds.
- `memory.grow` and `memory.size` become calls of the exports sandbox.memory_grow and sandbox.memory_size.
- A call that can recurse adds the size of the caller's frame to $depth. That, and the stack pointer, have a limit.
- To stop, a function sets $cause and returns. Every caller tests $cause, and returns too.
- They have a stack of their own, which is cleared after each callback. Boundary functions run on the kernel's stack.
- A host call that has changed storage is reported to the export sandbox.wrote.

It also appends the section that declares the layout (common/format/upgrade_records.h).

It works on the output of wasm2wat, which has one instruction on a line."""
import functools
import re
import struct
import subprocess
import sys
from dataclasses import dataclass, field, replace

# enum outcome_cause, and STOP_* of sandbox.c
CAUSES = {"trap": 2, "step_limit": 3, "stack_limit": 4, "division": 5, "null_call": 6}

CONTROL = ("block", "loop", "if", "else", "end", "br", "br_if", "br_table", "return", "unreachable")
COMMENT = re.compile(r";;.*|\(;.*?;\)")

# enum journal_access
NO_STORAGE, READS, WRITES = range(3)
READING = ("store_has", "store_exists", "store_read", "store_value_size", "store_list_size", "store_get_nth_key")

# In the order of enum journal_write: the positions of each call's number, data and length among its parameters.
WRITING: dict[str, tuple[int | None, ...]] = {
    "store_write": (2, 3, 4), "store_create": (2, None, None), "store_delete": (None, None, None),
    "store_delete_value": (None, None, None), "store_copy": (None, 2, 3), "store_move": (None, 2, 3)}

STACK_BYTES_MAX = 65536
# A function that calls no other may use so much below the stack pointer without moving it.
RED_ZONE_BYTES = 128
# Engines keep locals on a stack of their own. Our Wasmtime has 896 KiB. A frame also holds spilled values.
DEPTH_BYTES_MAX = 262144
FRAME_BYTES, LOCAL_BYTES, INSTRUCTION_BYTES = 96, 8, 1

# The steps for counting one run of instructions, and for the test after it.
COUNTING_STEPS = 8

PAGE_BYTES = 65536
STACK_POINTER = "0"


@dataclass
class Function:
    signature: str
    locals: str = ""
    body: list[str] = field(default_factory=list)

    @functools.cached_property
    def direct_callees(self) -> set[str]:
        return {line.split()[1] for line in self.body if line.startswith("call ")}

    @functools.cached_property
    def calls_indirectly(self) -> bool:
        return any(line.startswith("call_indirect") for line in self.body)

    def callees(self, table: list[str]) -> set[str]:
        return self.direct_callees | set(table) if self.calls_indirectly else self.direct_callees

    def failing_lines(self) -> set[int]:
        """Those from which no branch leads past the next `unreachable`. Each runs at most once in a frame."""
        found = set()
        is_failing = False
        for index, line in reversed(list(enumerate(self.body))):
            if line.split()[0] in CONTROL:
                is_failing = line == "unreachable"
            elif is_failing:
                found.add(index)
        return found

    def without_failing_lines(self) -> "Function":
        failing = self.failing_lines()
        kept = [line for index, line in enumerate(self.body) if index not in failing]
        return Function(self.signature, self.locals, kept)

    def frame_bytes(self) -> int:
        values = len(re.findall(r"i(?:32|64)", self.signature + self.locals))
        return FRAME_BYTES + LOCAL_BYTES * values + INSTRUCTION_BYTES * len(self.body)


@dataclass
class Module:
    """Functions are named $fN by their index. `rest` has the types, globals, data and the kernel's own exports."""
    imports: dict[str, tuple[str, str, str]] = field(default_factory=dict)  # module, name, type
    functions: dict[str, Function] = field(default_factory=dict)
    table: list[str] = field(default_factory=list)  # from index 1 on
    boundary: dict[str, str] = field(default_factory=dict)  # by export name, without "sandbox."
    addresses: dict[str, int] = field(default_factory=dict)  # the same
    rest: list[str] = field(default_factory=list)


def parse(text: str) -> Module:
    module = Module()
    constants: dict[str, int] = {}
    fields = text.rstrip().removesuffix(")").split("\n  (")[1:]
    for item in (each.rstrip().removesuffix(")") for each in fields):
        if found := re.fullmatch(r'import "(.*)" "(.*)" \(func \(;(\d+);\) (.*)\)', item):
            module.imports["$f" + found[3]] = (found[1], found[2], found[4])
        elif found := re.match(r"func \(;(\d+);\) (.*)", item):
            code = COMMENT.sub("", item.replace(" call ", " call $f"))
            lines = [line.strip() for line in code.split("\n")[1:]]
            declared = lines.pop(0) if lines and lines[0].startswith("(local") else ""
            module.functions["$f" + found[1]] = Function(found[2], declared, [line for line in lines if line])
        elif found := re.fullmatch(r"elem \(;0;\) \(i32.const 1\) func (.*)", item):
            module.table = ["$f" + index for index in found[1].split()]
        elif found := re.fullmatch(r'export "sandbox\.(.*)" \(func (\d+)\)', item):
            module.boundary[found[1]] = "$f" + found[2]
        elif found := re.fullmatch(r'export "(?:sandbox\.|__)(.*)" \(global (\d+)\)', item):
            module.addresses[found[1]] = constants[found[2]]
        elif found := re.fullmatch(r'export "(.*)" \(func (\d+)\)', item):
            module.rest.append(f'(export "{found[1]}" (func $f{found[2]}))')
        elif item.startswith(("type", "global", "data", "export")):
            if re.match(rf"global \(;(?!{STACK_POINTER};)\d+;\) \(mut ", item):
                sys.exit("kernel_meter.py: the kernel has a mutable global other than the stack pointer")
            if found := re.fullmatch(r"global \(;(\d+);\) i32 \(i32.const (\d+)\)", item):
                constants[found[1]] = int(found[2])
            module.rest.append(f"({item})")
        elif not item.startswith(("table", "memory")):
            sys.exit(f"kernel_meter.py: the kernel has an unsupported section: {item[:60]}")
    return module


def reach(module: Module, roots: set[str], table: list[str]) -> set[str]:
    """The roots and the functions that they can call, without imports and boundary functions."""
    ends = set(module.imports) | set(module.boundary.values()) - {module.boundary["entry"]}
    found: set[str] = set()
    waiting = roots - ends
    while waiting:
        name = waiting.pop()
        found.add(name)
        waiting |= module.functions[name].callees(table) - found - ends
    return found


def metered(name: str) -> str:
    return name + ".metered"


def add_to(counter: str, kind: str, amount: int) -> list[str]:
    return [f"global.get {counter}", f"{kind}.const {amount}", f"{kind}.add", f"global.set {counter}"]


CHECK_STEPS = ["global.get $steps", "i64.const 0", "i64.lt_s", "br_if $step_limit"]
CHECK_CAUSE = ["global.get $cause", "br_if $stop"]
CHECK_DEPTH = ["global.get $depth", f"i32.const {DEPTH_BYTES_MAX}", "i32.gt_u", "br_if $stack_limit"]


def check_stack(top: int) -> list[str]:
    """Also keeps the lowest address in $stack_low. That is rare, so it counts as one instruction."""
    pointer = f"(global.get {STACK_POINTER})"
    deeper = (f"if (br_if $stack_limit (i32.lt_s {pointer} (i32.const {top - STACK_BYTES_MAX})))"
              f" (global.set $stack_low {pointer}) end")
    return [f"global.get {STACK_POINTER}", "global.get $stack_low", "i32.lt_s", deeper]


def outside(name: str) -> str:
    return name + ".outside"


def reported(name: str) -> str:
    return name + ".reported"


def stack_top(addresses: dict[str, int]) -> int:
    """The callbacks' stack lies behind the copy of the application's variables."""
    variables = sum(addresses[part + "_end"] - addresses[part + "_begin"] for part in ("data", "zeros"))
    return (addresses["heap_base"] + variables + 15) // 16 * 16 + RED_ZONE_BYTES + STACK_BYTES_MAX


class Meter:
    def __init__(self, module: Module) -> None:
        self.module = module
        self.stack_top = stack_top(module.addresses)
        self.boundary = [name for export, name in module.boundary.items() if export != "entry"]
        self.copied = reach(module, {module.boundary["entry"]}, module.table)
        self.reached = {name: reach(module, {name}, module.table) for name in self.copied}

        # A panic formats through the table, so every function that can panic would seem to recurse.
        usual = replace(module, functions={name: module.functions[name].without_failing_lines()
                                           for name in self.copied})
        self.usually_reached = {name: reach(usual, {name}, module.table) for name in self.copied}
        self.usual_callees = {name: usual.functions[name].callees(module.table) for name in self.copied}
        self.chains: dict[str, int] = {}

        # The copies get the second half of the table, unless only they use it.
        exported = set(re.findall(r"\$f\d+", " ".join(line for line in module.rest if line.startswith("(export"))))
        exported |= {callee for export, name in module.boundary.items() if export != "entry"
                     for callee in module.functions[name].callees([])}
        is_shared = any(module.functions[name].calls_indirectly for name in reach(module, exported, []))
        self.table_offset = len(module.table) if is_shared else 0

    def table(self) -> list[str]:
        copies = [metered(name) if name in self.copied else name for name in self.module.table]
        return self.module.table[:self.table_offset] + copies

    def host_call(self, name: str) -> list[str]:
        access = READS if name in READING else WRITES if "store_" in name else NO_STORAGE
        return [f"i32.const {access}", f"call {outside(self.module.boundary['host_call'])}"]

    def chain_bytes(self, name: str) -> int:
        """Of the function's frame, and of the longest chain of callers that have added nothing to $depth."""
        if name not in self.chains:
            callers = [caller for caller in self.copied
                       if name in self.usual_callees[caller] and caller not in self.usually_reached[name]]
            longest = max(map(self.chain_bytes, callers), default=0)
            self.chains[name] = self.module.functions[name].frame_bytes() + longest
        return self.chains[name]

    def call(self, caller: str, targets: list[str], instruction: list[str], is_failing: bool) -> list[str]:
        reached = self.reached if is_failing else self.usually_reached
        if not any(caller in reached.get(target, ()) for target in targets):
            return instruction + CHECK_CAUSE
        frame = self.chain_bytes(caller) if is_failing else self.module.functions[caller].frame_bytes()
        before, after = add_to("$depth", "i32", frame), add_to("$depth", "i32", -frame)
        return before + CHECK_DEPTH + instruction + CHECK_CAUSE + after

    def instruction(self, name: str, line: str, previous: str, is_failing: bool) -> list[str]:
        word, _, operand = line.partition(" ")
        if word in ("memory.grow", "memory.size"):
            return ["call " + outside(self.module.boundary[word.replace(".", "_")])]
        if word == "call" and operand in self.module.imports:
            called = self.module.imports[operand][1]
            return self.host_call(called) + ["call " + reported(operand) if called in WRITING else line]
        if word == "call" and operand in self.boundary:
            return ["call " + outside(operand)]
        if word == "call" and operand in self.copied:
            return self.call(name, [operand], ["call " + metered(operand)], is_failing)
        if word == "call_indirect":
            check = ["local.tee $i32", "i32.const 1", "i32.sub", f"i32.const {len(self.module.table)}", "i32.ge_u",
                     "br_if $null_call"]
            index = ["local.get $i32", f"i32.const {self.table_offset}", "i32.add"]
            return self.call(name, self.module.table, check + index + [line], is_failing)
        if word == "unreachable":
            return ["br $trap"]
        if re.fullmatch(r"i\d+\.(div|rem)_[su]", word) and not re.fullmatch(r"i\d+\.const -?[1-9]\d*", previous):
            kind = word[:3]
            return [f"local.tee ${kind}", f"{kind}.eqz", "br_if $division", f"local.get ${kind}", line]
        if line == f"global.set {STACK_POINTER}":
            return [line] + check_stack(self.stack_top)
        return [line]

    def body(self, name: str) -> list[str]:
        """A run begins where a branch can arrive. One that is left early still costs its whole length."""
        output: list[str] = []
        run: list[str] = []
        check, price = CHECK_STEPS, 0
        lines, failing = self.module.functions[name].body, self.module.functions[name].failing_lines()
        for index, line in enumerate(lines):
            written = self.instruction(name, line, lines[index - 1], index in failing)
            run += written
            price += 0 if index in failing else len(written)
            word = line.split()[0]
            if word in ("loop", "else", "end") or index == len(lines) - 1:
                if price > 1 or check:
                    output += add_to("$steps", "i64", -price - COUNTING_STEPS) + check
                output += run
                run, check, price = [], CHECK_STEPS if word == "loop" else [], 0
        return output

    def copy(self, name: str) -> str:
        function = self.module.functions[name]
        result = re.search(r"\(result (\w+)\)", function.signature)
        lines = ["block $stop"] + [f"block ${cause}" for cause in CAUSES]
        lines += [f"block {result[0] if result else ''}", *self.body(name), "end", "return"]
        for cause in reversed(CAUSES.values()):
            lines += ["end", f"i32.const {cause}", "global.set $cause", "br $stop"]
        lines += ["end"] + ([f"{result[1]}.const 0"] if result else [])
        declared = function.locals + " (local $i32 i32) (local $i64 i64)"
        return define(metered(name), Function(function.signature, declared, lines))

    def on_kernel_stack(self, name: str) -> Function:
        """What a boundary function leaves on its stack depends on the run."""
        signature = self.module.functions[name].signature
        parameters = re.search(r"\(param ([^)]*)\)", signature)
        return Function(signature, "(local $stack i32)", [
            f"(local.set $stack (global.get {STACK_POINTER}))",
            f"(global.set {STACK_POINTER} (global.get $kernel_stack))",
            *(f"local.get {index}" for index in range(len(parameters[1].split()) if parameters else 0)),
            f"call {name}",
            f"(global.set {STACK_POINTER} (local.get $stack))"])

    def reporting(self, name: str) -> Function:
        """After a success, when the host has checked the pointers and lengths."""
        called = self.module.imports[name][1]
        count = 1 + max([1] + [index for index in WRITING[called] if index is not None])
        rest = " ".join("(i32.const 0)" if index is None else f"(local.get {index})" for index in WRITING[called])
        report = (f"(call {outside(self.module.boundary['wrote'])} (i32.const {list(WRITING).index(called)})"
                  f" (local.get 0) (local.get 1) {rest})")
        return Function(f"(param{' i32' * count}) (result i32)", "(local $code i32)", [
            *(f"local.get {index}" for index in range(count)), f"call {name}", "local.set $code",
            f"(if (i32.ge_s (local.get $code) (i32.const 0)) (then {report}))", "local.get $code"])

    def generated(self, name: str) -> Function:
        """What sandbox.c imports."""
        if name == "spend":
            return Function("(param i32)", "", [
                "(global.set $steps (i64.sub (global.get $steps) (i64.extend_i32_u (local.get 0))))"])
        if name == "steps_left":
            return Function("(result i64)", "", ["global.get $steps"])
        top = f"(i32.const {self.stack_top})"
        return Function("(param i32 i32) (result i32)", "(local $word i32)", [
            f"(global.set $kernel_stack (global.get {STACK_POINTER}))",
            f"(global.set {STACK_POINTER} {top})",
            f"(global.set $stack_low {top})",
            "(global.set $steps (i64.extend_i32_u (local.get 1)))",
            "(global.set $depth (i32.const 0))",
            "(global.set $cause (i32.const 0))",
            f"(call {metered(self.module.boundary['entry'])} (local.get 0))",
            f"(global.set {STACK_POINTER} (global.get $kernel_stack))",
            f"(local.set $word (i32.sub (global.get $stack_low) (i32.const {RED_ZONE_BYTES})))",
            f"(call {self.module.boundary['charge']} (i32.sub {top} (local.get $word)))",
            "(loop $clear (i64.store (local.get $word) (i64.const 0))",
            "(i64.store offset=8 (local.get $word) (i64.const 0))",
            f"(br_if $clear (i32.lt_u (local.tee $word (i32.add (local.get $word) (i32.const 16))) {top})))",
            "global.get $cause"])


def define(name: str, function: Function) -> str:
    return "\n".join([f"(func {name} {function.signature} {function.locals}", *function.body, ")"])


def write(module: Module) -> str:
    meter = Meter(module)
    table, pages = meter.table(), meter.stack_top // PAGE_BYTES + 1
    fields = [f'(import "{source}" "{name}" (func {function} {kind}))'
              for function, (source, name, kind) in module.imports.items() if source != "sandbox"]
    grows = any(line == "memory.grow" for name in meter.copied for line in module.functions[name].body)
    fields += [f"(memory {pages})" if grows else f"(memory {pages} {pages})"]
    fields += [f"(table {len(table) + 1} {len(table) + 1} funcref)", *module.rest]
    fields += [f"(elem (i32.const 1) func {' '.join(table)})", "(global $steps (mut i64) (i64.const 0))"]
    fields += [f"(global ${name} (mut i32) (i32.const 0))" for name in ("cause", "depth", "stack_low", "kernel_stack")]
    fields += [define(function, meter.generated(name))
               for function, (source, name, _) in module.imports.items() if source == "sandbox"]
    fields += [define(name, function) for name, function in module.functions.items()]
    fields += [define(outside(name), meter.on_kernel_stack(name)) for name in meter.boundary]
    fields += [define(reported(function), meter.reporting(function))
               for function, (_, name, _) in module.imports.items() if name in WRITING]
    fields += [meter.copy(name) for name in module.functions if name in meter.copied]
    return "(module\n" + "\n".join(fields) + ")\n"


def read_word(module: Module, address: int) -> int:
    """Of the memory at the start, which has zeros outside the data segments."""
    word = bytearray(4)
    for item in module.rest:
        if found := re.fullmatch(r'\(data \(;\d+;\) \(i32.const (\d+)\) "(.*)"\)', item):
            data = re.sub(r"\\(..)", lambda escape: chr(int(escape[1], 16)), found[2])
            for index in range(len(word)):
                if 0 <= (offset := address + index - int(found[1])) < len(data):
                    word[index] = ord(data[offset])
    return int.from_bytes(word, "little")


def upgrade_section(module: Module) -> bytes:
    name, version = b"dsn-upgrade", 1
    layout = read_word(module, read_word(module, module.addresses["layout"]))
    content = bytes([len(name)]) + name + struct.pack("<II", version, layout)
    return bytes([0, len(content)]) + content


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: kernel_meter.py KERNEL.wasm")
    path = sys.argv[1]
    text = subprocess.run(["wasm2wat", "--no-debug-names", path], check=True, stdout=subprocess.PIPE, text=True).stdout
    module = parse(text)
    subprocess.run(["wat2wasm", "-", "-o", path], check=True, input=write(module), text=True)
    with open(path, "ab") as file:
        file.write(upgrade_section(module))


if __name__ == "__main__":
    main()
