/**
 * Gets rid of HTTP/2 connections that were dropped without a reset.
 *
 * With HTTP/1.1, a request that is given up closes its connection. With HTTP/2 it closes only its
 * stream, and undici sends the retry on the same connection. Node's `fetch` and `WebSocket` use
 * HTTP/2 if a proxy offers it. Their dispatcher is the program's choice, so this module finds their
 * connections through a diagnostics channel, and sends a PING when a stream gets no answer.
 *
 * Invariant: a connection is closed only when the client has given up a request or a watch at its
 * host, and nothing has arrived since a PING. A slow store thus does not end the other streams.
 */
import { nowMs, setTimeout } from '../../runtime/clock.ts';
import { nodeModule } from '../../runtime/platform.ts';
import { unref } from '../../runtime/timer.ts';

/** The message of the channel `http2.client.stream.created`. */
interface StreamCreated {
  readonly stream: Stream;
  readonly headers: { readonly ':authority'?: string };
}

interface Stream {
  readonly session: Session;
  readonly destroyed: boolean;
}

interface Session {
  readonly closed: boolean;
  readonly destroyed: boolean;
  readonly socket?: { readonly bytesRead: number };
  /** `onEnd` gets an error if the session ends before the answer. */
  ping(onEnd: () => void): void;
  destroy(error: Error): void;
}

interface Channels {
  subscribe(name: string, listener: (message: StreamCreated) => void): void;
}

interface Ping {
  readonly sentAt: number;
  readonly bytesRead: number | undefined;
}

/** The wait for an answer, and then for that of the PING. Both fit into the shortest attempt. */
const ANSWER_MS = 200;
/** A caller may abort at any time, so after an abort the PING gets longer. */
const PING_MS_AFTER_ABORT = 1_000;
/** An open stream is checked less and less often. The progress messages of a watch come more often than this. */
const CHECK_MS_MAX = 6_000;

/** The unanswered PINGs. Connections to other hosts are left alone. */
const pingsByHost = new Map<string, Map<Session, Ping>>();

export function monitorSessions(url: string): void {
  const { protocol, host } = new URL(url);
  if (protocol !== 'https:' || pingsByHost.has(host)) return;
  if (pingsByHost.size === 0) {
    const channels = nodeModule('diagnostics_channel') as Channels | undefined;
    channels?.subscribe('http2.client.stream.created', onStreamCreated);
  }
  pingsByHost.set(host, new Map());
}

/** Call it when a request or a watch at `url` was given up, and before it is retried. */
export function dropSilentSessions(url: string, cause: 'timeout' | 'abort'): void {
  const limitMs = cause === 'timeout' ? ANSWER_MS : PING_MS_AFTER_ABORT;
  for (const [session, { sentAt, bytesRead }] of pingsByHost.get(new URL(url).host) ?? []) {
    if (nowMs() - sentAt >= limitMs && isSilent(session, bytesRead))
      session.destroy(new Error('the HTTP/2 connection does not answer'));
  }
}

function onStreamCreated({ stream, headers }: StreamCreated): void {
  const pings = pingsByHost.get(headers[':authority'] ?? '');
  if (pings === undefined) return;
  const { session } = stream;
  const checkAfter = (ms: number): void => {
    const bytesRead = session.socket?.bytesRead;
    const check = (): void => {
      if (isSilent(session, bytesRead) && pings.get(session)?.bytesRead !== bytesRead) {
        pings.set(session, { sentAt: nowMs(), bytesRead });
        session.ping(() => pings.delete(session));
      }
      if (!stream.destroyed) checkAfter(Math.min(ms * 2, CHECK_MS_MAX));
    };
    unref(setTimeout(check, ms));
  };
  checkAfter(ANSWER_MS);
}

/** A session that is closing gets no new streams, and sends no PING. */
function isSilent(session: Session, bytesRead: number | undefined): boolean {
  return !session.closed && !session.destroyed && session.socket?.bytesRead === bytesRead;
}
