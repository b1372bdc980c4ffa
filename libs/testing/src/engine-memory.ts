import { LsmEngine, lsmConfig, type KeyRules, type LsmConfig } from '@kvstore/lsm';
import { ManualTimers } from './disk-timers.ts';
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
    onFatal: (error) => {
      throw error;
    },
    ...options,
  });
}
