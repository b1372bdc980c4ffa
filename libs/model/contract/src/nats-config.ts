/**
 * The configuration of a nats-server: one account with JetStream, one user per process, and for
 * each user exactly the subjects that `busPermissions` lists. Anonymous connections are refused,
 * and there is no monitoring port. Several servers form a NATS cluster, whose routes (the
 * connections between the servers) have a password of their own. With TLS, each process and each
 * server presents a certificate, too.
 */
import { assert, hostPort } from '@kvstore/std';
import { busPermissions, type BusIdentity } from './subjects.ts';

export interface NatsUser extends BusIdentity {
  /** The password as written in the configuration: a quoted string, or the name of a variable. */
  readonly password: string;
}

/** File paths, resolved from the nats-server's working directory. */
export interface NatsServerTls {
  /** Used as both server and client certificate, because nats-servers connect to each other. */
  readonly certFile: string;
  readonly keyFile: string;
  /** The CA that signs the certificates of all processes and nats-servers. */
  readonly caFile: string;
}

export interface NatsServer {
  readonly name: string;
  readonly host: string;
  /** The port for clients. */
  readonly client: number;
  /** The port for the other nats-servers. Undefined if this is the only server. */
  readonly route: number | undefined;
  readonly storeDir: string;
  /** Undefined disables TLS. Either all servers of a cluster use TLS, or none does. */
  readonly tls?: NatsServerTls | undefined;
}

export interface NatsClusterConfig {
  /** The name of the program that generates the file. It appears in the file's first line. */
  readonly writtenBy: string;
  readonly cluster: string;
  readonly servers: readonly NatsServer[];
  readonly users: readonly NatsUser[];
  /** Disk space limit for the streams of one server. */
  readonly fileStoreBytes: number;
  readonly routePassword: string;
}

const ROUTE_USER = 'route';
/** The nats-server's default is 2 s, which one handshake may take on a busy machine. */
const TLS_TIMEOUT_S = 10;

export function natsUserName({ role, name }: Pick<BusIdentity, 'role' | 'name'>): string {
  return `${role}-${name}`;
}

export function natsConfig(server: NatsServer, all: NatsClusterConfig): string {
  const lines = [
    `# Written by ${all.writtenBy}.`,
    `server_name: ${quote(server.name)}`,
    `listen: ${quote(hostPort(server.host, server.client))}`,
    'max_payload: 1048576',
    '# A client that takes nothing for so long is cut off; it reconnects.',
    'write_deadline: "2s"',
    'jetstream {',
    `  store_dir: ${quote(server.storeDir)}`,
    '  max_memory_store: 67108864',
    '  # Twice the event_log_size.',
    `  max_file_store: ${all.fileStoreBytes}`,
    '}',
    ...tlsLines(server, ''),
    natsAccounts(all.users),
  ];
  if (server.route !== undefined) lines.push(routes(server, all));
  return `${lines.join('\n')}\n`;
}

/** Renders the section with users and their permissions. */
export function natsAccounts(users: readonly NatsUser[]): string {
  return [
    'accounts {',
    '  kvstore {',
    '    jetstream: enabled',
    '    users: [',
    ...users.flatMap(userLines),
    '    ]',
    '  }',
    '}',
  ].join('\n');
}

function userLines(user: NatsUser): readonly string[] {
  const { publish, subscribe } = busPermissions(user);
  return [
    `      { user: ${quote(natsUserName(user))}, password: ${user.password}, permissions: {`,
    `          publish: { allow: [${publish.map(quote).join(', ')}] }`,
    `          subscribe: { allow: [${subscribe.map(quote).join(', ')}] } } }`,
  ];
}

function routes(
  server: NatsServer,
  { cluster, servers, routePassword }: NatsClusterConfig,
): string {
  const others = servers.filter(({ name }) => name !== server.name);
  const credentials = `${ROUTE_USER}:${routePassword}`;
  return [
    'cluster {',
    `  name: ${quote(cluster)}`,
    `  listen: ${quote(routeAddress(server))}`,
    '  no_advertise: true',
    ...tlsLines(server, '  '),
    `  authorization { user: ${quote(ROUTE_USER)}, password: ${quote(routePassword)} }`,
    '  routes: [',
    ...others.map((each) => `    ${quote(`nats-route://${credentials}@${routeAddress(each)}`)}`),
    '  ]',
    '}',
  ].join('\n');
}

/** Mutual TLS: `verify` requires a certificate from anything that connects to this server. */
function tlsLines({ tls }: NatsServer, indent: string): readonly string[] {
  if (tls === undefined) return [];
  return [
    'tls {',
    `  cert_file: ${quote(tls.certFile)}`,
    `  key_file: ${quote(tls.keyFile)}`,
    `  ca_file: ${quote(tls.caFile)}`,
    '  verify: true',
    `  timeout: ${TLS_TIMEOUT_S}`,
    '}',
  ].map((line) => indent + line);
}

function routeAddress({ host, route }: NatsServer): string {
  assert(route !== undefined, 'one of several nats-servers has no route');
  return hostPort(host, route);
}

/** Quotes a string for the configuration. NATS accepts JSON string escapes. */
export function quote(text: string): string {
  return JSON.stringify(text);
}
