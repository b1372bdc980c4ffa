/** Stored data that is lost, damaged, outdated, or that of another store. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { changeStored } from '../../support/stored/changed-value.ts';
import { foundApart } from '../../support/stored/found-apart.ts';
import type { Fault, Log, Metric, Observers, Victims } from '../fault.ts';
import { THREE_NODES } from '../flags.ts';
import {
  copyData,
  damageStorage,
  dataOf,
  flipBits,
  restartWithFile,
  whileStopped,
  wipe,
} from '../inject/files.ts';
import { replaceNode } from '../inject/members.ts';
import { shutDown } from '../inject/processes.ts';
import { send } from '../inject/requests.ts';
import { atVictims, compared, equals, grows, memberIsSilent, TERMINAL } from '../symptoms.ts';
import { follower, followerNode, node, nodeOf, storage } from '../victims.ts';

/** A byte of the first record, after the header of a segment. */
const FIRST_RECORD_BYTE = 4096 + 60;

const storageBeside = (consensus: string): string => consensus.replace('consensus', 'storage');

const storageOfFollower: Victims = async (cluster, turn) =>
  (await follower(cluster, turn)).map(storageBeside);

const atItsConsensus: Observers = ({ cluster, victims }) =>
  victims.filter((name) => cluster.member(name).app === 'consensus');

const ITS_CONSENSUS: Log = { title: 'its consensus', writers: atItsConsensus };
const ITS_STORAGE: Log = { title: 'the storage', writers: atVictims };
const LOG_IS_REPAIRED = equals('kvstore_raft_log_repairs_total', 1, atItsConsensus);

/** The victim restarts, and its counters with it. */
function growsFromZero(metric: string): Metric {
  return compared(`\`${metric}\` grows`, { metric, at: atVictims }, (count) => count > 0);
}

export const data: readonly Fault[] = [
  {
    name: 'lost-member-data',
    victims: followerNode,
    async inject(target) {
      await whileStopped(target, () => wipe(target));
      return () => replaceNode(target);
    },
    symptom: {
      title: 'the data directory of a member is lost',
      problem: 'directory-new',
      log: ITS_CONSENSUS,
      line: 'the data directory of NODE is new, but NODE knows a cluster in which another disk had this name, or it was removed: this member does not take part',
      metric: memberIsSilent('consensus'),
    },
  },
  {
    name: 'lost-storage-data',
    victims: storage,
    inject: (target) => whileStopped(target, () => wipe(target, 'storage')),
    symptom: {
      title: 'the data directory of a storage is lost',
      log: ITS_STORAGE,
      line: 'the data directory of this storage is new',
      metric: growsFromZero('kvstore_storage_pulls_total'),
    },
  },
  {
    name: 'damaged-log',
    victims: follower,
    inject: (target) =>
      whileStopped(target, () => {
        const log = dataOf(target, 'consensus/g0/log');
        const segments = readdirSync(log).filter((file) => file.endsWith('.log'));
        flipBits(join(log, segments.toSorted()[0] as string), FIRST_RECORD_BYTE);
      }),
    symptom: {
      title: 'the log of a member is damaged',
      log: ITS_CONSENSUS,
      line: 'the log is damaged in FILE at byte N, …',
      metric: LOG_IS_REPAIRED,
    },
  },
  {
    name: 'damaged-storage',
    victims: storage,
    inject: damageStorage,
    symptom: {
      title: 'the data of a storage is damaged',
      log: ITS_STORAGE,
      line: 'the data of NODE is damaged or has diverged from the leader: rebuilding it',
      metric: growsFromZero('kvstore_storage_fences_total'),
    },
  },
  {
    name: 'changed-value',
    victims: storageOfFollower,
    async inject(target) {
      await send(target, 'PUT', 'keys/spoilt', 'a right value');
      await target.cluster.untilEqual();
      const label = `dev/g0/${nodeOf(target)}`;
      await whileStopped(target, () =>
        changeStored(dataOf(target), label, 'a right value', 'a wrong value'),
      );
    },
    symptom: {
      title: 'a storage has other data than the others, as after a fault of its memory',
      log: {
        title: 'the storage beside the leader',
        writers: async ({ cluster }) => [storageBeside(await cluster.leader())],
      },
      line: 'the storages hold different data: each is now comparing its own copy',
      metric: grows('kvstore_storage_differences_total', ({ cluster }) => cluster.names('storage')),
    },
  },
  {
    name: 'damaged-identity',
    victims: follower,
    inject: (target) => restartWithFile(target, dataOf(target, 'consensus/identity.json'), '{'),
    symptom: {
      title: '`identity.json` of a member cannot be read',
      problem: 'member-silent',
      log: TERMINAL,
      line: 'PROCESS cannot start; restarting it: kvstore: PATH cannot be read (DATA_DIR_DAMAGED). …',
      metric: memberIsSilent('consensus'),
    },
  },
  {
    name: 'older-copy',
    victims: followerNode,
    async inject(target) {
      const [consensus = ''] = await atItsConsensus(target);
      const starts = (): number => target.cluster.log(consensus).split('consensus serves').length;
      const start = await shutDown(target);
      const putBack = copyData(target);
      const before = starts();
      await start();
      // Once the member takes part, the others have recorded its start.
      await eventually(`${consensus} takes part`, () => starts() > before);
      await putBack();
    },
    symptom: {
      title: 'an old copy of a disk is put back',
      log: ITS_CONSENSUS,
      line: 'the data directory is an older copy, put back: …',
      metric: LOG_IS_REPAIRED,
    },
  },
  {
    name: 'storage-of-another-store',
    victims: storage,
    spoilsCluster: true,
    async inject(target) {
      const path = dataOf(target, 'storage/identity.json');
      const own = readFileSync(path);
      await whileStopped(target, () => foundApart(path));
      return () => whileStopped(target, () => writeFileSync(path, own));
    },
  },
  {
    name: 'second-store',
    victims: node('node-3'),
    inject: (target) =>
      whileStopped(target, () => {
        foundApart(dataOf(target, 'consensus/identity.json'));
        foundApart(dataOf(target, 'storage/identity.json'));
      }),
    alerts: { fires: ['OtherStore'], flags: THREE_NODES, minutes: 1.5 },
  },
];
