import { ManualTimers, MemoryDisk } from '@kvstore/testing';
import { DurableNote } from './durable-note.ts';

test('a slow write that ends during close starts no further write', async () => {
  const disk = new MemoryDisk();
  const timers = new ManualTimers();
  const errors: unknown[] = [];
  const open = () => DurableNote.open(disk, '', timers, (error) => errors.push(error));
  const note = await open();
  note.write(1);
  timers.fire();
  note.write(2);
  await note.close();
  expect(timers.pending).toEqual([]);
  expect((await open()).recoveredSequence).toBe(1);
  expect(errors).toEqual([]);
});
