/**
 * Gives every YAML block of the manual to the program that it is for. A block that no other program claims starts a
 * node, with files of the test and servers on loopback. Most of those servers are down: the suites of each feature use live ones.
 */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, extname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { freePort, needs } from '@kvstore/testing';
import { nkeys } from 'nats';
import { promtool } from '../alerts/rules.ts';
import { composeConfig, copyProject, needsCompose } from '../compose/compose-config.ts';
import { hasHelm, render } from '../deploy/chart.ts';
import { Authority, withOpenssl } from '../support/certificates.ts';
import { CLOSED_RESOLVER } from '../support/host/closed-resolver.ts';
import { Member, root } from '../support/member.ts';
import { codeOf, everyCodeOf } from '../support/quick-start.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { hasVault, Vault } from '../support/peers/vault.ts';
import { readPages } from './pages.ts';

const SECRET = btoa('0123456789abcdef'.repeat(2));
const directory = directoryForEachTest();

const blocks = [...readPages().keys()].flatMap((page) =>
  everyCodeOf(page, 'yaml').map((code, index) => [page, index + 1, code] as const),
);

withOpenssl.each(blocks)('%s, block %d', async (page, _, code) => {
  if (/^scrape_configs:/m.test(code)) return checkByPrometheus('config', code);
  if (/^groups:/m.test(code)) return checkByPrometheus('rules', code);
  if (/^services:/m.test(code)) return checkByCompose(code);
  if (/\/kubernetes(-rules)?\.md$/.test(page)) return checkByHelm(code);
  if (/^ +vault:/m.test(code)) return startWithVault(code);
  if (/^ +kms:/m.test(code)) return startWithKms(code);
  return startNode(code);
});

function file(name: string, content: string): string {
  writeFileSync(join(directory.path, name), content, { mode: 0o600 });
  return join(directory.path, name);
}

function checkByPrometheus(kind: 'config' | 'rules', code: string): void {
  const result = promtool(
    'check',
    kind,
    file('prometheus.yaml', code.replace('deploy/', `${root}/deploy/`)),
  );
  needs(result !== undefined, 'promtool');
  expect(result).toEqual({ code: 0, output: expect.stringContaining('SUCCESS') });
}

function checkByCompose(code: string): void {
  needsCompose();
  copyProject(directory.path);
  const before = composeConfig(directory.path);
  file('docker-compose.override.yml', code);
  expect(composeConfig(directory.path)).not.toEqual(before);
}

async function checkByHelm(code: string): Promise<void> {
  needs(hasHelm, 'helm');
  const values = `--values=${file('values.yaml', code)}`;
  expect(await render({}, 'kvstore', 'default', values)).not.toBe(await render());
}

async function startWithVault(code: string): Promise<void> {
  needs(hasVault, 'vault');
  const vault = await Vault.start(mkdtempSync(join(directory.path, 'vault-')));
  await startNode(code, vault.variables).finally(() => vault.stop());
}

async function startWithKms(code: string): Promise<void> {
  await using kms = createServer(async (request, response) => {
    const { Plaintext, CiphertextBlob } = (await json(request)) as Record<string, string>;
    response.end(
      JSON.stringify({ KeyId: 'key', Plaintext: CiphertextBlob, CiphertextBlob: Plaintext }),
    );
  });
  await once(kms.listen(0, '127.0.0.1'), 'listening');
  await startNode(code, {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(kms.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'key',
  });
}

async function startNode(
  code: string,
  variables: Readonly<Record<string, string>> = {},
): Promise<void> {
  let local = withLocalFiles(withCertificates(code));
  for (const server of new Set(code.match(/:\/\/[\w.:-]+/g))) {
    local = local.replaceAll(server, `://127.0.0.1:${await freePort()}`);
  }
  file('kvstore.yaml', local);
  const tokenFile = /^auth_token_file: (\w+\.token)/m.exec(code)?.[1];
  if (tokenFile !== undefined) file(tokenFile, '0123456789abcdef'.repeat(4));
  const secrets = code.match(/(?<=\$\{)\w+/g)?.map((name) => [name, `whsec_${SECRET}`] as const);
  const env = {
    ...Object.fromEntries(secrets ?? []),
    NODE_OPTIONS: CLOSED_RESOLVER,
    AWS_ENDPOINT_URL: `http://127.0.0.1:${await freePort()}`,
    ...variables,
  };
  const node = await Member.start({ dataDir: directory.path, env });
  expect(await node.stop()).toBe(0);
}

/** The block with users builds on that of the section "TLS". */
function withCertificates(code: string): string {
  const tls = codeOf('docs/operate/security.md', 'TLS', 'yaml');
  return code.replace(/^tls:\n +client_auth: .*\n(?! )/m, tls);
}

function withLocalFiles(code: string): string {
  const authority = new Authority(directory.path, 'ca');
  const own = authority.issue('own', { name: 'own', names: 'IP:127.0.0.1' });
  return code.replaceAll(/(?<=[ [])\/(etc|run|var|mnt)\/[\w./-]+/g, (path) => {
    const name = basename(path);
    if (extname(name) === '.crt') return name.endsWith('ca.crt') ? authority.caFile : own.certFile;
    if (extname(name) === '.creds') return file(name, natsCredentials());
    if (path.startsWith('/etc/certs/')) return own.keyFile;
    if (/^\/(etc|run)/.test(path)) return file(name, btoa(name.padEnd(32, '.')));
    if (extname(name) === '') mkdirSync(join(directory.path, name));
    return join(directory.path, name);
  });
}

function natsCredentials(): string {
  const seed = Buffer.from(nkeys.createUser().getSeed()).toString();
  return Object.entries({ 'NATS USER JWT': 'a.b.c', 'USER NKEY SEED': seed })
    .map(([label, text]) => `-----BEGIN ${label}-----\n${text}\n------END ${label}------\n`)
    .join('\n');
}
