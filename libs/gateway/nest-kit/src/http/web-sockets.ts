/**
 * Decides which requests are upgraded to a WebSocket (RFC 6455, 4.2.1). Any other upgrade request,
 * including one from a disallowed origin, is answered as an ordinary request.
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Failure } from '@kvstore/contract';
import type { CorsPolicy } from './cross-origin.ts';

/** Takes over the connection. `head` holds the bytes that were received after the request. */
export type UpgradeHandler = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

/** A valid `Sec-WebSocket-Key`: 16 bytes in base64. */
const KEY = /^[\w+/]{22}==$/;

export class WebSocketRoutes {
  readonly #crossOrigin: CorsPolicy;
  readonly #routes = new Map<string, UpgradeHandler>();

  constructor(crossOrigin: CorsPolicy) {
    this.#crossOrigin = crossOrigin;
  }

  /**
   * Registers a path, which must match a request's URL exactly. A request with a query string is
   * thus not upgraded, instead of having its parameters silently ignored.
   */
  add(path: string, handler: UpgradeHandler): void {
    this.#routes.set(path, handler);
  }

  shouldUpgrade(request: IncomingMessage): boolean {
    return this.#routeOf(request) !== undefined && this.refusalOf(request) === undefined;
  }

  /**
   * Returns the failure for a WebSocket handshake from a disallowed origin. Returns undefined for
   * any other request, including one that is no valid handshake for a registered path.
   */
  refusalOf(request: IncomingMessage): Failure | undefined {
    if (this.#routeOf(request) === undefined) return undefined;
    return this.#crossOrigin.refusalOfPage(request);
  }

  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const route = this.#routeOf(request);
    if (route === undefined) socket.destroy();
    else route(request, socket, head);
  }

  #routeOf({ method, headers, url = '' }: IncomingMessage): UpgradeHandler | undefined {
    if (method !== 'GET' || headers.upgrade?.toLowerCase() !== 'websocket') return undefined;
    const { 'sec-websocket-key': key = '', 'sec-websocket-version': version } = headers;
    return version === '13' && KEY.test(key) ? this.#routes.get(url) : undefined;
  }
}
