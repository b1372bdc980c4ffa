import * as nodeFileSystem from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { NodeDisk } from './node-disk.ts';
import type { FileSystemCalls } from './node-disk.ts';

const root = directoryForEachTest();

type Callback = (error: NodeJS.ErrnoException | null, result?: unknown) => void;

function errno(code: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: injected`), { code });
}

/** node:fs with some calls replaced. The last argument of each call is its callback. */
function misbehaving(replaced: Partial<Record<keyof FileSystemCalls, unknown>>): FileSystemCalls {
  return { ...nodeFileSystem, ...replaced } as FileSystemCalls;
}

function failing(code: string): (...rest: unknown[]) => void {
  return (...rest) => (rest.at(-1) as Callback)(errno(code));
}

test('files are 0600, directories 0700', async () => {
  const disk = new NodeDisk(join(root.path, 'data'));
  await disk.makeDirectory('a/b');
  await (await disk.create('a/b/file')).close();
  const mode = async (path: string): Promise<number> =>
    (await stat(join(root.path, 'data', path))).mode & 0o777;
  expect([await mode('a/b/file'), await mode('a/b'), await mode('a')]).toEqual([
    0o600, 0o700, 0o700,
  ]);
});

test('a failure has its code, its cause, and says what failed', async () => {
  const disk = new NodeDisk(root.path, misbehaving({ write: failing('ENOSPC') }));
  const file = await disk.create('file');
  await expect(file.write(0, new Uint8Array(1))).rejects.toMatchObject({
    code: 'DISK_FULL',
    cause: { code: 'ENOSPC' },
    message: expect.stringContaining(`write ${join(root.path, 'file')}: ENOSPC`),
  });
  await file.close();
});

test('a call that runs out of memory or file descriptors is retried a limited number of times, and a sync never', async () => {
  const failures = ['ENOMEM', 'EMFILE', 'ENFILE'];
  const calls: string[] = [];
  const short = (name: 'read' | 'open' | 'fdatasync') => {
    return (...rest: unknown[]): void => {
      calls.push(name);
      const code = failures.shift();
      if (code === undefined) (nodeFileSystem[name] as (...all: unknown[]) => void)(...rest);
      else (rest.at(-1) as Callback)(errno(code));
    };
  };
  const disk = new NodeDisk(
    root.path,
    misbehaving({ read: short('read'), open: short('open'), fdatasync: short('fdatasync') }),
  );
  const file = await disk.create('file');
  await file.write(0, Uint8Array.of(1));
  failures.push('ENOMEM');
  expect(await file.read(0, 1)).toEqual(Uint8Array.of(1));
  failures.push('EINTR');
  await expect(file.sync()).rejects.toMatchObject({ code: 'NO_RESOURCES', retryable: true });
  // After such a failure the caller may write and sync the same bytes again.
  await file.write(0, Uint8Array.of(1));
  await file.sync();
  expect(calls).toEqual(['open', 'open', 'open', 'open', 'read', 'read', 'fdatasync', 'fdatasync']);

  calls.length = 0;
  failures.push(...Array.from({ length: 99 }, () => 'EMFILE'));
  await expect(disk.open('file')).rejects.toMatchObject({ code: 'NO_RESOURCES' });
  expect(calls.length).toBe(7);
  await file.close();
});

test('a call that waits to be repeated is not made on a file that was closed meanwhile', async () => {
  let reads = 0;
  const read = (...rest: unknown[]): void => {
    reads += 1;
    (rest.at(-1) as Callback)(errno('ENOMEM'));
  };
  const file = await new NodeDisk(root.path, misbehaving({ read })).create('file');
  const refused = expect(file.read(0, 1)).rejects.toMatchObject({ code: 'IO' });
  await file.close();
  await refused;
  expect(reads).toBe(1);
});

test('short writes are continued, interrupted ones repeated', async () => {
  let calls = 0;
  const disk = new NodeDisk(
    root.path,
    misbehaving({
      write: (
        descriptor: number,
        bytes: Uint8Array,
        from: number,
        length: number,
        offset: number,
        done: Callback,
      ) => {
        calls += 1;
        if (calls % 3 === 0) done(errno(calls % 2 === 0 ? 'EINTR' : 'EAGAIN'));
        else nodeFileSystem.write(descriptor, bytes, from, Math.min(length, 7), offset, done);
      },
    }),
  );
  const file = await disk.create('file');
  const bytes = Uint8Array.from({ length: 100 }, (_, i) => i);
  await file.write(3, bytes);
  expect(calls).toBeGreaterThan(15);
  expect(await file.read(3, 100)).toEqual(bytes);
  await file.close();
});

test('short reads are continued up to the end of the file', async () => {
  const disk = new NodeDisk(
    root.path,
    misbehaving({
      read: (
        descriptor: number,
        bytes: Uint8Array,
        from: number,
        length: number,
        offset: number,
        done: Callback,
      ) => nodeFileSystem.read(descriptor, bytes, from, Math.min(length, 3), offset, done),
    }),
  );
  const file = await disk.create('file');
  await file.write(0, Uint8Array.from([1, 2, 3, 4, 5, 6, 7]));
  expect(await file.read(1, 99)).toEqual(Uint8Array.from([2, 3, 4, 5, 6, 7]));
  await file.close();
});

test('a write that writes nothing fails instead of looping', async () => {
  const write = (...rest: unknown[]): void => (rest.at(-1) as Callback)(null, 0);
  const file = await new NodeDisk(root.path, misbehaving({ write })).create('file');
  await expect(file.write(0, new Uint8Array(1))).rejects.toMatchObject({ code: 'IO' });
  await file.close();
});

test('after a failed sync, the file refuses all writes and syncs', async () => {
  let syncs = 0;
  const fdatasync = (descriptor: number, done: Callback): void => {
    syncs += 1;
    if (syncs === 1) done(errno('EIO'));
    else nodeFileSystem.fdatasync(descriptor, done);
  };
  const file = await new NodeDisk(root.path, misbehaving({ fdatasync })).create('file');
  await file.write(0, new Uint8Array(1));
  await expect(file.sync()).rejects.toMatchObject({ code: 'IO' });
  await expect(file.sync()).rejects.toMatchObject({ code: 'IO' });
  await expect(file.write(0, new Uint8Array(1))).rejects.toMatchObject({ code: 'IO' });
  expect(syncs).toBe(1);
  await file.close();
});

test('a durable write needs no sync of its own, or has one where the system cannot do both at once', async () => {
  let syncs = 0;
  const fdatasync = (descriptor: number, done: Callback): void => {
    syncs += 1;
    nodeFileSystem.fdatasync(descriptor, done);
  };
  const noSecond = (path: string, ...rest: unknown[]): void => {
    if (path.startsWith('/proc')) (rest.at(-1) as Callback)(errno('ENOENT'));
    else (nodeFileSystem.open as (...all: unknown[]) => void)(path, ...rest);
  };
  for (const [name, calls, expected] of [
    ['both', { fdatasync }, process.platform === 'linux' ? 0 : 2],
    ['apart', { fdatasync, open: noSecond }, 2],
  ] as const) {
    syncs = 0;
    const file = await new NodeDisk(root.path, misbehaving(calls)).create(name);
    await file.writeDurably(0, Uint8Array.of(1, 2));
    await file.writeDurably(2, Uint8Array.of(3));
    expect({ name, syncs, read: await file.read(0, 9) }).toEqual({
      name,
      syncs: expected,
      read: Uint8Array.of(1, 2, 3),
    });
    await file.close();
  }
});

test('after a durable write fails for any reason but lack of space, the file refuses all writes', async () => {
  const failures = ['ENOSPC', 'EIO'];
  const write = (...rest: unknown[]): void => {
    const code = failures.shift();
    if (code === undefined) (nodeFileSystem.write as (...all: unknown[]) => void)(...rest);
    else (rest.at(-1) as Callback)(errno(code));
  };
  const file = await new NodeDisk(root.path, misbehaving({ write })).create('file');
  const attempt = (): Promise<void> => file.writeDurably(0, new Uint8Array(1));
  await expect(attempt()).rejects.toMatchObject({ code: 'DISK_FULL' });
  await expect(attempt()).rejects.toMatchObject({ code: 'IO' });
  await expect(attempt()).rejects.toMatchObject({ code: 'IO' });
  await expect(file.write(0, new Uint8Array(1))).rejects.toMatchObject({ code: 'IO' });
  await file.close();
});

test('makeDirectory syncs every parent, also of directories that exist', async () => {
  const opened: string[] = [];
  const open = (path: string, ...rest: unknown[]): void => {
    opened.push(path);
    (nodeFileSystem.open as (...all: unknown[]) => void)(path, ...rest);
  };
  const data = join(root.path, 'data');
  const disk = new NodeDisk(data, misbehaving({ open }));
  for (let round = 0; round < 2; round++) {
    opened.length = 0;
    await disk.makeDirectory('a/b');
    expect(opened).toEqual([root.path, data, join(data, 'a')]);
  }
});

test('the parent of an existing root may be inaccessible to this process', async () => {
  const open = (path: string, ...rest: unknown[]): void => {
    if (path === join(root.path, '..')) (rest.at(-1) as Callback)(errno('EACCES'));
    else (nodeFileSystem.open as (...all: unknown[]) => void)(path, ...rest);
  };
  const disk = new NodeDisk(root.path, misbehaving({ open }));
  await disk.makeDirectory('a');
  expect(await disk.list('')).toEqual(['a']);
});

test('no path leaves the root', async () => {
  const disk = new NodeDisk(root.path);
  for (const path of ['../x', 'a/../../x', '/etc/x', 'a\0b']) {
    await expect(disk.open(path)).rejects.toThrow('path');
  }
});
