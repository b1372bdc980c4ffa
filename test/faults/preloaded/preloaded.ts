/**
 * Modules that every process of a cluster under test loads before its own program, so that the product needs no option
 * for a fault. A test steers them through files in one folder: see `settings.ts`.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

export type PreloadedModule =
  | 'clock'
  | 'faketime'
  | 'host-names'
  | 'quick-scrubber'
  | 'slow-disk'
  | 'slow-values'
  | 'stalls'
  | 'thread-fault'
  | 'variables';

/** The environment of processes that load these modules, which read their settings in `folder`. */
export function preloaded(
  folder: string,
  ...modules: readonly PreloadedModule[]
): Readonly<Record<string, string>> {
  const urls = modules.map((name) => pathToFileURL(join(import.meta.dirname, `${name}.ts`)).href);
  return { NODE_OPTIONS: urls.map((url) => `--import=${url}`).join(' '), TEST_FAULTS: folder };
}
