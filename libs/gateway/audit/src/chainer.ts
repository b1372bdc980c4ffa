/**
 * Turns audit entries into chained records for one destination, a batch at a time. Each record gets
 * an HMAC that links it to the record before.
 *
 * Large batches go to a worker thread. Under load the HMACs are most of the cost of a record, and
 * computing them on the main thread would take time from requests.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import {
  type AuditKey,
  type ChainedRecords,
  type ChainName,
  chainRecords,
  type ChainHead,
} from './record.ts';

export interface ChainerData {
  readonly secret: string;
  readonly name: ChainName;
}

export interface ChainTask {
  readonly after: ChainHead;
  /** One entry per line, because one string is copied between threads much faster than a list. */
  readonly entries: string;
}

/** Smaller batches are chained inline, so a lightly loaded store never starts the worker thread. */
const THREAD_ENTRIES_MIN = 128;

export class Chainer {
  readonly #key: AuditKey;
  readonly #name: ChainName;
  #worker: Worker | undefined;

  constructor(key: AuditKey, name: ChainName) {
    this.#key = key;
    this.#name = name;
  }

  /**
   * Continues the chain whose last record is `after`. Rejects if the worker thread fails, and the
   * next large batch then starts a new thread.
   */
  async chain(after: ChainHead, entries: readonly string[]): Promise<ChainedRecords> {
    if (entries.length < THREAD_ENTRIES_MIN) {
      return chainRecords(this.#key, this.#name, after, entries);
    }
    const worker = (this.#worker ??= this.#startWorker());
    const task: ChainTask = { after, entries: entries.join('\n') };
    worker.postMessage(task, []);
    // The next message answers this task. Calls cannot overlap, because each batch continues from
    // the result of the previous one.
    const [chained] = (await once(worker, 'message')) as [ChainedRecords];
    return chained;
  }

  async close(): Promise<void> {
    await this.#worker?.terminate();
  }

  #startWorker(): Worker {
    const isSource = import.meta.url.endsWith('.ts');
    const program = new URL(`./chain-worker.${isSource ? 'ts' : 'js'}`, import.meta.url);
    const workerData: ChainerData = { secret: this.#key.secret, name: this.#name };
    const worker = new Worker(program, { workerData, execArgv: [] });
    worker.on('error', () => (this.#worker = undefined));
    return worker;
  }
}
