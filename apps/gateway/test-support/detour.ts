/**
 * A proxy to a port that can be closed and opened. While it is closed, the server seems to be down.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export class Detour {
  isOpen = true;
  /** Number of connections attempted while the proxy was closed. */
  refused = 0;
  /** A connection is cut when the server has sent this many more bytes, even within a message. */
  cutAfterBytes = Infinity;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((near) => {
    if (!this.isOpen) {
      this.refused++;
      near.destroy();
      return;
    }
    const far = connect(this.#to, '127.0.0.1');
    near.pipe(far);
    far.on('end', () => near.end());
    far.on('data', (bytes: Buffer) => {
      if (bytes.length < this.cutAfterBytes) {
        this.cutAfterBytes -= bytes.length;
        near.write(bytes);
      } else {
        near.end(bytes.subarray(0, this.cutAfterBytes));
        far.destroy();
        this.cutAfterBytes = Infinity;
      }
    });
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.add(one);
      one.on('error', () => other.destroy()).on('close', () => this.#sockets.delete(one));
    }
  });
  readonly #to: number;

  private constructor(to: number) {
    this.#to = to;
  }

  static async start(to: number): Promise<Detour> {
    const detour = new Detour(to);
    detour.#server.listen(0, '127.0.0.1');
    await once(detour.#server, 'listening');
    return detour;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.isOpen = false;
    for (const socket of this.#sockets) socket.destroy();
  }

  end(): void {
    this.close();
    this.#server.close();
  }
}
