/**
 * Closes new connections of clients before they take the file descriptors that the store needs.
 *
 * The system gives each new descriptor the lowest free number. So a connection is refused once that
 * number is a reserved one, and nothing has to be counted across ports and threads.
 */
import diagnostics from 'node:diagnostics_channel';
import { closeSync, openSync } from 'node:fs';
import type { Socket } from 'node:net';
import { devNull } from 'node:os';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import { lacksDescriptors } from '@kvstore/std';
import { descriptorBudget, descriptorOf, openFilesMax } from '@kvstore/system';

/** The diagnostics channel that reports each connection accepted by any server of this thread. */
const ACCEPTED = 'net.server.socket';
const LIMIT_AGE_MS_MAX = 100;

export class ConnectionRoom {
  #connectionsBelow = descriptorBudget().connectionsBelow;
  #readAtMs = performance.now();
  readonly #logRefusal: () => void;

  constructor(log: EventLog) {
    this.#logRefusal = rarely(() => {
      const message = `most of the ${openFilesMax()} file descriptors are in use: further connections are closed`;
      log.event('error', message, {
        cause: 'the store keeps the remaining ones for its files',
        remedy:
          'raise the limit: ulimit -n 65536 before starting, or LimitNOFILE in the systemd unit',
      });
    });
  }

  /** Closes the socket and returns false if there is no room for it. */
  admit(socket: Socket): boolean {
    // The socket's own number counts too: another thread may have freed a lower one since the
    // accept. A transfer to a gateway thread takes the next number.
    const next = Math.max(descriptorOf(socket), nextDescriptor());
    // Read the limit again, because it can be raised or lowered while the process runs.
    if (next >= this.#connectionsBelow || performance.now() - this.#readAtMs >= LIMIT_AGE_MS_MAX) {
      this.#connectionsBelow = descriptorBudget().connectionsBelow;
      this.#readAtMs = performance.now();
    }
    if (next < this.#connectionsBelow) return true;
    socket.destroy();
    this.#logRefusal();
    return false;
  }

  /** Applies `admit` to each connection on these ports. Returns the function that stops that. */
  guard(ports: readonly (number | undefined)[]): () => void {
    const onAccepted = (message: unknown): void => {
      const { socket } = message as { readonly socket: Socket };
      if (!socket.destroyed && ports.includes(socket.localPort)) this.admit(socket);
    };
    diagnostics.subscribe(ACCEPTED, onAccepted);
    return () => void diagnostics.unsubscribe(ACCEPTED, onAccepted);
  }
}

/** Infinity if none is free. */
function nextDescriptor(): number {
  try {
    const descriptor = openSync(devNull, 'r');
    closeSync(descriptor);
    return descriptor;
  } catch (error) {
    // A sandbox may forbid the file, which says nothing about descriptors.
    return lacksDescriptors(String(error)) ? Infinity : 0;
  }
}
