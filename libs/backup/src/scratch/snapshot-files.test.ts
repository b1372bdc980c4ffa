import { partsOf } from '../objects/parts.test-support.ts';
import { type Incoming, receiveFiles } from './snapshot-files.ts';

/** Files of ten bytes. */
class Files implements Incoming {
  readonly files: Incoming['files'];
  readonly steps: string[] = [];
  /** For each file, whether it is intact on each successive attempt to finish it. */
  readonly sound: boolean[][];

  constructor(...files: readonly { readonly received: number; readonly sound: boolean[] }[]) {
    this.files = files.map(({ received }, n) => ({ sha256: `${n}`, bytes: 10, received }));
    this.sound = files.map(({ sound }) => sound);
  }

  async write(file: number, offset: number): Promise<void> {
    this.steps.push(`write ${file} at ${offset}`);
  }

  async finish(file: number): Promise<boolean> {
    this.steps.push(`begin to finish ${file}`);
    await new Promise(setImmediate);
    this.steps.push(`finished ${file}`);
    return this.sound[file]?.shift() ?? false;
  }

  receive(): Promise<void> {
    return receiveFiles(this, (_, from) => partsOf(new Uint8Array(10 - from)));
  }
}

test('while a file is made durable, the next one is read', async () => {
  const files = new Files({ received: 0, sound: [true] }, { received: 4, sound: [true] });
  await files.receive();
  expect(files.steps).toEqual([
    'write 0 at 0',
    'begin to finish 0',
    'write 1 at 4',
    'finished 0',
    'begin to finish 1',
    'finished 1',
  ]);
});

test('a resumed file that turns out to be damaged is read again from the start', async () => {
  const files = new Files({ received: 4, sound: [false, true] }, { received: 0, sound: [true] });
  await files.receive();
  expect(files.steps.filter((step) => step.startsWith('write'))).toEqual([
    'write 0 at 4',
    'write 1 at 0',
    'write 0 at 0',
  ]);
});

test.each([
  [
    'a file',
    [
      { received: 0, sound: [false] },
      { received: 0, sound: [true] },
    ],
  ],
  [
    'the last file',
    [
      { received: 0, sound: [true] },
      { received: 4, sound: [false, false] },
    ],
  ],
])('%s that stays damaged fails the transfer once nothing is in flight', async (_, given) => {
  const files = new Files(...given);
  await expect(files.receive()).rejects.toMatchObject({ code: 'DAMAGED' });
  const of = (begin: string): number => files.steps.filter((step) => step.startsWith(begin)).length;
  expect(of('begin')).toBe(of('finished'));
});
