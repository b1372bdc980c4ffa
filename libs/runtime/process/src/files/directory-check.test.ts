import { cpSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DirectoryCheck } from './directory-check.ts';

const START = { disk: 'a1', incarnation: 2 };
let folder: string;
const at = (name: string): string => join(folder, name);
const identify = (change: object): void =>
  writeFileSync(at('identity.json'), JSON.stringify({ ...START, ...change }));

function swapLog(): void {
  cpSync(at('log'), at('copy'));
  renameSync(at('copy'), at('log'));
}

test.each([
  ['the identity gains a field', undefined, () => identify({ established: true })],
  ['the folder is removed', 'directory-missing', () => rmSync(folder, { recursive: true })],
  ['a pinned file is removed', 'directory-missing', () => rmSync(at('log'))],
  ['a required file is removed', 'directory-missing', () => rmSync(at('manifest'))],
  ['a copy replaces a pinned file', 'directory-replaced', swapLog],
  ['an earlier start is copied over it', 'directory-replaced', () => identify({ incarnation: 1 })],
  ['another disk is copied over it', 'directory-replaced', () => identify({ disk: 'b2' })],
])('when %s, the fault is %s', async (_, fault, change) => {
  folder = mkdtempSync(join(tmpdir(), 'directory-check-'));
  const check = new DirectoryCheck(folder, START);
  try {
    identify({});
    for (const name of ['log', 'manifest']) writeFileSync(at(name), '');
    await check.pin(at('log'));
    check.requireWhileInUse(at('manifest'), () => true);
    check.requireWhileInUse(at('unused'), () => false);
    change();
    expect(await check.run()).toBe(fault);
  } finally {
    await check.close();
    rmSync(folder, { recursive: true, force: true });
  }
});
