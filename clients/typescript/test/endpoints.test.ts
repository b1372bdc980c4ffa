import { type Endpoint, Endpoints } from '../src/http/endpoints.ts';

test('a gateway that timed out is asked only when the others fail, until it answers', () => {
  const endpoints = new Endpoints(['a:1', 'b:1']);
  const [silent, other] = endpoints.all as [Endpoint, Endpoint];
  endpoints.recordAnswer(other, 50);
  endpoints.recordTimeout(silent);
  expect(endpoints.pick()).toBe(other);
  expect(endpoints.pick(other)).toBe(silent);
  endpoints.recordAnswer(silent, 0);
  expect(endpoints.pick()).toBe(silent);
});
