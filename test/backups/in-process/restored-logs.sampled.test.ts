/**
 * A restore has what the cluster had, whatever commands the log has. The logs of some feature levels are applied to a storage, and
 * restored from backups of it and the entries after them.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { type RestorableValue, LiveKeys, replay, ScratchStore } from '@kvstore/backup';
import type { LogEntry } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { Applier } from '@kvstore/replica';
import { decodeRecord, decodeResult, StateMachine } from '@kvstore/state-machine';
import {
  ByteReader,
  encodeUtf8,
  LOG_START,
  logIndex,
  type LogTimeMs,
  nextChain,
  type Revision,
  SeededRandom,
  term,
} from '@kvstore/std';
import { realClock, realTimers, some } from '@kvstore/testing';
import { openFileStore } from '../../support/stored/file-store.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const LOGS = join(import.meta.dirname, '../../releases/testdata/feature-levels');
const NAMESPACES = ['default', 'other'];
const KEYS = ['a', 'a/b', 'ä\u0000', 'n', 'x', ...Array.from({ length: 30 }, (_, n) => `k${n}`)];
const BACKUPS_AFTER = [40, 130, 220];
const POINTS = 8;

interface Step {
  readonly revision: Revision;
  readonly logTime: LogTimeMs;
  /** The live keys without a lease, each as a line. */
  readonly lines: readonly string[];
}

interface Backup {
  readonly manifest: Uint8Array;
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly steps: number;
}

const directory = directoryForEachTest();

function entriesOf(name: string): readonly LogEntry[] {
  const reader = new ByteReader(gunzipSync(readFileSync(join(LOGS, `${name}.log.gz`))));
  const entries: LogEntry[] = [];
  while (reader.remaining > 0) {
    const kind = reader.flag() ? 0 : 1;
    const body = reader.bytes32();
    const last = entries.at(-1) ?? LOG_START;
    const index = logIndex(last.index + 1);
    const chain = nextChain(last.chain, index, term(1), kind, body);
    entries.push({ index, term: term(1), kind, body, chain });
  }
  return entries;
}

function lineOf(
  key: string,
  kept: Omit<RestorableValue, 'value' | 'bytes'>,
  value: Uint8Array,
): string {
  const { contentType, contentEncoding, tags, expiresAt, checksum } = kept;
  const hash = createHash('sha256').update(value).digest('hex');
  return JSON.stringify([key, contentType, contentEncoding, tags, expiresAt, checksum, hash]);
}

/** Reads key by key, not as a restore does. */
function linesOf(machine: StateMachine): string[] {
  const lines: string[] = [];
  for (const namespace of NAMESPACES) {
    for (const key of KEYS) {
      const found = machine.get(namespace, encodeUtf8(key), machine.revision);
      if (found.kind !== 'found') continue;
      const record = decodeRecord(found.record.slice());
      if (record.kind !== 'value' || record.lease !== undefined) continue;
      const { chunks, value, ...kept } = record;
      const parts = Array.from({ length: chunks?.count ?? 0 }, (_, n) => {
        const query = { kind: 'chunk', upload: chunks?.upload ?? 0, n } as const;
        const result = decodeResult<typeof query>(
          'chunk',
          machine.query(query, () => false),
        );
        return ('chunk' in result ? result.chunk : undefined) ?? encodeUtf8('missing');
      });
      const whole = chunks === undefined ? value : Buffer.concat(parts);
      const attributes = { contentEncoding: undefined, checksum: undefined, ...kept };
      lines.push(lineOf(`${namespace} ${key}`, attributes, whole));
    }
  }
  return lines.sort();
}

/** What the storage had after each entry, and backups of it. */
async function written(
  entries: readonly LogEntry[],
): Promise<[readonly Step[], readonly Backup[]]> {
  const root = join(directory.path, 'storage');
  const store = await openFileStore({
    root,
    directory: 'storage',
    label: 'test/g0/node-1',
    // The limits are so small that compactions drop history.
    config: { memtableBytes: 16 * 1024, levelZeroSegments: 2 },
  });
  const machine = new StateMachine(store, APPLY_FEATURES);
  const applier = new Applier(store, machine);
  const steps: Step[] = [];
  const backups: Backup[] = [];
  for (const entry of entries) {
    if (store.stalled) await store.whenWritable();
    applier.apply(entry);
    const { revision, logTime } = machine;
    steps.push({ revision, logTime, lines: linesOf(machine) });
    if (!BACKUPS_AFTER.includes(steps.length)) continue;
    await store.flush();
    const held = store.snapshot();
    const files = new Map<string, Uint8Array>();
    for (const [file, bytes] of held.files.entries()) {
      const content = await held.read(file, 0, bytes);
      files.set(createHash('sha256').update(content).digest('hex'), content);
    }
    backups.push({ manifest: held.manifest, files, steps: steps.length });
    held.release();
  }
  await store.close();
  return [steps, backups];
}

async function restoredLines(scratch: ScratchStore, revision: Revision): Promise<string[]> {
  const lines: string[] = [];
  for await (const { namespace, key, value, ...kept } of new LiveKeys(scratch, revision)) {
    const parts: Uint8Array[] = [];
    if (value instanceof Uint8Array) parts.push(value);
    else for await (const part of value) parts.push(part);
    const name = `${namespace} ${Buffer.from(key).toString()}`;
    lines.push(lineOf(name, kept, Buffer.concat(parts)));
  }
  return lines.sort();
}

async function* only(files: Backup['files'], sha256: string, from: number) {
  yield (files.get(sha256) as Uint8Array).subarray(from);
}

test.each(some(['level-2', 'level-6'], 1))('the log %s is restored', async (name) => {
  const entries = entriesOf(name);
  const [steps, backups] = await written(entries);
  const random = new SeededRandom(3);
  let keys = 0;
  for (const { manifest, files, steps: first } of backups) {
    const folder = join(directory.path, `scratch-${first}`);
    const scratch = await ScratchStore.open({
      features: APPLY_FEATURES,
      folder,
      timers: realTimers,
      clock: realClock,
    });
    await scratch.installSnapshot(manifest, (sha256, from) => only(files, sha256, from));
    const places = Array.from({ length: POINTS }, () => first + random.below(steps.length - first));
    for (const place of places.toSorted((a, b) => a - b)) {
      const { revision, logTime } = steps[place] as Step;
      const byTime = random.below(2) === 0;
      const point = byTime
        ? ({ kind: 'time', time: logTime } as const)
        : ({ kind: 'revision', revision } as const);
      const expected = steps.findLast((step) =>
        byTime ? step.logTime <= logTime : step.revision <= revision,
      ) as Step;
      const after = async function* (): AsyncGenerator<LogEntry> {
        yield* entries;
      };
      const restored = await replay(scratch, after(), point);
      expect(restored.revision).toBe(expected.revision);
      expect(await restoredLines(scratch, restored.revision)).toEqual(expected.lines);
      keys += expected.lines.length;
    }
    await scratch.close();
  }
  expect(keys).toBeGreaterThan(100);
});
