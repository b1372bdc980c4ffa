/** The commands of docs/operate/regions.md, word for word. Only the ports are replaced, by free ones. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { promisify } from 'node:util';
import { eventually, freePort, TcpProxy } from '@kvstore/testing';
import { Authority, withOpenssl } from '../support/certificates.ts';
import { CLI_MAIN } from '../support/command-line.ts';
import { killLeftovers, Member, root } from '../support/member.ts';
import { blocksOf, codeOf } from '../support/quick-start.ts';
import { type ProcessRegion, startRegions } from '../support/clusters/regions.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const PAGE = 'docs/operate/regions.md';
const directory = temporaryDirectory();
const cwd = directory.path;
const trusted = getCACertificates('default');

beforeAll(() => {
  mkdirSync(join(cwd, 'bin'));
  const program = `#!/bin/sh\nexec '${process.execPath}' '${CLI_MAIN}' "$@"\n`;
  writeFileSync(join(cwd, 'bin/kvstore'), program, { mode: 0o755 });
});
afterEach(killLeftovers);
afterAll(async () => {
  setDefaultCACertificates(trusted);
  await TcpProxy.closeAll();
  directory.remove();
});

async function shell(code: string, variables: object = {}): Promise<string> {
  const env = { PATH: `${cwd}/bin:${process.env['PATH']}`, ...variables };
  return (await promisify(execFile)('bash', ['-ec', code], { cwd, env })).stdout;
}

/** A region polls its peer. Five polls before its user exists block that name for up to a minute. */
async function follow(region: ProcessRegion): Promise<object> {
  let answer: Readonly<Record<string, unknown>> = {};
  const isChecked = async (): Promise<boolean> => {
    answer = await region.mirror('follow');
    return answer['code'] !== 'RATE_LIMITED';
  };
  await eventually('the peer checks the password', isChecked, 120_000);
  return answer;
}

test('a standby, a switch, a lost primary, its return, and an edge', async () => {
  const ports = { 8080: await freePort(), 8180: await freePort(), 8280: await freePort() };
  const page = readFileSync(join(root, PAGE), 'utf8').replaceAll(/8[012]80/g, (port) =>
    String(ports[Number(port) as keyof typeof ports]),
  );
  const below = (heading: string) =>
    blocksOf(page)
      .filter((block) => block.heading === heading)
      .map(({ code }) => code);
  const [starts = '', functions = ''] = below('Start two regions');
  const run = (heading: string) => shell(`${functions}${below(heading).join('')}`);
  const start = (line = '') =>
    Member.start({
      dataDir: cwd,
      program: [process.execPath, CLI_MAIN],
      args: line.trim().split(' ').slice(1),
    });
  const [eastLine, westLine] = starts.split('\n');
  const [east, west] = await Promise.all([start(eastLine), start(westLine)]);
  expect(await run('Make a standby')).toMatch(/role +standby[^]*blue/);
  expect(await run('Switch without loss')).toMatch(/role +primary[^]*role +standby/);

  await east.kill();
  const large = randomBytes(500_000);
  const lost = await fetch(west.url('app/lost', '?namespace=shop'), { method: 'PUT', body: large });
  await fetch(west.url('app/colour'), { method: 'DELETE' });
  await west.kill();
  await start(eastLine);
  expect(await run('When the primary is lost')).toMatch(
    new RegExp(`lost_from +${lost.headers.get('kv-revision')}`),
  );
  await start(westLine);
  const from = Number(lost.headers.get('kv-revision')) + 1;
  expect(
    await shell(`${functions}west mirror demote > /dev/null; west mirror export --from ${from}`),
  ).toMatch(/^{.*"delete".*}\n$/);
  expect(await run('Bring the old primary back')).toMatch(/role +demoted[^]*role +standby/);
  const lines = readFileSync(join(cwd, 'uncopied.jsonl'), 'utf8').trim().split('\n');
  expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
    { type: 'put', namespace: 'shop', key: 'app/lost', value: large.toString('base64') },
    { type: 'delete', key: 'app/colour' },
  ]);
  expect(
    await shell(`${functions}west status; west get app/colour --consistency eventual`),
  ).toMatch(/mirror +standby, following[^]*green/);

  const edge = await start(below('Start an edge')[0]);
  await eventually('the edge is ready', async () => (await fetch(`${edge.rest}/readyz`)).ok);
  expect(await run('Read from an edge')).toMatch(
    /kv-consistency: eventual\r\nkv-mirror-age: \d+\r\n[^]*green$/,
  );
}, 170_000);

