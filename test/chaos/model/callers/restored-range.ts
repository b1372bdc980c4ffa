/** A prefix with documents and a queue is restored, while callers read it, watch it and add jobs. */
import { isDeepStrictEqual } from 'node:util';
import type { KvClient, WatchEvent } from '@kvstore/client';
import type { Dice } from '@kvstore/testing';
import { Loops } from '../../../support/workloads/loops.ts';
import { NAMESPACE } from '../actions/coordination.ts';
import { SHARED_FOLDER } from '../people.ts';
import type { Administrator } from '../store/administrator.ts';
import { RESTORE_MS_MAX, restoreInPlace } from '../store/ageing.ts';
import { CALM_TIMEOUT_MS } from '../wires/client-wire.ts';
import type { Caller } from './caller.ts';
import { withClient } from './job-workers.ts';

const PREFIX = `${SHARED_FOLDER}rolled-back/`;
const DOCS = `${PREFIX}docs/`;
const QUEUE = `${PREFIX}jobs/`;
/** It is written last, so a watch that has it has everything. */
const END = `${PREFIX}end`;
const DOCUMENTS = 100;
const WATCH_MS_MAX = RESTORE_MS_MAX + CALM_TIMEOUT_MS;
const IDS = Array.from({ length: 30 }, (_, n) => `id-${n}`);

type Documents = ReadonlyMap<string, string>;

export async function restoreBesideCallers(
  callers: readonly Caller[],
  admin: Administrator,
  dice: Dice,
): Promise<void> {
  const caller = callers[0]!;
  const wanted = await withClient(caller, (kv) => drawState(kv, dice));
  const revision = await admin.revision();
  const old = await withClient(caller, (kv) => drawState(kv, dice));
  const range = { revision, only_namespace: NAMESPACE, prefix: PREFIX };
  const changes = differences(old, wanted);
  const lasting = [...old.keys()].filter((key) => wanted.has(key));
  const [before, fromRevision] = [
    await withClient(caller, (kv) => keysOf(kv, PREFIX)),
    await admin.revision(),
  ];
  const watched = withClient(caller, (kv) => eventsUntilEnd(kv, fromRevision));
  watched.catch(() => undefined);

  const absent = new Set<string>();
  const work = async (kv: KvClient): Promise<void> => {
    const [listed, key] = [new Set(await keysOf(kv, DOCS)), dice.pick(lasting)];
    for (const each of lasting) if (!listed.has(each)) absent.add(each);
    if ((await kv.get(key)) === undefined) absent.add(key);
    const queue = queueOf(kv);
    await (dice.oneIn(3) ? queue.remove(dice.pick(IDS)) : queue.add(0, { id: dice.pick(IDS) }));
  };
  const loops = new Loops(callers.length, (n) => withClient(callers[n]!, work));
  await loops.during(restoreInPlace(admin, range));
  await withClient(caller, (kv) => kv.put(END, ''));

  const revisions = await watched;
  if (absent.size > 0)
    caller.report('once', `during a restore, readers have missed ${[...absent].join()}`);
  const delivered = revisions
    .flat()
    .filter(({ key }) => key.startsWith(DOCS))
    .map(describe)
    .toSorted();
  if (!isDeepStrictEqual(delivered, changes))
    caller.report(
      'watch',
      `a restore of ${changes.length} differences has sent ${delivered.join()}`,
    );
  const doubled = firstDoubledId(before, revisions);
  if (doubled !== undefined) caller.report('once', `during a restore, ${doubled} has two jobs`);
}

function queueOf(kv: KvClient) {
  return kv.queue<number>('jobs', { prefix: PREFIX });
}

/** Half of the documents and jobs stay as they are. The others are replaced or removed. */
async function drawState(kv: KvClient, dice: Dice): Promise<Documents> {
  const change = async (remove: () => Promise<unknown>, write: () => Promise<unknown>) => {
    if (dice.oneIn(2)) await (dice.oneIn(4) ? remove() : write());
  };
  const queue = queueOf(kv);
  await Promise.all([
    ...Array.from({ length: DOCUMENTS }, (_, n) =>
      change(
        () => kv.delete(DOCS + n),
        () => kv.put(DOCS + n, `value ${dice.below(2 ** 30)}`),
      ),
    ),
    ...IDS.map((id) =>
      change(
        () => queue.remove(id),
        () => queue.remove(id).then(() => queue.add(0, { id })),
      ),
    ),
  ]);
  return new Map(
    await Array.fromAsync(kv.list(DOCS), (entry) => [entry.key, entry.text()] as const),
  );
}

function keysOf(kv: KvClient, prefix: string): Promise<string[]> {
  return Array.fromAsync(kv.list(prefix), ({ key }) => key);
}

/** Returns the events of each revision. */
async function eventsUntilEnd(
  kv: KvClient,
  fromRevision: number,
): Promise<(readonly WatchEvent[])[]> {
  const revisions = new Map<number, WatchEvent[]>();
  for await (const event of kv.watch(PREFIX, {
    fromRevision,
    signal: AbortSignal.timeout(WATCH_MS_MAX),
  })) {
    if (event.key === END) return [...revisions.values()];
    revisions.set(event.revision, [...(revisions.get(event.revision) ?? []), event]);
  }
  throw new Error('the watch has not delivered the last change');
}

function differences(old: Documents, wanted: Documents): string[] {
  const puts = [...wanted].filter(([key, value]) => old.get(key) !== value);
  const deletes = [...old.keys()].filter((key) => !wanted.has(key));
  return [...puts.map(([key, value]) => `${key}=${value}`), ...deletes].toSorted();
}

function describe(event: WatchEvent): string {
  return event.type === 'put' ? `${event.key}=${event.entry.text()}` : event.key;
}

function firstDoubledId(
  before: readonly string[],
  revisions: readonly (readonly WatchEvent[])[],
): string | undefined {
  const keys = new Set(before);
  for (const events of revisions) {
    for (const { type, key } of events) {
      if (type === 'put') keys.add(key);
      else keys.delete(key);
    }
    const ids = [...keys]
      .filter((key) => key.startsWith(`${QUEUE}waiting/`))
      .map((key) => key.split('/').at(-1));
    const doubled = ids.find((id, at) => ids.indexOf(id) !== at);
    if (doubled !== undefined) return doubled;
  }
  return undefined;
}
