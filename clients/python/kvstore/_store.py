"""Keeps a client with several gateways in one store, by the rules of `docs/reference/client-rules.md`.

A gateway reports the id of its store, then those of the regions that it mirrors or has mirrored. Two reports that share an
id are related. Released gateways report nothing and serve every request.
"""

from __future__ import annotations

import logging
import threading
import time
from typing import Callable, Optional

from ._errors import KvError

STORE_ID_HEADER = 'kv-store-id'

# A gateway that does not answer delays the first call by so many seconds, or by half of the call's time.
_SURVEY_MAX = 1.0
_IDS_MAX = 16


class ExpectedStore:
    """Gateways are given by their index. Why no lock: a forked process could inherit it locked. A lost update costs a refusal."""

    def __init__(self, names: list[str]):
        self._names = names
        self._ids: list[str] = []
        self._needs_survey = True
        # What gateways of other stores have reported since the last request was served.
        self._refusals: dict[int, list[str]] = {}
        self._warnings: dict[int, str] = {}

    def header(self, ask: Callable[[int, float], Optional[str]], call_time: float) -> str:
        """The value of `KV-Store-Id`. The first call asks all gateways, and raises if they disagree."""
        if self._needs_survey:
            self._survey(ask, min(call_time / 2, _SURVEY_MAX))
        # Only a gateway that cannot name its store serves `none`.
        return ','.join(self._ids) or 'none'

    def served(self) -> None:
        self._refusals.clear()

    def refused(self, gateway: int, reported: str) -> Optional[KvError]:
        """None: the request may be sent there again at once."""
        ids, expected = reported.split(','), self._ids
        if _are_related(ids, expected):
            self._expect(ids + expected)
            return None
        self._refusals[gateway] = ids
        if not expected:
            self._needs_survey = True
            return None
        reports = list(self._refusals.values())
        successor = _common_store(reports) if len(reports) == len(self._names) else None
        if successor is not None:
            self._warn(gateway, f'all endpoints now serve the store {ids[0]} in place of {expected[0]}')
            self._expect(successor)
            return None
        message = (
            f'{self._names[gateway]} serves the store {ids[0]}, which is unrelated to {expected[0]}, and is not used. '
            'Correct the endpoints, or restart this program if the store was replaced'
        )
        self._warn(gateway, message)
        return KvError('WRONG_STORE', message, True)

    def _survey(self, ask: Callable[[int, float], Optional[str]], limit: float) -> None:
        # Why also refusals: a proxy may not pass `/livez` on.
        answers, self._refusals = self._refusals, {}

        def record(gateway: int) -> None:
            if reported := ask(gateway, limit):
                answers[gateway] = reported.split(',')

        ends_at = time.monotonic() + limit
        threads = [threading.Thread(target=record, args=(each,), daemon=True) for each in range(len(self._names))]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(max(ends_at - time.monotonic(), 0))
        reports = sorted(answers.copy().items())
        ids = _common_store([each for _, each in reports])
        if ids is None:
            stores = ', '.join(f'{self._names[gateway]} serves {each[0]}' for gateway, each in reports)
            raise KvError(
                'WRONG_STORE',
                f'the endpoints belong to unrelated stores: {stores}. Name only the gateways of one store. '
                '`kvstore status` with one endpoint shows what each holds',
            )
        # The survey of another thread may have ended first.
        if not self._ids:
            self._expect(ids)
        self._needs_survey = False

    def _expect(self, ids: list[str]) -> None:
        self._ids = list(dict.fromkeys(ids))[:_IDS_MAX]
        self._refusals.clear()

    def _warn(self, gateway: int, message: str) -> None:
        if self._warnings.get(gateway) != message:
            self._warnings[gateway] = message
            logging.getLogger('kvstore').warning(message)


def _are_related(some: list[str], others: list[str]) -> bool:
    return any(each in others for each in some)


def _common_store(reports: list[list[str]]) -> Optional[list[str]]:
    """All ids of the reports. None: some are not related, directly or through others."""
    ids, rest = list(reports[0]) if reports else [], reports[1:]
    while rest:
        related = next((each for each in rest if _are_related(each, ids)), None)
        if related is None:
            return None
        rest.remove(related)
        ids += related
    return ids
