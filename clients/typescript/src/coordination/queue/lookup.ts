/**
 * Finds a job by its id. The key in `ids/` names the job's last known key in `waiting/`. Claims do not
 * update that hint, nor does anything of 0.5.0, so a wrong one leads to a scan of keys.
 */
import type { CallContext } from '../../calls/call-context.ts';
import type { MergeableWrite } from '../../calls/merged-writes.ts';
import type { Entry } from '../../model/entry.ts';
import { KvError } from '../../model/errors.ts';
import type { CallOptions } from '../../model/options.ts';
import { pagesOf } from '../../queries/listing.ts';
import { wallClockMs } from '../../runtime/clock.ts';
import type { Host } from '../host.ts';
import { type Layout, recordOf } from './layout.ts';

export type JobState = FoundJob['state'];

export type FoundJob<Data = unknown> =
  | {
      readonly state: 'waiting' | 'delayed' | 'running' | 'dead';
      readonly id: string;
      readonly data: Data;
      /** How often a worker has taken it. */
      readonly attempts: number;
      /** Why its last failed attempt has failed. */
      readonly error?: string;
      /** When a delayed job starts. */
      readonly dueAt?: Date;
    }
  /** Only its id is remembered. */
  | { readonly state: 'done'; readonly id: string; readonly data?: undefined };

/** Lists the keys with a prefix. All calls must show one revision, or a job that moves could be missed. */
export type ListKeys = (prefix: string) => AsyncIterable<string>;

/** Returns the keys of those of the jobs that exist, by their ids. */
export async function scanForJobs(
  layout: Layout,
  ids: ReadonlySet<string>,
  listKeys: ListKeys,
  folders: readonly string[],
): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for (const folder of folders) {
    for await (const key of listKeys(folder)) {
      const id = layout.idOf(key);
      if (id !== undefined && ids.has(id) && found.set(id, key).size === ids.size) return found;
    }
  }
  return found;
}

export function foundJobOf<Data>(layout: Layout, id: string, entry: Entry): FoundJob<Data> {
  const { data, attempts, error } = recordOf(entry);
  const job = { id, data: data as Data, attempts, ...(error !== undefined && { error }) };
  if (entry.key.startsWith(layout.running)) return { state: 'running', ...job };
  if (entry.key.startsWith(layout.dead)) return { state: 'dead', ...job };
  const waiting = layout.waitingJobOf(entry);
  if (layout.isDue(waiting, wallClockMs())) return { state: 'waiting', ...job };
  return { state: 'delayed', ...job, dueAt: new Date(waiting.timeMs) };
}

/**
 * Whether the job of this key in `ids/` was deleted by hand. That stays true for as long as the key is
 * unchanged.
 */
export async function isOrphan(
  { kv, context }: Host,
  layout: Layout,
  idEntry: Entry,
  options: CallOptions,
): Promise<boolean> {
  if (idEntry.expiresAt !== undefined) return false;
  const id = idEntry.key.slice(layout.ids.length);
  return falseIfDenied(async () => {
    const likely = await kv.getMany(layout.likelyKeysOf(id, idEntry.text()), options);
    return !likely.some(Boolean) && !(await existsByScan(context, layout, id, options));
  });
}

/** Whether a job with this generated id is unfinished or dead. It has no key in `ids/` to say so. */
export function hasGeneratedJob(
  { context }: Host,
  layout: Layout,
  id: string,
  options: CallOptions,
): Promise<boolean> {
  return falseIfDenied(() => existsByScan(context, layout, id, options));
}

/** A producer need not have the rights to read and list jobs. It takes a known id at its word. */
export async function falseIfDenied(check: () => Promise<boolean>): Promise<boolean> {
  try {
    return await check();
  } catch (thrown) {
    if (KvError.is(thrown, 'PERMISSION_DENIED')) return false;
    throw thrown;
  }
}

/** Concurrent calls with one token share a scan, in the way that writes of one key share a request. */
function existsByScan(context: CallContext, layout: Layout, id: string, options: CallOptions) {
  const scan: MergeableWrite & { readonly id: string } = {
    id,
    namespace: context.namespace,
    key: layout.ids,
    scope: 'scan',
    operation: 'ScanJobs',
    options,
    async send(scans, credentials, callOptions) {
      const { call } = context.withCredentials(credentials);
      let revision = 0;
      async function* listKeys(prefix: string) {
        const at = { ...callOptions, ...(revision > 0 && { revision }) };
        for await (const page of pagesOf(call, { prefix }, at, /* keysOnly */ true)) {
          ({ revision } = page);
          yield* page.entries.map(({ key }) => key);
        }
      }
      const ids = new Set(scans.map((each) => each.id));
      const folders = [layout.running, layout.waiting, layout.dead];
      const found = await scanForJobs(layout, ids, listKeys, folders);
      return scans.map((each) => found.has(each.id));
    },
  };
  return context.pipeline.mergedWrites.run(scan, context.credentials) as Promise<boolean>;
}
