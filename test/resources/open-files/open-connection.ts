/** One connection to a REST port, which a test keeps while new ones are refused. */
import { once } from 'node:events';
import { Agent, type IncomingMessage, request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { eventually } from '@kvstore/testing';
import type { StatusAnswer } from '../../support/cluster.ts';

interface Answer {
  readonly status: number;
  readonly body: Buffer;
}

export class OpenConnection {
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  readonly #rest: string;

  constructor(rest: string) {
    this.#rest = rest;
  }

  async send(method: string, path: string, body?: Buffer): Promise<Answer> {
    const url = `${this.#rest}/api/v1/${path}?timeout=20s`;
    const sent = request(url, { method, agent: this.#agent }).end(body);
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    return { status: answer.statusCode as number, body: await buffer(answer) };
  }

  /** Rejects unless the request succeeds. */
  async must(method: string, path: string, sent?: Buffer): Promise<Buffer> {
    const { status, body } = await this.send(method, path, sent);
    if (status >= 300) throw new Error(`${method} ${path}: ${status} ${String(body)}`);
    return body;
  }

  async isStoreHealthy(): Promise<boolean> {
    const { groups } = JSON.parse(String(await this.must('GET', 'admin/status'))) as StatusAnswer;
    return groups[0]?.members.every(({ healthy, storage }) => healthy && storage?.healthy) === true;
  }

  /** Resolves when a backup that began after the call is complete. */
  async backUp(timeoutMs: number): Promise<void> {
    const startedAt = `${new Date().toISOString().replaceAll(/[-:]|\..*/g, '')}Z`;
    const ask = () => this.send('POST', 'admin/backup', Buffer.from('{}'));
    await eventually('a backup has begun', async () => (await ask()).status < 300, timeoutMs);
    const isListed = async (): Promise<boolean> => {
      const { body } = await this.send('GET', 'admin/backups');
      const { backups = [] } = JSON.parse(String(body)) as { backups?: { id: string }[] };
      return backups.some(({ id }) => id >= startedAt);
    };
    await eventually('the backup is complete', isListed, timeoutMs);
  }

  close(): void {
    this.#agent.destroy();
  }
}
