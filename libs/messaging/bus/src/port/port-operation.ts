/**
 * The kinds of operation that a `PortBus` exchanges with the `PortServer` in another thread. Kinds
 * 1 to 7 go to the server, and kinds 8 to 10 come from it. Each operation carries two numbers, `id`
 * and `detail`, whose meaning depends on the kind.
 */
import type { BusErrorCode } from '@kvstore/contract';

export const PortOperation = {
  publish: 1,
  /** `id` identifies the request in `answer` or `failure`; `detail` is its timeout in milliseconds. */
  request: 2,
  /** `id` identifies the subscription in later `message` operations. */
  subscribe: 3,
  unsubscribe: 4,
  /** Answers a `message` operation. `id` is the token that the message carried in `detail`. */
  respond: 5,
  reconnect: 6,
  probe: 7,
  /**
   * Delivers a message to a subscriber. `id` is the subscription. `detail` is the token for
   * `respond`, or 0 if no answer is expected.
   */
  message: 8,
  answer: 9,
  /** `detail` is the index of the code in `FAILURES`. */
  failure: 10,
} as const;
export type PortOperation = (typeof PortOperation)[keyof typeof PortOperation];

export const FAILURES: readonly BusErrorCode[] = ['NO_RESPONDERS', 'NOT_SENT', 'TIMEOUT'];
