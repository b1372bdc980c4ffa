/**
 * OpenLDAP's server, for tests: one process on a port of 127.0.0.1. `KV_SLAPD` names the binary if it is not in `PATH`.
 * Tests that need it skip themselves without.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { anyFreePorts } from '../../apps/supervisor/src/port-plan.ts';
import type { Issued } from './certificates.ts';
import { temporaryDirectory } from './temporary-directory.ts';

const slapd = process.env['KV_SLAPD'] ?? 'slapd';

export const hasSlapd = spawnSync(slapd, ['-VV']).error === undefined;

export const PEOPLE = 'ou=people,dc=kv,dc=test';

export interface Slapd {
  readonly port: number;
  /** With `identity` only. */
  readonly securePort: number;
  stop(): Promise<void>;
}

/** `users`: the password of each, by its uid as it is written in a DN. */
export async function startSlapd(
  users: Readonly<Record<string, string>>,
  identity?: Issued,
): Promise<Slapd> {
  const folder = temporaryDirectory();
  mkdirSync(join(folder.path, 'db'));
  const config = join(folder.path, 'slapd.conf');
  const entries = join(folder.path, 'entries.ldif');
  writeFileSync(config, configOf(folder.path, identity));
  writeFileSync(entries, entriesOf(users));
  execFileSync(slapd, ['-T', 'add', '-f', config, '-l', entries], { stdio: 'pipe' });
  const [port, securePort] = (await anyFreePorts(2)) as [number, number];
  const urls = [
    `ldap://127.0.0.1:${port}`,
    ...(identity ? [`ldaps://127.0.0.1:${securePort}`] : []),
  ];
  const child = spawn(slapd, ['-f', config, '-h', urls.join(' '), '-d', '0'], { stdio: 'ignore' });
  const exited = once(child, 'exit');
  await eventually('slapd listens', () => child.exitCode === null && isListening(port));
  return {
    ...{ port, securePort },
    stop: async () => {
      child.kill('SIGKILL');
      await exited;
      folder.remove();
    },
  };
}

function configOf(folder: string, identity: Issued | undefined): string {
  const schemas = ['core', 'cosine', 'inetorgperson'];
  return [
    ...schemas.map((name) => `include /etc/ldap/schema/${name}.schema`),
    ...(identity
      ? [`TLSCertificateFile ${identity.certFile}`, `TLSCertificateKeyFile ${identity.keyFile}`]
      : []),
    'modulepath /usr/lib/ldap',
    'moduleload back_mdb',
    'database mdb',
    'suffix dc=kv,dc=test',
    `directory ${join(folder, 'db')}`,
    '',
  ].join('\n');
}

function entriesOf(users: Readonly<Record<string, string>>): string {
  const people = Object.entries(users).map(
    ([uid, password]) =>
      `dn: uid=${uid},${PEOPLE}\nobjectClass: inetOrgPerson\ncn: user\nsn: user\nuserPassword: ${password}\n`,
  );
  return [
    'dn: dc=kv,dc=test\nobjectClass: dcObject\nobjectClass: organization\no: kv\n',
    `dn: ${PEOPLE}\nobjectClass: organizationalUnit\n`,
    ...people,
  ].join('\n');
}

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });
}
