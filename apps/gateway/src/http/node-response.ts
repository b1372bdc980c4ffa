/** Flow control for responses of node:http. */
import type { ServerResponse } from 'node:http';
import { onClosed } from '@kvstore/nest-kit';

/**
 * Whether earlier output on the connection is still unsent. A null socket means that this response
 * is pipelined behind others.
 */
export function isBackedUp({ socket }: ServerResponse): boolean {
  return socket === null || socket.writableLength > 0;
}

/**
 * Waits until the client has read what was written. Returns false if the client has disconnected,
 * or stalled and was cut off.
 */
export function waitForDrain(response: ServerResponse, stallMsMax: number): Promise<boolean> {
  return new Promise((resolve) => {
    const settle = (result: boolean): void => {
      clearTimeout(stalled);
      response.off('drain', drained);
      stopListening();
      if (!result) response.destroy();
      resolve(result);
    };
    const drained = (): void => settle(true);
    const closed = (): void => settle(false);
    const stalled = setTimeout(closed, stallMsMax);
    const stopListening = onClosed(response, closed);
    response.on('drain', drained);
  });
}

/**
 * Writes the parts as fast as the client reads, and ends the response. If `parts` throws, closes
 * the connection and rethrows.
 */
export async function writeParts(
  response: ServerResponse,
  parts: AsyncIterable<Uint8Array>,
  stallMsMax: number,
): Promise<void> {
  try {
    for await (const part of parts) {
      if (response.destroyed) return;
      const hasRoom = response.write(part);
      if (hasRoom) continue;
      const hasDrained = await waitForDrain(response, stallMsMax);
      if (!hasDrained) return;
    }
  } catch (error) {
    response.destroy();
    throw error;
  }
  response.end();
}
