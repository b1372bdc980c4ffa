import { checkPositionals, readArguments, UsageError } from './arguments.ts';

const options = {
  ttl: { value: 'DURATION' },
  output: { value: 'FORM', short: 'o' },
  tag: { value: 'TEXT', isRepeatable: true },
  prefix: {},
  null: { short: '0' },
};
const read = (line: string, takesProgram = false) =>
  readArguments(line.split(' ').filter(Boolean), options, takesProgram);

test('options may appear anywhere, and positional arguments keep their order', () => {
  const given = read('--tag 5s a -o json - --prefix -5 --tag=6s -o json');
  expect(given.words).toEqual(['a', '-', '-5']);
  expect([given.all('tag'), given.text('output')]).toEqual([['5s', '6s'], 'json']);
  expect([given.has('prefix'), given.has('output'), given.has('x')]).toEqual([true, true, false]);
});

test('negative numbers are values or positional arguments, unless an option has that name', () => {
  const given = read('-12 --ttl -1.5 -0 -1o -o=json b');
  expect(given.words).toEqual(['-12', '-1o', 'b']);
  expect(given.options).toEqual(['ttl', 'null', 'output']);
  expect([given.text('ttl'), given.text('output')]).toEqual(['-1.5', 'json']);
});

test('after -- come positional arguments, or a program', () => {
  expect(read('a -- --ttl').words).toEqual(['a', '--ttl']);
  expect(read('a --prefix -- ls --ttl -- x', true)).toMatchObject({
    words: ['a'],
    program: ['ls', '--ttl', '--', 'x'],
  });
});

test.each([
  ['--tll 5s', 'there is no option --tll; the nearest is --ttl'],
  ['-x', 'there is no option -x; after -- it is an ordinary argument'],
  ['a --ttl', '--ttl needs a value: --ttl DURATION'],
  ['--ttl=', '--ttl is empty: give it a value, or leave it out'],
  ['--ttl 5s --ttl 6s', '--ttl is given twice, with different values'],
  [
    '--ttl --prefix',
    '--ttl needs a value, and --prefix looks like an option. If it is the value, write --ttl=--prefix',
  ],
  [
    '--ttl -- a',
    '--ttl needs a value, and -- looks like an option. If it is the value, write --ttl=--',
  ],
  ['-ojson', 'there is no option -ojson; after -- it is an ordinary argument'],
  ['--prefix=a', '--prefix does not accept a value'],
])('%s is refused', (line, message) => {
  expect(() => read(line)).toThrow(new Error(message));
});

test('the usage determines how many positional arguments are allowed', () => {
  const fits = (usage: string) =>
    [0, 1, 2, 3, 4].filter((count) => {
      try {
        checkPositionals(
          usage,
          Array.from({ length: count }, () => 'a'),
        );
        return true;
      } catch {
        return false;
      }
    });
  expect(fits('')).toEqual([0]);
  expect(fits('KEY [BY]')).toEqual([1, 2]);
  expect(fits('KEY…')).toEqual([1, 2, 3, 4]);
  expect(fits('KEY VALUE [KEY VALUE]…')).toEqual([2, 3, 4]);
  expect(fits('NAME -- COMMAND')).toEqual([1]);
  expect(fits('PREFIX [-- COMMAND]')).toEqual([1]);
});

test('the error names a missing or extra argument', () => {
  expect(() => checkPositionals('KEY [BY]', [])).toThrow(new UsageError('KEY is missing'));
  expect(() => checkPositionals('KEY [BY]', ['a', '1', 'b', 'c'])).toThrow(
    new UsageError('unexpected argument "b"'),
  );
});
