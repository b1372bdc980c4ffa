/** Every receiver is one that the test has started. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { eventually } from '@kvstore/testing';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { startGrpcReceiver, startReceiver } from '../../../../test/support/peers/otlp-receiver.ts';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { otlpExporter } from './otlp-exporter.ts';

const folder = directoryForAllTests();
const { env } = process;
afterEach(() => (process.env = env));

withOpenssl.each(['http/protobuf', 'grpc'] as const)(
  '%s trusts an intermediate authority that has replaced the first one, and keeps it if the file is emptied',
  async (protocol) => {
    const former = new Authority(folder.path, 'former');
    const authority = new Authority(folder.path, 'ca', {
      authority: new Authority(folder.path, 'root'),
    });
    const server = authority.issue('server', { name: 'server', names: 'IP:127.0.0.1' });
    const client = former.issue('client', { name: 'client', use: 'clientAuth' });
    const tls = { ca: String(former.ca), cert: String(server.cert), key: String(server.key) };
    const receiver = await (protocol === 'grpc' ? startGrpcReceiver(tls) : startReceiver(tls));
    process.env = {
      ...env,
      OTEL_EXPORTER_OTLP_CERTIFICATE: former.caFile,
      OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: client.certFile,
      OTEL_EXPORTER_OTLP_TRACES_CLIENT_KEY: client.keyFile,
    };
    const levels: string[] = [];
    const settings = { endpoint: receiver.url, protocol, version: '', cluster: '', gateway: '' };
    const exporter = otlpExporter(settings, { event: (level) => levels.push(level) });
    const failure = () =>
      new Promise((resolve) => exporter.export([], ({ error }) => resolve(error?.message)));
    try {
      expect(await failure()).toMatch(/certificate/);
      copyFileSync(authority.caFile, former.caFile);
      await eventually('the receiver is trusted', async () => (await failure()) === undefined);
      writeFileSync(former.caFile, '');
      // Over HTTP the connection stays, so only the next poll would read the file.
      await eventually('the empty file is reported', async () => {
        expect(await failure()).toBeUndefined();
        return protocol !== 'grpc' || levels.at(-1) === 'warn';
      });
      expect(await failure()).toBeUndefined();
    } finally {
      await exporter.shutdown();
      receiver.close();
    }
  },
);

withOpenssl('grpc refuses a certificate for another address', async () => {
  const authority = new Authority(folder.path, 'other-address');
  const server = authority.issue('server', {
    name: 'server',
    names: 'IP:127.0.0.2,DNS:otlp.invalid',
  });
  const tls = { ca: String(authority.ca), cert: String(server.cert), key: String(server.key) };
  const receiver = await startGrpcReceiver(tls);
  process.env = { ...env, OTEL_EXPORTER_OTLP_CERTIFICATE: authority.caFile };
  const settings = { endpoint: receiver.url, version: '', cluster: '', gateway: '' };
  const exporter = otlpExporter({ ...settings, protocol: 'grpc' }, { event: () => undefined });
  try {
    const failure = new Promise((resolve) =>
      exporter.export([], ({ error }) => resolve(error?.message)),
    );
    expect(await failure).toContain("IP: 127.0.0.1 is not in the cert's list");
  } finally {
    await exporter.shutdown();
    receiver.close();
  }
});
