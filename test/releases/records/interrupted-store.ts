/**
 * A store that stopped in the middle of the work of feature level 30: one quota for folders is counting, the counters of a
 * deleted one are being removed, and an upload into a folder is unfinished. Its large value has a reference of level 28.
 */
import { request } from 'node:http';
import { eventually } from '@kvstore/testing';
import { Member } from '../../support/member.ts';
import { senderTo } from './every-record.ts';

/** Each has one key. Counting that many takes longer than stopping the node. */
export const FOLDERS = 60_000;
export const LARGE_VALUE = '0123456789'.repeat(30_000);
/** The part of the unfinished upload that has arrived: one chunk. */
export const UPLOADED_BYTES = 256 * 1024;

const BATCH_KEYS = 500;

interface FolderQuota {
  readonly counting?: boolean;
  readonly usage: {
    readonly used_keys?: number;
    readonly used_bytes?: number;
    readonly upload_bytes?: number;
  };
}

/** The store has no users. */
function anonymousSenderTo(rest: string) {
  const send = senderTo(rest);
  return (method: string, path: string, json?: unknown) =>
    send(method, path, { json, login: null });
}

export async function readFolder(
  rest: string,
  prefix: string,
  folder: string,
): Promise<FolderQuota> {
  const path = `admin/folder-quotas/default?prefix=${prefix}&folder=${folder}`;
  const answer = await anonymousSenderTo(rest)('GET', path);
  return JSON.parse(answer) as FolderQuota;
}

/** Returns when the node stopped. */
export async function recordInterruptedStore(
  build: string,
  dataDir: string,
): Promise<{ readonly timeMs: number }> {
  const setQuota = ({ rest }: Member, prefix: string, timeout = '10s') =>
    anonymousSenderTo(rest)('PUT', `admin/folder-quotas/default?timeout=${timeout}`, {
      prefix,
      bytes: 2_000_000,
    });

  let node = await Member.start({ dataDir, build });
  await setQuota(node, 'files/');
  await senderTo(node.rest)('PUT', 'keys/files/ann/large', { body: LARGE_VALUE, login: null });
  await killDuringUpload(node);

  node = await Member.start({ dataDir, build });
  const send = anonymousSenderTo(node.rest);
  await setQuota(node, 'orgs/');
  for (let first = 0; first < FOLDERS; first += BATCH_KEYS) {
    const entries = Array.from({ length: BATCH_KEYS }, (_, n) => ({
      key: `orgs/1/${first + n}`,
      value: '',
    }));
    await send('POST', 'batch/put', { entries });
  }
  // With a longer time limit, the answer would wait until all keys are counted.
  await setQuota(node, 'orgs/1/', '100ms');
  // Counters are removed only while no quota is counting.
  await send('DELETE', 'admin/folder-quotas/default?prefix=orgs/');
  await node.stop();
  return { timeMs: Date.now() };
}

async function killDuringUpload(node: Member): Promise<void> {
  const headers = { 'content-length': 4 * UPLOADED_BYTES };
  const upload = request(node.url('files/bea/unfinished'), { method: 'PUT', headers });
  const broken = new Promise((resolve) => upload.once('error', resolve));
  upload.write(Buffer.alloc(1.5 * UPLOADED_BYTES));
  await eventually('a chunk is stored', async () => {
    const { usage } = await readFolder(node.rest, 'files/', 'bea');
    return usage.upload_bytes === UPLOADED_BYTES;
  });
  await node.kill();
  await broken;
}
