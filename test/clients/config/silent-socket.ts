/** A WebSocket that never connects, so a configuration gets no answer from a store that runs. */
export class SilentSocket {
  addEventListener(): void {}
  send(): void {}
  close(): void {}
}
