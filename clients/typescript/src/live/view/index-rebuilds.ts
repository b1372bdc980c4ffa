/**
 * Makes a rebuild of its index an outage for a view. A rebuild removes the index and adds it again,
 * so an index that a view has seen may be missing for a while.
 */
import { KvError } from '../../model/errors.ts';
import { Backoff, withJitter } from '../../runtime/backoff.ts';
import { sleep } from '../../runtime/timer.ts';
import type { ViewSource, ViewState } from './source.ts';

const RETRY = { pauseMsMin: 250, pauseMsMax: 5_000 };
/** An index that is missing for this long counts as removed for good. */
const MISSING_MS_MAX = 30_000;

/** Runs `source` again, until its index is ready, has failed to build or stays missing. */
export function outlastingRebuilds<Item>(
  source: ViewSource<Item>,
  missingMsMax = MISSING_MS_MAX,
): ViewSource<Item> {
  return async (publish, signal, setConnected) => {
    const backoff = new Backoff(RETRY);
    let mayBeMissingMs = 0;
    const onState = (state: ViewState<Item>): void => {
      backoff.reset();
      mayBeMissingMs = missingMsMax;
      publish(state);
    };
    for (;;) {
      try {
        return await source(onState, signal, setConnected);
      } catch (error) {
        const pauseMs = withJitter(backoff.nextMs());
        if (isRebuild(error)) mayBeMissingMs = missingMsMax;
        else if (KvError.is(error, 'KEY_NOT_FOUND') && mayBeMissingMs > 0)
          mayBeMissingMs -= pauseMs;
        else throw error;
        setConnected(false);
        await sleep(pauseMs, signal);
      }
    }
  };
}

function isRebuild(error: unknown): boolean {
  const state = KvError.is(error, 'CONDITION_FAILED') && error.details['state'];
  return state === 'removed' || state === 'building';
}
