/**
 * How much of its disk each nats-server may fill: the archived log, and as much again for what is
 * about to be deleted or was left by an earlier cluster. Beyond that the archive waits, and writes
 * continue.
 */
import { loadConfig, processSources } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import type { Environment } from '../cli/arguments.ts';

const PARTS = 2;

/**
 * Derived from the configuration of the consensus processes, which report an invalid one
 * themselves.
 */
export async function fileStoreBytes(environment: Environment): Promise<number> {
  const sources = { ...processSources(), argv: [], env: environment };
  const nothing = { ...sources, env: {}, readFile: () => undefined };
  const outcome = await loadConfig(FEATURE_OPTIONS, sources).catch(() =>
    loadConfig(FEATURE_OPTIONS, nothing),
  );
  return outcome.kind === 'config' ? PARTS * outcome.config.eventLogSize : 0;
}
