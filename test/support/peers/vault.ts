/**
 * A real Vault on a free port, with its data in files, so that it can be sealed and restarted. The
 * binary must be on `PATH`.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort } from '@kvstore/testing';
import { codeOf } from '../quick-start.ts';

export const hasVault = spawnSync('which', ['vault']).status === 0;

const POLICY = codeOf('docs/reference/encryption.md', 'Vault or OpenBao', 'hcl');

interface Answer {
  readonly keys: readonly string[];
  readonly root_token: string;
  readonly auth: { readonly client_token: string };
  readonly data: Readonly<Record<string, string>>;
}

export class Vault {
  readonly #folder: string;
  readonly #address: string;
  #child: ChildProcess | undefined;
  #rootToken = '';
  #unsealKey = '';

  private constructor(folder: string, address: string) {
    this.#folder = folder;
    this.#address = address;
  }

  /**
   * Starts an unsealed Vault with the Transit key `kvstore`, and writes a token for that key to
   * `vault-token` in the folder.
   */
  static async start(folder: string): Promise<Vault> {
    const [port, clusterPort] = [await freePort(), await freePort()];
    const tcp = { address: `127.0.0.1:${port}`, cluster_address: `127.0.0.1:${clusterPort}` };
    const config = {
      storage: { file: { path: join(folder, 'vault') } },
      listener: { tcp: { ...tcp, tls_disable: true } },
      disable_mlock: true,
    };
    writeFileSync(join(folder, 'vault.json'), JSON.stringify(config));
    const vault = new Vault(folder, `http://127.0.0.1:${port}`);
    await vault.#setUp().catch(async (error: unknown) => {
      await vault.stop();
      throw error;
    });
    return vault;
  }

  /** The environment variables for a store that uses the token. */
  get variables(): Readonly<Record<string, string>> {
    return {
      KVSTORE_ENCRYPTION_VAULT_ADDRESS: this.#address,
      KVSTORE_ENCRYPTION_VAULT_KEY: 'kvstore',
      KVSTORE_ENCRYPTION_VAULT_TOKEN_FILE: join(this.#folder, 'vault-token'),
    };
  }

  /** Makes an AppRole, and returns the variables of a store that uses it. */
  async appRole(settings: object, mount = 'approle'): Promise<Readonly<Record<string, string>>> {
    const role = `auth/${mount}/role/kvstore`;
    await this.post(`sys/auth/${mount}`, { type: 'approle' });
    await this.post(role, { token_policies: ['kvstore'], ...settings });
    await this.post(`${role}/role-id`, { role_id: 'role-of-kvstore' });
    const file = join(this.#folder, 'secret-id');
    writeFileSync(file, `${(await this.post(`${role}/secret-id`)).data['secret_id']}\n`);
    return {
      ...this.variables,
      KVSTORE_ENCRYPTION_VAULT_TOKEN_FILE: '',
      KVSTORE_ENCRYPTION_VAULT_ROLE_ID: 'role-of-kvstore',
      KVSTORE_ENCRYPTION_VAULT_SECRET_ID_FILE: file,
    };
  }

  /** Sends a POST with the root token. */
  post(path: string, body: object = {}): Promise<Answer> {
    return this.#request('POST', path, body);
  }

  async deleteKey(): Promise<void> {
    await this.post('transit/keys/kvstore/config', { deletion_allowed: true });
    await this.#request('DELETE', 'transit/keys/kvstore', {});
  }

  async #request(method: string, path: string, body: object): Promise<Answer> {
    const headers = { 'x-vault-token': this.#rootToken };
    const request = { method, headers, body: JSON.stringify(body) };
    const response = await fetch(`${this.#address}/v1/${path}`, request);
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
    return JSON.parse(text || '{}') as Answer;
  }

  async unseal(): Promise<void> {
    await this.post('sys/unseal', { key: this.#unsealKey });
    await eventually('Vault is active', async () => (await this.#health()) === 200, 60_000);
  }

  /** Starts the Vault process, which comes up sealed. */
  async launch(): Promise<void> {
    this.#child = spawn('vault', ['server', `-config=${join(this.#folder, 'vault.json')}`], {
      env: { PATH: process.env['PATH'], HOME: this.#folder, CHECKPOINT_DISABLE: '1' },
      stdio: 'ignore',
    });
    await eventually('Vault listens', async () => (await this.#health()) !== undefined, 60_000);
  }

  async stop(): Promise<void> {
    const child = this.#child;
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
  }

  async #setUp(): Promise<void> {
    await this.launch();
    const init = await this.post('sys/init', { secret_shares: 1, secret_threshold: 1 });
    this.#rootToken = init.root_token;
    this.#unsealKey = init.keys[0] as string;
    await this.unseal();
    await this.post('sys/mounts/transit', { type: 'transit' });
    await this.post('transit/keys/kvstore');
    await this.post('sys/policies/acl/kvstore', { policy: POLICY });
    const { auth } = await this.post('auth/token/create', { policies: ['kvstore'], period: '1h' });
    writeFileSync(join(this.#folder, 'vault-token'), `${auth.client_token}\n`);
  }

  #health(): Promise<number | undefined> {
    return fetch(`${this.#address}/v1/sys/health`).then(
      ({ status }) => status,
      () => undefined,
    );
  }
}
