/**
 * Classifies errors of the JetStream client. Callers recognize the refusals that they expect by the
 * server's error code (`apiCodeOf`). Every other error becomes one of a few kinds for counters and
 * log lines. The message text is never used.
 */
import { JetStreamApiError } from '@nats-io/jetstream';
import {
  ClosedConnectionError,
  ConnectionError,
  DrainingConnectionError,
  NoRespondersError,
  PermissionViolationError,
  RequestError,
  TimeoutError,
} from 'nats';

export const StreamErrorKind = {
  /** No connection to a server. */
  disconnected: 'disconnected',
  /** No answer in time. The request may have been carried out. */
  timeout: 'timeout',
  /** No responder: the server runs without JetStream or has shut it down. */
  notEnabled: 'not-enabled',
  /** This process's NATS user lacks the permission. */
  denied: 'denied',
  /**
   * The server refused: its disk is full, an account limit is reached, or another stream conflicts
   * with ours. An error that fits no other kind also counts as this one.
   */
  refused: 'refused',
  /** A message is encrypted, and this process cannot open its key. */
  key: 'key',
} as const;
export type StreamErrorKind = (typeof StreamErrorKind)[keyof typeof StreamErrorKind];

/** The server's code for its refusal (`JetStreamApiCodes`). */
export function apiCodeOf(error: unknown): number | undefined {
  return causesOf(error).find((each) => each instanceof JetStreamApiError)?.code;
}

export function hadNoResponders(error: unknown): boolean {
  return causesOf(error).some((each) => each instanceof NoRespondersError);
}

export function streamErrorKind(error: unknown): StreamErrorKind {
  const causes = causesOf(error);
  const has = (...kinds: readonly (new (...args: never[]) => Error)[]): boolean =>
    causes.some((each) => kinds.some((kind) => each instanceof kind));
  const code = apiCodeOf(error);
  if (hadNoResponders(error) || code === JETSTREAM_NOT_ENABLED_FOR_ACCOUNT) {
    return StreamErrorKind.notEnabled;
  }
  if (code !== undefined) return StreamErrorKind.refused;
  if (has(TimeoutError)) return StreamErrorKind.timeout;
  if (has(PermissionViolationError)) return StreamErrorKind.denied;
  // Checked last, because each of the errors above is also wrapped in a `RequestError`.
  const lost = has(ClosedConnectionError, DrainingConnectionError, ConnectionError, RequestError);
  return lost ? StreamErrorKind.disconnected : StreamErrorKind.refused;
}

const JETSTREAM_NOT_ENABLED_FOR_ACCOUNT = 10_039;
const CAUSES_MAX = 8;

/** The error and its causes, outermost first. */
function causesOf(error: unknown): readonly unknown[] {
  const causes: unknown[] = [];
  for (let each = error; each instanceof Error && causes.length < CAUSES_MAX; each = each.cause) {
    causes.push(each);
  }
  return causes;
}
