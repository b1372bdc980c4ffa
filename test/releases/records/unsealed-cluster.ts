/** A stopped cluster without a key and without backups, whose logs, segments and archive have the markers in plain text. */
import { Cluster, type Layout } from '../../support/cluster.ts';
import { writeMarkers } from '../../support/stored/encrypted-data.ts';
import { untilFeatureLevel } from './every-feature.ts';
import { type ReleasedCluster, removeRunFiles } from './killed-cluster.ts';

export const ROUNDS = ['a', 'b'] as const;
/** Compression could hide plain text from the search. */
export const FLUSHES = { KVSTORE_MEMTABLE_SIZE: '1MB', KVSTORE_COMPRESSION: 'none' };

export async function recordUnsealedCluster(
  { supervisor, level }: ReleasedCluster,
  layout: Layout,
  dataDir: string,
): Promise<{ readonly timeMs: number }> {
  const cluster = await Cluster.start({ dataDir, layout, env: FLUSHES, main: supervisor });
  const [rest = ''] = cluster.http;
  await untilFeatureLevel(rest, level);
  for (const round of ROUNDS) await writeMarkers(rest, round);
  await cluster.untilEqual();
  await cluster.stop();
  removeRunFiles(dataDir);
  return { timeMs: Date.now() };
}
