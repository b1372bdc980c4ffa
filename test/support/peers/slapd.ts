/**
 * OpenLDAP's server, for tests: one process on a port of 127.0.0.1. `KV_SLAPD` names the binary if
 * it is not in `PATH`. Tests that need it are skipped if it is missing.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { eventually, listenLocally } from '@kvstore/testing';
import { anyFreePorts } from '../../../apps/supervisor/src/cluster/port-plan.ts';
import type { Issued } from '../certificates.ts';
import { temporaryDirectory } from '../temporary-directory.ts';

const slapd = process.env['KV_SLAPD'] ?? 'slapd';

export const hasSlapd = spawnSync(slapd, ['-VV']).error === undefined;

export const PEOPLE = 'ou=people,dc=kv,dc=test';
export const GROUPS = 'ou=groups,dc=kv,dc=test';

interface Group {
  readonly name: string;
  readonly kind: 'groupOfNames' | 'groupOfUniqueNames' | 'posixGroup';
  /** The uids of the members. */
  readonly members: readonly string[];
}

export interface Slapd {
  readonly port: number;
  /** The TLS port, which is open only if `identity` was given. */
  readonly securePort: number;
  /**
   * Opens a further port, at which binds may have logon names as in Active Directory: slapd takes
   * only DNs. `uids`: the user of each logon name.
   */
  withLogonNames(uids: Readonly<Record<string, string>>): Promise<number>;
  stop(): Promise<void>;
}

/** `users` maps each uid, as it is written in a DN, to its password. */
export async function startSlapd(
  users: Readonly<Record<string, string>>,
  identity?: Issued,
  groups: readonly Group[] = [],
): Promise<Slapd> {
  const folder = temporaryDirectory();
  mkdirSync(join(folder.path, 'db'));
  const config = join(folder.path, 'slapd.conf');
  const entries = join(folder.path, 'entries.ldif');
  writeFileSync(config, configOf(folder.path, identity));
  writeFileSync(entries, entriesOf(users, groups));
  execFileSync(slapd, ['-T', 'add', '-f', config, '-l', entries], { stdio: 'pipe' });
  const [port, securePort] = (await anyFreePorts(2)) as [number, number];
  const urls = [
    `ldap://127.0.0.1:${port}`,
    ...(identity ? [`ldaps://127.0.0.1:${securePort}`] : []),
  ];
  const child = spawn(slapd, ['-f', config, '-h', urls.join(' '), '-d', '0'], { stdio: 'ignore' });
  const exited = once(child, 'exit');
  await eventually('slapd listens', () => child.exitCode === null && isListening(port));
  const proxies: Server[] = [];
  return {
    port,
    securePort,
    async withLogonNames(uids) {
      const proxy = logonProxy(port, uids);
      proxies.push(proxy);
      return listenLocally(proxy);
    },
    stop: async () => {
      for (const proxy of proxies) proxy.close();
      child.kill('SIGKILL');
      await exited;
      folder.remove();
    },
  };
}

/** Replaces the name in the first request of a connection, a bind of less than 128 bytes. */
function logonProxy(port: number, uids: Readonly<Record<string, string>>): Server {
  const tagged = (tag: number, ...parts: readonly Buffer[]): Buffer => {
    const content = Buffer.concat(parts);
    return Buffer.from([tag, content.length, ...content]);
  };
  return createServer((client) => {
    const server = connect(port, '127.0.0.1');
    for (const socket of [client, server]) socket.on('error', () => client.destroy());
    client.once('data', (bind: Buffer) => {
      const [id, version] = [bind.subarray(2, 5), bind.subarray(7, 10)];
      const nameEnd = 12 + bind.readUInt8(11);
      const uid = uids[bind.toString('utf8', 12, nameEnd)] ?? 'nobody';
      const name = tagged(0x04, Buffer.from(`uid=${uid},${PEOPLE}`));
      server.write(tagged(0x30, id, tagged(0x60, version, name, bind.subarray(nameEnd))));
      client.pipe(server).pipe(client);
    });
  });
}

function configOf(folder: string, identity: Issued | undefined): string {
  const schemas = ['core', 'cosine', 'inetorgperson', 'nis'];
  return [
    ...schemas.map((name) => `include /etc/ldap/schema/${name}.schema`),
    ...(identity
      ? [`TLSCertificateFile ${identity.certFile}`, `TLSCertificateKeyFile ${identity.keyFile}`]
      : []),
    // Attributes of Active Directory.
    ...['userPrincipalName', 'sAMAccountName'].map(
      (name, i) =>
        `attributetype ( 1.1.2.${i} NAME '${name}' EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )`,
    ),
    'modulepath /usr/lib/ldap',
    'moduleload back_mdb',
    'database mdb',
    'suffix dc=kv,dc=test',
    'access to * by * write',
    `directory ${join(folder, 'db')}`,
    '',
  ].join('\n');
}

function entriesOf(users: Readonly<Record<string, string>>, groups: readonly Group[]): string {
  const people = Object.entries(users).map(
    ([uid, password]) =>
      `dn: uid=${uid},${PEOPLE}\nobjectClass: inetOrgPerson\ncn: user\nsn: user\nuserPassword: ${password}\n` +
      `objectClass: extensibleObject\nuserPrincipalName: ${uid}@kv.test\nsAMAccountName: ${uid}\n`,
  );
  return [
    'dn: dc=kv,dc=test\nobjectClass: dcObject\nobjectClass: organization\no: kv\n',
    `dn: ${PEOPLE}\nobjectClass: organizationalUnit\n`,
    ...people,
    `dn: ${GROUPS}\nobjectClass: organizationalUnit\n`,
    ...groups.map(groupEntry),
  ].join('\n');
}

function groupEntry({ name, kind, members }: Group): string {
  const attribute = kind === 'groupOfNames' ? 'member' : 'uniqueMember';
  const lines =
    kind === 'posixGroup'
      ? ['gidNumber: 100', ...members.map((uid) => `memberUid: ${uid}`)]
      : members.map((uid) => `${attribute}: uid=${uid},${PEOPLE}`);
  return [`dn: cn=${name},${GROUPS}`, `objectClass: ${kind}`, ...lines, ''].join('\n');
}

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });
}
