import type { IncomingMessage } from 'node:http';
import { baseUrlOf } from './base-url.ts';

const urlBy = (headers: object) =>
  baseUrlOf({ headers: { host: '[::1]:8080', ...headers }, socket: {} } as IncomingMessage);

test('the first proxy names the scheme, the host and the path', () => {
  expect(urlBy({})).toBe('http://[::1]:8080');
  const headers = {
    'x-forwarded-proto': 'https, http',
    'x-forwarded-host': 'example.com, inner',
    'x-forwarded-prefix': '/kv/',
  };
  expect(urlBy(headers)).toBe('https://example.com/kv');
});

test.each([
  { 'x-forwarded-proto': 'javascript' },
  { 'x-forwarded-host': 'user@example.com' },
  { 'x-forwarded-prefix': '/{{secret}}' },
])('%j is refused', (headers) => {
  expect(() => urlBy(headers)).toThrow('must form an HTTP URL');
});
