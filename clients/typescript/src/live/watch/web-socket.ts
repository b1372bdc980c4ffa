/** The subset of `WebSocket` that the client uses. The class of the package `ws` fits it too. */
export type WebSocketClass = new (url: string, protocols: string[]) => ClientSocket;

export interface ClientSocket {
  addEventListener(type: 'open' | 'error', listener: () => void): void;
  addEventListener(type: 'message', listener: (event: { readonly data: unknown }) => void): void;
  addEventListener(type: 'close', listener: (event: { readonly code: number }) => void): void;
  send(text: string): void;
  close(): void;
}
