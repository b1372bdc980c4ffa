/**
 * The latest changes of a prefix. They are read from the change feed, because a watch does not
 * report when a change happened.
 *
 * Invariant: after an outage, reading continues at the same cursor, so no change is missed or shown twice.
 */
import { Entry, type KvClient, type ReplyOf } from '@kvstore/client';
import { useEffect, useRef, useState } from 'preact/hooks';
import { previewOf } from '../keys/editable.ts';
import { isOutage } from '../parts/hooks.ts';

export type Watched = Readonly<Record<'namespace' | 'prefix' | 'after', string>>;
type Change = NonNullable<ReplyOf<'Changes'>['changes']>[number];

interface Events {
  /** The newest comes first. */
  readonly rows: readonly ReturnType<typeof rowOf>[];
  readonly total: number;
  readonly error?: unknown;
}

interface NextRead {
  /** How long the browser waits before it sends the request. */
  readonly delayMs: number;
  /** How long the server may then wait for a change. */
  readonly waitSeconds: number;
}

const ROWS_MAX = 200;
const LONG_POLL_SECONDS = 10;
const NO_WAIT = 0;
const PAUSE_MS = 200;
const RETRY_MS = 1_000;

/**
 * Follows the changes after the revision `watched.after`. This hook does not react to a new
 * `watched`, so the component must then be remounted.
 */
export function useEvents(kv: KvClient, watched: Watched, isPaused: boolean): Events {
  const [events, setEvents] = useState<Events>({ rows: [], total: 0 });
  const cursor = useRef(watched.after);
  useEffect(() => {
    if (isPaused) return undefined;
    const controller = new AbortController();
    const { signal } = controller;
    const range = { only_namespace: watched.namespace, prefix: watched.prefix };
    let timer: number | undefined;
    // Reads one page of changes, and schedules the next read.
    const read = async (waitSeconds: number): Promise<void> => {
      try {
        const request = { ...range, after: cursor.current, wait_seconds: waitSeconds };
        const page = await kv.call('Changes', request, { signal, timeout: '30s', retry: false });
        if (signal.aborted) return;
        const { changes = [], next = '', more } = page;
        cursor.current = next;
        const added = changes.slice(-ROWS_MAX).map(rowOf).reverse();
        setEvents(({ rows, total }) => ({
          rows: [...added, ...rows].slice(0, ROWS_MAX),
          total: total + changes.length,
        }));
        if (more) readLater({ delayMs: 0, waitSeconds: NO_WAIT });
        // A hidden tab does not long-poll: all tabs of a browser share six connections to a server.
        else if (document.hidden) readLater({ delayMs: RETRY_MS, waitSeconds: NO_WAIT });
        else readLater({ delayMs: PAUSE_MS, waitSeconds: LONG_POLL_SECONDS });
      } catch (error) {
        if (signal.aborted) return;
        setEvents((before) => ({ ...before, error }));
        if (isOutage(error)) readLater({ delayMs: RETRY_MS, waitSeconds: NO_WAIT });
      }
    };
    const readLater = ({ delayMs, waitSeconds }: NextRead): void => {
      timer = setTimeout(() => void read(waitSeconds).catch(reportError), delayMs);
    };
    read(NO_WAIT).catch(reportError);
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [kv, isPaused]);
  return events;
}

function rowOf(change: Change) {
  const { id, type, key = '', time, mod_revision: revision } = change;
  const value = type === 'put' ? previewOf(new Entry({ ...change, key })) : undefined;
  return { id, type, key, time, revision, value };
}
