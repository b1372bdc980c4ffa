"""The client of KVStore for Python. It needs no other package.

    from kvstore import KvClient

    kv = KvClient('http://127.0.0.1:8080')
    kv.put('user:123', {'name': 'Ada'}, ttl=86400)
    print(kv.get('user:123').value)

A call that was not answered is retried until its time is over, at another gateway if there is one. Each write has an
idempotency key, so it is applied once. A client may be used by several threads, and by forked processes: each has
its own connections.
"""

from ._client import KvClient
from ._counter import Counter
from ._entry import Entry
from ._errors import KvError
from ._events import Batch, Event
from ._lease import Lease, Lock
from ._listing import Listing
from ._transaction import Transaction
from ._watch import Watch

__all__ = ['Batch', 'Counter', 'Entry', 'Event', 'KvClient', 'KvError', 'Lease', 'Listing', 'Lock', 'Transaction', 'Watch']
