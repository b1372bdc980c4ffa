"""An HTTP proxy for tests. Each request takes the next fault of a list, and is passed on unchanged if there is none."""

import json
import threading
from contextlib import closing, suppress
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit


class FaultyProxy(ThreadingHTTPServer):
    def __init__(self, target):
        super().__init__(('127.0.0.1', 0), Exchange)
        self.target = urlsplit(target).netloc
        self.address = f'127.0.0.1:{self.server_port}'
        self.faults = []
        self.requests = []
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Exchange(BaseHTTPRequestHandler):
    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get('content-length', 0)))
        self.server.requests.append(self)
        with closing(HTTPConnection(self.server.target)) as self.upstream, suppress(ConnectionError):
            (self.server.faults.pop(0) if self.server.faults else pass_on)(self)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    def forward(self):
        headers = {name: value for name, value in self.headers.items() if name.lower() not in ('authorization', 'content-length')}
        self.upstream.request(self.command, self.path, self.body or None, headers)
        return self.upstream.getresponse()

    def answer(self, status, headers, body=b''):
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


def pass_on(exchange):
    """Makes the ETag weak, as a proxy does that compresses."""
    response = exchange.forward()
    headers = {name: response.getheader(name, '') for name in ('content-type', 'retry-after', 'kv-release')}
    exchange.answer(response.status, {**headers, 'etag': f"W/{response.getheader('etag')}"})
    while part := response.read1():
        exchange.wfile.write(part)


def lose_answer(exchange):
    exchange.forward().read()


def refuse(status, retry_after=''):
    return lambda exchange: exchange.answer(status, {'retry-after': retry_after}, b'<html>')


def refuse_as_store(code, retry_after=''):
    body = json.dumps({'code': code, 'detail': 'Nothing was changed: refused.', 'retryable': retry_after != ''}).encode()
    return lambda exchange: exchange.answer(400, {'content-type': 'application/problem+json', 'retry-after': retry_after}, body)


def fail_last_item(code):
    """For a batch of puts. The item is applied only if its outcome is unknown."""

    def fault(exchange):
        request = json.loads(exchange.body)
        *others, last = request['entries']
        if code != 'COMMIT_UNKNOWN':
            exchange.body = json.dumps({**request, 'entries': others}).encode()
        results = json.load(exchange.forward())['results'][: len(others)]
        results.append({'key': last['key'], 'status': 'error', 'code': code, 'detail': ''})
        exchange.answer(200, {}, json.dumps({'results': results, 'revision': 1}).encode())

    return fault