withOpenssl(
  'with TLS, roles and encryption, users arrive and the regions switch',
  async () => {
    const authority = new Authority(cwd, 'authority');
    const { certFile, keyFile } = authority.issue('server', {
      name: 'localhost',
      names: 'IP:127.0.0.1',
    });
    setDefaultCACertificates([...trusted, authority.ca.toString()]);
    writeFileSync(join(cwd, 'mirror.password'), 'password of the mirror\r\n');
    const secured = (name: string) => {
      writeFileSync(join(cwd, name), randomBytes(32));
      const env = {
        KVSTORE_TLS_CERT_FILE: certFile,
        KVSTORE_TLS_KEY_FILE: keyFile,
        KVSTORE_ENCRYPTION_KEY_FILE: join(cwd, name),
        KVSTORE_MIRROR_CA_FILE: authority.caFile,
        KVSTORE_MIRROR_USER: 'mirror',
        KVSTORE_MIRROR_PASSWORD_FILE: join(cwd, 'mirror.password'),
      };
      return { env };
    };
    const [east, west] = await startRegions(join(cwd, 'secured'), [
      secured('a.key'),
      secured('b.key'),
    ]);
    const password = 'password of ann';
    await east.call('PUT', 'admin/roles/admin', { permissions: ['kvstore:*', 'cluster:*'] });
    await east.call('PUT', 'admin/users/ann', { roles: ['admin'], password });
    const ann = { authorization: `Basic ${Buffer.from(`ann:${password}`).toString('base64')}` };
    east.headers = ann;
    await east.call('PUT', 'admin/indexes/mail', { fields: ['/mail'], prefix: 'u/', unique: true });
    await east.call('PUT', 'keys/u/1', '{"mail":"secret"}');
    await east.call('PUT', 'admin/schema', { prefix: 'u/', schema: '{"required":["mail"]}' });
    expect(await follow(west)).toMatchObject({
      detail: expect.stringMatching(/Check the credentials/),
    });
    await shell(codeOf(PAGE, 'Credentials and TLS', 'sh'), {
      KVSTORE_ENDPOINTS: east.url,
      KVSTORE_CA_FILE: authority.caFile,
      KVSTORE_USER: 'ann',
      KVSTORE_PASSWORD: password,
    });
    expect(await follow(west)).toMatchObject({ role: 'standby' });
    await eventually('the users have come', async () => {
      const answer = await west.call('GET', 'keys/u/1?consistency=eventual');
      expect(answer).not.toHaveProperty('mail');
      return answer['code'] === 'UNAUTHENTICATED';
    });
    west.headers = ann;
    await west.catchUp();
    expect(await west.mirror('promote')).toMatchObject({ role: 'primary' });
    expect(await west.call('GET', 'indexes/mail?eq=secret')).toMatchObject({
      entries: [{ key: 'u/1' }],
    });
    expect(await west.call('PUT', 'keys/u/2', '{}')).toMatchObject({
      code: expect.stringMatching(/SCHEMA/),
    });
    await west.call('PUT', 'keys/back', '{"is":"here"}');
    await east.mirror('follow');
    await east.catchUp();
    expect(await east.call('GET', 'keys/back?consistency=eventual')).toEqual({ is: 'here' });
    expect(await east.call('GET', 'admin/encryption')).toMatchObject({ enabled: true });
  },
  300_000,
);
