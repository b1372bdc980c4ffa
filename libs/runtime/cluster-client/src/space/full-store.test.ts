import { SpaceLevel, WriteClass } from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { eventually } from '@kvstore/testing';
import type { NodeStatus } from '../kv-cluster.ts';
import type { PendingWrite } from '../outstanding-batch.ts';
import { FullStore } from './full-store.ts';

const { growing, deleting, essential } = WriteClass;
const SPACE = { level: SpaceLevel.low, admission: SpaceLevel.low, isHeldForBackup: false };

async function refusedBy(leader: object, storage?: object): Promise<FullStore> {
  const consensus = { role: 'leader', term: 2, ...leader };
  const store = new FullStore({
    definitionKinds: DEFINITION_KINDS,
    term: () => 2,
    requestStatuses: async () => [{ consensus, storage } as NodeStatus],
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    onFatal: (error) => expect(error).toBeUndefined(),
  });
  store.onRefused();
  await eventually('the members have answered', () => store.isKnown);
  return store;
}

const transaction = (kind: string, step: object) => ({ kind, success: [], failure: [step] });
const definition = (kind: string, change: string) => ({
  kind: 'change-definition',
  id: { kind },
  change: { kind: change },
});
const branch = transaction('branch', { kind: 'put' });
const release = { ...transaction('transaction', { kind: 'delete' }), allowance: 'releases' };

test.each([
  ['a transaction that only deletes', transaction('transaction', { kind: 'delete' }), deleting],
  ['a transaction that may add', transaction('transaction', { kind: 'add' }), growing],
  ['a put in a nested branch', transaction('nested-transaction', branch), growing],
  ['the release of a lock', release, essential],
  ['a new index', definition('index', 'set'), growing],
  ['the removal of an index', definition('index', 'delete'), essential],
  ['a quota', definition('quota', 'set'), essential],
])('classifies %s', async (_, command, expected) => {
  const store = await refusedBy({ space: SPACE });
  expect(store.classOf({ command } as PendingWrite)).toBe(expected);
});

test('declares no class to a leader of an earlier release, which would drop the proposal', async () => {
  const store = await refusedBy({});
  expect(store.classOf({ command: { kind: 'keep-alive' } } as PendingWrite)).toBe(growing);
});

test('a refusal tells only operators which standby holds history, and how to release it', async () => {
  const historyHolds = [{ sink: 'mirror-1', cursor: 7, isStandby: true }];
  const store = await refusedBy({ space: SPACE }, { historyHolds });
  expect(store.refusalOf(growing).operatorDetail).toMatch(
    /A standby holds the history after revision 7.*kvstore sink remove mirror-1/,
  );
  expect(store.refusalOf(growing).detail).toBe(
    'nothing was written: the disk is full: writes that add data are refused, but deletes and compaction work. Ask an operator to run `kvstore status`.',
  );
});

test('a refusal has a reason only if another leader would refuse too', async () => {
  const full = await refusedBy({ space: SPACE });
  expect(full.refusalOf(growing).extra).toEqual({ reason: 'store-full' });
  const onlyLeaderFull = await refusedBy({ space: { ...SPACE, admission: SpaceLevel.ample } });
  expect(onlyLeaderFull.refusalOf(growing).extra).toBeUndefined();
});

test.each([
  [{ spaceError: 'open log/spare: EMFILE' }, {}, 'has run out of file descriptors'],
  [{}, { flushError: 'worker: ENFILE' }, 'has run out of file descriptors'],
  [{}, { flushError: 'open 7.tmp: EACCES' }, 'cannot write its files'],
])('a refusal names a cause other than a full disk: %j %j', async (leader, storage, cause) => {
  const { detail, operatorDetail, extra } = (await refusedBy(leader, storage)).refusalOf(essential);
  expect(detail).toBe(
    `nothing was written: the store ${cause}. Ask an operator to run \`kvstore status\`.`,
  );
  expect(operatorDetail).toContain(Object.values({ ...leader, ...storage })[0]);
  expect(extra).toBeUndefined();
});

test('a refusal without any space left asks only operators to free some', async () => {
  const store = await refusedBy({ space: SPACE });
  const { detail, operatorDetail } = store.refusalOf(essential);
  expect(detail).toMatch(/^the disk of the leader is full.* Ask an operator/);
  expect(operatorDetail).toMatch(/^the disk of the leader is full.* Free space/);
});
