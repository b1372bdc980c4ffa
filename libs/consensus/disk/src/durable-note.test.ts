import { ManualTimers, MemoryDisk, stoppedClock } from '@kvstore/testing';
import { decodeNote, DurableNote } from './durable-note.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a slow write that ends during close starts no further write', async () => {
  const disk = new MemoryDisk();
  const timers = new ManualTimers();
  const errors: unknown[] = [];
  const time = { clock: stoppedClock, timers };
  const open = () => DurableNote.open(disk, '', time, (error) => errors.push(error));
  const note = await open();
  note.write(1);
  timers.fire();
  note.write(2);
  await note.close();
  expect(timers.pending).toEqual([]);
  expect((await open()).recoveredSequence).toBe(1);
  expect(errors).toEqual([]);
});

test('a timer is set only for a write within 20 ms of the last one, and for the rest of that time', async () => {
  const disk = new MemoryDisk();
  const timers = new ManualTimers();
  let nowMs = 0;
  const clock = { ...stoppedClock, monotonicMs: () => nowMs };
  const note = await DurableNote.open(disk, '', { clock, timers }, () => undefined);
  const state = async () => {
    await turn();
    return { noted: decodeNote(disk.peek('durable-note')), timers: timers.pending };
  };
  note.write(1);
  expect(await state()).toEqual({ noted: 1, timers: [] });
  nowMs = 20;
  note.write(2);
  expect(await state()).toEqual({ noted: 2, timers: [] });
  nowMs = 25;
  note.write(3);
  note.write(4);
  expect(await state()).toEqual({ noted: 2, timers: [15] });
  timers.fire();
  expect(await state()).toEqual({ noted: 4, timers: [] });
});
