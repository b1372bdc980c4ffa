/** A store with TLS and users, used by gRPC for Python and by a page in a browser (openssl in PATH). */
import { execFile } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { Authority, withOpenssl } from '../support/certificates.ts';
import { Member, root } from '../support/member.ts';
import { pythonWith } from '../support/peers/python.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const run = promisify(execFile);
const folder = directoryForAllTests();
const PASSWORD = 'correct horse battery';
const ANN = Buffer.from(`ann:${PASSWORD}`).toString('base64');
let authority: Authority;
let certificate: X509Certificate;
let node: Member;

/** Sets up the store as a user would, with a client that trusts only the CA that it is given. */
async function start(): Promise<void> {
  authority = new Authority(folder.path, 'ca');
  const names = 'DNS:localhost,IP:127.0.0.1';
  const server = authority.issue('server', { name: 'localhost', names });
  certificate = new X509Certificate(server.cert);
  const env = { KVSTORE_TLS_CERT_FILE: server.certFile, KVSTORE_TLS_KEY_FILE: server.keyFile };
  node = await Member.start({ dataDir: folder.path, env });
  const put = (path: string, body: object) => {
    const words = ['-fsS', '--cacert', authority.caFile, '-X', 'PUT', '-d', JSON.stringify(body)];
    return run('curl', [...words, `${node.rest}/api/v1/admin/${path}?timeout=60s`]);
  };
  await put('roles/admin', { permissions: ['kvstore:*', 'cluster:*'] });
  await put('users/ann', { roles: ['admin'], password: PASSWORD });
}

beforeAll(async () => {
  if (withOpenssl === test) await start();
});

const python = pythonWith('grpc') ?? '';
(python === '' ? test.skip : withOpenssl)('gRPC for Python (python3 with grpcio)', async () => {
  const program = `
import grpc
trusted = grpc.ssl_channel_credentials(open('${authority.caFile}', 'rb').read())
with grpc.secure_channel('${node.grpc}', trusted) as channel:
    whoami = channel.unary_unary('/kvstore.v1.KVStore/WhoAmI')
    print(whoami(b'', metadata=[('authorization', 'Basic ${ANN}')])[2:5].decode())
    try:
        whoami(b'')
    except grpc.RpcError as error:
        print(error.code().name)`;
  expect((await run(python, ['-c', program])).stdout).toBe('ann\nUNAUTHENTICATED\n');
});

(browserPath === undefined ? test.skip : withOpenssl)(
  'a page writes, reads and watches (chromium in PATH, or CHROME_BIN)',
  async () => {
    const spki = certificate.publicKey.export({ type: 'spki', format: 'der' });
    await using browser = await Browser.start([createHash('sha256').update(spki).digest('base64')]);
    const { outputFiles } = await build({
      stdin: { contents: `export * from '@kvstore/client'`, resolveDir: root },
      bundle: true,
      write: false,
      format: 'iife',
      globalName: 'kvstore',
      platform: 'browser',
    });
    await browser.open(node.rest);
    const told = await browser.evaluate(`${outputFiles[0]?.text ?? ''};(async () => {
        const user = { username: 'ann', password: '${PASSWORD}' };
        const kv = new kvstore.KvClient(location.origin, { user });
        const changes = kv.watch('page');
        await changes.ready;
        await kv.put('page', 'v');
        const refused = await new kvstore.KvClient(location.origin).get('page').catch((e) => e.code);
        return [(await kv.get('page')).value, (await changes.next()).value.type, refused];
      })()`);
    expect(told).toEqual(['v', 'put', 'UNAUTHENTICATED']);
  },
);
