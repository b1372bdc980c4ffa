/**
 * The JetStream disk limit of each nats-server: twice the size of the archived log, to leave room
 * for data that is about to be deleted or was left by an earlier cluster. At the limit, archiving
 * pauses, but writes continue.
 */
import { loadConfig, processSources } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import type { Environment } from '../cli/arguments.ts';

const PARTS = 2;

/**
 * Uses the defaults if the configuration is invalid, because the consensus processes report that
 * error themselves.
 */
export async function fileStoreBytes(environment: Environment): Promise<number> {
  const sources = { ...processSources(), argv: [], env: environment };
  const nothing = { ...sources, env: {}, readFile: () => undefined };
  const outcome = await loadConfig(FEATURE_OPTIONS, sources).catch(() =>
    loadConfig(FEATURE_OPTIONS, nothing),
  );
  return outcome.kind === 'config' ? PARTS * outcome.config.eventLogSize : 0;
}
