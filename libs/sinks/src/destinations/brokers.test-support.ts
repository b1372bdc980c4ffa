/** What the tests of brokers share: events, connections that are closed after a test, and certificates. */
import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import { configuredDestinations } from './configured.ts';
import type { Connection, Destination, SinkEvent } from './destination.ts';

export const NEVER = new AbortController().signal;

let count = 0;

export function eventOf(
  key: string,
  more: Partial<SinkEvent> & { value?: string } = {},
): SinkEvent {
  const { type = 'put', namespace = 'shop', value } = more;
  const id = `c:${++count}:0`;
  return { id, type, namespace, key, json: JSON.stringify({ id, type, key, value }) };
}

export async function destinationOf(fields: Record<string, unknown>): Promise<Destination> {
  const made = await configuredDestinations(
    [{ name: 'it', ...fields }],
    {},
    { event: () => undefined },
  );
  return made.get('it') as Destination;
}

/** Returns a function that opens a connection. */
export function connectionsOf(type: string) {
  const opened: Connection[] = [];
  afterEach(() => Promise.all(opened.splice(0).map((each) => each.close())));
  return async (fields: Record<string, unknown>, signal = NEVER): Promise<Connection> => {
    const connection = await (await destinationOf({ type, ...fields })).open('test', signal);
    opened.push(connection);
    return connection;
  };
}

/** The files of a server at 127.0.0.1, and the fields of its client. */
export function certificatesIn(folder: string) {
  const authority = Authority.open(join(folder, 'tls'), 'test');
  const server = authority.keep('server', { name: 'server', hosts: ['127.0.0.1'] });
  const { certFile, keyFile } = authority.keep('client', { name: 'client', hosts: [] });
  return { server, client: { ca_file: authority.caFile, cert_file: certFile, key_file: keyFile } };
}
