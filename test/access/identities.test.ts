/**
 * Tests a complete configuration of `tls`, `roles` and `users`, with logins by certificate, signed
 * token and LDAP directory. Requires openssl and slapd on PATH.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { Authority, withOpenssl } from '../support/certificates.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { hasSlapd, PEOPLE, type Slapd, startSlapd } from '../support/peers/slapd.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const run = promisify(execFile);
const folder = temporaryDirectory();
const [issuer, audience] = ['https://login.example.org', 'kvstore'];
let slapd: Slapd | undefined;
afterAll(async () => {
  await killLeftovers();
  await slapd?.stop();
  folder.remove();
});

const ROLES_AND_USERS = `
roles:
  - name: "admin"
    permissions:
      - "kvstore:*"
      - "cluster:*"
      - "backup:*"

  - name: "developer"
    permissions:
      - "kvstore:read"
      - "kvstore:write"
      - "kvstore:list:app:*"

  - name: "readonly"
    permissions:
      - "kvstore:read"
      - "kvstore:list"

users:
  - username: "admin"
    roles: ["admin"]
    auth_method: "certificate"

  - username: "app-service"
    roles: ["developer"]
    auth_method: "jwt"
    namespace_prefix: "app:"
`;

withOpenssl(
  'users are known by certificate, token and directory, and may do what their roles say',
  async () => {
    const authority = new Authority(folder.path, 'ca');
    const names = 'DNS:localhost,IP:127.0.0.1';
    const server = authority.issue('server', { name: 'localhost', names });
    const admin = authority.issue('admin', { name: 'admin', use: 'clientAuth' });
    const other = authority.issue('other', { name: 'laptop', use: 'clientAuth' });
    const { publicKey, privateKey } = await generateKeyPair('ES256');
    const keys = join(folder.path, 'keys.json');
    writeFileSync(keys, JSON.stringify({ keys: [{ ...(await exportJWK(publicKey)), kid: '1' }] }));
    const token = (username: string, expires: string): Promise<string> =>
      new SignJWT()
        .setProtectedHeader({ alg: 'ES256', kid: '1' })
        .setSubject(username)
        .setIssuer(issuer)
        .setAudience(audience)
        .setIssuedAt('-3 hours')
        .setExpirationTime(expires)
        .sign(privateKey);

    const dataDir = join(folder.path, 'data');
    mkdirSync(dataDir);
    if (hasSlapd) slapd = await startSlapd({ ann: 'password of ann' });
    const ldap = `ldap:\n  url: ldap://127.0.0.1:${slapd?.port}\n  user_dn: uid={username},${PEOPLE}\n`;
    writeFileSync(
      join(dataDir, 'kvstore.yaml'),
      `tls:
  enabled: true
  cert_file: "${server.certFile}"
  key_file: "${server.keyFile}"
  ca_file: "${authority.caFile}"
  client_auth: "require_and_verify_client_cert"
  min_version: "1.3"
  cipher_suites:
    - "TLS_AES_256_GCM_SHA384"
    - "TLS_CHACHA20_POLY1305_SHA256"
jwt:
  issuer: ${issuer}
  audience: ${audience}
  keys: ${keys}
${slapd === undefined ? '' : ldap}${ROLES_AND_USERS}`,
    );
    let node = await Member.start({ dataDir });
    const curl = async (as: typeof admin, path: string, ...more: readonly string[]) => {
      const shown = ['--cacert', authority.caFile, '--cert', as.certFile, '--key', as.keyFile];
      const url = `${node.rest}/api/v1/${path}`;
      const { stdout } = await run('curl', ['-s', '-w', '\n%{http_code}', ...shown, ...more, url]);
      const lines = stdout.split('\n');
      return [Number(lines.pop()), lines.join('\n')] as const;
    };
    const bearer = async (name: string, expires = '1h'): Promise<readonly [string, string]> => [
      '-H',
      `authorization: Bearer ${await token(name, expires)}`,
    ];

    expect((await curl(admin, 'whoami'))[1]).toContain('"principal":"admin"');
    expect((await curl(admin, 'keys/a', '-X', 'PUT', '-d', 'v'))[0]).toBe(201);
    const [status, why] = await curl(other, 'keys/a');
    expect([status, why]).toEqual([401, expect.stringContaining('no user \\"laptop\\"')]);

    const service = await bearer('app-service');
    expect((await curl(other, 'keys/app:1', '-X', 'PUT', '-d', 'v', ...service))[0]).toBe(201);
    expect((await curl(other, 'keys?prefix=app:', ...service))[0]).toBe(200);
    for (const path of ['keys/a', 'keys', 'admin/status', 'admin/users']) {
      const [code, detail] = await curl(other, path, ...service);
      expect([path, code, detail]).toEqual([
        path,
        403,
        expect.stringContaining('PERMISSION_DENIED'),
      ]);
    }
    const old = await curl(other, 'keys/app:1', ...(await bearer('app-service', '-2 minutes')));
    expect(old).toEqual([401, expect.stringContaining('has expired')]);
    expect((await curl(other, 'keys/app:1', ...(await bearer('eve'))))[0]).toBe(401);

    if (slapd !== undefined) {
      const user = JSON.stringify({ roles: ['readonly'], auth_method: 'ldap' });
      expect((await curl(admin, 'admin/users/ann', '-X', 'PUT', '-d', user))[0]).toBe(200);
      expect((await curl(other, 'keys', '-u', 'ann:password of ann'))[0]).toBe(200);
      expect((await curl(other, 'keys', '-u', 'ann:another'))[0]).toBe(401);
      expect((await curl(other, 'keys/a', '-X', 'DELETE', '-u', 'ann:password of ann'))[0]).toBe(
        403,
      );
      await slapd.stop();
      slapd = undefined;
      const silent = await curl(other, 'keys', '-u', 'ann:a third one');
      expect(silent).toEqual([503, expect.stringContaining('does not answer')]);
    }

    // Users from the file now belong to the store, so a deleted one stays deleted after a restart.
    expect((await curl(admin, 'admin/users/app-service', '-X', 'DELETE'))[0]).toBe(200);
    await node.stop();
    node = await Member.start({ dataDir });
    expect((await curl(admin, 'keys/a'))[0]).toBe(200);
    expect((await curl(other, 'keys/app:1', ...service))[0]).toBe(401);
  },
);
