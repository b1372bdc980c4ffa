/** The connections that the main thread has passed to this gateway thread. */
import type { Socket } from 'node:net';
import type { GatewayThread } from '@kvstore/lifecycle';
import { ConnectionCounts } from './connection-counts.ts';
import type { Acceptors, PortName } from './ports.ts';

export class ThreadConnections {
  readonly #index: number;
  readonly #acceptors: Acceptors;
  readonly #counts: Readonly<Record<PortName, ConnectionCounts>>;
  readonly #sockets = new Set<Socket>();

  constructor(thread: GatewayThread, acceptors: Acceptors) {
    this.#index = thread.index;
    this.#acceptors = acceptors;
    this.#counts = {
      http: new ConnectionCounts(thread, 'http'),
      grpc: new ConnectionCounts(thread, 'grpc'),
      etcd: new ConnectionCounts(thread, 'etcd'),
    };
  }

  serve(port: PortName, socket: Socket): void {
    this.#sockets.add(socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#counts[port].release(this.#index);
    });
    // Configure the socket as each protocol's server would if it had accepted the connection
    // itself.
    socket.allowHalfOpen = port !== 'grpc';
    // The socket was accepted paused. `read(0)` starts reading without consuming data.
    socket.setNoDelay(true).read(0);
    this.#acceptors[port](socket);
  }

  /** Resolves when the connections that are open now have closed. */
  async untilDrained(): Promise<void> {
    const closed = (socket: Socket) => new Promise((resolve) => socket.once('close', resolve));
    await Promise.all([...this.#sockets].map(closed));
  }
}
