import { appendFileSync, readdirSync, renameSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { amount, type Dice, forSeeds } from '@kvstore/testing';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { KEY, linesIn, MemoryAnchors, put, startAuditLog, verify } from './audit.test-support.ts';
import { FileDestination } from './destinations/file.ts';
import { AuditKey, chainRecords, encodeEntry, NO_RECORD } from './record.ts';
import { verifyFiles } from './verify.ts';

const folder = directoryForAllTests();
const store = new MemoryAnchors();
/** The audit files of three gateway runs, oldest first. */
let files: readonly string[][];

beforeAll(async () => {
  for (let run = 0; run < 3; run++) {
    const path = join(folder.path, 'audit.log');
    const destination = new FileDestination({ path, bytesMax: 2_500, filesMax: 99 });
    const destinations = [{ name: 'file', destination, queueBytesMax: 1e6 }];
    const { audit } = startAuditLog([{ type: 'file', path }], { store, destinations });
    for (let batch = 0; batch < 4; batch++) {
      audit.record(put(`ключ/${batch}`));
      await audit.recordAndWait(put('a\n"b"'));
    }
    await audit.close();
  }
  const names = readdirSync(folder.path).filter((name) => name.startsWith('audit'));
  files = names
    .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
    .map((name) => linesIn(join(folder.path, name)));
});

test('records that a server got again after it rotated its file are not out of order', async () => {
  const name = { gateway: 'gateway-1', destination: 'syslog', chain: KEY.newChainId() };
  const entries = ['a', 'b', 'c', 'd'].map((key) => encodeEntry(put(key)));
  const lines = Buffer.from(chainRecords(KEY, name, NO_RECORD, entries).lines)
    .toString()
    .split('\n');
  const fileOf = (...numbers: number[]) => numbers.map((seq) => lines[seq - 1]!);
  expect((await verify([fileOf(1, 2), fileOf(3, 1, 2, 3, 4)])).faults).toEqual([]);
  expect((await verify([fileOf(3, 1, 2, 4)])).faults).toEqual([
    expect.stringContaining('out of order'),
  ]);
});

test('a chain does not end before it begins', async () => {
  const name = { gateway: 'gateway-1', destination: 'file', chain: KEY.newChainId() };
  const entries = [
    encodeEntry({ event: 'audit', operation: 'open', offset: 0 }, 2_000),
    encodeEntry(put('a'), 1_000),
  ];
  const { lines } = chainRecords(KEY, name, NO_RECORD, entries);
  const { chains } = await verify([Buffer.from(lines).toString().split('\n')]);
  const opened = new Date(2_000).toISOString();
  expect(chains).toMatchObject([{ from: opened, to: opened, last: 2 }]);
});

test('unmodified files are intact, in any order and with Windows line ends', async () => {
  expect(files.length).toBeGreaterThan(3);
  const windows = files.map((lines) => lines.map((line) => `${line}\r`));
  for (const given of [files, files.toReversed(), [files.flat()], windows]) {
    const { records, chains, faults, notes } = await verify(given, store.all);
    expect({ records, faults, notes }).toEqual({
      records: files.flat().length,
      faults: [],
      notes: [],
    });
    expect(chains.map(({ first, last, anchored }) => [first, last === anchored])).toEqual(
      store.all.map(() => [1, true]),
    );
  }
});

test('the oldest files may be gone, as rotation deletes them', async () => {
  for (let gone = 1; gone < files.length; gone++) {
    expect(await verify(files.slice(gone), store.all)).toMatchObject({
      faults: [],
      notes: [expect.stringContaining(`at least ${files.slice(0, gone).flat().length}`)],
    });
  }
});

test.each<[string, (path: string) => void, boolean]>([
  ['deleted', rmSync, true],
  ['truncated', truncateSync, true],
  ['renamed', (path) => renameSync(path, `${path}.1`), false],
])(
  'a file that is %s while its gateway runs is distinguished from a rotated one',
  async (how, change, isLoss) => {
    const path = join(folder.path, `${how}.log`);
    const { audit } = startAuditLog([{ type: 'file', path }]);
    await audit.recordAndWait(put('a'));
    const copy = linesIn(path);
    change(path);
    await audit.close();
    const fault = `file-0:1: the file before this one was ${how} while gateway-1 wrote it. Missing: records 1 to 3`;
    expect((await verify([linesIn(path)])).faults).toEqual(isLoss ? [fault] : []);
    expect((await verify([linesIn(path), copy])).faults).toEqual([]);
  },
);

test('every gateway with an anchor for a file must have records, or those that are named', async () => {
  const anchors = [
    ...store.all,
    { ...store.all[0]!, gateway: 'gateway-2', chain: 'b' },
    { ...store.all[0]!, gateway: 'gateway-3', chain: 'c', destination: 'syslog' },
  ];
  const faultsOf = async (gateways?: readonly string[]) =>
    (await verifyFiles([{ name: 'all', lines: files.flat() }], [KEY], anchors, gateways)).faults;
  expect(await faultsOf()).toEqual([expect.stringContaining('no records of gateway-2')]);
  expect(await faultsOf(['gateway-1'])).toEqual([]);
  expect(await faultsOf(['misspelt'])).toEqual([expect.stringContaining('no records of misspelt')]);
});

type Tamper = (copy: string[][], dice: Dice) => unknown;

function anyLine(copy: string[][], dice: Dice, more = 0): readonly [string[], number] {
  const lines = dice.pick(copy.filter(({ length }) => length > 0));
  return [lines, dice.below(lines.length + more)];
}

const TAMPERINGS: Readonly<Record<string, Tamper>> = {
  'changed bytes': (copy, dice) => {
    const [lines, at] = anyLine(copy, dice);
    lines[at] = dice.mutated(Buffer.from(lines[at]!)).toString('latin1');
  },
  'a shortened record': (copy, dice) => {
    const [lines, at] = anyLine(copy, dice);
    lines[at] = lines[at]!.slice(0, dice.below(lines[at]!.length));
  },
  'removed records': (copy, dice) => {
    const [lines, at] = anyLine(copy, dice);
    lines.splice(at, 1 + dice.below(Math.min(lines.length - 1, 12)));
  },
  'a moved record': (copy, dice) => {
    const [from, at] = anyLine(copy, dice);
    const moved = from.splice(at, 1);
    const [lines, to] = anyLine(copy, dice, 1);
    lines.splice(to, 0, ...moved);
  },
  'a repeated record': (copy, dice) => {
    const [lines, to] = anyLine(copy, dice, 1);
    lines.splice(to, 0, dice.pick(files.flat()));
  },
  'an inserted record without an HMAC': (copy, dice) => {
    const [lines, to] = anyLine(copy, dice, 1);
    lines.splice(to, 0, dice.pick(files.flat()).replace(/,"mac":"\w+"/, ''));
  },
  'a removed file': (copy, dice) => copy.splice(1 + dice.below(copy.length - 1), 1),
  'a removed chain': (copy, dice) => {
    const { chain } = dice.pick(store.all.slice(1));
    copy.forEach((lines, i) => (copy[i] = lines.filter((line) => !line.includes(chain))));
  },
  'a cut tail': (copy, dice) => {
    const kept = dice.below(copy.length);
    copy.length = kept + 1;
    copy[kept]!.length = dice.below(copy[kept]!.length);
  },
};

test.each(Object.entries(TAMPERINGS))('%s: always found', async (_, tamper) => {
  const textOf = (all: readonly string[][]): string =>
    all.flat().join('\n').replaceAll(/\r$/gm, '');
  await forSeeds(amount(40, 1_500), async (dice) => {
    const copy = files.map((lines) => [...lines]);
    tamper(copy, dice);
    if (textOf(copy) === textOf(files)) return;
    expect((await verify(copy, store.all)).faults).not.toEqual([]);
  });
});

test('a fault names its file, line and records', async () => {
  const [first = [], ...others] = files;
  const faultsOf = async (lines: readonly string[]) => (await verify([lines, ...others])).faults;
  expect(await faultsOf(first.toSpliced(2, 2))).toEqual([
    'file-0:3: missing before this one: records 3 to 4',
  ]);
  expect(await faultsOf(first.with(2, first[2]!.replace('Put', 'Get')))).toContain(
    'file-0:3: the record was changed',
  );
});

test('a wrong key is reported as such, not as modified records', async () => {
  const named = [{ name: 'audit.log', lines: files.flat() }];
  expect((await verifyFiles(named, [new AuditKey('another')], [])).faults).toEqual([
    expect.stringMatching(/^audit.log:1: records need the key with the id \w{8}; given: \w{8}$/),
    'there is no valid record',
  ]);
});

test('a record torn by a crash is not a fault, and the next start appends after it', async () => {
  const path = join(folder.path, 'torn.log');
  await startAuditLog([{ type: 'file', path }]).audit.close();
  appendFileSync(path, linesIn(path)[1]!.slice(0, 70));
  await startAuditLog([{ type: 'file', path }]).audit.close();
  expect(await verify([linesIn(path)])).toMatchObject({
    records: 6,
    faults: [],
    notes: ['file-0:4: an incomplete record, probably left by a crash'],
  });
});
