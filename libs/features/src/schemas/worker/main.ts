/**
 * The entry point of a validation thread, and the only code that loads the validator.
 *
 * The thread runs two kinds of task: it validates values against stored schemas, and it vets
 * (checks) a new schema.
 */
// `performance` is imported explicitly. Node.js loads the global one lazily, and a timeout during
// that load would break it permanently.
import { performance } from 'node:perf_hooks';
import { parentPort, resourceLimits } from 'node:worker_threads';
import { LRUCache } from 'lru-cache';
import { type Compiled, compileStored, type Validate } from './compile.ts';
import { readJson } from './json.ts';
import type { SchemaSource, Task, ValidateReply, ValidateTask, VetReply, VetTask } from './task.ts';
import { runWithinLimit } from './time-limit.ts';
import { vet } from './vet.ts';

/**
 * Each `node:vm` call with a timeout starts a thread, which is costly. So one call validates
 * several values: it keeps taking the next value until this much time, a slice, has passed.
 */
const SLICE_MS = 5;
/** The time limit for checking a new schema (`vetWithTimeout`). */
const VET_MS = 4_000;
const CACHED_CHARACTERS_PER_HEAP_MIB = 8 * 1024;
/** Limits the total text length of the cached schemas. Their compiled code is many times as large. */
const COMPILED_CHARACTERS_MAX =
  CACHED_CHARACTERS_PER_HEAP_MIB * (resourceLimits.maxOldGenerationSizeMb ?? 1);

const compiledCache = new LRUCache<string, Compiled>({
  maxSize: COMPILED_CHARACTERS_MAX,
  // A schema above the limit displaces all others, so that it is not compiled for every value.
  sizeCalculation: ({ characters }) => Math.min(characters, COMPILED_CHARACTERS_MAX),
});

parentPort?.on('message', (task: Task) => {
  parentPort?.postMessage(task.kind === 'vet' ? vetWithTimeout(task) : validate(task), []);
});

/**
 * Returns a verdict for each of `items`, in order. An item names a schema and a byte range of
 * `values`, and has `limitMs` to be validated. If an item needs longer, the reply ends early with
 * 'overrun' or 'starved', and the caller queues the remaining items again. Throughout the loop,
 * `verdicts.length` is the index of the next item.
 */
function validate({ limitMs, schemas, values, items }: ValidateTask): ValidateReply {
  const validators = schemas.map(compiledFor);
  const verdicts: ValidateReply[number][] = [];
  const validateForOneSlice = (): void => {
    const endMs = performance.now() + SLICE_MS;
    while (verdicts.length < items.length) {
      const { schema, start, end } = items[verdicts.length] as ValidateTask['items'][number];
      const read = readJson(values.subarray(start, end), 'the value');
      // If the value cannot be parsed, `read` describes why, and is itself the verdict.
      verdicts.push('json' in read ? (validators[schema] as Validate)(read.json) : read);
      if (performance.now() >= endMs) return;
    }
  };
  // An item that begins at the very end of the slice still gets its full `limitMs`.
  const limit = { limitMs, graceMs: SLICE_MS, currentItem: () => verdicts.length };
  while (verdicts.length < items.length) {
    const ending = runWithinLimit(limit, validateForOneSlice);
    // The timeout may also fire just after the last verdict.
    if (ending !== 'complete' && verdicts.length < items.length) return [...verdicts, ending];
  }
  return verdicts;
}

/** Checks that a new schema is valid, and compatible with the previous one. */
function vetWithTimeout(task: VetTask): VetReply | 'starved' {
  // This result stands if `vet` is interrupted.
  let vetted: VetReply = {
    kind: 'invalid',
    why: `it takes more than ${VET_MS} ms to compile and to compare`,
  };
  const ending = runWithinLimit({ limitMs: VET_MS }, () => {
    vetted = vet(task);
  });
  return ending === 'starved' ? ending : vetted;
}

function compiledFor(source: SchemaSource): Validate {
  const key = `${source.dialect} ${source.schema}`;
  const found = compiledCache.get(key) ?? compileStored(source);
  compiledCache.set(key, found);
  return found.validate;
}
