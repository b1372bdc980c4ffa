/** The methods of `Queue` that need no worker. */
import { putOperation } from '../../keys/atomic.ts';
import { checkName } from '../../model/checks.ts';
import { CALL_RULES, type CallOptions, callOptionsOf } from '../../model/options.ts';
import type { Host } from '../host.ts';
import { transact } from '../transact.ts';
import type { BufferedTransaction, QueueRef, Transaction } from '../transaction.ts';
import { addUnlessKnown } from './additions.ts';
import { type JobRecord, Layout, recordOf, revived } from './layout.ts';
import { type FoundJob, hasGeneratedJob, isOrphan } from './lookup.ts';
import { type AddedJob, type AddOptions, isGeneratedId, newJob } from './new-job.ts';

export interface DeadJob<Data = unknown> {
  readonly id: string;
  readonly data: Data;
  readonly attempts: number;
  /** Why the last attempt failed. */
  readonly error: string;
  readonly failedAt: Date | undefined;
}

export async function addJob(
  host: Host,
  folder: string,
  data: unknown,
  options: AddOptions & CallOptions,
): Promise<AddedJob> {
  const layout = new Layout(folder);
  const { id, key, record, hasOwnId } = newJob(layout, data, options, CALL_RULES);
  const callOptions = callOptionsOf(options);
  if (!hasOwnId) {
    await host.kv.put(key, record, callOptions);
    return { id, isNew: true };
  }
  if (isGeneratedId(id) && (await hasGeneratedJob(host, layout, id, callOptions)))
    return { id, isNew: false };
  const puts = { putOfId: layout.putOfId(id, key), putOfJob: putOperation(key, record) };
  const add = (idRevision: number) =>
    addUnlessKnown(host.context, { ...puts, idRevision }, callOptions);
  let result = await add(0);
  if (typeof result !== 'boolean' && (await isOrphan(host, layout, result, callOptions)))
    result = await add(result.revision);
  return { id, isNew: result === true };
}

export function getJob<Data>(host: Host, queue: QueueRef<Data>, id: string, options?: CallOptions) {
  return transact<FoundJob<Data> | undefined>(host, (tx) => tx.getJob(queue, id), options);
}

export function removeJob<Data>(
  host: Host,
  queue: QueueRef<Data>,
  id: string,
  options?: CallOptions,
) {
  return transact(host, (tx) => tx.removeJob(queue, id), options);
}

export async function* listDeadJobs<Data>(
  { kv }: Host,
  folder: string,
  options?: CallOptions,
): AsyncGenerator<DeadJob<Data>, void> {
  const { dead } = new Layout(folder);
  for await (const entry of kv.list(dead, options)) {
    const { data, attempts, error = '' } = recordOf(entry);
    const id = entry.key.slice(dead.length);
    yield { id, data: data as Data, attempts, error, failedAt: entry.updatedAt };
  }
}

export function retryDeadJob(host: Host, folder: string, id: string, options?: CallOptions) {
  const layout = new Layout(folder);
  const retry = async (tx: BufferedTransaction): Promise<boolean> => {
    const record = await takeDeadJob(tx, layout, id);
    if (record === undefined) return false;
    for (const operation of layout.requeue(id, revived(record))) tx.write(operation);
    return true;
  };
  return transact(host, retry, options);
}

export function discardDeadJob(host: Host, folder: string, id: string, options?: CallOptions) {
  const layout = new Layout(folder);
  const discard = async (tx: Transaction): Promise<boolean> => {
    const record = await takeDeadJob(tx, layout, id);
    if (record?.remember !== undefined) tx.delete(layout.ids + id);
    return record !== undefined;
  };
  return transact(host, discard, options);
}

async function takeDeadJob(
  tx: Transaction,
  layout: Layout,
  id: string,
): Promise<JobRecord | undefined> {
  checkName(id, 'the id');
  const entry = await tx.get(layout.dead + id);
  if (entry === undefined) return undefined;
  tx.delete(entry.key);
  return recordOf(entry);
}
