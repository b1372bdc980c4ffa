/**
 * Sends each record as a syslog message (RFC 5424): a datagram over UDP (RFC 5426), or with its
 * length in front over TCP and TLS (RFC 6587, RFC 5425).
 *
 * Syslog has no acknowledgements. A record counts as accepted when the operating system has taken it.
 */
import { createSocket, type Socket as Datagrams } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectTls, judgedAddresses, judgedLookup, type ReadTls } from '@kvstore/outbound';
import { isLoopback } from '@kvstore/std';
import { RECORD_START } from '../record.ts';
import type { Destination } from './destination.ts';

export interface SyslogOptions {
  readonly transport: 'udp' | 'tcp' | 'tls';
  readonly host: string;
  readonly port: number;
  /** Facility × 8 + severity. */
  readonly priority: number;
  readonly tls: ReadTls;
}

const KEEP_ALIVE_MS = 10_000;
const TIME_LENGTH = '2026-01-01T00:00:00.000Z'.length;
/** Sent without a pause. The default receive buffer of Linux holds about twice as many. */
const DATAGRAMS_AT_ONCE = 64;

export class SyslogDestination implements Destination {
  readonly place: string;
  readonly isPlain: boolean;
  readonly #options: SyslogOptions;
  readonly #sender = `${hostname().replaceAll(/[^!-~]/g, '') || '-'} kvstore ${process.pid} audit -`;
  #stream: Socket | undefined;

  constructor(options: SyslogOptions) {
    const { transport, host, port } = options;
    this.place = `${transport}://${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
    this.isPlain = transport !== 'tls' && !isLoopback(host);
    this.#options = options;
  }

  write(lines: Uint8Array, signal: AbortSignal): Promise<void> {
    const { transport, priority } = this.#options;
    const texts = Buffer.from(lines).toString('latin1').split('\n').slice(0, -1);
    const messages = texts.map((line) => {
      const time = line.slice(RECORD_START.length, RECORD_START.length + TIME_LENGTH);
      return `<${priority}>1 ${time} ${this.#sender} ${line}`;
    });
    return transport === 'udp' ? this.#sendDatagrams(messages) : this.#sendFrames(messages, signal);
  }

  async close(): Promise<void> {
    this.#stream?.destroy();
  }

  /** Why a connected socket for each batch: it learns of a closed port, and follows a name to a new address. */
  async #sendDatagrams(messages: readonly string[]): Promise<void> {
    const { host, port } = this.#options;
    const addresses = await judgedAddresses(host, { isLocal: false });
    const { address, family } = addresses.find((each) => each.family === 4) ?? addresses[0];
    const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
    let refusal: Error | undefined;
    socket.on('error', (error) => (refusal = error));
    try {
      socket.connect(port, address);
      await once(socket, 'connect');
      for (let at = 0; at < messages.length; at += DATAGRAMS_AT_ONCE) {
        const some = messages.slice(at, at + DATAGRAMS_AT_ONCE);
        await Promise.all(some.map((message) => sendDatagram(socket, message)));
        // Why twice: the socket is polled for errors between two timers.
        await sleep(1);
        await sleep(1);
        if (refusal !== undefined) throw refusal;
      }
    } finally {
      socket.close();
    }
  }

  async #sendFrames(messages: readonly string[], signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const isOpen = this.#stream?.writable === true;
    const stream = isOpen ? (this.#stream as Socket) : (this.#stream = this.#connect());
    const abort = (): void => void stream.destroy(signal.reason as Error);
    signal.addEventListener('abort', abort);
    const frames = messages.map((message) => `${message.length} ${message}`).join('');
    try {
      if (!isOpen) await once(stream, 'encrypted' in stream ? 'secureConnect' : 'connect');
      await new Promise((resolve) => stream.write(frames, 'latin1', resolve));
      if (stream.destroyed) throw stream.errored ?? new Error('it has closed the connection');
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  #connect(): Socket {
    const { transport, host, port, tls } = this.#options;
    const to = { host, port, lookup: judgedLookup({ isLocal: false }) };
    const stream = transport === 'tcp' ? connect(to) : connectTls(to, tls());
    // It is read only to notice its end. The next write then connects again.
    return stream
      .setKeepAlive(true, KEEP_ALIVE_MS)
      .on('error', () => undefined)
      .resume();
  }
}

function sendDatagram(socket: Datagrams, message: string): Promise<void> {
  return new Promise((resolve, reject) =>
    socket.send(message, (error) => (error === null ? resolve() : reject(error))),
  );
}
