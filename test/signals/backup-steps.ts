/** Steps that the suites about backups share. All use the installed package. */
import { setTimeout as sleep } from 'node:timers/promises';
import { runInstalled } from '../support/installed-package.ts';
import type { Member } from '../support/member.ts';
import type { CommandResult } from '../support/program.ts';

export type Period = Readonly<Record<'state' | 'from' | 'to', string>>;

const WAIT_MS = 150_000;
/** The pause between attempts is long, because each attempt starts a process. */
const PAUSE_MS = 2_000;

export function run({ rest }: Pick<Member, 'rest'>, words: string): Promise<CommandResult> {
  return runInstalled(words.split(' '), { KVSTORE_ENDPOINTS: rest });
}

export async function succeed(node: Pick<Member, 'rest'>, words: string): Promise<string> {
  const result = await run(node, words);
  expect(result).toEqual({ code: 0, output: expect.any(String) });
  return result.output;
}

export async function untilPrinted(
  node: Pick<Member, 'rest'>,
  words: string,
  text: RegExp,
): Promise<void> {
  const endMs = performance.now() + WAIT_MS;
  let { output } = await run(node, words);
  while (!text.test(output) && performance.now() < endMs) {
    await sleep(PAUSE_MS);
    ({ output } = await run(node, words));
  }
  expect(output).toMatch(text);
}

export async function periodsOf(node: Pick<Member, 'rest'>): Promise<readonly Period[]> {
  const lines = (await succeed(node, 'backup list --ranges -o json')).trim().split('\n');
  return lines.map((line) => JSON.parse(line) as Period);
}
