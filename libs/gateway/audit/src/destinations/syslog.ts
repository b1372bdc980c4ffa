/**
 * Sends each record as a syslog message (RFC 5424): a datagram over UDP (RFC 5426), or with its
 * length in front over TCP and TLS (RFC 6587, RFC 5425).
 *
 * Syslog has no acknowledgements. A record counts as accepted when the operating system has taken
 * it, and the server has not refused the connection. Over TCP and TLS, `SyslogStream` resends the
 * record if the server refuses later.
 */
import { createSocket, type Socket as Datagrams } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorCode, systemClock, systemTimers } from '@kvstore/lifecycle';
import { connectTls, checkedAddresses, checkedDialOptions, type ReadTls } from '@kvstore/outbound';
import { isLoopback } from '@kvstore/std';
import { RECORD_START } from '../record.ts';
import type { Destination } from './destination.ts';
import { SyslogStream } from './syslog-stream.ts';

export interface SyslogOptions {
  readonly transport: 'udp' | 'tcp' | 'tls';
  readonly host: string;
  readonly port: number;
  /** Facility × 8 + severity. */
  readonly priority: number;
  readonly tls: ReadTls;
}

const TIME_LENGTH = '2026-01-01T00:00:00.000Z'.length;
/**
 * Number of datagrams sent without a pause. The default receive buffer of Linux holds about twice
 * as many.
 */
const DATAGRAMS_AT_ONCE = 64;

export class SyslogDestination implements Destination {
  readonly place: string;
  /** Whether records leave this machine unencrypted. */
  readonly isPlain: boolean;
  readonly #options: SyslogOptions;
  /**
   * The fields of RFC 5424 that follow the timestamp: host name, application, process id, message
   * id, and `-` for no structured data.
   */
  readonly #sender = `${hostname().replaceAll(/[^!-~]/g, '') || '-'} kvstore ${process.pid} audit -`;
  readonly #stream = new SyslogStream(() => this.#connect(), {
    clock: systemClock,
    timers: systemTimers,
  });

  constructor(options: SyslogOptions) {
    const { transport, host, port } = options;
    this.place = `${transport}://${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
    this.isPlain = transport !== 'tls' && !isLoopback(host);
    this.#options = options;
  }

  get refusal(): string | undefined {
    return this.#stream.refusal;
  }

  onRefused(listener: () => void): void {
    this.#stream.onRefused = listener;
  }

  onInterrupted(listener: () => void): void {
    this.#stream.onInterrupted = listener;
  }

  async write(lines: Uint8Array, signal: AbortSignal): Promise<void> {
    const { transport, priority } = this.#options;
    // Records are ASCII, so the length of a string is its size in bytes. Each record ends with a
    // newline, so the last piece of the split is empty.
    const texts = Buffer.from(lines).toString('latin1').split('\n').slice(0, -1);
    const messages = texts.map((line) => {
      // Every record begins with `{"time":"` (`RECORD_START`), followed by its timestamp.
      const time = line.slice(RECORD_START.length, RECORD_START.length + TIME_LENGTH);
      // The `1` is the version of the syslog protocol.
      return `<${priority}>1 ${time} ${this.#sender} ${line}`;
    });
    if (transport === 'udp') return this.#sendDatagrams(messages);
    const frames = messages.map((message) => `${message.length} ${message}`);
    try {
      await this.#stream.write(frames.join(''), signal);
    } catch (error) {
      if (transport !== 'tcp' || errorCode(error) !== 'ECONNREFUSED') throw error;
      const overUdp = this.place.replace('tcp', 'udp');
      throw new Error(
        `ECONNREFUSED: let the server listen on TCP, or set the destination's address to ${overUdp}, which can lose records unnoticed`,
        { cause: error },
      );
    }
  }

  async close(): Promise<void> {
    this.#stream.close();
  }

  /** Uses a new connected socket for each batch, to detect a closed port and to pick up DNS changes. */
  async #sendDatagrams(messages: readonly string[]): Promise<void> {
    const { host, port } = this.#options;
    const addresses = await checkedAddresses(host, { isLoopbackOnly: false });
    const { address, family } = addresses.find((each) => each.family === 4) ?? addresses[0];
    const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
    let refusal: Error | undefined;
    socket.on('error', (error) => (refusal = error));
    try {
      socket.connect(port, address);
      await once(socket, 'connect');
      for (let at = 0; at < messages.length; at += DATAGRAMS_AT_ONCE) {
        const burst = messages.slice(at, at + DATAGRAMS_AT_ONCE);
        await Promise.all(burst.map((message) => sendDatagram(socket, message)));
        // A closed port is reported asynchronously. Two timers in a row ensure that the event loop
        // has polled the socket for that error.
        await sleep(1);
        await sleep(1);
        if (refusal !== undefined) throw refusal;
      }
    } finally {
      socket.close();
    }
  }

  #connect(): Socket {
    const { transport, host, port, tls } = this.#options;
    const to = { host, port, ...checkedDialOptions({ isLoopbackOnly: false }) };
    return transport === 'tcp' ? connect(to) : connectTls(to, tls());
  }
}

function sendDatagram(socket: Datagrams, message: string): Promise<void> {
  return new Promise((resolve, reject) =>
    socket.send(message, (error) => (error === null ? resolve() : reject(error))),
  );
}
