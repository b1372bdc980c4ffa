/**
 * `kvstore configure`: writes what each machine of a cluster needs, into a folder for each. What it has written before
 * it knows by `cluster.json`, and secrets are made once.
 *
 *   cluster.json                   what runs where
 *   secrets/cluster-secret, cluster-secret-also, auth-token, nats/<user>
 *   secrets/tls/                   the authority, and a certificate for a client
 *   10.0.0.1/                      what belongs into /etc/kvstore of that machine
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFileSync } from '@kvstore/files';
import { Authority } from '@kvstore/tls/authority';
import { asksForHelp, type Options, readArguments, UsageError } from '@kvstore/config';
import { isSubjectToken } from '@kvstore/contract';
import { StartError } from '@kvstore/lifecycle';
import { decodeLine } from '@kvstore/std';
import { CommandError } from '../command-error.ts';
import { layoutNote } from './layout-note.ts';
import { filesOf, filesOfOtherLayout, TLS_FILES } from './machine-files.ts';
import {
  type Layout,
  LAYOUTS,
  type Machine,
  type Machines,
  machinesOf,
  placed,
  without,
} from './machines.ts';

const HELP = `Usage: kvstore configure [options] [NAME=ADDRESS…]

Writes the files of every machine of a cluster into a folder for each. Copy what is in it to /etc/kvstore of that machine.

  node-1=10.0.0.1       a machine with a nats-server, a consensus, a storage and a gateway
  gateway-4=10.0.0.4    a machine with a gateway only

The first time, name the nodes that the cluster begins with; later, what is added. Secrets are generated once.

  --to <folder>         where the folders are (default ./machines)
  --cluster <name>      name of the cluster, the first time (default kvstore)
  --layout <layout>     services: consensus, storage and gateway are processes of their own; nodes: one process has
                        all three. Later runs keep it, or change it: the data is the same (default services)
  --without <name>      a node or gateway that has left; may be repeated
  --backup <name>       the node, or the gateway without one, on whose machine backups are made
  --token               the gateways ask for a token, which is generated in secrets/auth-token
  --tls                 TLS for clients and between the machines; later runs renew the certificates, which last a year
  --nats-port <port>    of the nats-servers, for the processes (default 4222)
  --route-port <port>   of the nats-servers, for each other (default 6222)
`;

const VALUE = { value: 'VALUE' };
/** HELP describes them. */
const OPTIONS: Options = {
  to: VALUE,
  cluster: VALUE,
  layout: VALUE,
  without: { ...VALUE, isRepeatable: true },
  backup: VALUE,
  token: {},
  tls: {},
  'nats-port': VALUE,
  'route-port': VALUE,
};

const SECRET_BYTES = 32;

/** Returns what to print. Throws `UsageError` and `CommandError`. */
export function configure(words: readonly string[]): string {
  if (asksForHelp(words, OPTIONS)) return HELP;
  const given = readArguments(words, OPTIONS);
  const to = given.text('to') ?? 'machines';
  const before = readMachines(to);
  if (before === undefined && given.words.length === 0) {
    throw new UsageError(
      'name the nodes that the cluster begins with, as in `kvstore configure node-1=10.0.0.1 node-2=10.0.0.2 node-3=10.0.0.3`',
    );
  }
  const { cluster, natsPort, routePort } = before ?? {
    cluster: 'kvstore',
    natsPort: 4222,
    routePort: 6222,
  };
  const named = given.text('cluster') ?? cluster;
  if (before !== undefined && named !== cluster) {
    throw new UsageError(
      `${to} has the files of the cluster ${cluster}: name another folder by --to`,
    );
  }
  if (!isSubjectToken(named)) {
    throw new UsageError(
      `a cluster cannot be called "${named}": use lower-case letters, digits and -`,
    );
  }
  const [newLayout, backup] = [given.text('layout'), given.text('backup')];
  const empty = { founders: [], nodes: {}, gateways: {}, gone: [] };
  const machines = placed(
    without(
      {
        ...(before ?? empty),
        cluster: named,
        natsPort: portOf(given.text('nats-port'), natsPort),
        routePort: portOf(given.text('route-port'), routePort),
        ...(newLayout !== undefined && { layout: layoutOf(newLayout) }),
        ...(backup !== undefined && { backup }),
        ...(given.has('token') && { token: true }),
        ...(given.has('tls') && { tls: true }),
      },
      given.all('without'),
    ),
    given.words,
  );
  const { layout = 'services' } = machines;
  return write(to, machines) + layoutNote(before && (before.layout ?? 'services'), layout);
}

