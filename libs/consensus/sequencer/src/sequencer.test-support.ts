/** A sequencer over the memory bus, on memory stores and a time that load does not disturb. */
import type { MemoryBus } from '@kvstore/bus';
import { clusterTagOf } from '@kvstore/contract';
import { SeededRandom } from '@kvstore/std';
import {
  MemoryHardState,
  MemoryLogStore,
  SteadyTime,
  testIdentity,
  testSubjects,
} from '@kvstore/testing';
import { Sequencer } from './sequencer.ts';
import type { SequencerOptions } from './sequencer-options.ts';

export const CLUSTER = '7e57c1a5-0000-4000-8000-000000000000';
export const CLUSTER_TAG = clusterTagOf(CLUSTER);
export const identity = testIdentity;
export const subjects = testSubjects;
export const steadyTime = new SteadyTime();

type Chosen = Pick<SequencerOptions, 'node' | 'voters' | 'onFatal'>;

export function makeSequencer(
  bus: MemoryBus,
  options: Chosen & Partial<SequencerOptions>,
): Sequencer {
  const { incarnation = 1 } = options;
  return new Sequencer({
    ...identity,
    incarnation,
    lanes: { data: bus, control: bus },
    log: new MemoryLogStore(),
    hardStates: new MemoryHardState(),
    clock: steadyTime,
    timers: steadyTime,
    random: new SeededRandom(incarnation),
    config: { tickMs: 5 },
    ...options,
  });
}
