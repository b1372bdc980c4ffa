/** One content in a store, with indexes, a schema and a lease, and the worst requests for it. */
import type { MethodName } from '@kvstore/features/etcd/api';
import { eventually, IS_CI } from '@kvstore/testing';
import { type Answer, type Clients, ETCD_PROTOCOLS, PROTOCOLS } from './clients.ts';
import { type Content, PREFIX, times } from './contents.ts';
import { FURTHER } from './further-requests.ts';
import type { Fields } from './rest-request.ts';
import {
  type Effect,
  entryOf,
  type Material,
  operationIn,
  SCHEMA,
  WORST,
  WORST_OF_ETCD,
} from './worst-requests.ts';

const WRITERS = 8;
const BATCH_ENTRIES = 500;
/** More keys than this are written in batches. */
const SINGLE_PUTS_MAX = 1_000;
const JOB_MS = 300_000;
const RUNNING =
  /"(running"|verifying_all":true|phase":"(?!done|failed)|state":"building|counting":true)/;

export interface Action {
  readonly name: string;
  readonly effect: Effect;
  /** One way to send the action for each protocol. */
  readonly ways: readonly { readonly protocol: string; readonly send: () => Promise<Answer> }[];
}

export class Workload {
  readonly #clients: Clients;
  readonly #content: Content;
  #lease = 0;
  #version = 0;
  #revision = 0;
  #backup = '';

  constructor(clients: Clients, content: Content) {
    this.#clients = clients;
    this.#content = content;
  }

  /** Indexes and schemas refuse values that are not JSON. */
  async addFactors(): Promise<void> {
    if (!this.#content.isJson) return;
    await addIndexes({ clients: this.#clients }, 8);
    await this.#clients.require('SchemaSet', { prefix: PREFIX, schema: SCHEMA });
  }

  /** Writes all keys under a new lease. */
  async fill(): Promise<void> {
    const clients = this.#clients;
    const { keys } = this.#content;
    const granted = await clients.require('LeaseGrant', { ttl_seconds: 86_400 });
    this.#lease = granted['lease'] as number;
    const material = this.material();
    await (keys > SINGLE_PUTS_MAX ? putInBatches : putEach)({ clients }, keys, (n) =>
      entryOf(material, n),
    );
    this.#revision = (await clients.require('List', { prefix: PREFIX, keys_only: true, limit: 1 }))[
      'revision'
    ] as number;
  }

  material(): Material {
    return {
      content: this.#content,
      lease: this.#lease,
      version: this.#version++,
      revision: this.#revision,
      backup: this.#backup,
    };
  }

  /** Waits until no backup, restore, index or quota has work left. */
  async untilIdle(): Promise<void> {
    const isIdle = async (): Promise<boolean> => {
      const backups = await this.#clients.require<{ backups?: { id: string }[] }>('BackupList', {});
      this.#backup = backups.backups?.[0]?.id ?? '';
      const others = (['IndexList', 'QuotaList', 'FolderQuotaList'] as const).map((name) =>
        this.#clients.require(name, {}),
      );
      return !RUNNING.test(JSON.stringify([backups, ...(await Promise.all(others))]));
    };
    await eventually('the jobs of the store end', isIdle, JOB_MS);
  }

  /** The actions with these effects, in the order of their tables. */
  actions(...effects: readonly Effect[]): Action[] {
    const clients = this.#clients;
    const own = Object.entries({ ...WORST, ...(!IS_CI && FURTHER) }).map(
      ([name, [effect, request]]): Action => ({
        name,
        effect,
        ways: (name in WORST ? PROTOCOLS : (['gRPC'] as const)).map((protocol) => ({
          protocol,
          send: () => clients.send(protocol, operationIn(name), request(this.material())),
        })),
      }),
    );
    const ofEtcd = Object.entries(WORST_OF_ETCD).map(([name, [effect, request]]): Action => ({
      name: `etcd's ${name}`,
      effect,
      ways: ETCD_PROTOCOLS.map((protocol) => ({
        protocol,
        send: () => clients.sendEtcd(protocol, name as MethodName, request(this.material())),
      })),
    }));
    return [...own, ...ofEtcd].filter(({ effect }) => effects.includes(effect));
  }
}

interface Store {
  readonly clients: Clients;
}

export async function addIndexes({ clients }: Store, count: number): Promise<void> {
  for (let n = 0; n < count; n++) {
    await clients.require('IndexAdd', {
      name: `tags-${n}`,
      prefix: PREFIX,
      fields: ['each:/tags'],
    });
  }
}

/** Every put must succeed. */
export async function putEach(
  { clients }: Store,
  count: number,
  entry: (n: number) => Fields,
): Promise<void> {
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < count) await clients.require('Put', entry(next++));
  };
  await Promise.all(times(WRITERS, write));
}

/** Like `putEach`, for many keys. */
export async function putInBatches(
  { clients }: Store,
  count: number,
  entry: (n: number) => Fields,
): Promise<void> {
  for (let start = 0; start < count; start += BATCH_ENTRIES) {
    const entries = times(Math.min(BATCH_ENTRIES, count - start), (n) => entry(start + n));
    const { results } = await clients.require<{ results: Fields[] }>('BatchPut', { entries });
    const refused = results.find(({ status }) => status !== 'ok');
    if (refused !== undefined) throw new Error(`a put was refused: ${JSON.stringify(refused)}`);
  }
}
