/**
 * A store with the states of feature level 21. It was a standby, and was promoted while it built a unique index. Then it
 * shared an active-active namespace, and was started from an older copy of its disk.
 */
import { cpSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import type { MemberOptions, Member } from '../../support/member.ts';
import { withoutFields } from './every-definition.ts';
import { type Answer, answerOf, type Answers, call, senderTo } from './every-record.ts';
import { startPair, startRegion, untilAccepted, untilCopied, WITH_TOKEN } from './regions.ts';

/** The store's folder in the fixture. */
export const PROMOTED = 'promoted';

/** The build has to last until the promotion arrives. `stored-regions` checks that it did. */
const INDEXED_KEYS = 10_000;
const BATCH_KEYS = 500;

type Options = Pick<MemberOptions, 'dataDir' | 'build'>;

/** Leaves the store in the folder `PROMOTED`, and returns what the release answers there. */
export async function recordPromotedStore(options: Options): Promise<Answers> {
  const scratch = join(options.dataDir, 'scratch');
  const [first, second] = [join(scratch, 'first'), join(scratch, 'second')];
  await promoteDuringBuild({ ...options, dataDir: first });
  mkdirSync(second);
  renameSync(join(first, 'standby'), join(second, 'partner'));
  const answers = await startFromOlderDisk({ ...options, dataDir: second });
  renameSync(join(second, 'partner'), join(options.dataDir, PROMOTED));
  rmSync(scratch, { recursive: true });
  return answers;
}

export async function readPromotedStore(rest: string): Promise<Answers> {
  const answers: Record<string, Answer> = {};
  const requests = {
    index: ['admin/indexes/number', {}],
    'a duplicate in the index': ['keys/twin', { method: 'PUT', json: { number: 1 } }],
    'active-active namespaces': ['admin/active', {}],
  } as const;
  for (const [name, [path, request]] of Object.entries(requests)) {
    answers[name] = await answerOf(await call(rest, path, { ...WITH_TOKEN, ...request }), path);
  }
  return withoutFields(answers, /^(age_ms|gateway)$/);
}

async function promoteDuringBuild(options: Options): Promise<void> {
  const { primary, peer } = await startPair({ ...options, primaryEnv: {} }, 'standby');
  const send = senderTo(primary.rest);
  for (let first = 0; first < INDEXED_KEYS; first += BATCH_KEYS) {
    const entries = Array.from({ length: BATCH_KEYS }, (_, n) => ({
      key: String(first + n),
      value: `{"number":${first + n}}`,
    }));
    await send('POST', 'batch/put?timeout=60s', { ...WITH_TOKEN, json: { entries } });
  }
  const index = { fields: ['number:/number'], unique: true };
  await send('PUT', 'admin/indexes/number', { ...WITH_TOKEN, json: index });
  await untilAnswered(primary, 'admin/indexes/number', '"ready"');
  await untilAccepted(peer, 'POST', 'admin/mirror/follow');
  await untilAnswered(peer, 'admin/indexes/number', '"state"');
  const forced = { ...WITH_TOKEN, json: { force: true } };
  await senderTo(peer.rest)('POST', 'admin/mirror/promote', forced);
  await untilAnswered(peer, 'admin/indexes/number', '"ready"');
  await Promise.all([primary.stop(), peer.stop()]);
}

async function startFromOlderDisk(options: Options): Promise<Answers> {
  const start = () => startPair({ ...options, primaryEnv: {} }, 'partner');
  const [disk, copy] = [join(options.dataDir, 'partner/data'), join(options.dataDir, 'copy')];

  // An empty store would demote itself, because its peer has followed another one.
  const alone = await startRegion(options, '');
  await senderTo(alone.rest)('PUT', 'keys/own', { ...WITH_TOKEN, body: 'own' });
  await alone.stop();

  let { primary, peer } = await start();
  for (const node of [primary, peer]) await untilAccepted(node, 'PUT', 'admin/active/carts');
  await Promise.all([primary.stop(), peer.stop()]);
  cpSync(disk, copy, { recursive: true });

  ({ primary, peer } = await start());
  await senderTo(peer.rest)('PUT', 'keys/lost?namespace=carts', { ...WITH_TOKEN, body: 'plums' });
  await untilCopied(primary, 'lost', 'carts');
  await Promise.all([primary.stop(), peer.stop()]);
  rmSync(disk, { recursive: true });
  renameSync(copy, disk);

  ({ primary, peer } = await start());
  await untilAnswered(peer, 'admin/active', '"stopped"');
  const answers = await readPromotedStore(peer.rest);
  await Promise.all([primary.stop(), peer.stop()]);
  return answers;
}

async function untilAnswered({ rest }: Member, path: string, part: string): Promise<void> {
  let text = '';
  await eventually(
    () => `the answer to ${path} has ${part}: ${text}`,
    async () => (text = await (await call(rest, path, WITH_TOKEN)).text()).includes(part),
    120_000,
  );
}
