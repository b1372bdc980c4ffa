/** A target in memory. */
import { buffer } from 'node:stream/consumers';
import { BackupError } from '../backup-error.ts';
import type { BackupTarget, StoredObject } from './backup-target.ts';

export class MemoryTarget implements BackupTarget {
  readonly name = 'memory';
  readonly objects = new Map<string, Uint8Array>();
  /** Called before each change. It may throw, like a target that fails. */
  onChange: (change: 'put' | 'remove', path: string) => void = () => {};

  async put(path: string, parts: AsyncIterable<Uint8Array>): Promise<void> {
    const bytes = await buffer(parts);
    this.onChange('put', path);
    this.objects.set(path, bytes);
  }

  async *get(path: string, offset = 0): AsyncGenerator<Uint8Array, void, undefined> {
    const bytes = this.objects.get(path);
    if (bytes === undefined) throw new BackupError('NOT_FOUND', `${path} is not there`, 'None.');
    yield bytes.subarray(offset);
  }

  async *list(prefix: string, after = ''): AsyncGenerator<StoredObject, void, undefined> {
    for (const path of [...this.objects.keys()].sort()) {
      const bytes = this.objects.get(path);
      if (path.startsWith(prefix) && path > after && bytes !== undefined)
        yield { path, bytes: bytes.length };
    }
  }

  async remove(path: string): Promise<void> {
    this.onChange('remove', path);
    this.objects.delete(path);
  }

  async close(): Promise<void> {}
}
