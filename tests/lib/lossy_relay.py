"""An HTTP relay that can lose a submission or its answer."""

import http.server
import threading

from tests.lib.web import send


class Relay(http.server.ThreadingHTTPServer):
    """Passes requests on. For a submission, the next of `faults` gets the function that does so. No answer follows."""

    def __init__(self, target):
        super().__init__(("127.0.0.1", 0), Relayed)
        self.target, self.faults, self.url = target, [], f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Relayed(http.server.BaseHTTPRequestHandler):
    def pass_on(self):
        body = self.rfile.read(int(self.headers["Content-Length"])) if self.command == "POST" else None
        if self.path.startswith("/v1/transactions") and self.server.faults:
            self.server.faults.pop(0)(lambda: send(self.server.target + self.path, body))
        elif (reply := send(self.server.target + self.path, body)).status:
            self.send_response(reply.status)
            self.send_header("DSN-Ticket", reply.headers.get("DSN-Ticket", ""))
            self.end_headers()
            self.wfile.write(reply.body)

    do_GET = do_POST = pass_on

    def log_message(self, *_):
        pass
