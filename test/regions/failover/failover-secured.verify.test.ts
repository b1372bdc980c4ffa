/** A failover with TLS on every link, the roles of docs/operate/regions.md, and encryption. It is set up in the order of that page. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { promisify } from 'node:util';
import { credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { eventually, TcpProxy } from '@kvstore/testing';
import { errorDetails, GrpcTestClient } from '../../../apps/gateway/test-support/grpc-client.ts';
import { Authority, withOpenssl } from '../../support/certificates.ts';
import { CLI_MAIN } from '../../support/command-line.ts';
import { killLeftovers, Member } from '../../support/member.ts';
import { codeOf } from '../../support/quick-start.ts';
import { type ProcessRegion, startRegions } from '../../support/clusters/regions.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { failoverOf } from '../../support/clusters/witnessed-regions.ts';

const PASSWORD = 'password of ann';
const ANN = { authorization: `Basic ${Buffer.from(`ann:${PASSWORD}`).toString('base64')}` };
const directory = temporaryDirectory();
const cwd = directory.path;
const trusted = getCACertificates('default');

afterAll(async () => {
  setDefaultCACertificates(trusted);
  await killLeftovers();
  await TcpProxy.closeAll();
  directory.remove();
});

function fileWith(name: string, content: string | Buffer): string {
  writeFileSync(join(cwd, name), content);
  return join(cwd, name);
}

/** Each store has a certificate and a master key of its own. */
function secured(name: string, authority: Authority): Record<string, string> {
  const { certFile, keyFile } = authority.issue(name, {
    name,
    names: 'IP:127.0.0.1,DNS:localhost',
  });
  return {
    KVSTORE_TLS_CERT_FILE: certFile,
    KVSTORE_TLS_KEY_FILE: keyFile,
    KVSTORE_ENCRYPTION_KEY_FILE: fileWith(`${name}.master`, randomBytes(32)),
  };
}

async function createUsers(region: ProcessRegion, { caFile }: Authority): Promise<void> {
  await region.call('PUT', 'admin/roles/admin', { permissions: ['kvstore:*', 'cluster:*'] });
  await region.call('PUT', 'admin/users/ann', { roles: ['admin'], password: PASSWORD });
  const kvstore = `kvstore() { '${process.execPath}' '${CLI_MAIN}' "$@"; }\n`;
  const env = {
    PATH: process.env['PATH'],
    KVSTORE_ENDPOINTS: region.url,
    KVSTORE_CA_FILE: caFile,
    KVSTORE_USER: 'ann',
    KVSTORE_PASSWORD: PASSWORD,
  };
  const commands = codeOf('docs/operate/regions.md', 'Credentials and TLS', 'sh');
  await promisify(execFile)('bash', ['-ec', kvstore + commands], { cwd, env });
}

/** Starts the witness, and resolves with the options that the regions need to use it. */
async function startWitness(authority: Authority): Promise<Record<string, string>> {
  const dataDir = join(cwd, 'witness');
  const tokenFile = fileWith('witness-token', 'token-of-the-witness-0123456789\n');
  const env = { ...secured('witness', authority), KVSTORE_AUTH_TOKEN_FILE: tokenFile };
  const { rest } = await Member.start({ dataDir, env });
  expect(rest).toMatch(/^https:/);
  return {
    KVSTORE_FAILOVER_WITNESS: rest,
    KVSTORE_FAILOVER_TOKEN_FILE: tokenFile,
    KVSTORE_FAILOVER_CA_FILE: authority.caFile,
    // Long enough for a busy machine to cause no failover.
    KVSTORE_FAILOVER_PROMISE: '12s',
    KVSTORE_FAILOVER_WAIT: '15s',
  };
}

/** The source first hashes the password, which can exceed the default timeout on a busy machine. */
function follow(region: ProcessRegion, request: object = {}): Promise<Record<string, unknown>> {
  return region.call('POST', 'admin/mirror/follow?timeout=60s', request);
}

async function untilShown(region: ProcessRegion, wanted: Record<string, unknown>): Promise<void> {
  let shown: Record<string, unknown> = {};
  await eventually(
    () => `${JSON.stringify(wanted)} in ${JSON.stringify(shown)}`,
    async () => {
      shown = await failoverOf(region);
      return Object.entries(wanted).every(([name, value]) => shown[name] === value);
    },
  );
}

/** Returns OK, or the error code. */
async function putByGrpc(
  region: ProcessRegion,
  ca: Buffer,
  fields: Record<string, string>,
): Promise<string> {
  const port = Number((region.process as Member).grpc.split(':').at(-1));
  const grpc = new GrpcTestClient(port, credentials.createSsl(ca));
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(fields)) metadata.set(name, value);
  try {
    await grpc.call('Put', { key: 'retried', value: Buffer.from('{}') }, { metadata });
    return 'OK';
  } catch (error) {
    return errorDetails(error as ServiceError).reason;
  } finally {
    grpc.close();
  }
}

withOpenssl(
  'the standby takes over with its users, and refuses a gRPC retry of a write to the old primary',
  async () => {
    const [authority, ofWitness] = [new Authority(cwd, 'regions'), new Authority(cwd, 'third')];
    setDefaultCACertificates([...trusted, authority.ca.toString()]);
    const mirror = {
      KVSTORE_MIRROR_CA_FILE: authority.caFile,
      KVSTORE_MIRROR_USER: 'mirror',
      KVSTORE_MIRROR_PASSWORD_FILE: fileWith('mirror.password', 'password of the mirror\n'),
    };
    const [east, west] = await startRegions(cwd, [
      { env: { ...secured('east', authority), ...mirror } },
      { env: { ...secured('west', authority), ...mirror } },
    ]);
    const failover = await startWitness(ofWitness);
    await createUsers(east, authority);
    expect(await follow(west)).toMatchObject({ role: 'standby' });
    east.headers = west.headers = ANN;
    await west.catchUp();
    for (const region of [west, east]) {
      await region.kill();
      await region.start(failover);
    }
    await untilShown(east, { serving: true, peer: 'ok', witness: 'ok' });
    await untilShown(west, { role: 'standby', peer: 'ok', witness: 'ok' });

    const write = { ...ANN, 'idempotency-key': 'once' };
    const triedMs = performance.now();
    expect(await putByGrpc(east, authority.ca, write)).toBe('OK');
    await west.catchUp();
    await east.kill();
    await untilShown(west, { serving: true });

    const copied = await west.call('GET', 'keys?prefix=retried');
    expect(JSON.stringify(copied)).toContain('"retried"');
    const retry = { ...write, 'kv-retry-age': String(Math.ceil(performance.now() - triedMs)) };
    expect(await putByGrpc(west, authority.ca, retry)).toBe('COMMIT_UNKNOWN');
    expect(await putByGrpc(west, authority.ca, {})).toBe('UNAUTHENTICATED');
    expect(await west.call('GET', 'keys?prefix=retried')).toEqual({
      ...copied,
      revision: expect.any(Number),
    });
    expect(await putByGrpc(west, authority.ca, ANN)).toBe('OK');
    expect(await west.call('GET', 'admin/encryption')).toMatchObject({ enabled: true });

    await east.start(failover);
    await untilShown(east, { role: 'demoted', serving: false });
    expect(await follow(east, { discard: true })).toMatchObject({ role: 'standby' });
    await untilShown(east, { role: 'standby', peer: 'ok', witness: 'ok' });
  },
  170_000,
);
