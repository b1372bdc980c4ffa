/** Logins, proxies and transient failures of key services: a real Vault and its proxy, and a mock of KMS. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { systemClock } from '@kvstore/lifecycle';
import { openKeyring } from '@kvstore/process';
import { assert, crash } from '@kvstore/std';
import { eventually, freePort, listenLocally } from '@kvstore/testing';
import { Authority } from '../../support/certificates.ts';
import {
  expectMarkers,
  keysInUse,
  reseal,
  writeMarkers,
} from '../../support/stored/encrypted-data.ts';
import { killLeftovers, Member } from '../../support/member.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { hasVault, Vault } from '../../support/peers/vault.ts';
import { codeOf } from '../../support/quick-start.ts';

const TEST_MS = 120_000;
const directory = temporaryDirectory();
const ends: (() => unknown)[] = [];

afterAll(async () => {
  await killLeftovers();
  for (const end of ends) await end();
  directory.remove();
});

async function listen(server: Server): Promise<string> {
  ends.push(() => server.close().closeAllConnections());
  return `127.0.0.1:${await listenLocally(server)}`;
}

/** Opens the keyring as a start does. `use` asks the key service again. */
async function start(env: Readonly<Record<string, string>>) {
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv: [],
    env: { KVSTORE_DATA_DIR: directory.path, ...env },
    readFile: () => undefined,
    exists: () => false,
  });
  assert(outcome.kind === 'config', 'there are no flags');
  const warnings: string[] = [];
  const keyring = await openKeyring(outcome.config, {
    event: (...line) => void warnings.push(JSON.stringify(line)),
  });
  assert(keyring !== undefined, 'a master key is set');
  keyring.close();
  return { warnings, use: () => keyring.rewrap(keyring.current().wrapped) };
}

(hasVault ? describe : describe.skip)('Vault', () => {
  let vault: Vault;
  beforeAll(async () => {
    vault = await Vault.start(directory.path);
    ends.push(() => vault.stop());
  }, TEST_MS);

  test(
    'a secret id that is no longer valid does not lock the role for its successor',
    async () => {
      const env = await vault.appRole({ secret_id_num_uses: 1 });
      const { use } = await start(env);
      await vault.post('sys/leases/revoke-prefix/auth/approle/login');
      for (let check = 0; check < 10; check++) await expect(use()).rejects.toThrow('status 40');
      const { data } = await vault.post('auth/approle/role/kvstore/secret-id');
      writeFileSync(join(directory.path, 'secret-id'), String(data['secret_id']));
      await use();
    },
    TEST_MS,
  );

  /** The variables of a node with a data directory of its own. */
  function nodeOf(role: Readonly<Record<string, string>>, mount: string) {
    return {
      ...role,
      KVSTORE_ENCRYPTION_VAULT_APPROLE_MOUNT: mount,
      KVSTORE_DATA_DIR: mkdtempSync(join(directory.path, 'node-')),
    };
  }

  async function newSecretId(mount: string): Promise<void> {
    const { data } = await vault.post(`auth/${mount}/role/kvstore/secret-id`);
    writeFileSync(join(directory.path, 'secret-id'), String(data['secret_id']));
  }

  test(
    'three nodes with five processes each, which restart with a used secret id, do not lock the role',
    async () => {
      const role = await vault.appRole({ secret_id_num_uses: 1 }, 'three');
      const nodes = [1, 2, 3].map(() => nodeOf(role, 'three'));
      await start(nodeOf(role, 'three'));
      const processes = nodes.flatMap((env) => Array.from({ length: 5 }, () => env));
      for (let restarts = 0; restarts < 2; restarts++) {
        await Promise.all(processes.map((env) => expect(start(env)).rejects.toThrow('status 400')));
      }
      await newSecretId('three');
      await start({ ...nodes[0] });
    },
    TEST_MS,
  );

  test.each(['expired', 'destroyed'])(
    'seven nodes that may look their secret id up never send it once it is %s',
    async (mount) => {
      const policy = codeOf('docs/reference/encryption.md', 'An expired secret id', 'hcl').replace(
        'approle',
        mount,
      );
      await vault.post(`sys/policies/acl/${mount}`, { policy });
      const policies = { token_policies: ['kvstore', mount] };
      // A token is renewed after a third of its TTL, and the secret id is then looked up again.
      const role = await vault.appRole(
        { ...policies, secret_id_ttl: '1h', token_ttl: '1h' },
        mount,
      );
      const nodes = Array.from({ length: 7 }, () => nodeOf(role, mount));
      const running = await Promise.all(nodes.map(start));
      const secretId = readFileSync(join(directory.path, 'secret-id'), 'utf8').trim();
      await vault.post(`auth/${mount}/role/kvstore/secret-id/destroy`, { secret_id: secretId });
      const { wallMs, monotonicMs } = { ...systemClock };
      try {
        if (mount === 'expired') systemClock.wallMs = () => wallMs() + 3_600_000;
        else systemClock.monotonicMs = () => monotonicMs() + 1_800_000;
        for (const { use } of running) await use();
        await vault.post(`sys/leases/revoke-prefix/auth/${mount}/login`);
        for (const { use } of running)
          await expect(use()).rejects.toThrow('has expired or was destroyed');
        for (const env of nodes)
          await expect(start(env)).rejects.toThrow('has expired or was destroyed');
      } finally {
        Object.assign(systemClock, { wallMs, monotonicMs });
      }
      await newSecretId(mount);
      for (const { use } of running) await use();
    },
    TEST_MS,
  );

  test(
    'an AppRole logs in at another mount, and its lockout is named',
    async () => {
      const role = await vault.appRole({ secret_id_num_uses: 1 }, 'team/apps');
      const startNode = () => start(nodeOf(role, 'team/apps/'));
      await startNode();
      for (let nodes = 0; nodes < 5; nodes++)
        await expect(startNode()).rejects.toThrow('status 400');
      await expect(startNode()).rejects.toThrow('lockout');
    },
    TEST_MS,
  );

  test.each([
    [{ period: '1h' }, []],
    [{ policies: ['root'] }, []],
    [{ period: '1h', no_default_policy: true }, [/will expire.*status 403/]],
    [{ ttl: '1h', renewable: false }, [/will expire.*status 400.*expires at/]],
    [{ period: '1h', explicit_max_ttl: '30m' }, [/will expire.*maximum TTL.*expires at/]],
  ])(
    'a token with %j is reported once if it will expire',
    async (settings, expected) => {
      const { auth } = await vault.post('auth/token/create', {
        policies: ['kvstore'],
        ...settings,
      });
      const file = join(directory.path, 'other-token');
      writeFileSync(file, auth.client_token);
      const { warnings, use } = await start({
        ...vault.variables,
        KVSTORE_ENCRYPTION_VAULT_TOKEN_FILE: file,
      });
      await use();
      expect(warnings).toEqual(expected.map((text) => expect.stringMatching(text) as unknown));
    },
    TEST_MS,
  );

  test(
    'a redirect leads to a proxy that requires the header and has an intermediate authority',
    async () => {
      const root = new Authority(directory.path, 'root');
      const authority = new Authority(directory.path, 'intermediate', { authority: root });
      const { cert, key, certFile, keyFile } = authority.issue('proxy', {
        name: 'proxy',
        names: 'IP:127.0.0.1',
      });
      const plain = vault.variables['KVSTORE_ENCRYPTION_VAULT_ADDRESS'];
      const address = `127.0.0.1:${await freePort()}`;
      const file = join(directory.path, 'proxy.hcl');
      writeFileSync(
        file,
        `vault { address = "${plain}" }
        api_proxy {}
        listener "tcp" {
          address = "${address}"
          tls_cert_file = "${certFile}"
          tls_key_file = "${keyFile}"
          require_request_header = true
        }`,
      );
      const proxy = spawn('vault', ['proxy', `-config=${file}`], {
        env: { PATH: process.env['PATH'], HOME: directory.path, CHECKPOINT_DISABLE: '1' },
        stdio: 'ignore',
      });
      ends.push(() => proxy.kill('SIGKILL') && once(proxy, 'exit'));
      await eventually(
        'the proxy listens',
        () => fetch(`http://${address}`).then(Boolean, () => false),
        TEST_MS / 2,
      );

      let active: string | undefined = `https://${address}`;
      const standby = createSecureServer({ cert, key }, ({ url }, response) =>
        response.writeHead(307, { location: `${active}${url}` }).end(),
      );
      const env = {
        ...vault.variables,
        KVSTORE_ENCRYPTION_VAULT_ADDRESS: `https://${await listen(standby)}`,
        KVSTORE_ENCRYPTION_VAULT_CA_FILE: authority.caFile,
      };
      const { use } = await start(env);
      active = plain;
      await expect(use()).rejects.toThrow('which has no TLS');
    },
    TEST_MS,
  );
});

