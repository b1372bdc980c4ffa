/** A real etcd and a real node, which can be killed and started again at their addresses. */
import { createHash } from 'node:crypto';
import { freePort } from '@kvstore/testing';
import { type EtcdAnswer, EtcdClient } from '../../../apps/gateway/test-support/etcd-client.ts';
import { CLI_MAIN } from '../../support/command-line.ts';
import { Member } from '../../support/member.ts';
import type { Program } from '../../support/program.ts';
import { ETCD, startProgram, stopPrograms } from '../programs/programs.ts';

export const ALL = { key: btoa('\0'), range_end: btoa('\0') };
export const CLI = [process.execPath, CLI_MAIN];

const clients: EtcdClient[] = [];

/** Call it in `afterEach`. */
export async function stopSides(): Promise<void> {
  for (const client of clients.splice(0)) client.close();
  await stopPrograms();
}

type Kill = () => Promise<void>;

export class Side {
  readonly url: string;
  readonly client: EtcdClient;
  readonly #start: (flags: readonly string[]) => Promise<Kill>;
  #kill: Kill | undefined;

  static async etcd(folder: string, flags: readonly string[] = [], scheme = 'http'): Promise<Side> {
    const url = `${scheme}://127.0.0.1:${await freePort()}`;
    const side = new Side(url, async (more) => {
      const urls = [
        `--listen-client-urls=${url}`,
        `--advertise-client-urls=${url}`,
        '--listen-peer-urls=http://127.0.0.1:0',
      ];
      const etcd = startProgram(folder, [ETCD, ...urls, ...flags, ...more]);
      await etcd.untilPrinted('serving client traffic');
      return () => etcd.kill();
    });
    return side.restart();
  }

  static async store(folder: string, env = {}, scheme = 'http'): Promise<Side> {
    const port = String(await freePort());
    const side = new Side(`${scheme}://127.0.0.1:${port}`, async () => {
      const node = await Member.start({ dataDir: folder, env, args: ['--etcd-port', port] });
      return () => node.kill();
    });
    return side.restart();
  }

  private constructor(url: string, start: (flags: readonly string[]) => Promise<Kill>) {
    this.url = url;
    this.client = new EtcdClient(url);
    this.#start = start;
    clients.push(this.client);
  }

  async restart(flags: readonly string[] = []): Promise<this> {
    await this.#kill?.();
    this.#kill = await this.#start(flags);
    return this;
  }

  async call(name: string, request: object = {}): Promise<EtcdAnswer> {
    const answer = await this.client.call(name, request);
    if ('error' in answer) throw new Error(answer['error']);
    return answer;
  }

  /** Keys and values are Latin-1. */
  put(key: string, value = 'v', lease = '0'): Promise<EtcdAnswer> {
    return this.call('Put', { key: btoa(key), value: btoa(value), lease });
  }

  /** Grants a lease with this number of keys, which is a multiple of 100. */
  async fillLease(lease: string, keys: number, keyLength = 0): Promise<void> {
    await this.call('LeaseGrant', { ID: lease, TTL: 3_600 });
    for (let at = 0; at < keys; at += 100) {
      const success = Array.from({ length: 100 }, (_, n) => ({
        request_put: { key: btoa(`events/${at + n}.`.padEnd(keyLength, '.')), lease },
      }));
      await this.call('Txn', { success });
    }
  }

  async revision(): Promise<number> {
    return Number((await this.call('Range', { key: btoa('any') }))['header'].revision);
  }

  /** Each key with its lease and a digest of its value. */
  async content(range: object = ALL): Promise<string[]> {
    const { kvs = [] } = await this.call('Range', range);
    return (kvs as EtcdAnswer[]).map(
      ({ key, value = '', lease = '0' }) =>
        `${atob(key)} ${lease} ${createHash('sha256').update(value).digest('hex')}`,
    );
  }

  /** The keys of `lock/` by their time of creation. */
  queue(): Promise<string[]> {
    return this.content({
      key: btoa('lock/'),
      range_end: btoa('lock0'),
      sort_order: 1,
      sort_target: 2,
    });
  }

  async leases(): Promise<string[]> {
    const { leases = [] } = await this.call('LeaseLeases');
    return (leases as { ID: string }[]).map(({ ID }) => ID).toSorted();
  }

  /** Whether a watch from this revision is cancelled as compacted. */
  async isCompacted(revision: number): Promise<boolean> {
    const stream = this.client.stream('Watch').on('error', () => undefined);
    stream.write({ create_request: { ...ALL, start_revision: revision } });
    const first: EtcdAnswer | undefined = await stream.find(({ canceled, events }: EtcdAnswer) =>
      Boolean(canceled ?? events),
    );
    stream.cancel();
    return Number(first?.['compact_revision']) > revision;
  }
}

export function startImport(
  folder: string,
  from: Side,
  to: Side,
  ...flags: readonly string[]
): Program {
  return startProgram(folder, [
    ...CLI,
    'import',
    `--from-etcd=${from.url}`,
    `--endpoints=${to.url}`,
    '--timeout=3m',
    ...flags,
  ]);
}
