"""The commands of scripts/cluster.sh, which describes them."""

import json
import os
import pathlib
import signal
import sys

from scripts.localnet.layout import DEFAULTS, EXPORT, HTTP, ROOT, SERVICES, LaunchError
from scripts.localnet.network import Network
from scripts.localnet.pid_files import PidFiles
from scripts.localnet.probes import http_get, poll


def say(text: object) -> None:
    print(f"cluster: {text}", file=sys.stderr)


def show_status(network: Network) -> None:
    """Prints each node's pre-block until no node runs: every second on a terminal, and every 10 s in a pipe."""
    is_terminal = sys.stdout.isatty()
    while network.processes.running("node-*"):
        line = "pre-blocks"
        for n in network.members:
            code, body = http_get(f"{network.url(n, HTTP)}/status", 1)
            line += f" {n}:{json.loads(body).get('preblock_index', '') if code == 200 else '' if code else 'down'}"
        print(f"\r\033[K{line}  (Ctrl-C stops)" if is_terminal else f"{line}\n", end="", flush=True)
        poll(lambda: not network.processes.running("node-*"), 1 if is_terminal else 10)
    print(flush=True)


def interrupt(*_: object) -> None:
    """A second signal must not interrupt the stopping."""
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda *_: None)
    sys.exit(0)


def run_nodes(network: Network) -> None:
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, interrupt)
    network.start()
    try:
        say(f"{network.count} nodes are ready; listener port of node N is {network.port(0, EXPORT)} + 10 N, "
            f"data in {network.directory}")
        show_status(network)
    except SystemExit:
        network.processes.stop()
        print()
        raise
    with network.processes.locked():
        names = network.processes.names("node-*")
    if len(names) >= network.count:
        tails = "\n\n".join(f"==> {network.directory / n}.log <==\n{network.processes.tail(n, 1)}" for n in names)
        raise LaunchError(f"all nodes have ended by themselves: {network.directory}/node-*.log\n{tails}")
    say("the nodes were stopped")


def become(processes: PidFiles, name: str, command: list[str]) -> None:
    os.stat(command[0])  # the error of execv would not name a missing file
    processes.record(name, os.getpid(), command[0])
    for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores them, and the program would inherit that
        signal.signal(number, signal.SIG_DFL)
    os.execv(command[0], command)


def run_service(network: Network, service: str, flags: list[str]) -> None:
    command = [*map(str, network.prepare(service)), *flags]
    has_other_rollup = any(flag.startswith(("--rollup-node-url", "--mock-rollup")) for flag in flags)
    if service in ("sequencer", "feeder") and not has_other_rollup:
        url = network.urls["rollup"]
        if not http_get(f"{url}/global/block/head/level", 2)[0]:
            say(f"no rollup node answers at {url}; make run-rollup starts one, and the {service} waits for it")
    become(network.processes, service, command)


def local_directory() -> pathlib.Path:
    return pathlib.Path(os.environ.get("LOCAL") or DEFAULTS["LOCAL"]).expanduser()


def clients() -> PidFiles:
    """Outside the network's directory, because a listener may wait for a network that starts later."""
    return PidFiles(pathlib.Path(f"{local_directory()}.clients"))


def main(arguments: list[str]) -> None:
    match arguments:
        case ["run", *_]:
            run_nodes(Network(os.environ))
        case ["start", *_]:
            Network(os.environ).start()
        case ["restart-node", n, *flags] if n.isdecimal():
            Network(os.environ).start_node(int(n), *flags)
        case [service, *flags] if service in SERVICES:
            run_service(Network(os.environ), service, flags)
        case ["listener" | "spammer" as client, *flags]:
            clients().directory.mkdir(parents=True, exist_ok=True)
            become(clients(), f"{client}-{os.getpid()}", [str(Network(os.environ).tool(f"dsn-{client}")), *flags])
        case [command, *flags] if command in [f"start-{name}" for name in (*SERVICES, "spammer")]:
            Network(os.environ).start_service(command.removeprefix("start-"), *flags)
        case ["kill", *_]:
            clients().stop()
            PidFiles(local_directory()).stop()
        case _:
            lines = (ROOT / "scripts/cluster.sh").read_text().splitlines(keepends=True)
            sys.stderr.writelines(line for line in lines[1:] if line.startswith("#"))
            sys.exit(2)


try:
    main(sys.argv[1:])
except LaunchError as error:
    say(error)
    sys.exit(error.code)
except OSError as error:
    say(f"{error.filename or 'error'}: {error.strerror}")
    sys.exit(127 if isinstance(error, FileNotFoundError) else 1)
except KeyboardInterrupt:
    sys.exit(128 + signal.SIGINT)
