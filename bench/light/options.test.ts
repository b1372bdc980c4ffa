import { UsageError } from '../options.ts';
import { readLightOptions } from './options.ts';

const read = (line: string) => readLightOptions(line.split(' ').filter(Boolean));

test('a default run has every load, protocol and call in both layouts, without a warm-up', () => {
  const { works, layouts, sizes } = read('');
  expect(works).toHaveLength(12);
  expect(layouts).toEqual(['services', 'nodes']);
  expect(sizes.warmUpSeconds).toBe(0);
});

test('a name in --only narrows its own list and no other', () => {
  expect(read('--only put,rest --only client').works).toEqual([
    { load: 'single', protocol: 'rest', operation: 'put' },
    { load: 'single', protocol: 'client', operation: 'put' },
    { load: 'burst', protocol: 'rest', operation: 'put' },
    { load: 'burst', protocol: 'client', operation: 'put' },
  ]);
});

test.each([
  '--only grpc',
  '--callers 65',
  '--bytes 10',
  '--publish --only get',
  '--publish --layout nodes',
  '--publish --env A=1',
])('%s is refused', (line) => {
  expect(() => read(line)).toThrow(UsageError);
});
