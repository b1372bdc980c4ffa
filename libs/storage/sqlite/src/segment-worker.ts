/**
 * The worker thread: builds and merges segments and hashes files, one task at a time, until it
 * receives the task `end`. New segments are returned as bytes, which the main thread writes to
 * files.
 */
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { parentPort } from 'node:worker_threads';
import {
  SegmentError,
  type MergeTask,
  type SegmentErrorCode,
  type SegmentOptions,
  type SharedMemtable,
} from '@kvstore/lsm';
import { asDiskError, assert, crash, DiskError, type DiskErrorCode } from '@kvstore/std';
import { freeMemory } from './free-memory.ts';
import type { FilePiece } from './segment-blob-writer.ts';
import { buildSegment } from './segment-builder.ts';
import type { BuiltSegment } from './segment-files.ts';
import { mergeSegments, type BuiltMerge, type MergeSecrets } from './segment-merger.ts';

/**
 * `hurry` is shared memory through which the main thread turns off a task's pauses, or cancels it.
 * `secret` and `secrets` are encryption keys.
 */
export type SegmentTask =
  | {
      readonly kind: 'build';
      readonly memtable: SharedMemtable;
      readonly options: SegmentOptions;
      readonly secret: Uint8Array | undefined;
      readonly hurry: SharedArrayBuffer;
    }
  | {
      readonly kind: 'merge';
      readonly merge: MergeTask;
      readonly directory: string;
      readonly secrets: MergeSecrets | undefined;
      readonly hurry: SharedArrayBuffer;
    }
  | { readonly kind: 'hash'; readonly path: string }
  /** The last task. Unfinished ones fail, and the thread ends by itself. */
  | { readonly kind: 'end' };

export type SegmentTaskResult =
  | { readonly kind: 'built'; readonly segments: readonly BuiltSegment[] }
  | { readonly kind: 'merged'; readonly merge: BuiltMerge }
  | { readonly kind: 'hashed'; readonly sha256: string }
  /** `disk` is set for a file system error, `segment` if a file is damaged. */
  | {
      readonly kind: 'failed';
      readonly message: string;
      readonly disk?: DiskErrorCode | undefined;
      readonly segment?: SegmentFailure | undefined;
    };

interface SegmentFailure {
  readonly code: SegmentErrorCode;
  readonly file: string;
  readonly detail: string;
}

const port = parentPort;
assert(port !== null, 'the segment worker must run in a worker thread');

const shutdownController = new AbortController();

port.on('message', (task: SegmentTask) => {
  if (task.kind === 'end') {
    shutdownController.abort();
    port.close();
    return;
  }
  const answered = run(task).then(
    (result) => {
      port.postMessage(
        result,
        piecesOf(result).map(({ buffer }) => buffer),
      );
    },
    (error: unknown) => port.postMessage(failureOf(error)),
  );
  // Collect garbage in a later event-loop turn, because the task's data, such as a memtable, is
  // still referenced in this one.
  const sharedBytes = task.kind === 'build' ? task.memtable.garbageBytes : 0;
  answered.finally(() => setImmediate(freeMemory, sharedBytes)).catch(crash);
});

/**
 * Returns the file contents in a result. Their buffers are transferred to the main thread instead
 * of being copied.
 */
function piecesOf(result: SegmentTaskResult): readonly FilePiece[] {
  if (result.kind === 'built') return result.segments.flatMap(({ pieces }) => pieces);
  return result.kind === 'merged' ? result.merge.segments.flatMap(({ pieces }) => pieces) : [];
}

/** Only plain data can be sent to the other thread. */
function failureOf(error: unknown): SegmentTaskResult {
  const converted = asDiskError(error, 'segment worker');
  const disk = converted instanceof DiskError ? converted.code : undefined;
  const message = error instanceof Error ? (error.stack ?? error.message) : String(error);
  if (!(error instanceof SegmentError)) return { kind: 'failed', message, disk };
  const { code, file, detail } = error;
  return { kind: 'failed', message, segment: { code, file, detail } };
}

async function run(task: Exclude<SegmentTask, { kind: 'end' }>): Promise<SegmentTaskResult> {
  if (task.kind === 'build') {
    const { memtable, options, hurry, secret } = task;
    return { kind: 'built', segments: buildSegment(memtable, options, hurry, secret) };
  }
  if (task.kind === 'merge') {
    const { merge, directory, hurry, secrets } = task;
    return { kind: 'merged', merge: mergeSegments(merge, directory, hurry, secrets) };
  }
  return { kind: 'hashed', sha256: await hashOf(task.path) };
}

/**
 * Reuses one buffer, because a new one for each read costs page faults, and forces full garbage
 * collections.
 */
async function hashOf(path: string): Promise<string> {
  const hash = createHash('sha256');
  const bytes = Buffer.allocUnsafe(1024 * 1024);
  const file = await open(path);
  try {
    for (;;) {
      shutdownController.signal.throwIfAborted();
      const { bytesRead } = await file.read(bytes, 0, bytes.length);
      if (bytesRead === 0) return hash.digest('hex');
      hash.update(bytes.subarray(0, bytesRead));
    }
  } finally {
    await file.close();
  }
}
