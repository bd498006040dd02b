"""HTTP exchanges with one observer that end: in time, and with no more bytes than were allowed for, whatever it does."""

import contextlib
import http.client
import io
import json
import re
import secrets
import socket
import time
import urllib.parse
from typing import Any, Callable, Generator, Iterator, Optional, Tuple, TypeVar

from dsn.errors import Error, Refused, Unreachable
from dsn.session import Session

T = TypeVar("T")

# The longest answers are a proof with a whole batch and a page of transactions: less than 3 MB both.
ANSWER_BYTES_MAX = 1 << 22
PROOF_BYTES_MAX = 36 << 20  # a proof has up to 100,000 headers
EVENT_BYTES_MAX = 1 << 20
BLANKS = " \t\r\n\xa0\ufeff"  # around a value that was read from a file


class TimedSocket(io.RawIOBase):
    """A socket as http.client uses it, with one deadline for all that is done on it. With a timeout for each read, a server
    could hold us for as long as it sends a byte now and then."""

    def __init__(self, sock: socket.socket, seconds: float):
        self.sock = sock
        self.extend(seconds)

    def extend(self, seconds: float) -> None:
        self.deadline = time.monotonic() + seconds

    def in_time(self) -> socket.socket:
        left = self.deadline - time.monotonic()
        if left <= 0:
            raise TimeoutError("no whole answer in time")
        self.sock.settimeout(left)
        return self.sock

    def sendall(self, data: bytes) -> None:
        self.in_time().sendall(data)

    def makefile(self, _mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return self.in_time().recv_into(buffer)

    def close(self) -> None:
        """Not yet: http.client closes when the answer is still to be read. Whoever opened the socket closes it."""


@contextlib.contextmanager
def blame(where: str) -> Iterator[None]:
    """Whatever a bad connection or a strange answer leads to is Unreachable, and says where."""
    try:
        yield
    except (LookupError, TypeError, RecursionError) as error:
        raise Unreachable(f"{where}: an answer of another form than expected: {error!r}") from error
    except (OSError, http.client.HTTPException, ValueError) as error:
        raise Unreachable(f"{where}: {str(error) or type(error).__name__}") from error


class Origin:
    """The rollup or the chain that all URLs of a client must serve. Unless it is given, the first answer decides."""

    def __init__(self, kind: str, name: Optional[str] = None):
        self.kind = kind
        self.known = {} if name is None else {kind: name}

    def check(self, where: str, found: str) -> None:
        expected = self.known.setdefault(self.kind, found)  # in one step, for threads
        if found != expected:
            message = f"the URL serves the {self.kind} {found:.64}, expected {expected:.64}"
            raise Refused(where, 409, f"wrong_{self.kind}", message)


class Server:
    def __init__(self, url: str, token: Optional[str] = None, namespace: Optional[int] = None,
                 origin: Optional[Origin] = None):  # fmt: skip
        self.namespace = namespace  # None: any
        self.origin = origin  # None: any
        url, token = url.strip(BLANKS), token and token.strip(BLANKS)
        self.parts = urllib.parse.urlsplit(url)
        url = re.sub(r"^([^/@]*//)?[^/]*@", r"\1", url)  # errors quote it, and credentials are never sent
        if self.parts.scheme not in ("http", "https") or not self.parts.hostname:
            raise ValueError(f"{url!r}: expected http://HOST:PORT or https://HOST:PORT")
        self.url = url.rstrip("/")
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}
        self.session = Session()
        self._ticket_prefix = ""  # of the last ready(); empty if a resend to this server could run twice

    @contextlib.contextmanager
    def exchange(
        self, path: str, seconds: float, body: Optional[bytes] = None, accept: Optional[str] = None,
        chain: Optional[Origin] = None,
    ) -> Iterator[Tuple[http.client.HTTPResponse, TimedSocket]]:
        """An answer of which the head has come, and is not a refusal. It must not name another `chain`."""
        kind = http.client.HTTPSConnection if self.parts.scheme == "https" else http.client.HTTPConnection
        with blame(self.url + path):
            connection = kind(str(self.parts.hostname), self.parts.port, timeout=seconds)
            connection.connect()
            with contextlib.closing(connection.sock) as sock:
                connection.sock = line = TimedSocket(sock, seconds)
                headers = {**self.headers, "Accept": accept} if accept else self.headers
                target = self.parts.path.rstrip("/") + self.session.add_to(path)
                connection.request("GET" if body is None else "POST", target, body, headers)
                response = connection.getresponse()
                self.check_namespace(response, path)
                self.check_origin(response, path)
                if chain and (found := response.getheader("DSN-Chain")):
                    chain.check(self.url + path, found)
                self.session.note(response.getheader("DSN-Seen", ""))
                if response.status != 200:
                    refusal = read_refusal(response, self.url + path)
                    if isinstance(refusal, Refused):
                        self.note_answer(response, path, refusal.answer)
                    raise refusal
                yield response, line

    def check_namespace(self, response: http.client.HTTPResponse, path: str) -> None:
        """Namespace 0 has no header. Nor has a refusal by a proxy or by access control."""
        is_missing = response.status == 404 and "json" in response.getheader("Content-Type", "")
        theirs = response.getheader("DSN-Namespace", "0" if response.status == 200 or is_missing else None)
        if self.namespace is not None and theirs not in (None, str(self.namespace)):
            message = f"the observer serves namespace {theirs:.10}; expected namespace {self.namespace}"
            raise Refused(self.url + path, 409, "wrong_namespace", message)

    def check_origin(self, response: http.client.HTTPResponse, path: str) -> None:
        """A proxy's own answer names no chain."""
        if self.origin and (found := response.getheader(f"DSN-{self.origin.kind}")):
            self.origin.check(self.url + path, found)

    def note_answer(self, response: http.client.HTTPResponse, path: str, said: Any) -> None:
        """Sees the JSON of each refusal, and of each answer that was read."""

    def call(self, path: str, read: Callable[[Any], T], seconds: float, body: Optional[bytes] = None) -> T:
        """What `read` makes of the answer's JSON."""

        def attempt(left: float) -> T:
            with self.exchange(path, left, body) as (response, _):
                said = read_json(response, PROOF_BYTES_MAX if "/proof" in path else ANSWER_BYTES_MAX)
                result = read(said)
                self.note_answer(response, path, said)
                return result

        return self.session.read(attempt, seconds) if body is None else attempt(seconds)

    def ready(self, seconds: float) -> "Server":
        """Itself, when members give it pre-blocks."""
        with self.exchange("/readyz", seconds) as (response, _):
            prefix = response.getheader("DSN-Ticket", "")
            self._ticket_prefix = prefix if re.fullmatch("[0-9a-f]{32}", prefix) else ""
            return self

    def new_ticket(self) -> str:
        """After ready(). All requests with one ticket are one submission. Empty if the server issues none."""
        return self._ticket_prefix and self._ticket_prefix + secrets.token_hex(16)

    def events(self, path: str, silence: float,
               chain: Optional[Origin] = None) -> Generator[Tuple[str, Any], None, None]:
        """(name, data) of each server-sent event, for as long as they come, at most `silence` seconds apart."""
        with self.exchange(path, silence, chain=chain) as (response, line):
            name = ""
            while True:
                text = response.readline(EVENT_BYTES_MAX)
                if not text.endswith(b"\n"):
                    raise ValueError("the stream has ended" if len(text) < EVENT_BYTES_MAX else "an event is too long")
                field, _, value = text.strip().partition(b": ")
                if field == b"event":
                    name = value.decode()
                elif field == b"data":
                    yield name, json.loads(value)
                    line.extend(silence)


def read_json(response: http.client.HTTPResponse, limit: int = ANSWER_BYTES_MAX) -> Any:
    text = response.read(limit + 1)
    if len(text) > limit:
        raise ValueError(f"an answer of more than {limit} bytes")
    return json.loads(text)


def read_refusal(response: http.client.HTTPResponse, where: str) -> Error:
    """Observers say why; what stands between them and us may not."""
    try:
        said = read_json(response)
        seconds = response.getheader("Retry-After", "")
        retry_after = float(seconds) if seconds.isdecimal() else None
        refusal = Refused(where, response.status, str(said["code"]), str(said["message"]), retry_after)
        refusal.answer = said
        return refusal
    except (ValueError, LookupError, TypeError, RecursionError):
        failure = Unreachable(f"{where}: {response.status} {response.reason}, and no reason as JSON")
        failure.status = response.status
        return failure
