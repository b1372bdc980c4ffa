/** Nothing here connects or asks a name server. */
import { AddressRefused, checkHostAllowed } from './judged-lookup.ts';

const NAMES: Readonly<Record<string, string>> = {
  'near.test': '10.0.0.1',
  'local.test': '169.254.1.1',
};

function resolve(name: string) {
  const address = NAMES[name];
  return address
    ? Promise.resolve([{ address, family: 4 }])
    : Promise.reject(new Error('no such name'));
}

test.each([
  '169.254.1.1',
  '0xa9.254.1.1',
  '::ffff:169.254.1.1',
  'fe80::1%eth0',
  '224.0.0.1',
  'local.test',
])('the host %s is refused', (host) =>
  expect(checkHostAllowed(host, resolve)).rejects.toThrow(AddressRefused),
);

test.each(['10.0.0.1', '::1', '0.0.0.0', 'near.test', 'unknown.test'])(
  'the host %s is left to the library',
  (host) => expect(checkHostAllowed(host, resolve)).resolves.toBeUndefined(),
);
