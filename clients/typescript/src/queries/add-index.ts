/**
 * Adds an index and waits until it is built. The `IndexAdd` call alone does not wait: it succeeds
 * even if the build is still running or has failed.
 */
import type { Call } from '../http/operation-call.ts';
import {
  checkArray,
  checkBoolean,
  checkFunction,
  checkName,
  checkOptions,
  checkText,
} from '../model/checks.ts';
import { KvError } from '../model/errors.ts';
import { CALL_RULES, type CallOptions, callOptionsOf } from '../model/options.ts';
import { partlyDoneError } from '../model/partial-writes.ts';
import { sleep } from '../runtime/timer.ts';

/** `timeout` limits each request. `signal` ends the wait, but the build continues. */
export interface IndexOptions extends CallOptions {
  /**
   * One to three fields, such as `/mail`, `nocase:/mail`, `each:/labels`, `number:/age`, `tag:team`
   * or `create_revision`.
   */
  readonly fields: readonly string[];
  /** The index covers only the keys with this prefix. Default: all keys. */
  readonly prefix?: string;
  /** A write that would give a second key the same values fails with `UNIQUE_VIOLATION`. */
  readonly unique?: boolean;
  /** Called during a long build, with the number of keys that are indexed so far. */
  readonly onProgress?: (keys: number) => void;
}

export interface ReadyIndex {
  readonly keys: number;
  /** How many keys with the prefix lack one of the fields. Undefined if the index was built by 0.2.0. */
  readonly leftOutKeys: number | undefined;
  /** Set if all keys are left out, which suggests a misspelt field. */
  readonly warning: string | undefined;
  /** The first revision at which the index can be read. */
  readonly readyRevision: number;
}

const POLL_MS = 250;
const INDEX_RULES = {
  ...CALL_RULES,
  fields: checkArray,
  prefix: checkText,
  unique: checkBoolean,
  onProgress: checkFunction,
};

export async function addIndex(
  call: Call,
  name: string,
  options: IndexOptions,
): Promise<ReadyIndex> {
  checkName(name, 'the name of the index');
  checkOptions(options, INDEX_RULES);
  const { fields, prefix = '', unique = false, onProgress, signal } = options;
  const callOptions = callOptionsOf(options);
  let { index = {} } = await call('IndexAdd', { name, fields, prefix, unique }, callOptions);
  const currentSettings = (): string => JSON.stringify([index.fields, index.prefix, index.unique]);
  const addedSettings = currentSettings();
  const onWaitFailed = (thrown: unknown): never => {
    signal?.throwIfAborted();
    throw partlyDoneError(thrown, `The index ${name} was added`);
  };
  while (index.state === 'building') {
    onProgress?.(index.keys ?? 0);
    await sleep(POLL_MS, signal);
    ({ index = {} } = await call('IndexGet', { name }, callOptions).catch(onWaitFailed));
    if (currentSettings() !== addedSettings) {
      throw new KvError(
        'CONDITION_FAILED',
        `Another client has replaced the index ${name} during its build.`,
        { problem: { reason: 'index-removed' } },
      );
    }
  }
  if (index.state !== 'ready') {
    throw new KvError('CONDITION_FAILED', String(index.detail), {
      problem: { state: index.state, reason: 'index-failed' },
    });
  }
  return {
    keys: index.keys ?? 0,
    leftOutKeys: index.left_out_keys,
    warning: index.warning,
    readyRevision: index.ready_revision ?? 0,
  };
}
