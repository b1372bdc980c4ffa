import { parseOptions } from './arguments.ts';

test("the restore point is parsed, and the node's options are passed on", () => {
  expect(parseOptions(['--time', '2026-12-23T02:00:00+01:00', '--data-dir', 'new'])).toEqual({
    isList: false,
    point: { time: '2026-12-23T01:00:00.000Z' },
    nodeFlags: ['--data-dir=new'],
  });
});

test.each([
  ['--time 2026-12-23T02:00:00', 'with its zone'],
  ['--time 2026-02-30T02:00:00Z', 'with its zone'],
  ['--backup ../other', 'an id such as'],
  ['--revision 0', 'at least 1'],
  ['--revision 1 --backup 20261223T020000Z-1', 'cannot be combined'],
  ['--list --revision 1', 'cannot be combined'],
  ['--prefix users/', '--prefix'],
])('%s is refused', (line, message) => {
  expect(() => parseOptions(line.split(' '))).toThrow(message);
});
