/**
 * The WebSockets of a client, one for each token that has a watch.
 *
 * Invariant: a socket serves only the token that opened it and, in a page, renewals of that token.
 */
import type { Endpoint } from '../../http/endpoints.ts';
import { sharingKeyOf } from '../../http/login.ts';
import type { Transport } from '../../http/transport.ts';
import { LoginChanges } from './login-changes.ts';
import { WatchSocket } from './watch-socket.ts';
import type { WebSocketClass } from './web-socket.ts';

export class SocketPool {
  readonly transport: Transport;
  readonly loginChanges: LoginChanges;
  hasEverOpened = false;
  readonly #WebSocket: WebSocketClass;
  readonly #sockets = new Map<string, WatchSocket>();
  #lastEndpoint: Endpoint | undefined;

  constructor(transport: Transport, webSocket: WebSocketClass) {
    this.transport = transport;
    this.loginChanges = new LoginChanges(transport.timeoutMs);
    this.#WebSocket = webSocket;
  }

  /**
   * Returns the socket for `token`, and opens one if necessary. The socket must be joined at once,
   * because it is closed only when its last user leaves.
   */
  acquire(token: string | undefined): WatchSocket {
    const sharingKey = sharingKeyOf(token);
    return this.#sockets.get(sharingKey) ?? this.#open(token, sharingKey);
  }

  #open(token: string | undefined, sharingKey: string): WatchSocket {
    const { transport } = this;
    this.#lastEndpoint = transport.endpoints.pick(this.#lastEndpoint);
    const socket = new WatchSocket({
      transport,
      WebSocket: this.#WebSocket,
      endpoint: this.#lastEndpoint,
      token,
      onOpened: () => (this.hasEverOpened = true),
      onClosed: () => this.#sockets.delete(sharingKey),
    });
    this.#sockets.set(sharingKey, socket);
    return socket;
  }
}
