/**
 * A node that was killed just after it was sent a transaction which writes a million index rows. Since 0.4.0, the work limit
 * refuses that transaction. Before, it entered the log, and no node could apply it in 512 MiB.
 */
import { join } from 'node:path';
import { eventually, filesMatching } from '@kvstore/testing';
import { Member } from '../../support/member.ts';
import { call, senderTo } from './every-record.ts';

export const PUTS = 512;

const INDEXES = 8;
const TAGGED = JSON.stringify({ tags: Array.from({ length: 256 }, (_, n) => `t${n}`) });

export interface PoisonedStore {
  readonly timeMs: number;
  readonly isRefused?: boolean;
}

export async function recordPoisonedStore(build: string, dataDir: string): Promise<PoisonedStore> {
  const node = await Member.start({ dataDir, build });
  for (let n = 0; n < INDEXES; n++) {
    const json = { prefix: 'p/', fields: ['each:/tags'] };
    await senderTo(node.rest)('PUT', `admin/indexes/tags-${n}`, { json, login: null });
  }
  const operations = Array.from({ length: PUTS }, (_, n) => ({
    type: 'put',
    key: `p/${n}-`.padEnd(40, 'k'),
    value: TAGGED,
    content_type: 'application/json',
  }));
  let isRefused = false;
  const sent = call(node.rest, 'transaction', { method: 'POST', json: { operations }, login: null })
    .then(({ ok }) => (isRefused = !ok))
    .catch(() => undefined);
  const log = join(dataDir, 'data/standalone/consensus');
  const lastKey = new RegExp(`p/${PUTS - 1}-k`);
  await eventually(
    'the transaction is refused or in the log',
    () => isRefused || filesMatching(log, lastKey).length > 0,
  );
  await node.kill();
  await sent;
  return { timeMs: Date.now(), isRefused };
}