test(
  'a store moves to a KMS key of another region, in spite of a 500 and of throttling',
  async () => {
    const faults: (readonly [number, string])[] = [];
    const kms = createServer((request, response) => {
      json(request)
        .then((body) => {
          const { KeyId = '', Plaintext, CiphertextBlob } = body as Record<string, string>;
          const isInRegion = request.headers.authorization?.includes(
            `/${KeyId.split(':')[3]}/kms/`,
          );
          const [status, type] =
            faults.shift() ?? (isInRegion ? [200] : [400, 'NotFoundException']);
          const answer = {
            __type: type,
            KeyId,
            Plaintext: CiphertextBlob,
            CiphertextBlob: Plaintext,
          };
          response.writeHead(status).end(JSON.stringify(answer));
        })
        .catch(crash);
    });
    const env = {
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_ACCESS_KEY_ID: 'test',
      AWS_SECRET_ACCESS_KEY: 'test',
      KVSTORE_ENCRYPTION_KMS_ENDPOINT: `http://${await listen(kms)}`,
    };
    const arnIn = (region: string): string => `arn:aws:kms:${region}:123456789012:key/1`;
    const startIn = (region: string, ...more: string[]) =>
      Member.start({
        dataDir: directory.path,
        env,
        args: ['--encryption-kms-key', arnIn(region), ...more],
      });
    let node = await startIn('eu-west-1');
    await writeMarkers(node.rest, 'before');
    await node.stop();
    node = await startIn('us-east-2', '--encryption-previous', `kms:${arnIn('eu-west-1')}`);
    await reseal(node.rest);
    await node.stop();
    faults.push([500, 'KMSInternalException'], [400, 'ThrottlingException']);
    node = await startIn('us-east-2');
    await expectMarkers(node.rest, 'before');
    expect(await keysInUse(node.rest)).toEqual([`kms:${arnIn('us-east-2')}`]);
    await node.stop();
  },
  TEST_MS,
);
