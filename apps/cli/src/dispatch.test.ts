import { allClientCommands } from './client/client-commands.ts';
import { commands } from './commands.ts';
import { type Command, dispatch } from './dispatch.ts';

async function type(line: string, names = ['start', 'get']) {
  const seen = { ran: [] as string[], out: '', notice: '', failed: false };
  const command = (name: string): Command => ({
    name,
    run: async (words) => void seen.ran.push([name, ...words].join(' ')),
  });
  await dispatch(line.split(' ').filter(Boolean), names.map(command), {
    out: (text) => (seen.out += text),
    notice: (text) => (seen.notice += text),
    fail: () => (seen.failed = true),
  });
  return seen;
}

test('a command gets all arguments after its name, including options that the program itself has', async () => {
  expect(await type('start --http-port 0 --help')).toEqual({
    ran: ['start --http-port 0 --help'],
    out: '',
    notice: '',
    failed: false,
  });
});

test.each(['--help', '-h', 'help'])('%s lists each command once, keys first', async (line) => {
  const { out, failed } = await type(line);
  const listed = out.match(/(?<=^ {2})\S+/gm) ?? [];
  const names = [...commands, ...allClientCommands()].map(({ name }) => name.replace(/ .*/, ''));
  expect(listed[0]).toBe('get');
  expect(listed.toSorted()).toEqual([...new Set(names), 'completion'].toSorted());
  expect(failed).toBe(false);
});

test('--version prints the version alone', async () => {
  expect((await type('--version')).out).toMatch(/^\d+\.\d+\.\d+\n$/);
});

test('a missing command shows the help, an unknown one suggests the nearest, and both fail', async () => {
  const none = await type('');
  expect(none).toMatchObject({ ran: [], out: '', failed: true });
  expect(none.notice).toBe((await type('--help')).out);
  for (const [line, nearest] of [
    ['strat', '; the nearest is start'],
    ['gte --http-port 0', '; the nearest is get'],
  ] as const) {
    const { ran, out, notice, failed } = await type(line);
    expect([ran, out, failed]).toEqual([[], '', true]);
    const [name] = line.split(' ');
    expect(notice).toBe(
      `kvstore: there is no command ${name}${nearest}. kvstore --help lists the commands\n`,
    );
  }
});

test.each([
  ['set', 'put'],
  ['SET', 'put'],
  ['cat', 'get'],
  ['rm', 'del'],
  ['remove', 'del'],
  ['list', 'ls'],
  ['serve', 'start'],
  ['dump', 'export'],
  ['stop', undefined],
])('%s suggests the command with its meaning: %s', async (word, meant) => {
  const names = [...commands, ...allClientCommands()].map(({ name }) => name);
  const { notice } = await type(word, names);
  expect(/the nearest is (\w+)/.exec(notice)?.[1]).toBe(meant);
});
