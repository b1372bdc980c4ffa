/**
 * Runs the cases in `testdata/picker/*.txt`: levels, `----`, the compactions that follow each other
 * until nothing is left to do. `REWRITE=1` regenerates the expected output.
 *
 *   watermark 90              what can still be read begins at this revision. 0 if not given
 *   cursor 5 m                the last compaction from level 5 ended here
 *   0: 9 = .a..~80, 8 = b..k/16
 *   5: 4 = a@7..f@3/32/history 9/newest 80/tombstones 5/format 1/zstd 100
 *
 * A level has its segments as `id = first..last`, with the size in MB (32 if not given). `.a` is a
 * key without versions, `a@7` the version of key `a` at revision 7 (1 if not given), `~80` a
 * change. History is in MB, `zstd` says how many blocks of 16 KB there were. `7: 9 = a..z/32/values
 * 60` is a value file with 60 MB, and `values 9*20+8*5` refers to 20 MB of it and to 5 MB of
 * another one. The result is `kind from>to: upper + lower`, followed by any notes.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ByteWriter, chain, encodeUtf8, logIndex, term } from '@kvstore/std';
import type { KeyRules } from '../key-rules.ts';
import { lsmConfig } from '../lsm-config.ts';
import {
  Compression,
  type SegmentMetadata,
  VALUE_LEVEL,
  type ValueFileUsage,
} from '../segment/segment-metadata.ts';
import { pickCompaction, writeLimit, type Compaction, type PickerState } from './picker.ts';

const FOLDER = join(import.meta.dirname, '../../testdata/picker');
const MB = 1024 * 1024;
const BLOCK_BYTES = 16 * 1024;

const keys: KeyRules = {
  filters: [],
  history: {
    versions: { begins: 1, removed: [2] },
    changes: { begins: 2 },
    state: { key: [0], watermarkAt: 0, levelAt: 8, levelOfFormat2: 5 },
  },
};

function keyOf(text: string): Uint8Array {
  if (text.startsWith('.')) return Uint8Array.of(0, ...encodeUtf8(text.slice(1)));
  if (text.startsWith('~')) {
    return new ByteWriter(13)
      .u8(2)
      .u64(Number(text.slice(1)))
      .u32(0)
      .finish();
  }
  const [key = '', revision = '1'] = text.split('@');
  const complement = Uint8Array.from(new ByteWriter(8).u64(Number(revision)).finish(), (b) => ~b);
  return Uint8Array.of(1, ...encodeUtf8(key), 0, 1, ...complement);
}

function segmentOf(text: string, level: number): SegmentMetadata {
  const [, id, first = '', last = '', megabytes = '32', rest = ''] =
    /^(\d+) = ([^ ]+?)\.\.([^ /]+)(?:\/(\d+))?(?:\/(.*))?$/.exec(text) ?? [];
  if (id === undefined) throw new Error(`not a segment: ${text}`);
  const more = new Map(rest.split('/').map((part) => part.split(' ') as [string, string]));
  const number = (name: string, otherwise: number): number => Number(more.get(name) ?? otherwise);
  return {
    id: Number(id),
    file: `${id}.segment`,
    bytes: Number(megabytes) * MB,
    sha256: '',
    formatVersion: number('format', 2),
    compression: more.has('zstd') ? Compression.zstd : Compression.none,
    label: '',
    level,
    position: { index: logIndex(Number(id)), term: term(1), chain: chain(0) },
    entries: 100,
    tombstones: number('tombstones', 0),
    blocks: number('zstd', 1),
    firstKey: keyOf(first),
    lastKey: keyOf(last),
    historyBytes: number('history', 0) * MB,
    rawBytes: number('zstd', 0) * BLOCK_BYTES,
    newestRevision: number('newest', 1),
    values: valuesOf(Number(id), level, more.get('values')),
  };
}

function valuesOf(id: number, level: number, text = ''): readonly ValueFileUsage[] {
  if (level === VALUE_LEVEL) return [{ file: id, bytes: Number(text) * MB }];
  const shares = text.split('+').filter((share) => share !== '');
  return shares.map((share) => {
    const [file, megabytes] = share.split('*').map(Number) as [number, number];
    return { file, bytes: megabytes * MB };
  });
}

function stateOf(lines: readonly string[]): PickerState {
  const levels: SegmentMetadata[][] = Array.from({ length: VALUE_LEVEL + 1 }, () => []);
  const cursors: (Uint8Array | undefined)[] = [];
  let watermark = 0;
  let sweepsBelowId: number | undefined;
  let isShortOfSpace = false;
  for (const line of lines) {
    const [word = '', ...rest] = line.split(' ');
    if (word === 'watermark') watermark = Number(rest[0]);
    else if (word === 'short-of-space') isShortOfSpace = true;
    else if (word === 'sweep') sweepsBelowId = Number(rest[0]);
    else if (word === 'cursor') cursors[Number(rest[0])] = keyOf(rest[1] ?? '');
    else {
      const level = Number.parseInt(word, 10);
      levels[level]?.push(
        ...rest
          .join(' ')
          .split(', ')
          .map((text) => segmentOf(text, level)),
      );
    }
  }
  const valueFiles = levels.pop() ?? [];
  return { levels, valueFiles, watermark, keys, cursors, isShortOfSpace, sweepsBelowId };
}

function describeCompaction(compaction: Compaction): string {
  const { kind, from, to, upper, lower, worn, isLowest, urgency } = compaction;
  const ids = (segments: readonly SegmentMetadata[]): string =>
    segments.map(({ id }) => id).join(' ');
  return [
    `${kind} ${from}>${to}: ${ids(upper)}`,
    lower.length > 0 ? ` + ${ids(lower)}` : '',
    worn.length > 0 ? `, values of ${ids(worn)}` : '',
    isLowest ? ', lowest' : '',
    `, urgency ${Number(urgency.toFixed(1))}`,
  ].join('');
}

function resultOf(lines: readonly string[]): string {
  const state = stateOf(lines);
  const config = lsmConfig();
  const compaction = pickCompaction(state, config);
  const limit = writeLimit(state.levels[0] ?? [], config);
  const text = compaction === undefined ? 'nothing' : describeCompaction(compaction);
  return limit === 'free' ? text : `${text}, writers ${limit}`;
}

describe('the choice of compactions', () => {
  test.each(readdirSync(FOLDER))('%s', (name) => {
    const path = join(FOLDER, name);
    const cases = readFileSync(path, 'utf8').trim().split(/\n\n+/);
    const results = cases.map((text) => {
      const [input = ''] = text.split('\n----');
      const lines = input.split('\n').filter((line) => !line.startsWith('#'));
      return lines.length === 0 ? input : `${input}\n----\n${resultOf(lines)}`;
    });
    if (process.env['REWRITE'] === undefined) expect(results).toEqual(cases);
    else writeFileSync(path, `${results.join('\n\n')}\n`);
  });
});
