/**
 * A TCP proxy between a client and a server, with faults that a test controls. It can hold data
 * (connections stay open and nothing passes, in one direction or both), delay it, cut connections,
 * or refuse new ones.
 *
 * Held data is not lost. As in a network partition, the sender's buffers fill up. When the fault
 * ends, the data passes, unless the connection was cut.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

export type ProxyDirection = 'both' | 'to-server' | 'to-client';

/**
 * Decides whether to hold a connection by the first bytes that its client sent. The array is empty
 * if none have arrived yet.
 */
type IsHeld = (greeting: Uint8Array) => boolean;

const QUEUED_BYTES_MAX = 1024 * 1024;

export class TcpProxy {
  static readonly #open = new Set<TcpProxy>();

  readonly #listener: Server;
  #targetPort: number;
  readonly #connections = new Set<Connection>();
  #held: ProxyDirection | undefined;
  #isHeld: IsHeld = () => true;
  #delayMs = 0;
  #refusing = false;

  private constructor(targetPort: number) {
    this.#targetPort = targetPort;
    this.#listener = createServer({ allowHalfOpen: true }, (client) => this.#accept(client));
  }

  /** Starts a proxy to `targetPort` of 127.0.0.1, by default on a free port of the same address. */
  static async start(
    targetPort: number,
    { host = '127.0.0.1', port = 0 }: { readonly host?: string; readonly port?: number } = {},
  ): Promise<TcpProxy> {
    const proxy = new TcpProxy(targetPort);
    proxy.#listener.listen(port, host);
    await once(proxy.#listener, 'listening');
    TcpProxy.#open.add(proxy);
    return proxy;
  }

  static async closeAll(): Promise<void> {
    await Promise.all([...TcpProxy.#open].map((proxy) => proxy.close()));
  }

  /** Sends new connections to `targetPort`, because a restarted server has a different port. */
  redirect(targetPort: number): void {
    this.#targetPort = targetPort;
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  get url(): string {
    return `nats://127.0.0.1:${this.port}`;
  }

  get connections(): number {
    return this.#connections.size;
  }

  /** Time since the last bytes on any open connection. */
  get quietMs(): number {
    const newest = Math.max(...[...this.#connections].map(({ usedAtMs }) => usedAtMs));
    return performance.now() - newest;
  }

  /** Holds all data in `direction`, or that of some connections. They stay open, and new ones are accepted. */
  blackHole(direction: ProxyDirection = 'both', isHeld: IsHeld = () => true): void {
    this.#held = direction;
    this.#isHeld = isHeld;
    this.#applyAll();
  }

  /** Holds the data of the connections that are in use now, as a NAT that has forgotten them. New ones work. */
  forgetConnections(): void {
    const greetings = new Set([...this.#connections].map(({ greeting }) => greeting));
    this.blackHole('both', (greeting) => greetings.has(greeting));
  }

  /** Delays all data from now on by `ms`. The order is kept. */
  delay(ms: number): void {
    this.#delayMs = ms;
    this.#applyAll();
  }

  /** Closes new connections at once. Open ones stay. */
  refuse(): void {
    this.#refusing = true;
  }

  /** Closes every connection at once. Held data is lost. */
  cut(): void {
    for (const connection of this.#connections) connection.cut();
  }

  /** Ends every fault. Held data passes. */
  heal(): void {
    this.#held = undefined;
    this.#delayMs = 0;
    this.#refusing = false;
    this.#applyAll();
  }

  async close(): Promise<void> {
    TcpProxy.#open.delete(this);
    const closed = once(this.#listener, 'close');
    this.#listener.close();
    this.cut();
    await closed;
  }

  #accept(client: Socket): void {
    if (this.#refusing) {
      client.destroy();
      return;
    }
    const server = connect({ port: this.#targetPort, host: '127.0.0.1', allowHalfOpen: true });
    const connection = new Connection(client, server, {
      onGreeting: () => this.#apply(connection),
      onClosed: () => this.#connections.delete(connection),
    });
    this.#connections.add(connection);
    this.#apply(connection);
  }

  #applyAll(): void {
    for (const connection of this.#connections) this.#apply(connection);
  }

  #apply({ greeting, toServer, toClient }: Connection): void {
    const held = this.#held !== undefined && this.#isHeld(greeting) ? this.#held : undefined;
    toServer.set(held === 'both' || held === 'to-server', this.#delayMs);
    toClient.set(held === 'both' || held === 'to-client', this.#delayMs);
  }
}

interface ConnectionEvents {
  readonly onGreeting: () => void;
  readonly onClosed: () => void;
}

class Connection {
  greeting: Uint8Array = new Uint8Array(0);
  readonly toServer: Pipe;
  readonly toClient: Pipe;
  readonly #sockets: readonly [Socket, Socket];

  constructor(client: Socket, server: Socket, { onGreeting, onClosed }: ConnectionEvents) {
    this.#sockets = [client, server];
    // Registered before the pipe, which gets the same bytes, because this first chunk may already
    // have to be held.
    client.once('data', (chunk: Uint8Array) => {
      this.greeting = chunk;
      onGreeting();
    });
    this.toServer = new Pipe(client, server);
    this.toClient = new Pipe(server, client);
    for (const [socket, other] of [this.#sockets, [server, client] as const]) {
      socket.setNoDelay(true);
      // Errors are ignored, because `close` follows them. An orderly end passes through the pipe,
      // after the data.
      socket.on('error', () => undefined);
      socket.on('close', (failed) => {
        if (failed) other.destroy();
        if (client.closed && server.closed) onClosed();
      });
    }
  }

  get usedAtMs(): number {
    return Math.max(this.toServer.usedAtMs, this.toClient.usedAtMs);
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}

/**
 * One direction of a connection. It stops reading while it is held or the other side accepts no
 * more.
 */
class Pipe {
  usedAtMs = performance.now();
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #late: { readonly dueMs: number; readonly chunk: Uint8Array }[] = [];
  #lateBytes = 0;
  #ended = false;
  #held = false;
  #delayMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(from: Socket, to: Socket) {
    this.#from = from;
    this.#to = to;
    from.on('data', (chunk: Uint8Array) => this.#take(chunk));
    from.on('end', () => {
      this.#ended = true;
      this.#pass();
    });
    to.on('drain', () => this.#flow());
    to.on('close', () => clearTimeout(this.#timer));
  }

  set(held: boolean, delayMs: number): void {
    this.#held = held;
    this.#delayMs = delayMs;
    this.#pass();
  }

  #take(chunk: Uint8Array): void {
    this.usedAtMs = performance.now();
    this.#late.push({ dueMs: this.usedAtMs + this.#delayMs, chunk });
    this.#lateBytes += chunk.length;
    this.#pass();
  }

  /** Passes the data that is due, and sets a timer for the rest. */
  #pass(): void {
    clearTimeout(this.#timer);
    const now = performance.now();
    for (let next = this.#late[0]; next !== undefined && !this.#held; next = this.#late[0]) {
      if (next.dueMs > now) {
        this.#timer = setTimeout(() => this.#pass(), next.dueMs - now);
        break;
      }
      this.#late.shift();
      this.#lateBytes -= next.chunk.length;
      this.#to.write(next.chunk);
    }
    if (this.#ended && this.#late.length === 0) this.#to.end();
    this.#flow();
  }

  #flow(): void {
    const full = this.#lateBytes > QUEUED_BYTES_MAX || this.#to.writableNeedDrain;
    if (this.#held || full) this.#from.pause();
    else this.#from.resume();
  }
}
