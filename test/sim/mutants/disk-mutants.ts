/** Seeded bugs of the files under the log, and of the storage engine. */
import type { Edit, Mutant } from './mutant.ts';

const inDisk = (file: string, find: string, replace: string): Edit => ({
  file: `libs/consensus/disk/src/${file}.ts`,
  find,
  replace,
});

export const DISK_MUTANTS: readonly Mutant[] = [
  {
    id: 'M1',
    title: 'term and vote are written without an fsync',
    edits: [inDisk('slot-file', 'await this.#file.sync();', '')],
  },
  {
    id: 'M3',
    title: 'a term without a vote is not saved',
    edits: [
      inDisk(
        'hard-state-file',
        'assertFollows(this.#state, state);',
        'if (state.vote === undefined) return Promise.resolve();',
      ),
    ],
  },
  {
    id: 'M25',
    title: 'recovery skips truncations',
    edits: [
      inDisk(
        'log-recovery',
        'this.#entryIndex.add(record.entry, segment, this.#offset, record.bytes);',
        'if (record.entry.index > this.#entryIndex.last.index) this.#entryIndex.add(record.entry, segment, this.#offset, record.bytes);',
      ),
    ],
  },
  {
    id: 'M28',
    title: 'a failed fsync is ignored',
    edits: [
      inDisk(
        'segmented-log',
        'return file.writeDurably(offset, bytes)',
        'return file.write(offset, bytes).then(() => file.sync().catch(() => undefined))',
      ),
    ],
  },
  {
    id: 'M29',
    title: 'damage in the middle of the log is cut off like a torn tail',
    edits: [
      inDisk(
        'log-recovery',
        'if (proof !== undefined) {',
        'if (proof !== undefined && this.#offset < 0) {',
      ),
      inDisk(
        'log-recovery',
        'if (this.#nextSequence <= this.#durableSequence) {\n      throw this.#corruptionError(\n        segment.path',
        'if (this.#offset < 0) {\n      throw this.#corruptionError(\n        segment.path',
      ),
      inDisk(
        'log-recovery',
        'if (this.#nextSequence <= this.#durableSequence) {\n      throw this.#corruptionError(this.#directory',
        'if (this.#offset < 0) {\n      throw this.#corruptionError(this.#directory',
      ),
      inDisk(
        'log-recovery',
        'if (this.#lastAcknowledged > this.#entryIndex.last.index) {',
        'if (this.#offset < 0) {',
      ),
    ],
  },
  {
    id: 'B73',
    title: 'a torn tail is taken for a write that was never acknowledged',
    options: ['--last-group'],
    edits: [inDisk('damage', 'await this.#handlers.onTornTail?.(lastIndex);', 'void lastIndex;')],
  },
  {
    id: 'B74',
    title: 'a member votes and stands as if its torn tail had never been written',
    options: ['--last-group'],
    edits: [
      {
        file: 'libs/consensus/raft/src/torn-tail.ts',
        find: 'this.#end = end;',
        replace: 'void end;',
      },
    ],
  },
  {
    id: 'M35',
    title: 'an append is called durable when its first entry is',
    edits: [
      inDisk(
        'append-queue',
        'if (append.durableCount < append.entries.length) break;',
        'if (append.durableCount < append.entries.length) {\n        append.resolve();\n        break;\n      }',
      ),
    ],
  },
  {
    id: 'M24',
    title: 'files of a log that is cut go before the base that stands for them is durable',
    edits: [
      inDisk(
        'segment-files',
        'await this.#saveBase(base, firstKept.firstSequence);\n    onDurable(firstKept);\n    await this.#dropBefore(firstKept.firstSequence);',
        'onDurable(firstKept);\n    await this.#dropBefore(firstKept.firstSequence);\n    await this.#saveBase(base, firstKept.firstSequence);',
      ),
    ],
  },
  {
    id: 'B1',
    title: 'the log is written without an fsync',
    edits: [inDisk('segmented-log', 'return file.writeDurably(', 'return file.write(')],
  },
  {
    id: 'M26',
    title: 'the applied index is stored apart from the data: it lags behind',
    edits: [
      {
        file: 'libs/storage/lsm/src/flusher.ts',
        find: 'await this.#options.manifest.commit(edit);',
        replace:
          'await this.#options.manifest.commit({ ...edit, position: { ...position, index: (position.index - 1) as typeof position.index } });',
      },
    ],
  },
  {
    id: 'B2',
    title: 'memtables go live in another order than they were frozen',
    edits: [
      {
        file: 'libs/storage/lsm/src/flusher.ts',
        find: 'const frozen = this.#queue[0];',
        replace: 'const frozen = this.#queue[this.#queue.length - 1];',
      },
      {
        file: 'libs/storage/lsm/src/flusher.ts',
        find: 'this.#queue.shift();',
        replace: 'this.#queue.splice(this.#queue.indexOf(frozen), 1);',
      },
      {
        file: 'libs/storage/lsm/src/lsm-engine.ts',
        find: "assert(frozen.position.index > this.durable.index, 'a flush must advance the durable index');",
        replace: '',
      },
    ],
  },
  {
    id: 'B64',
    title: 'history is dropped up to the present watermark, not the durable one',
    options: ['--short-history'],
    edits: [
      {
        file: 'libs/storage/lsm/src/lsm-engine.ts',
        find: 'this.#logBytes += logBytes;',
        replace:
          'this.#liveSegments.watermark = this.#readOwnerState().watermark;\n    this.#logBytes += logBytes;',
      },
    ],
  },
  {
    id: 'B65',
    title: 'a removal is dropped although a deeper level has an older value',
    options: ['--short-history'],
    edits: [
      {
        file: 'libs/storage/lsm/src/compaction/level-metadata.ts',
        find: 'if (this.overlappingSegments(deeper, segments).length > 0) return false;',
        replace: '',
      },
    ],
  },
  {
    id: 'B66',
    title: 'versions of a key go below older ones, which are in the next segment',
    options: ['--short-history'],
    edits: [
      {
        file: 'libs/storage/lsm/src/compaction/level-metadata.ts',
        find: 'for (; cut > 0 && cut < segments.length; cut++) {',
        replace: 'for (; cut < 0; cut++) {',
      },
    ],
  },
  {
    id: 'B67',
    title: 'inputs of a compaction are removed before its commit',
    options: ['--short-history'],
    edits: [
      {
        file: 'libs/storage/lsm/src/compaction/compactor.ts',
        find: 'const edit = { removed: replaced.map(({ metadata }) => metadata.id), added, historyFrom };',
        replace:
          'const edit = { removed: replaced.map(({ metadata }) => metadata.id), added, historyFrom };\n      await this.#options.segments.remove(inputs.map(({ metadata }) => metadata));',
      },
    ],
  },
  {
    id: 'B68',
    title: 'a value file is removed though segments that were not merged refer to it',
    options: ['--short-history'],
    edits: [
      {
        file: 'libs/storage/lsm/src/compaction/compactor.ts',
        find: '[...kept.map(({ metadata }) => metadata), ...added]',
        replace: 'added',
      },
      {
        file: 'libs/storage/lsm/src/version/manifest-edit.ts',
        find: "return isComplete ? undefined : 'a segment without its values';",
        replace: 'return isComplete ? undefined : undefined;',
      },
    ],
  },
];
