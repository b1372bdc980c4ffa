import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import { Compression, Memtable, SegmentPart, type SegmentSource } from '@kvstore/lsm';
import { encodeUtf8 } from '@kvstore/std';
import { needsLinux, positionAt } from '@kvstore/testing';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import { OpenSegments, type OpenSegment } from './open-segments.ts';
import { SegmentDirectory } from './segment-directory.ts';
import { SegmentThread } from './segment-thread.ts';

const segment = (file: string, released: string[]): OpenSegment => ({
  file,
  memoryBytes: file.length,
  release: () => void released.push(file),
  onFileRemoved: () => undefined,
});

test('the segment that was read longest ago is closed', () => {
  const released: string[] = [];
  const open = new OpenSegments(2);
  const [a, b, c] = ['a', 'b', 'c'].map((name) => segment(name, released)) as [
    OpenSegment,
    OpenSegment,
    OpenSegment,
  ];
  for (const each of [a, b, a, c]) open.recordRead(each);
  expect(released).toEqual(['b']);
  open.unregister(a);
  open.recordRead(b);
  expect(released).toEqual(['b']);
  open.releaseAll();
  expect(released).toEqual(['b', 'c', 'b']);
});

test('segments stay open as long as their memory fits, and the last one in any case', () => {
  const released: string[] = [];
  const open = new OpenSegments(100, 4);
  const small = ['a', 'b', 'c', 'd'].map((name) => segment(name, released));
  for (const each of [...small, ...small]) open.recordRead(each);
  expect(released).toEqual([]);
  open.unregister(small[0]!);
  open.recordRead(segment('ee', released));
  expect(released).toEqual(['b']);
  open.recordRead(segment('too large', released));
  expect(released).toEqual(['b', 'c', 'd', 'ee']);
});

test('a closed segment is opened with the spare descriptor, after the limit was lowered', () => {
  needsLinux();
  const script = `
    import { execFileSync } from 'node:child_process';
    import { closeSync, openSync } from 'node:fs';
    import { OpenSegments } from './open-segments.ts';
    import { SegmentHandle } from './segment-handle.ts';
    const path = { path: '/dev/null', file: 'null' };
    const open = () => openSync(path.path, 'r');
    const segments = new OpenSegments(1);
    const first = new SegmentHandle(path, 1, segments, open, closeSync);
    first.release();
    const taken = Array.from({ length: 100 }, open);
    const second = new SegmentHandle(path, 1, segments, open, closeSync);
    execFileSync('prlimit', ['--pid', String(process.pid), '--nofile=' + taken[50]]);
    const reopened = [first, second, first].map((each) => each.ensureOpen());
    process.exitCode = reopened.every((descriptor) => descriptor < taken[50]) ? 0 : 1;`;
  const flags = ['--conditions=kvstore-source', '--input-type=module', '--eval', script];
  expect(() => execFileSync(process.execPath, flags, { cwd: import.meta.dirname })).not.toThrow();
});

test('segments of both formats are read correctly beyond the limit of open segments', async () => {
  const root = temporaryRoot();
  mkdirSync(join(root, 'segments'));
  const thread = new SegmentThread();
  const directory = new SegmentDirectory(new NodeDisk(root), root, 'segments', thread, 2);
  const sources: SegmentSource[] = [];
  for (let id = 1; id <= 5; id++) {
    const memtable = new Memtable(() => 0);
    memtable.put(encodeUtf8(`key ${id}`), encodeUtf8(`value ${id}`));
    const options = {
      formatVersion: id % 2 === 0 ? 1 : 2,
      compression: Compression.none,
      id,
      label: '',
      level: 0,
      position: positionAt(id),
      blockBytes: 4_096,
    } as const;
    const [segment] = await directory.write(memtable.share(), options);
    sources.push(await directory.open(segment!));
  }
  for (let round = 0; round < 2; round++) {
    for (const [at, source] of sources.entries()) {
      expect(source.part(SegmentPart.properties)).toBeDefined();
      expect(Buffer.from(source.block(0)!.bytes).toString('latin1')).toContain(`value ${at + 1}`);
    }
  }
  for (const source of sources) source.close();
  expect(() => sources[0]!.block(0)).toThrow('closed');
  await directory.close();
  await thread.close();
  await cleanUp();
});
