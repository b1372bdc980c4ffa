import { readFileSync, writeFileSync } from 'node:fs';

/** Rewrites an `identity.json` as if its cluster had been founded separately, under the same name. */
export function foundApart(path: string): void {
  const identity = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
  if ('cluster_id' in identity) identity['cluster_id'] = '11111111-2222-4333-8444-555555555555';
  if ('cluster_tag' in identity) identity['cluster_tag'] = 4_711;
  delete identity['checksum'];
  writeFileSync(path, JSON.stringify(identity));
}
