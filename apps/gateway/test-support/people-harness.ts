/** A gateway that verifies real JWTs, gives each person a folder, and admits guests. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { type GatewayThread, Shutdown } from '@kvstore/lifecycle';
import { type Authenticator, openAuthenticator } from '@kvstore/service';
import { SignJWT } from 'jose';
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts';
import { EtcdHarness } from './etcd-harness.ts';
import { GatewayHarness } from './gateway-harness.ts';

export type PeopleSettings = Partial<Parameters<typeof openAuthenticator>[0]>;
/** The headers of a caller. A guest has none. */
export type Login = Readonly<Record<string, string>>;

const { publicKey, privateKey } = generateKeyPairSync('ed25519');
const TOKEN = 'the-token-0123456789';
const NAMESPACES = ['default', 'etcd'];

export async function loginOf(sub: string, claims: object = {}): Promise<Login> {
  const exp = Math.floor(Date.now() / 1_000) + 3_600;
  const token = new SignJWT({ sub, exp, iss: 'issuer', aud: 'kvstore', ...claims });
  return {
    authorization: `Bearer ${await token.setProtectedHeader({ alg: 'EdDSA' }).sign(privateKey)}`,
  };
}

export class PeopleHarness {
  readonly gateway = new GatewayHarness();
  readonly #folder = temporaryDirectory();
  readonly #shutdown = new Shutdown({ log: this.gateway.log, exit: () => undefined });
  /** The administrator's token. */
  readonly token = TOKEN;
  etcd!: EtcdHarness;

  /** With `threads`, the gateway checks credentials as the second of them does. */
  async start(
    settings: PeopleSettings = {},
    threads: readonly GatewayThread[] = [],
  ): Promise<this> {
    const { client } = this.gateway;
    client.readGatewayClock = () => client.nowMs;
    const [main, serving] = threads;
    if (main !== undefined) await this.#openAuthenticator(settings, main);
    this.etcd = await EtcdHarness.start(
      this.gateway,
      await this.#openAuthenticator(settings, serving),
    );
    await this.setRole('member', 'kvstore:*:users/${sub}/*');
    // Only the first of these permissions may apply to a guest.
    await this.setRole(
      'visitor',
      'kvstore:*:public/*',
      'kvstore:*:users/${sub}/*',
      'cluster:*',
      'backup:*',
    );
    return this;
  }

  get admin(): KvClient {
    return this.as({ authorization: `Bearer ${TOKEN}` });
  }

  as({ authorization }: Login): KvClient {
    const login =
      authorization === undefined ? {} : { token: authorization.slice('Bearer '.length) };
    return new KvClient(this.address, { ...login, retry: false, timeout: '60s' });
  }

  get address(): string {
    return this.gateway.address;
  }

  setRole(role: string, ...permissions: string[]): Promise<unknown> {
    return this.admin.call('RoleSet', { role, permissions });
  }

  async close(): Promise<void> {
    await this.etcd.close();
    await this.#shutdown.run('test', 0);
    this.#folder.remove();
  }

  #openAuthenticator(settings: PeopleSettings, thread?: GatewayThread): Promise<Authenticator> {
    const config = {
      authTokenFile: this.#saved('token', TOKEN),
      jwtIssuer: ['issuer'],
      jwtAudience: 'kvstore',
      jwtKeys: this.#saved('keys', JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] })),
      jwtUserClaim: 'sub',
      jwtGroupRoles: [{ group: '*', roles: ['member'], namespaces: NAMESPACES }],
      guestRoles: ['visitor'],
      guestNamespaces: NAMESPACES,
      ...settings,
    };
    const { log, access } = this.gateway;
    return openAuthenticator(config, { log, access, shutdown: this.#shutdown, thread });
  }

  #saved(name: string, content: string): string {
    const path = join(this.#folder.path, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  }
}