function layoutOf(value: string): Layout {
  const layout = LAYOUTS.find((each) => each === value);
  if (layout !== undefined) return layout;
  throw new UsageError(`there is no layout "${value}", but ${LAYOUTS.join(' and ')}`);
}

function portOf(value: string | undefined, known: number): number {
  if (value === undefined) return known;
  const port = /^\d+$/.test(value) ? Number(value) : NaN;
  if (port > 0 && port < 65_536) return port;
  throw new UsageError(`"${value}" is not a port`);
}

function readMachines(to: string): Machines | undefined {
  const path = join(to, 'cluster.json');
  const text = contentOf(path);
  if (text === undefined) return undefined;
  try {
    return JSON.parse(text) as Machines;
  } catch {
    throw new CommandError(`${path} is damaged: restore it`);
  }
}

function write(to: string, machines: Machines): string {
  const secrets = join(to, 'secrets');
  const clusterSecret = secret(join(secrets, 'cluster-secret'));
  const also = contentOf(join(secrets, 'cluster-secret-also'));
  if (also === undefined) replace(join(secrets, 'cluster-secret-also'), '');
  const password = (user: string): string => secret(join(secrets, 'nats', user));
  const token = machines.token === true ? secret(join(secrets, 'auth-token')) : undefined;
  const all = machinesOf(machines);
  const authority = machines.tls === true ? authorityIn(join(secrets, 'tls'), machines) : undefined;
  if (authority !== undefined) {
    const { cert, key } = authority.issue({ name: 'admin', hosts: [] });
    replace(join(secrets, 'tls/client.crt'), cert);
    replace(join(secrets, 'tls/client.key'), key);
  }
  for (const machine of all) {
    const own = filesOf(machine, machines, { password });
    const files = [
      ...own,
      ['cluster-secret', clusterSecret] as const,
      ['cluster-secret-also', also ?? ''] as const,
      ...(token === undefined ? [] : [['auth-token', token] as const]),
      ...(authority === undefined ? [] : certificatesOf(machine, authority)),
    ];
    for (const [name, content] of files) replace(join(to, machine.address, name), content);
    for (const name of filesOfOtherLayout(own)) remove(join(to, machine.address, name));
  }
  replace(join(to, 'cluster.json'), `${JSON.stringify(machines, undefined, 2)}\n`);
  return all
    .map(({ address, node, gateway, backup }) => {
      const names = [node, gateway, backup].filter((name) => name !== undefined);
      return `${join(to, address)}  ${names.join(', ')}\n`;
    })
    .join('');
}

/** Made once. */
function authorityIn(folder: string, { cluster }: Machines): Authority {
  try {
    return Authority.open(folder, `KVStore cluster ${cluster}`);
  } catch (error) {
    if (!(error instanceof StartError)) throw unusable(folder, error);
    throw new CommandError(`${error.message}. ${error.remedy}`);
  }
}

/** Reissued at every run, so they are valid for another year. */
function certificatesOf(
  { node, gateway, address }: Machine,
  authority: Authority,
): readonly (readonly [string, string])[] {
  const hosts = [address, 'localhost', '127.0.0.1', '::1'];
  const { cert, key } = authority.issue({ name: node ?? gateway, hosts });
  return [
    [TLS_FILES.ca, authority.cert],
    [TLS_FILES.cert, cert],
    [TLS_FILES.key, key],
  ];
}

/** Reads the secret, or generates it. */
function secret(path: string): string {
  const known = contentOf(path);
  if (known !== undefined) return decodeLine(Buffer.from(known));
  const made = randomBytes(SECRET_BYTES).toString('hex');
  replace(path, made);
  return made;
}

function contentOf(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw unusable(path, error);
  }
}

/** Only its owner may read it. */
function replace(path: string, content: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    replaceFileSync(path, content, { mode: 0o600 });
  } catch (error) {
    throw unusable(path, error);
  }
}

function remove(path: string): void {
  try {
    rmSync(path, { force: true });
  } catch (error) {
    throw unusable(path, error);
  }
}

function unusable(path: string, error: unknown): CommandError {
  return new CommandError(
    `cannot use ${path} (${(error as NodeJS.ErrnoException).code ?? String(error)})`,
  );
}
