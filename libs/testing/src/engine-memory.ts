import { LsmEngine, lsmConfig, LsmStore, type KeyRules, type LsmConfig } from '@kvstore/lsm';
import { ManualTimers } from './disk-timers.ts';
import { MemoryEngineFiles } from './engine-files-memory.ts';
import { rethrow } from './rethrow.ts';
import { MemoryManifest, MemorySegmentStore } from './segment-store-memory.ts';

type EngineOptions = Parameters<typeof LsmEngine.open>[0];

interface MemoryEngineOptions extends Partial<
  Pick<EngineOptions, 'timers' | 'progress' | 'onGarbage' | 'onFatal'>
> {
  readonly keys: KeyRules;
  readonly config?: Partial<LsmConfig>;
  readonly segments?: MemorySegmentStore;
  readonly manifest?: MemoryManifest;
}

/** Opens an engine on files in memory. By default they are new, no timer fires, and a fatal error is thrown. */
export function openMemoryEngine({
  config,
  segments = new MemorySegmentStore(),
  manifest = new MemoryManifest(),
  ...options
}: MemoryEngineOptions): Promise<LsmEngine> {
  return LsmEngine.open({
    config: lsmConfig(config),
    segments,
    manifest,
    recovered: manifest.state,
    timers: new ManualTimers(),
    label: 'test',
    onFatal: rethrow,
    ...options,
  });
}

type StoreOptions = Parameters<typeof LsmStore.open>[0];

/** Opens a store with the defaults of `openMemoryEngine`. */
export function openMemoryStore(
  options: Partial<StoreOptions> & Pick<StoreOptions, 'keys'>,
): Promise<LsmStore> {
  return LsmStore.open({
    files: new MemoryEngineFiles(),
    setsAside: false,
    config: lsmConfig(),
    timers: new ManualTimers(),
    label: 'test',
    onFatal: rethrow,
    ...options,
  });
}
