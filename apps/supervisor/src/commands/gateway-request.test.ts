/** A TLS gateway is recognised by its own certificate. Requires openssl on PATH. */
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { askGateway } from './gateway-request.ts';

const folder = temporaryDirectory();
afterAll(() => folder.remove());

withOpenssl(
  'another certificate of the same authority is not taken for that of the gateway',
  async () => {
    const authority = new Authority(folder.path, 'ca');
    const own = authority.issue('own', { name: 'gateway' });
    const other = authority.issue('other', { name: 'gateway' });
    // The certificate as it is saved for clients, together with its issuer.
    const certFile = join(folder.path, 'chain.crt');
    writeFileSync(certFile, Buffer.concat([own.cert, authority.ca]));
    const answers = [own, other].map(async ({ cert, key }) => {
      const server = createServer({ cert, key }, (_request, response) => response.end('here'));
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      const http = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const asked = { method: 'GET', path: '/readyz', timeoutMs: 5_000 };
      const known = await askGateway({ http, cert_file: certFile }, asked);
      const lost = await askGateway({ http, cert_file: `${certFile}.none` }, asked);
      server.close();
      return [known?.text, lost?.text];
    });
    expect(await Promise.all(answers)).toEqual([
      ['here', undefined],
      [undefined, undefined],
    ]);
  },
);

withOpenssl('the variables name the certificate where the cluster has none', async () => {
  const authority = new Authority(folder.path, 'users');
  const { cert, key, certFile } = authority.issue('gateway', { name: 'gateway' });
  const ann = authority.issue('ann', { name: 'ann' });
  const admin = authority.issue('admin', { name: 'admin' });
  const options = { cert, key, ca: authority.ca, requestCert: true, rejectUnauthorized: false };
  const server = createServer(options, ({ socket }, response) =>
    response.end((socket as TLSSocket).getPeerX509Certificate()?.subject),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const http = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const asked = { method: 'GET', path: '/', timeoutMs: 20_000 };
  const variables = { KVSTORE_CERT_FILE: ann.certFile, KVSTORE_KEY_FILE: ann.keyFile };
  Object.assign(process.env, variables);
  const client = { cert_file: admin.certFile, key_file: admin.keyFile };
  const answers = await Promise.all([
    askGateway({ http, cert_file: certFile }, asked),
    askGateway({ http, cert_file: certFile, client }, asked),
  ]).finally(() => Object.keys(variables).forEach((name) => delete process.env[name]));
  server.close();
  expect(answers.map((answer) => answer?.text)).toEqual(['CN=ann', 'CN=admin']);
});
