/** What a node does when it finds its log damaged: real files, real process. */
import {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  truncateSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const WRITES = 20;

describe('a damaged log', () => {
  const directory = directoryForEachTest();
  let segment: string;

  beforeEach(async () => {
    const node = await Member.start({ dataDir: directory.path });
    for (let i = 0; i < WRITES; i++) {
      const answer = await fetch(node.url(`key-${i}`), { method: 'PUT', body: `value-${i}` });
      expect(answer.status).toBe(201);
    }
    const logs = join(directory.path, 'data/standalone/consensus/g0/log');
    await eventually('the note is level', async () => {
      const note = readFileSync(join(logs, 'durable-note'));
      const metrics = await node.metricsPage();
      const durable = /^kvstore_raft_durable_index\{[^}]*\} (\d+)/m.exec(metrics)?.[1];
      return note.length > 0 && note.readUInt32BE(4) === Number(durable);
    });
    await node.kill();
    const first = readdirSync(logs)
      .filter((name) => name.endsWith('.log'))
      .toSorted()[0];
    segment = join(logs, first as string);
  });

  const offsetOf = (text: string): number => readFileSync(segment).indexOf(text);

  const flip = (offset: number): void => {
    const file = openSync(segment, 'r+');
    const byte = Buffer.alloc(1);
    readSync(file, byte, 0, 1, offset);
    byte[0]! ^= 0x10;
    writeSync(file, byte, 0, 1, offset);
    closeSync(file);
  };

  test('with a flipped bit in the middle keeps the node from starting, and names file and record', async () => {
    flip(offsetOf('value-7'));
    const { code, output } = await Member.startFails({ dataDir: directory.path });
    expect(code).not.toBe(0);
    const lines = output.trim().split('\n');
    expect(lines).toHaveLength(1);
    expect(output).toContain(segment.split('/').at(-1));
    expect(output).toMatch(/record/i);
    expect(output).toContain('DATA_DIR_DAMAGED');
  });

  test('with a torn last record that was never acknowledged is cut, and says so', async () => {
    const bytes = readFileSync(segment);
    // What a machine that died during a write may leave: the first bytes of a record, at the place
    // of the next one. Records begin at multiples of eight.
    const next = Math.ceil((bytes.findLastIndex((byte) => byte !== 0) + 1) / 8) * 8;
    const firstRecord = bytes.subarray(4096, 4096 + 40);
    const file = openSync(segment, 'r+');
    writeSync(file, firstRecord, 0, firstRecord.length, next);
    closeSync(file);
    const node = await Member.start({ dataDir: directory.path });
    for (let i = 0; i < WRITES; i++) {
      expect(await (await fetch(node.url(`key-${i}`))).text()).toBe(`value-${i}`);
    }
    expect(node.output).toContain('cut a torn record');
    await node.kill();
  });

  test('with a truncated header keeps the node from starting, and names the file', async () => {
    truncateSync(segment, 10);
    const { code, output } = await Member.startFails({ dataDir: directory.path });
    expect(code).not.toBe(0);
    expect(output).toContain(segment.split('/').at(-1));
    expect(output).toContain('DATA_DIR_DAMAGED');
  });

  // Within 20 ms of a kill the note may lag behind, and a single node has no peer to ask: ADR 6.
  test('with its last acknowledged record flipped never silently loses it', async () => {
    flip(offsetOf('value-19'));
    const { code, output } = await Member.startFails({ dataDir: directory.path });
    expect(code).not.toBe(0);
    expect(output).toContain('DATA_DIR_DAMAGED');
  });
});
