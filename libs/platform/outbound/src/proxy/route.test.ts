/** Nothing here connects or asks a name server. */
import { AddressRefused } from '../judged-lookup.ts';
import { parseNoProxy } from './no-proxy.ts';
import { shouldUseProxy } from './route.ts';

const NAMES: Readonly<Record<string, string>> = {
  'own.test': '127.0.1.1',
  'near.test': '10.0.0.1',
  'link.test': '169.254.1.1',
};

function passes(host: string, ...noProxy: readonly string[]): Promise<boolean> {
  return shouldUseProxy({ url: '', noProxy }, { host, port: 443 }, async (name) => {
    const address = NAMES[name];
    if (address === undefined) throw new Error('no such name');
    return [{ address, family: 4 }];
  });
}

test.each(['127.0.0.2', '::1', '::ffff:7f00:1', '0.0.0.0', 'localhost', 'a.localhost', 'own.test'])(
  '%s is this machine, and never passes the proxy',
  (host) => expect(passes(host)).resolves.toBe(false),
);

test.each(['169.254.1.1', 'link.test'])('%s is refused before the proxy gets it', (host) =>
  expect(passes(host)).rejects.toThrow(AddressRefused),
);

test.each([
  ['corp.test', 'a.corp.test', 'acorp.test'],
  ['.CORP.test', 'corp.test.', 'corp.test.other.test'],
  ['*.corp.test:443', 'a.b.corp.test', 'test'],
  ['10.0.0.0/8', '10.1.2.3', 'near.test'],
  ['10.0.0.1', '10.0.0.1', '110.0.0.1'],
  ['fd00::/8', 'fd12::1', '2001:db8::1'],
  ['[fd00:0::1]:443', 'fd00::1', 'fd00::2'],
])('no_proxy %s covers %s, and not %s', async (entry, direct, proxied) => {
  expect([await passes(direct, entry), await passes(proxied, entry)]).toEqual([false, true]);
});

test('* covers every server, and an entry with a port no other port', async () => {
  expect([await passes('a.test', '*'), await passes('a.test', 'a.test:80')]).toEqual([false, true]);
});

test.each(['', '10.*', '10.1', '10.0.0.0/33', 'http://a.test', '<local>', 'a.test;b.test'])(
  '"%s" is not a valid entry',
  (entry) => expect(parseNoProxy(entry)).toBeUndefined(),
);
