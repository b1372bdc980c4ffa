/** The calls of a server that uses the TypeScript client, on one real store. */
import { storeForTests } from '../../support/store.ts';
import { testBursts } from './bursts.ts';
import { testSequences } from './sequences.ts';
import { testTracing } from './tracing.ts';
import { testChanges } from './changes.ts';
import { testConflicts } from './conflicts.ts';
import { testCacheKeys } from './cache-keys.ts';

const store = storeForTests('npm start');

describe('a burst on one key', () => testBursts(store));
describe('sequences', () => testSequences(store));
describe('conflicts', () => testConflicts(store));
describe('tracing', () => testTracing(store));
describe('changes', () => testChanges(store));
describe('cache keys', () => testCacheKeys(store));
