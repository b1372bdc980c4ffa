/**
 * The messaging interface between services. A message carries bytes, or a value that is encoded
 * only when it leaves the thread (`payload.ts`).
 *
 * The bus guarantees no more than core NATS. Messages may be lost, delayed, and reordered between
 * subjects. A published message may also be duplicated, but a request never is. So if a receiver
 * refuses a request, the sender knows that no second copy can still be carried out.
 *
 * The adapters, such as `MemoryBus`, `NatsBus` and `MeshBus`, all pass one conformance suite.
 */
import type { Payload } from './payload.ts';

export interface BusMessage {
  readonly subject: string;
  /** Immutable: shared by all receivers, valid for as long as it is referenced. */
  readonly payload: Payload;
  /** Whether its sender waits for an answer. */
  readonly isRequest: boolean;
  /** Answers a request; no effect on a published message. The bus takes ownership of the payload. */
  respond: (payload: Payload) => void;
}

export interface BusSubscription {
  unsubscribe(): void;
}

export type BusStatus = 'connected' | 'disconnected' | 'closed';

/**
 * Functions that take a payload are declared as properties, so that the compiler refuses an adapter
 * that takes only bytes. TypeScript would check the parameters of methods less strictly.
 */
export interface Bus {
  readonly status: BusStatus;
  /**
   * The bus takes ownership of the payload, which must not change afterwards. Delivery is never
   * synchronous. Returns false if the message was certainly not sent (disconnected, closed).
   */
  publish: (subject: string, payload: Payload) => boolean;
  /**
   * Publishes and waits for the first answer. Rejects with `BusError`:
   *   - NO_RESPONDERS (no subscriber) or NOT_SENT (the bytes were not handed over): no process has
   *     seen the request.
   *   - TIMEOUT: no answer came. The request may have been carried out.
   */
  request: (subject: string, payload: Payload, timeoutMs: number) => Promise<Payload>;
  /** Messages from one sender on one subject arrive in the order in which they were published. */
  subscribe(subject: string, handler: (message: BusMessage) => void): BusSubscription;
  /**
   * Replaces a connection that looks alive, but that the caller knows to be dead. Subscriptions are
   * restored. Requests in progress end as TIMEOUT. No effect on a bus without a connection.
   */
  reconnect(): void;
  /**
   * Call when other processes seem not to be receiving this process's messages. Checks within two
   * seconds whether the connection still works, even if it is idle. Cheap.
   */
  probe(): void;
  close(): Promise<void>;
}

/**
 * A service's two connections (lanes) to the bus. Votes, heartbeats and periodic status messages
 * use `control`, so that bulk traffic on `data` never delays them. On NATS the lanes are two
 * connections, and within one process they are the same bus. On `MeshBus`, which connects processes
 * without nats-servers, messages do not cross lanes, so a subject must be sent and received on the
 * same lane.
 */
export interface Lanes {
  readonly data: Bus;
  readonly control: Bus;
}

/** The routes from a consensus service to storages, when one of the storages is in the same process. */
export interface StorageLanes {
  /** The route to the storage of this process. */
  readonly local: Pick<Bus, 'publish'>;
  /** The route to the storages of other processes. */
  readonly remote: Pick<Bus, 'publish'>;
  /** The name of this process's gateway, whose reads the local storage answers. */
  readonly gateway: string;
}

export type BusErrorCode = 'NO_RESPONDERS' | 'NOT_SENT' | 'TIMEOUT';

export class BusError extends Error {
  override readonly name = 'BusError';
  readonly code: BusErrorCode;
  readonly retryable = true;

  constructor(code: BusErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}
