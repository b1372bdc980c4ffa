import { editDistance, nearestName } from './edit-distance.ts';

test.each([
  ['', '', 0],
  ['abc', '', 3],
  ['kitten', 'sitting', 3],
  ['DATA_DIR', 'data_dir', 0],
  ['htp_port', 'http_port', 1],
])('the distance from %p to %p is %d', (a, b, expected) => {
  expect(editDistance(a, b)).toBe(expected);
});

test('the nearest known name is found', () => {
  expect(nearestName('grcp_port', ['http_port', 'grpc_port', 'host'])).toBe('grpc_port');
});

test('a name that has the given one as a word is nearer than a short one', () => {
  expect(nearestName('ttl', ['key', 'type', 'ttl_seconds'])).toBe('ttl_seconds');
  expect(nearestName('ttl', ['ttl', 'ttl_seconds'])).toBe('ttl');
});

test('two swapped letters count as one mistake', () => {
  expect(nearestName('stauts', ['start', 'status'])).toBe('status');
});

test('there is no suggestion without known names', () => {
  expect(nearestName('x', [])).toBeUndefined();
});

test('a very long name costs no more than a short one and still finds a neighbour', () => {
  expect(nearestName('x'.repeat(1_000_000), ['ttl'])).toBe('ttl');
});
