import { commands } from '../commands.ts';
import { API_OPERATIONS, helpOf } from './client-command.ts';
import { allClientCommands, clientCommandOf } from './client-commands.ts';

test('every declared operation has one command', () => {
  const covered = allClientCommands().flatMap(({ operations }) => operations);
  expect([...covered].sort()).toEqual([...API_OPERATIONS].sort());
});

test('no two commands have the same name', () => {
  const names = [...commands, ...allClientCommands()].map(({ name }) => name);
  expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual([]);
});

test.each(allClientCommands().map((command) => [command.name, command] as const))(
  'the help of %s says what it does',
  (name, command) => {
    const [usage, , summary] = helpOf(command).split('\n');
    expect(usage).toMatch(new RegExp(`^Usage: kvstore ${name}( |$)`));
    expect(summary).toMatch(/^[A-Z].{10,}/);
    expect(clientCommandOf(name.split(' '))).toBe(command);
  },
);

test('declared fields become arguments and options', () => {
  const helps = ['member priority', 'lock acquire', 'retention set'].map((name) => {
    const command = clientCommandOf(name.split(' '));
    return [command?.usage, Object.keys(command?.options ?? {})];
  });
  expect(helps).toEqual([
    ['NODE PRIORITY', []],
    ['NAME LEASE', ['value', 'wait']],
    ['AGE REVISIONS', []],
  ]);
});

test('the help of a command that can cover all namespaces says so', () => {
  for (const name of ['backup restore', 'sink add', 'changes', 'top']) {
    expect(helpOf(clientCommandOf(name.split(' '))!)).toMatch(/--namespace NAME +only .* all/);
  }
});

test('the help of a command names its subcommands', () => {
  const help = helpOf(clientCommandOf(['retention'])!, allClientCommands());
  expect(help).toContain('See also: kvstore retention set');
});
