/**
 * Receives the files of a snapshot. An interrupted restore resumes: a file's `received` bytes were
 * on disk before this run, and are skipped. A power failure may have damaged them, so a resumed
 * file that fails verification is downloaded once more from the start.
 */
import type { ReceivedSnapshot } from '@kvstore/lsm';
import { BackupError } from '../backup-error.ts';
import { readAhead } from '../objects/read-ahead.ts';

export type Incoming = Pick<ReceivedSnapshot, 'files' | 'write' | 'finish'>;

/**
 * Streams the bytes of the file with this SHA-256, from the offset `from` on. A part stays valid
 * while the next one is read.
 */
export type ReadFile = (sha256: string, from: number) => AsyncIterable<Uint8Array>;

/**
 * Rejects with `BackupError` DAMAGED if a file differs from the manifest. While one file is made
 * durable and verified, the next one is read.
 */
export async function receiveFiles(snapshot: Incoming, read: ReadFile): Promise<void> {
  // Resolves to whether the file that was written last matches the manifest.
  let verification: Promise<boolean> = Promise.resolve(true);
  try {
    for (const [fileIndex, { received: bytesOnDisk }] of snapshot.files.entries()) {
      await write(snapshot, fileIndex, read, bytesOnDisk);
      const isPreviousIntact = await verification;
      if (!isPreviousIntact) await retryOrThrow(snapshot, fileIndex - 1, read);
      verification = snapshot.finish(fileIndex);
      // Prevent an unhandled rejection, because `verification` may reject before it is awaited.
      verification.catch(() => undefined);
    }
    const isLastIntact = await verification;
    if (!isLastIntact) await retryOrThrow(snapshot, snapshot.files.length - 1, read);
  } finally {
    // Leave no verification running after an error.
    await verification.catch(() => undefined);
  }
}

/**
 * Handles a file that failed verification. Unless the file was resumed and a full download repairs
 * it, the backup is damaged.
 */
async function retryOrThrow(snapshot: Incoming, fileIndex: number, read: ReadFile): Promise<void> {
  const { sha256, received } = snapshot.files[fileIndex] as ReceivedSnapshot['files'][number];
  const wasResumed = received > 0;
  if (wasResumed) {
    await write(snapshot, fileIndex, read, 0);
    if (await snapshot.finish(fileIndex)) return;
  }
  throw damaged(sha256, 'its content does not match its name');
}

async function write(
  snapshot: Incoming,
  fileIndex: number,
  read: ReadFile,
  from: number,
): Promise<void> {
  const { sha256, bytes } = snapshot.files[fileIndex] as ReceivedSnapshot['files'][number];
  let at = from;
  if (at === bytes) return;
  for await (const part of readAhead(read(sha256, from))) {
    if (at + part.length > bytes) throw damaged(sha256, `it is longer than ${bytes} bytes`);
    await snapshot.write(fileIndex, at, part);
    at += part.length;
  }
  if (at < bytes) throw damaged(sha256, `it ends after ${at} of ${bytes} bytes`);
}

function damaged(sha256: string, why: string): BackupError {
  return new BackupError(
    'DAMAGED',
    `file ${sha256} of the backup is damaged: ${why}`,
    'Restore another backup, and the log after it.',
  );
}
