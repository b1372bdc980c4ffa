/** A cluster on small volumes, with a client that holds a lock and keeps reading. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Cluster } from '../../support/cluster.ts';
import { kvstore } from '../../support/command-line.ts';
import { mountTmpfs } from '../../support/host/tmpfs.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { Loops } from '../../support/workloads/loops.ts';
import { largeValues } from './fillings.ts';
import { RecordingWriter } from './writers.ts';

export interface Shape {
  readonly title: string;
  readonly nodes: number;
  /** All processes and the nats-servers share one volume, as in Compose. */
  readonly isShared: boolean;
}

export const ONE_NODE: Shape = { title: 'one node', nodes: 1, isShared: false };
export const THREE_NODES: Shape = { title: 'three nodes', nodes: 3, isShared: false };
export const ONE_VOLUME: Shape = { title: 'one volume', nodes: 3, isShared: true };
/** The removal of an index takes several compactions, which are two minutes apart. */
export const CASE_MS_MAX = 24 * 60_000;
export const MB = 1024 ** 2;

export class SmallStore implements AsyncDisposable {
  readonly #directory = temporaryDirectory();
  readonly path = this.#directory.path;
  readonly dataDir = join(this.path, 'data');
  readonly #shape: Shape;
  readonly #cleanUps = new AsyncDisposableStack();
  #cluster: Cluster | undefined;

  /** Each node gets `megabytes`. A shared volume has that of all together. */
  constructor(shape: Shape, megabytes: number) {
    this.#shape = shape;
    this.#cleanUps.defer(() => this.#directory.remove());
    if (shape.isShared) this.mount('', shape.nodes * megabytes);
    else for (let n = 1; n <= shape.nodes; n++) this.mount(`node-${n}`, megabytes);
  }

  get cluster(): Cluster {
    return this.#cluster as Cluster;
  }

  get kv(): KvClient {
    return new KvClient(this.cluster.http, { timeout: '60s' });
  }

  mount(folder: string, megabytes: number): void {
    const path = join(this.dataDir, folder);
    mkdirSync(path, { recursive: true });
    this.#cleanUps.defer(mountTmpfs(path, `size=${megabytes}m`).unmount);
  }

  /** Starts the cluster, or restarts it with other variables. */
  async start(env: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.#cluster?.stop();
    const { nodes, isShared } = this.#shape;
    const args = ['--nodes', String(nodes), '--layout', isShared ? 'services' : 'nodes'];
    this.#cluster = Cluster.launch({ dataDir: this.dataDir, args, env });
    await this.#cluster.untilReady(180_000);
  }

  run(...words: readonly string[]): ReturnType<typeof kvstore> {
    return kvstore(this.cluster.http[0] as string, ...words);
  }

  async succeed(...words: readonly string[]): Promise<string> {
    const { code, output } = await this.run(...words);
    if (code !== 0) throw new Error(`kvstore ${words.join(' ')}: ${output}`);
    return output;
  }

  /** Resolves to the warnings of the status, once they match. */
  async untilWarning(pattern: RegExp): Promise<string> {
    let text = '';
    const matches = async (): Promise<boolean> => {
      text = ((await this.kv.call('Status', {})).warnings ?? []).join('\n');
      return pattern.test(text);
    };
    await eventually(() => `the status says ${pattern}: ${text}`, matches, 180_000);
    return text;
  }

  /** The message with which a small put is refused, or '' if it succeeds. */
  refusal(): Promise<string> {
    return this.kv.put('probe', 'x').then(() => '', String);
  }

  /** Compacts as often as it takes. The last two minutes of history are always kept. */
  async compactUntil(what: string, isDone: () => Promise<boolean>): Promise<void> {
    const compactAndCheck = async (): Promise<boolean> => {
      if (await isDone()) return true;
      const { revision = 0 } = await this.kv.call('Retention', {});
      await this.kv.call('Compact', { revision });
      await pause(5_000);
      return false;
    };
    await eventually(what, compactAndCheck, CASE_MS_MAX / 2);
  }

  compactUntilWritable(): Promise<void> {
    return this.compactUntil('writes resume', async () => (await this.refusal()) === '');
  }

  /** The result asserts that no read has failed since, and that the lock is still held. */
  async startBystander(): Promise<() => Promise<void>> {
    const { kv } = this;
    const lock = await kv.lock('held', { ttl: '30s' });
    const errors: unknown[] = [];
    const loops = new Loops(1, async () => {
      await kv.get('held').catch((error: unknown) => errors.push(error));
      await pause(250);
    });
    this.#cleanUps.defer(() => loops.stop());
    return async () => {
      await loops.stop();
      expect(errors).toEqual([]);
      expect((await kv.get('held'))?.createRevision).toBe(lock.revision);
      await lock.release();
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster?.stop();
    await this.#cleanUps.disposeAsync();
  }
}

/** A merge may free enough for writes to resume, so it fills until a round adds nothing. */
export async function fillUntilRefused({ cluster }: SmallStore): Promise<void> {
  const writer = new RecordingWriter(cluster);
  let bytesBefore;
  do {
    bytesBefore = writer.bytes;
    await writer.fill(largeValues);
  } while (writer.bytes > bytesBefore);
}
