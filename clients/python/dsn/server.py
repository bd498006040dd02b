"""HTTP exchanges with one observer that end: in time, and with no more bytes than were allowed for, whatever it does."""

import contextlib
import email.utils
import http.client
import json
import re
import secrets
import time
import urllib.parse
from typing import Any, Callable, Dict, Generator, Iterator, Optional, Tuple, TypeVar

from dsn.connections import Line, connected, peer_of
from dsn.errors import Error, Refused, Unreachable
from dsn.session import Session

T = TypeVar("T")

# The longest answers are a proof with a whole batch and a page of transactions: less than 3 MB both.
ANSWER_BYTES_MAX = 1 << 22
PROOF_BYTES_MAX = 36 << 20  # a proof has up to 100,000 headers
EVENT_BYTES_MAX = 1 << 20
CONTAINERS_SPARE = 1 << 16
BYTES_PER_CONTAINER = 32
BLANKS = " \t\r\n\xa0\ufeff"  # around a value that was read from a file
# A proxy or a node that answers with one of these has not passed the request on, whatever its body is.
REFUSING_STATUSES = (401, 403, 413, 429)
FOREIGN_CODE = "http_error"  # of such a refusal
HISTORY = r"[0-9a-f.]{1,63}"  # the form of the header DSN-History


@contextlib.contextmanager
def blame(where: str) -> Iterator[None]:
    """Whatever a bad connection or a strange answer leads to is Unreachable, and says where."""
    try:
        yield
    except (LookupError, TypeError, RecursionError) as error:
        raise Unreachable(f"{where}: an answer of another form than expected: {error!r}") from error
    except (OSError, http.client.HTTPException, ValueError) as error:
        raise Unreachable(f"{where}: {str(error) or type(error).__name__}") from error


class FinalResponse(http.client.HTTPResponse):
    """Reads past interim answers, such as a proxy's 103. http.client takes all but 100 for the answer, which leaves the
    real one on the connection for the next request."""

    def begin(self) -> None:
        super().begin()
        while self.status < 200:
            self.headers = None  # type: ignore[assignment]
            super().begin()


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
        self.port = self.parts.port
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}
        self.session = Session()
        self._ticket_prefix = ""  # of the last ready(); empty if a resend to this server could run twice

    @contextlib.contextmanager
    def exchange(
        self, path: str, seconds: float, body: Optional[bytes] = None, accept: Optional[str] = None,
        chain: Optional[Origin] = None,
    ) -> Iterator[Tuple[http.client.HTTPResponse, Line]]:
        """An answer of which the head has come, and is not a refusal. It must not name another `chain`."""
        headers = {**self.headers, "Accept": accept} if accept else self.headers
        with blame(self.url + path), self._request(path, Line(seconds), body, headers) as (response, line):
            self.check_namespace(response, path)
            self.check_origin(response, path)
            if chain and (found := response.getheader("DSN-Chain")):
                chain.check(self.url + path, found)
            self.session.note(response.getheader("DSN-Seen", ""))
            if response.status != 200:
                refusal = read_refusal(response, line, self.url + path)
                if isinstance(refusal, Refused) and refusal.answer:
                    self.note_answer(response, path, refusal.answer)
                raise refusal
            yield response, line

    @contextlib.contextmanager
    def _request(self, path: str, line: Line, body: Optional[bytes],
                 headers: Dict[str, str]) -> Iterator[Tuple[http.client.HTTPResponse, Line]]:  # fmt: skip
        """A server can close a kept connection just as it is used. A request without side effects then takes a new one."""
        peer = peer_of(self.parts.scheme, str(self.parts.hostname), self.port)
        for may_reuse in (True, False):
            with connected(line, peer, may_reuse):
                connection = http.client.HTTPConnection(peer.host, peer.port)
                connection.response_class = FinalResponse
                connection.sock, connection.default_port = line, 443 if peer.tls else 80
                try:
                    target = self.parts.path.rstrip("/") + self.session.add_to(path)
                    connection.request("GET" if body is None else "POST", target, body, headers)
                    response = connection.getresponse()
                except OSError:
                    if body is None and may_reuse and line.is_reused and not line.has_answer and line.in_time():
                        continue
                    raise
                yield response, line
                return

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
        return self.call_in_history(path, read, seconds, body)[0]

    def call_in_history(self, path: str, read: Callable[[Any], T], seconds: float,
                        body: Optional[bytes] = None) -> Tuple[T, str]:  # fmt: skip
        """Also gives the history that this answer names."""

        def attempt(left: float) -> Tuple[T, str]:
            with self.exchange(path, left, body) as (response, line):
                said = read_json(response, line, PROOF_BYTES_MAX if "/proof" in path else ANSWER_BYTES_MAX)
                result = read(said)
                self.note_answer(response, path, said)
                return result, history_of(response)

        return self.session.read(attempt, seconds) if body is None else attempt(seconds)

    def ready(self, seconds: float) -> "Server":
        """Itself, when members give it pre-blocks."""
        with self.exchange("/readyz", seconds) as (response, line):
            read_body(response, line)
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
                    yield name, parse_json(value)
                    line.extend(silence)


def history_of(response: http.client.HTTPResponse) -> str:
    named = response.getheader("DSN-History", "")
    return named if re.fullmatch(HISTORY, named) else ""


def read_body(response: http.client.HTTPResponse, line: Line, limit: int = ANSWER_BYTES_MAX) -> bytes:
    text = response.read(limit + 1)
    if len(text) > limit:
        raise ValueError(f"an answer of more than {limit} bytes")
    line.is_reusable = response.isclosed() and not response.will_close and not response.length
    return text


def parse_json(text: bytes) -> Any:
    """An object or an array takes up to 40 times its two bytes of memory, so their number is limited first."""
    most = CONTAINERS_SPARE + len(text) // BYTES_PER_CONTAINER
    if text.count(b"{") + text.count(b"[") > most:
        bare = re.sub(rb'"[^"]*"', b"", text.replace(b"\\\\", b"").replace(b'\\"', b""))
        if bare.count(b"{") + bare.count(b"[") > most:
            raise ValueError(f"too many values for {len(text)} bytes of JSON")
    return json.loads(text.decode("utf-8-sig"))


def read_json(response: http.client.HTTPResponse, line: Line, limit: int = ANSWER_BYTES_MAX) -> Any:
    return parse_json(read_body(response, line, limit))


def read_retry_after(response: http.client.HTTPResponse) -> Optional[float]:
    """The header has seconds or a date."""
    text = response.getheader("Retry-After", "").strip()
    if re.fullmatch("[0-9]+", text):
        return float(text)
    try:
        return max(0.0, email.utils.parsedate_to_datetime(text).timestamp() - time.time())
    except (ValueError, TypeError, OverflowError):
        return None


def read_refusal(response: http.client.HTTPResponse, line: Line, where: str) -> Error:
    """Observers say why; what stands between them and us may not."""
    status, retry_after = response.status, read_retry_after(response)
    with contextlib.suppress(ValueError, LookupError, TypeError, RecursionError, OSError, http.client.HTTPException):
        said = read_json(response, line)
        if isinstance(said["code"], str) and isinstance(said["message"], str):
            refusal = Refused(where, status, said["code"], said["message"], retry_after)
            refusal.answer = said
            return refusal
    if status in REFUSING_STATUSES:
        return Refused(where, status, FOREIGN_CODE, http.client.responses[status], retry_after)
    failure = Unreachable(f"{where}: {status} {response.reason}, and no reason as JSON")
    failure.status, failure.retry_after = status, retry_after
    return failure
