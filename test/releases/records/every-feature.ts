/** Writes and reads all that a release can store, according to its feature level. */
import { DEFINITIONS_LEVEL } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import { CLAIMS_AND_WORK_LEVEL, readClaims, writeClaimsAndWork } from './claims-and-work.ts';
import { readEveryDefinition, writeEveryDefinition } from './every-definition.ts';
import {
  ADMIN,
  type Answers,
  call,
  readEveryRecord,
  readKeys,
  writeEveryRecord,
} from './every-record.ts';
import {
  FOLDERS_AND_ORDER_LEVEL,
  readFoldersAndOrder,
  writeFoldersAndOrder,
} from './folders-and-order.ts';
import {
  LATER_KEYS,
  LATER_RECORDS_LEVEL,
  readLaterDefinitions,
  writeLaterDefinitions,
  writeLaterKeys,
} from './later-records.ts';

/** The session of a gateway that is gone holds the feature level back until it expires. */
const LEVEL_RISES_MS = 180_000;

export async function untilFeatureLevel(rest: string, level: number): Promise<void> {
  let status: { feature_level?: number } = {};
  await eventually(
    () => `the feature level is ${level}: ${JSON.stringify(status)}`,
    async () => {
      status = (await (await call(rest, 'admin/status')).json()) as typeof status;
      return status.feature_level === level;
    },
    LEVEL_RISES_MS,
  );
}

/** Returns the id of the lease that stays. */
export async function writeEveryFeature(rest: string, level: number): Promise<number> {
  const lease = await writeEveryRecord(rest);
  if (level >= DEFINITIONS_LEVEL) await writeEveryDefinition(rest);
  if (level >= LATER_RECORDS_LEVEL) {
    await writeLaterDefinitions(rest);
    await writeLaterKeys(rest);
  }
  if (level >= CLAIMS_AND_WORK_LEVEL) await writeClaimsAndWork(rest);
  if (level >= FOLDERS_AND_ORDER_LEVEL) await writeFoldersAndOrder(rest);
  return lease;
}

/** `level` is the level at which the store was filled. */
export function readEveryFeature(rest: string, level: number, lease: number): Promise<Answers[]> {
  const reads = [readEveryRecord(rest, lease)];
  if (level >= DEFINITIONS_LEVEL) reads.push(readEveryDefinition(rest));
  if (level >= LATER_RECORDS_LEVEL) {
    reads.push(readLaterDefinitions(rest), readKeys(rest, ADMIN, LATER_KEYS));
  }
  if (level >= CLAIMS_AND_WORK_LEVEL) reads.push(readClaims(rest));
  if (level >= FOLDERS_AND_ORDER_LEVEL) reads.push(readFoldersAndOrder(rest));
  return Promise.all(reads);
}
