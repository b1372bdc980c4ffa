/** The public ports of a node whose connections are served by several threads. */
import type { Socket } from 'node:net';

export type PortName = 'http' | 'grpc' | 'etcd';

export interface PortNumbers {
  readonly http: number;
  readonly grpc: number;
  readonly etcd: number | undefined;
}

/** For each port, the function that serves a connection from its first byte. */
export type Acceptors = Readonly<Record<PortName, (socket: Socket) => void>>;

/** The other gateway threads, as the gateway of the main thread sees them. */
export interface ServingThreads {
  /** Why the threads are not ready, or undefined if they are. */
  readonly notReadyReason: string | undefined;
  /** Throws `StartError`. */
  listen(): Promise<PortNumbers>;
  /** Makes the threads report not ready, so that proxies send requests elsewhere. See `Gateway.reportNotReady`. */
  leave(): void;
  /** Closes the ports, and resolves when the threads have finished their requests and ended. */
  close(): Promise<void>;
}
