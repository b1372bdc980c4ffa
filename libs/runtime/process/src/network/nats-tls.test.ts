import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import type { Config } from '@kvstore/config';
import { Shutdown } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { eventually, NatsServer } from '@kvstore/testing';
import { temporaryDirectory } from '../../../../../test/support/temporary-directory.ts';
import { connectLanes } from './nats-lanes.ts';
import { openNatsTls } from './nats-tls.ts';

let folder: ReturnType<typeof temporaryDirectory>;
let authority: Authority;
let lines: string[];
beforeEach(() => {
  folder = temporaryDirectory();
  authority = Authority.open(folder.path, 'own');
  lines = [];
});
afterEach(async () => {
  await NatsServer.endAll();
  folder.remove();
});

const none = { natsTlsCaFile: undefined, natsTlsCertFile: undefined, natsTlsKeyFile: undefined };

function parts() {
  const log = { event: (_: string, message: string) => void lines.push(message) } as KvLogger;
  return { log, shutdown: new Shutdown({ log, exit: () => undefined }), lookMs: 5 };
}

test('without an authority there is no TLS, and incomplete options are an error', async () => {
  expect(await openNatsTls(none, parts())).toBeUndefined();
  const { certFile, keyFile } = authority.ensureCertificate('storage-1', {
    name: 'storage-1',
    hosts: [],
  });
  const all = {
    natsTlsCaFile: authority.caFile,
    natsTlsCertFile: certFile,
    natsTlsKeyFile: keyFile,
  };
  for (const [missing, message] of [
    ['natsTlsCaFile', 'nats_tls has no ca_file'],
    ['natsTlsCertFile', 'nats_tls has no cert_file'],
    ['natsTlsKeyFile', 'nats_tls has no key_file'],
  ] as const) {
    const refused = openNatsTls({ ...all, [missing]: undefined }, parts());
    await expect(refused).rejects.toMatchObject({ code: 'CONFIGURATION', message });
  }
  const path = join(folder.path, 'none.crt');
  await expect(openNatsTls({ ...all, natsTlsCaFile: path }, parts())).rejects.toMatchObject({
    code: 'CONFIGURATION',
    message: `nats_tls.ca_file: ${path} does not exist`,
    remedy: 'Correct the path.',
  });
});

test('files that are replaced are read again, and those that cannot be used change nothing', async () => {
  const subject = { name: 'storage-1', hosts: [] };
  const { certFile, keyFile } = authority.ensureCertificate('storage-1', subject);
  const options = parts();
  const read = await openNatsTls(
    { natsTlsCaFile: authority.caFile, natsTlsCertFile: certFile, natsTlsKeyFile: keyFile },
    options,
  );
  const before = read?.();
  expect(before?.ca).toBe(authority.cert);
  writeFileSync(certFile, 'half a file');
  await eventually('it is told', () => lines.some((line) => line.includes('cannot be used')));
  expect(read?.()).toEqual(before);
  rmSync(certFile);
  authority.ensureCertificate('storage-1', subject);
  await eventually('they are read', () => read?.().own?.cert !== before?.own?.cert);
  expect(lines.at(-1)).toContain('have changed');
  await options.shutdown.run('the test ends', 0);
});

test('a process that cannot speak with a nats-server because TLS is not configured says which option it lacks', async () => {
  const { certFile, keyFile } = authority.ensureCertificate('nats-1', {
    name: 'nats-1',
    hosts: ['127.0.0.1'],
  });
  const config = `tls { cert_file: "${certFile}", key_file: "${keyFile}" }`;
  const server = await NatsServer.start({ config });
  const options = {
    config: { ...none, natsUrl: [server.url], cluster: 'dev' } as unknown as Config,
    group: 'g0',
    role: 'storage',
    name: 'node-1',
    ...parts(),
  } as const;
  await expect(connectLanes(options)).rejects.toMatchObject({
    code: 'NATS_TLS',
    remedy: expect.stringContaining('nats_tls.ca_file') as string,
  });
});
