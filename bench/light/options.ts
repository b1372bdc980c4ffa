/** The command line of `bench light`. */
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import { BYTES_MIN } from '../load/values.ts';
import {
  layoutOption,
  parseOptions,
  positiveInteger,
  profileDirectory,
  UsageError,
} from '../options.ts';
import { variablesOf } from '../pair-options.ts';
import { KEY_COUNT } from './checked-keys.ts';
import { selectWorks, type Work } from './works.ts';

const OPTIONS = {
  layout: { type: 'string', default: 'both' },
  only: { type: 'string', multiple: true },
  bytes: { type: 'string', default: '800' },
  'warm-up': { type: 'string' },
  rounds: { type: 'string', default: '5' },
  calls: { type: 'string', default: '100' },
  'pause-ms': { type: 'string', default: '5' },
  // A round of bursts takes 36 s, so there are fewer of them.
  'burst-rounds': { type: 'string', default: '3' },
  'burst-ms': { type: 'string', default: '1000' },
  'idle-ms': { type: 'string', default: '5000' },
  callers: { type: 'string', default: '1' },
  env: { type: 'string', multiple: true },
  'cpu-prof': { type: 'string' },
  publish: { type: 'boolean', default: false },
} as const;

export interface Sizes {
  readonly documentBytes: number;
  readonly warmUpSeconds: number;
  /** The rounds of single calls. */
  readonly rounds: number;
  /** The single calls to each store, for each work in a round. */
  readonly calls: number;
  readonly pauseMs: number;
  readonly burstRounds: number;
  readonly burstMs: number;
  /** How long a store gets no call before its burst. */
  readonly idleMs: number;
  /** The concurrent callers of a burst. */
  readonly callers: number;
}

export interface LightOptions {
  readonly layouts: readonly Layout[];
  readonly works: readonly Work[];
  readonly sizes: Sizes;
  readonly variables: Readonly<Record<string, string>>;
  readonly cpuProfiles: string | undefined;
  readonly publish: boolean;
}

export function readLightOptions(args: readonly string[]): LightOptions {
  const given = parseOptions(args, OPTIONS);
  const isAltered =
    given.layout !== 'both' || (given.only ?? given.env ?? given['cpu-prof']) !== undefined;
  if (given.publish && isAltered) {
    throw new UsageError('--publish takes none of --layout, --only, --env and --cpu-prof');
  }
  const warmUp = given['warm-up'];
  const sizes = {
    documentBytes: positiveInteger('bytes', given.bytes),
    warmUpSeconds: warmUp === undefined ? 0 : positiveInteger('warm-up', warmUp),
    rounds: positiveInteger('rounds', given.rounds),
    calls: positiveInteger('calls', given.calls),
    pauseMs: positiveInteger('pause-ms', given['pause-ms']),
    burstRounds: positiveInteger('burst-rounds', given['burst-rounds']),
    burstMs: positiveInteger('burst-ms', given['burst-ms']),
    idleMs: positiveInteger('idle-ms', given['idle-ms']),
    callers: positiveInteger('callers', given.callers),
  };
  if (sizes.documentBytes < BYTES_MIN) throw new UsageError(`--bytes takes at least ${BYTES_MIN}`);
  if (sizes.callers > KEY_COUNT) throw new UsageError(`--callers takes at most ${KEY_COUNT}`);
  return {
    layouts: given.layout === 'both' ? ['services', 'nodes'] : [layoutOption(given.layout)],
    works: selectWorks(given.only?.flatMap((names) => names.split(',')) ?? []),
    sizes,
    variables: variablesOf('env', given.env),
    cpuProfiles: profileDirectory(given['cpu-prof']),
    publish: given.publish,
  };
}
