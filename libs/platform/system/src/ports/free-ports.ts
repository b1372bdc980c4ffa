/**
 * Finds TCP ports that stay free while their server restarts.
 *
 * The ports are below the range of ephemeral ports. Otherwise the kernel could give the port of a
 * stopped server to an outgoing connection, or to a server that listens on port 0.
 *
 * Each port is also reserved, so that no other process that uses this module picks it. A
 * reservation binds the UDP port of the same number, which leaves the TCP port free.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { readProc } from '../linux.ts';

interface PortChoice {
  readonly isExcluded?: (port: number) => boolean;
  /** Returns the next port to try, which is at least `low` and below `high`. */
  readonly random?: (low: number, high: number) => number;
}

const LOOPBACK = '127.0.0.1';
/** Browsers and `fetch` refuse to connect to some ports. The highest of them is 10080. */
const FREE_PORT_MIN = 10_081;
const FIRST_EPHEMERAL_DEFAULT = 32_768;
const TRIES_MAX = 5_000;

/** Reserves `count` ports until this process exits. Returns fewer if the machine has run out. */
export async function reserveFreePorts(
  count: number,
  { isExcluded = () => false, random = randomInt }: PortChoice = {},
): Promise<number[]> {
  const [low, high] = reservableRange();
  const found: number[] = [];
  for (let tries = 0; found.length < count && tries < TRIES_MAX; tries++) {
    const port = random(low, high);
    // Reserve the port before probing it. The probe listens on the port for a moment, which would
    // break the start of a server for which another process has reserved the port.
    if (isExcluded(port) || !(await reserve(port))) continue;
    if ((await probeListenError(LOOPBACK, port)) === undefined) found.push(port);
  }
  return found;
}

/** The range that `reserveFreePorts` picks from. `high` is exclusive. */
export function reservableRange(): readonly [low: number, high: number] {
  return [FREE_PORT_MIN, firstEphemeralPort()];
}

/** Listens on the port for a moment. Returns the error code, or undefined on success. */
export async function probeListenError(host: string, port: number): Promise<string | undefined> {
  const server = createServer().listen({ host, port, exclusive: true });
  try {
    await once(server, 'listening');
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? 'unknown error';
  }
  await once(server.close(), 'close');
  return undefined;
}

/** Reserves a port until this process exits. Returns false if it is already reserved. */
async function reserve(port: number): Promise<boolean> {
  const socket = createSocket('udp4').unref();
  try {
    await once(socket.bind({ address: LOOPBACK, port, exclusive: true }), 'listening');
    return true;
  } catch {
    socket.close();
    return false;
  }
}

function firstEphemeralPort(): number {
  const range = readProc('sys/net/ipv4/ip_local_port_range')?.toString();
  const first = Number(range?.split(/\s+/)[0]);
  // A lower value would leave too few ports above `FREE_PORT_MIN`.
  return first > 20_000 ? first : FIRST_EPHEMERAL_DEFAULT;
}
