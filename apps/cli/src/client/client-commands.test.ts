import { operationOf } from '@kvstore/api';
import { readArguments } from '@kvstore/config';
import { commands } from '../commands.ts';
import { API_OPERATIONS, helpOf } from './client-command.ts';
import { allClientCommands, clientCommandOf } from './client-commands.ts';
import type { Session } from './session.ts';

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

test.each([
  ['batch --requests-per-second 5', ['batch', 5, 0]],
  ['--bytes-per-second 7', ['own', 0, 7]],
])('limit set %s limits one namespace', async (line, [namespace, requests, bytes]) => {
  const command = clientCommandOf(['limit', 'set']);
  const calls: unknown[] = [];
  const call = (...asked: readonly unknown[]) => Promise.resolve({ calls: calls.push(asked) });
  const session = { kv: { call }, namespace: 'own', output: { printDocument: () => undefined } };
  await command?.run(
    session as unknown as Session,
    readArguments(line.split(' '), command.options ?? {}, false),
  );
  const asked = { namespace, requests_per_second: requests, bytes_per_second: bytes };
  expect(calls).toEqual([['LimitSet', asked]]);
});

test('no command that covers all namespaces claims a default namespace in its help', () => {
  const storeWide = allClientCommands().filter(({ operations }) =>
    operations.some(
      (name) => name !== 'Watch' && operationOf(name)?.request.byName.has('only_namespace'),
    ),
  );
  expect(storeWide.map(({ name }) => name)).toContain('backup restore');
  const wrong = storeWide.filter((each) => helpOf(each).includes('default: KVSTORE_NAMESPACE'));
  expect(wrong.map(({ name }) => name)).toEqual([]);
});

test('the help of a command names its subcommands', () => {
  const help = helpOf(clientCommandOf(['retention'])!, allClientCommands());
  expect(help).toContain('See also: kvstore retention set');
});
