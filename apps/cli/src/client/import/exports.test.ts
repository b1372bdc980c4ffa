/**
 * Imports files that imitate the exports of other programs, and follows the advice of each message.
 *
 * A case in `testdata` has a title, a file, and commands with the output of their dry runs. Each
 * option that the first command lacks must have been advised before. `REWRITE=1` regenerates the
 * expected output.
 *
 * The line below a title says where the format is described: in the program's `docs`, only in its `source`,
 * or `unconfirmed`. The data is invented.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { type ClientCommand, runClientCommand } from '../client-command.ts';
import { clientCommandOf } from '../client-commands.ts';
import { exitCodeOf } from '../exit-codes.ts';

/** Only the user knows the values of these options. */
const OWN_CHOICE = /^--(?:header|time-zone|(?:key|time|value)-column)/;
const TITLE_AND_ORIGIN = /^.*\n(?:(?:docs|source|unconfirmed): .*\n)?/;

const folder = directoryForAllTests();
const file = join(folder.path, 'input');

async function dryRun(line: string): Promise<string> {
  const words = Array.from(line.matchAll(/'(.*?)'|\S+/g), ([word, inQuotes]) => inQuotes ?? word);
  const command = clientCommandOf(words) as ClientCommand;
  let output = '';
  const spies = [process.stdout, process.stderr].map((stream) =>
    jest.spyOn(stream, 'write').mockImplementation((text) => {
      output += String(text);
      return true;
    }),
  );
  try {
    await runClientCommand(command, [
      ...words.slice(command.name.split(' ').length),
      file,
      '--dry-run',
      '--endpoints=store.invalid',
    ]);
  } catch (error) {
    output += `exit ${exitCodeOf(error)}: ${(error as Error).message}\n`;
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
  return output
    .replaceAll(`${file}: `, '')
    .replaceAll(/^(?:KEY |SERIES |kvstore: dry run).*\n| +application\/json$/gm, '');
}

async function replay(text: string): Promise<string> {
  const [head = '', ...steps] = text.split(/^\$ /m);
  writeFileSync(file, head.replace(TITLE_AND_ORIGIN, '').replaceAll('⇥', '\t'));
  let transcript = '';
  for (const step of steps) {
    const line = step.slice(0, step.indexOf('\n'));
    for (const option of transcript === '' ? [] : line.split(/ (?=--)/).slice(1)) {
      expect(transcript).toContain(OWN_CHOICE.exec(option)?.[0] ?? option);
    }
    transcript += `$ ${line}\n${await dryRun(line)}`;
  }
  return `${head}${transcript}`;
}

describe.each(['records', 'samples'])('%s', (name) => {
  const path = join(import.meta.dirname, `testdata/${name}.txt`);
  const cases = readFileSync(path, 'utf8').split(/\n(?=== )/);

  test.each(cases.map((text, at) => [text.slice(3, text.indexOf('\n')), text, at] as const))(
    '%s',
    async (_, text, at) => {
      cases[at] = await replay(text);
      if (process.env['REWRITE'] === '1') writeFileSync(path, cases.join('\n'));
      else expect(cases[at]).toBe(text);
    },
  );
});
