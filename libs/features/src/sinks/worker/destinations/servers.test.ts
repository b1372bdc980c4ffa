/** A destination is only constructed here, never opened, so nothing connects. */
import { destinationOf } from './brokers.test-support.ts';

test.each([
  { type: 'kafka', url: 'kafka://127.0.0.1,kafka://169.254.1.1', topic: 'events' },
  { type: 'jetstream', url: 'tls://[fe80::1]:4222' },
])('$type refuses a link-local server', (fields) =>
  expect(destinationOf(fields)).rejects.toThrow('a server in url is a link-local'),
);
