/** Options of the benchmark of the storage engine. */
import { byteRange, parseOptions, positiveInteger, UsageError } from '../options.ts';
import type { DataSetOptions } from './data-set.ts';
import { type StoreName, STORES } from './stores.ts';

export interface EngineOptions {
  readonly data: DataSetOptions;
  readonly rounds: number;
  readonly systems: readonly StoreName[];
  /** The maximum number of passes that overwrite all keys. */
  readonly passes: number;
}

export function engineOptions(args: readonly string[]): EngineOptions {
  const given = parseOptions(args, {
    keys: { type: 'string', default: '500000' },
    'value-bytes': { type: 'string', default: '16-128' },
    rounds: { type: 'string', default: '3' },
    systems: { type: 'string', default: 'kvstore,leveldb,lmdb' },
    passes: { type: 'string', default: '6' },
  });
  return {
    data: {
      keys: positiveInteger('keys', given.keys, 9),
      valueBytes: byteRange('value-bytes', given['value-bytes']),
    },
    rounds: positiveInteger('rounds', given.rounds),
    passes: positiveInteger('passes', given.passes, 2),
    systems: [...new Set(given.systems.split(',').map(storeName))],
  };
}

function storeName(name: string): StoreName {
  if (Object.hasOwn(STORES, name)) return name as StoreName;
  throw new UsageError(`--systems takes ${Object.keys(STORES).join(',')}, not "${name}"`);
}
