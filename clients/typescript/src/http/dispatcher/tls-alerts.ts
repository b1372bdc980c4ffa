/**
 * Keeps the TLS alert with which a server refuses a client certificate. Before Node.js 26, a socket
 * still ends normally after an alert, and undici then reports only that it was closed. A write could
 * not be told from one that the server has read.
 */
import { builtin, type Connected } from './node.ts';

/** Connections to other hosts are left alone. */
const hosts = new Set<string>();

export function keepTlsAlerts(host: string): void {
  if (hosts.size === 0)
    builtin('diagnostics_channel').subscribe('undici:client:connected', onConnected);
  hosts.add(host);
}

function onConnected({ connectParams, socket }: Connected): void {
  if (hosts.has(connectParams.host)) socket.once('error', () => socket.destroy());
}
