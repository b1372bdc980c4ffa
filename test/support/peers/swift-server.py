"""OpenStack Swift with its S3 API, in one process. `swift-server.ts` starts it.

swift-server.py FOLDER: prints `ready PORT` and serves on 127.0.0.1. The keys are test:test with the secret test, and
test:guest with the secret guest, which may do nothing.
"""

import ctypes
import logging.handlers
import os
import signal
import sys

import eventlet

eventlet.monkey_patch()

import eventlet.wsgi
import swift.common.utils as utils

# It ends with the process that started it, also when that is killed.
PR_SET_PDEATHSIG = 1
ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)

root = os.path.abspath(sys.argv[1])
os.makedirs(f'{root}/dev/sda', exist_ok=True)


def to_stderr(self, record):
    """There is no syslog."""
    print(self.format(record), file=sys.stderr)


logging.handlers.SysLogHandler.emit = to_stderr


def write(name, lines):
    with open(f'{root}/{name}', 'w') as file:
        file.write('\n'.join(lines) + '\n')


write('swift.conf', ['[swift-hash]', 'swift_hash_path_suffix = test', '[storage-policy:0]', 'name = one', 'default = yes'])
utils.SWIFT_CONF_FILE = f'{root}/swift.conf'
utils.validate_hash_conf()

from swift.common.ring import RingBuilder
from swift.common.storage_policy import reload_storage_policies
from swift.common.wsgi import SwiftHttpProtocol, loadapp

sockets = {name: eventlet.listen(('127.0.0.1', 0)) for name in ('account', 'container', 'object', 'proxy')}
ports = {name: socket.getsockname()[1] for name, socket in sockets.items()}

for name in ('account', 'container', 'object'):
    write(f'{name}.conf', [
        '[DEFAULT]', f'devices = {root}/dev', f'swift_dir = {root}', 'mount_check = false', 'log_level = ERROR',
        'disable_fallocate = true', '[pipeline:main]', 'pipeline = app', '[app:app]', f'use = egg:swift#{name}',
    ])
    ring = RingBuilder(4, 1, 0)
    ring.add_dev({
        'region': 1, 'zone': 1, 'ip': '127.0.0.1', 'port': ports[name], 'device': 'sda', 'weight': 1,
        'replication_ip': '127.0.0.1', 'replication_port': ports[name], 'meta': '',
    })
    ring.rebalance()
    ring.get_ring().save(f'{root}/{name}.ring.gz')

filters = {
    'catch_errors': [],
    's3api': ['location = us-east-1'],
    'tempauth': ['user_test_test = test .admin', 'user_test_guest = guest'],
    'copy': [],
    'slo': [],
    'dlo': [],
    'versioned_writes': ['allow_object_versioning = true'],
    'symlink': [],
}
write('proxy.conf', [
    '[DEFAULT]', f'swift_dir = {root}', 'log_level = ERROR', '[pipeline:main]',
    f'pipeline = {" ".join(filters)} proxy-server', '[app:proxy-server]', 'use = egg:swift#proxy',
    'account_autocreate = true',
    # A disk that was full is used again at once.
    'error_suppression_interval = 0',
    *(line for name, options in filters.items() for line in [f'[filter:{name}]', f'use = egg:swift#{name}', *options]),
])
reload_storage_policies()


class Cache(dict):
    """In place of memcached."""

    def __bool__(self):
        return True

    def get(self, key, **_):
        return dict.get(self, key)

    def set(self, key, value, **_):
        self[key] = value

    def delete(self, key, **_):
        self.pop(key, None)

    def incr(self, key, delta=1, **_):
        self[key] = int(dict.get(self, key) or 0) + delta
        return self[key]


class Quiet:
    def write(self, line):
        pass


cache = Cache()


def serve(name):
    app = loadapp(f'{root}/{name}.conf', global_conf={'log_name': name})

    def with_cache(environment, start):
        return app({**environment, 'swift.cache': cache}, start)

    return eventlet.spawn(
        eventlet.wsgi.server, sockets[name], with_cache, Quiet(), protocol=SwiftHttpProtocol,
        capitalize_response_headers=False,
    )


servers = [serve(name) for name in sockets]
print('ready', ports['proxy'], flush=True)
servers[-1].wait()
