/**
 * Merges segment files into new ones in memory. Runs in the worker thread, and pauses now and then
 * to leave CPU time for requests.
 */
import { mergeRuns, type MergeTask, type SegmentMetadata, type SegmentSource } from '@kvstore/lsm';
import { assert } from '@kvstore/std';
import { DutyCycle } from './duty-cycle.ts';
import { descriptorBudget } from '@kvstore/system';
import { OpenSegments } from './open-segments.ts';
import { SegmentFiles, type BuiltSegment } from './segment-files.ts';
import { openSegment } from './segment-source.ts';

export interface BuiltMerge {
  readonly segments: readonly BuiltSegment[];
  /** The key at which the next task continues. Undefined if the task's key range is finished. */
  readonly next: Uint8Array | undefined;
}

/** The encryption keys of a merge. */
export interface MergeSecrets {
  /** The encryption key of each encrypted input, by file name. */
  readonly inputs: ReadonlyMap<string, Uint8Array | undefined>;
  /** Undefined if the output is plain text. */
  readonly output: Uint8Array | undefined;
}

/**
 * `directory` is the absolute path of the segments. `controlMemory` is the shared memory of a
 * `WorkControl`, through which the main thread can turn off the pauses or cancel the merge.
 */
export function mergeSegments(
  task: MergeTask,
  directory: string,
  controlMemory: SharedArrayBuffer,
  secrets: MergeSecrets | undefined,
): BuiltMerge {
  assert(task.options.formatVersion === 2, 'only format 2 has levels');
  const dutyCycle = new DutyCycle(controlMemory);
  const openSegments = new OpenSegments(descriptorBudget().mergeInputs);
  const sourceOf = (segment: SegmentMetadata): SegmentSource =>
    lazySource(
      () => openSegment(directory, segment, secrets?.inputs.get(segment.file), openSegments),
      dutyCycle,
    );
  const runs = task.runs.map((run) => run.map(sourceOf));
  // "Worn" files are value files (segments that hold large values) that are mostly garbage. The
  // merge copies their live values to a new file.
  const worn = task.worn.map(sourceOf);
  try {
    const files = new SegmentFiles(task.options, dutyCycle, secrets?.output);
    const { properties, next } = mergeRuns(task, { runs, worn }, files);
    return { segments: files.finish(properties), next };
  } finally {
    for (const source of [...runs.flat(), ...worn]) source.close();
  }
}

/**
 * Opens a segment lazily, because a task that resumes an earlier one reads only some of the
 * segments. Also takes a due pause before each block is read. Pausing only on writes would be too
 * rare in a merge that drops most of what it reads.
 */
function lazySource(open: () => SegmentSource, dutyCycle: DutyCycle): SegmentSource {
  let source: SegmentSource | undefined;
  return {
    block: (number) => {
      dutyCycle.pauseIfDue();
      return (source ??= open()).block(number);
    },
    part: (part) => (source ??= open()).part(part),
    close: () => source?.close(),
  };
}
