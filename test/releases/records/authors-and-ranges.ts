/**
 * Adds what 0.7.0 can write to the store of `every-record.ts`, and reads it back: revisions with authors and messages, a
 * transaction that replaces a folder, and a role that may read history.
 */
import { eventually } from '@kvstore/testing';
import { type Answer, answerOf, type Answers, call, senderTo } from './every-record.ts';

/** One folder is written before the backup, and the other one only to the log. */
export const NOTE_FOLDERS = ['in-segments/', 'in-log/'] as const;

const IN_NOTES = 'namespace=notes';
/** More than a transaction could have below feature level 33. */
const OPERATIONS = 600;

/** Leaves one key in the folder. */
export async function writeAuthorsAndRanges(rest: string, folder: string): Promise<void> {
  const send = senderTo(rest);
  await send('PUT', 'admin/roles/historian', { json: { permissions: ['kvstore:history'] } });
  const brief = `keys/${folder}brief?${IN_NOTES}`;
  await send('PUT', `${brief}&ttl=1s`, { body: 'expires' });
  await eventually('the expiry has its revision', async () => {
    const history = await send('GET', `history/${folder}brief?${IN_NOTES}`);
    return history.includes('(expiry)');
  });
  const message = encodeURIComponent('first draft ✓');
  await send('PUT', `keys/${folder}text?${IN_NOTES}&message=${message}`, { body: 'draft' });
  const listing = await send('GET', `keys?prefix=${folder}&${IN_NOTES}`);
  const { revision } = JSON.parse(listing) as { revision: number };
  const deletes = Array.from({ length: OPERATIONS }, (_, n) => ({
    type: 'delete',
    key: `${folder}absent/${n}`,
  }));
  await send('POST', 'transaction', {
    json: {
      namespace: 'notes',
      message: 'replace the folder',
      if_unchanged: [{ prefix: folder, revision, count: 1 }],
      operations: [{ type: 'put', key: `${folder}text`, value: 'final' }, ...deletes],
    },
  });
}

export async function readAuthors(rest: string): Promise<Answers> {
  const answers: Record<string, Answer> = {};
  for (const folder of NOTE_FOLDERS) {
    for (const path of [`history/${folder}text?`, `revisions?prefix=${folder}&`]) {
      answers[path + IN_NOTES] = await answerOf(await call(rest, path + IN_NOTES), path);
    }
  }
  return answers;
}
