/** moto, a server with the API of AWS KMS, on a free port. Requires `moto_server` on `PATH`. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { eventually, freePort, succeeds } from '@kvstore/testing';

export const hasMoto = spawnSync('which', ['moto_server']).status === 0;

export class Kms {
  readonly port: number;
  readonly process: ChildProcess;

  private constructor(port: number) {
    this.port = port;
    this.process = spawn('moto_server', ['-H', '127.0.0.1', '-p', String(port)], {
      stdio: 'ignore',
    });
  }

  static async start(): Promise<Kms> {
    const kms = new Kms(await freePort());
    const listens = () => succeeds(fetch(`${kms.#endpoint}/moto-api/`));
    await eventually('moto listens', listens).catch(async (error: unknown) => {
      await kms.stop();
      throw error;
    });
    return kms;
  }

  /** The variables of a store that uses `alias/kvstore`. */
  get variables(): Readonly<Record<string, string>> {
    return {
      AWS_ACCESS_KEY_ID: 'test',
      AWS_SECRET_ACCESS_KEY: 'test',
      KVSTORE_ENCRYPTION_KMS_KEY: 'alias/kvstore',
      KVSTORE_ENCRYPTION_KMS_REGION: 'eu-west-1',
      KVSTORE_ENCRYPTION_KMS_ENDPOINT: this.#endpoint,
    };
  }

  /** Makes a key with the name `alias/kvstore`, and returns its ARN. */
  async createKey(): Promise<string> {
    const { KeyMetadata: key } = JSON.parse(await this.call('CreateKey', {})) as {
      KeyMetadata: { Arn: string };
    };
    await this.call('CreateAlias', { AliasName: 'alias/kvstore', TargetKeyId: key.Arn });
    return key.Arn;
  }

  async call(action: string, body: object): Promise<string> {
    const headers = {
      'content-type': 'application/x-amz-json-1.1',
      'x-amz-target': `TrentService.${action}`,
      authorization: 'AWS4-HMAC-SHA256 Credential=test/20260101/eu-west-1/kms/aws4_request',
    };
    const answer = await fetch(this.#endpoint, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    if (!answer.ok) throw new Error(`${action}: ${await answer.text()}`);
    return answer.text();
  }

  async stop(): Promise<void> {
    if (this.process.kill('SIGKILL')) await once(this.process, 'exit');
  }

  get #endpoint(): string {
    return `http://127.0.0.1:${this.port}`;
  }
}
