/**
 * The bytes of a file or of standard input, which is `-`. `bytesOf` reads them once. `withSource`
 * lets them be read repeatedly, even from a pipe.
 */
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { type FileHandle, open, stat, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CommandError } from '../../command-error.ts';

/** Each call reads from the start. */
export type Source = () => AsyncIterable<Uint8Array>;

const MEMORY_BYTES_MAX = 16 * 1024 * 1024;
const CHUNK_BYTES = 65_536;

export async function* bytesOf(path: string): AsyncGenerator<Uint8Array> {
  try {
    yield* path === '-' ? process.stdin : createReadStream(path);
  } catch (error) {
    throw new CommandError(`cannot read ${path} (${(error as NodeJS.ErrnoException).code})`);
  }
}

export async function isRegularFile(path: string): Promise<boolean> {
  return path !== '-' && (await stat(path).catch(() => undefined))?.isFile() === true;
}

/**
 * Calls `use` with a source that can be read repeatedly. A pipe is buffered first: up to
 * `MEMORY_BYTES_MAX` in memory, and the rest in a temporary file.
 */
export async function withSource(
  path: string,
  use: (source: Source) => Promise<void>,
): Promise<void> {
  if (await isRegularFile(path)) return use(() => bytesOf(path));
  const chunksInMemory: Uint8Array[] = [];
  let bytes = 0;
  let overflowFile: FileHandle | undefined;
  try {
    for await (const chunk of bytesOf(path)) {
      bytes += chunk.length;
      if (bytes <= MEMORY_BYTES_MAX) chunksInMemory.push(chunk);
      else {
        overflowFile ??= await openUnlinkedFile().catch(throwSpoolError);
        await overflowFile.appendFile(chunk).catch(throwSpoolError);
      }
    }
    await use(async function* () {
      yield* chunksInMemory;
      if (overflowFile !== undefined) yield* chunksOf(overflowFile);
    });
  } finally {
    await overflowFile?.close();
  }
}

/** Opens an unlinked temporary file, which disappears however the process exits. */
async function openUnlinkedFile(): Promise<FileHandle> {
  const path = join(tmpdir(), `kvstore-import-${randomUUID()}`);
  const file = await open(path, 'wx+', 0o600);
  await unlink(path);
  return file;
}

/** Does not use a stream, because a stream that ends early closes the file. */
async function* chunksOf(file: FileHandle): AsyncGenerator<Uint8Array> {
  for (let position = 0; ;) {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(CHUNK_BYTES), { position });
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

function throwSpoolError({ code }: NodeJS.ErrnoException): never {
  throw new CommandError(
    `cannot copy the input into ${tmpdir()} (${code}): import a file, or set TMPDIR to a folder with enough free space`,
  );
}
