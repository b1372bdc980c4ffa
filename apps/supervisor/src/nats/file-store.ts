/**
 * The JetStream disk limit of each nats-server: twice the size of the archived log, to leave room
 * for data that is about to be deleted or was left by an earlier cluster. At the limit, archiving
 * pauses, but writes continue.
 */
import { loadConfig, processSources } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import type { Environment } from '../cli/arguments.ts';

const SIZE_FACTOR = 2;

/**
 * Uses the defaults if the configuration is invalid, because the consensus processes report that
 * error themselves.
 */
export async function fileStoreBytes(environment: Environment): Promise<number> {
  const sources = { ...processSources(), argv: [], env: environment };
  const emptySources = { ...sources, env: {}, readFile: () => undefined };
  const outcome = await loadConfig(FEATURE_OPTIONS, sources).catch(() =>
    loadConfig(FEATURE_OPTIONS, emptySources),
  );
  // Other outcomes come only from flags such as `--help`, and `argv` is empty here.
  return outcome.kind === 'config' ? SIZE_FACTOR * outcome.config.eventLogSize : 0;
}
