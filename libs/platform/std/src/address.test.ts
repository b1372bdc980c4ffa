import {
  hostPort,
  httpOrigin,
  isLoopback,
  parseHostPort,
  parseHttpOrigin,
  reachableHost,
  withoutBrackets,
} from './address.ts';

test.each([
  ['127.0.0.1', '127.0.0.1:80', 'http://127.0.0.1:80'],
  ['localhost', 'localhost:80', 'http://localhost:80'],
  ['::1', '[::1]:80', 'http://[::1]:80'],
  ['fe80::1%eth0', '[fe80::1%eth0]:80', 'http://[fe80::1%25eth0]:80'],
])('%s with a port is %s, and in a URL %s', (host, pair, origin) => {
  expect(hostPort(host, 80)).toBe(pair);
  expect(httpOrigin(host, 80)).toBe(origin);
  expect(parseHttpOrigin(origin)).toEqual({ host, port: 80 });
  expect(parseHostPort(pair)).toEqual({ host, port: 80 });
});

test('an address without a host or a port, or with extra parts, is rejected', () => {
  for (const text of ['', 'a', 'a:', ':80', '::1:80', 'a:80/b', 'a b:80', 'a:65536', '[]:80']) {
    expect(parseHostPort(text)).toBeUndefined();
  }
});

test('a URL without a host or a port is not an origin', () => {
  for (const text of ['http://::1:80', 'http://a', 'http://a:80/b', 'ftp://a:80', '']) {
    expect(parseHttpOrigin(text)).toBeUndefined();
  }
});

test.each([
  ['[::1]', '::1'],
  ['[fe80::1%eth0]', 'fe80::1%eth0'],
  ['::1', '::1'],
  ['[a]', '[a]'],
  ['[::1]:80', '[::1]:80'],
])('%s is the host %s', (given, host) => {
  expect(withoutBrackets(given)).toBe(host);
});

test('a server on every address is reached by the loopback', () => {
  const hosts = ['0.0.0.0', '::', '0:0:0:0::0', '::1', '::10', '10.0.0.1'];
  expect(hosts.map((host) => reachableHost(host))).toEqual([
    '127.0.0.1',
    '127.0.0.1',
    '127.0.0.1',
    '::1',
    '::10',
    '10.0.0.1',
  ]);
});

test('only a wildcard host is replaced by the one that it was reached at', () => {
  const hosts = ['0.0.0.0', '::', '10.0.0.1'].map((host) => reachableHost(host, 'db'));
  expect(hosts).toEqual(['db', 'db', '10.0.0.1']);
});

test.each([
  ['127.0.0.1', true],
  ['127.3.0.9', true],
  ['localhost', true],
  ['::1', true],
  ['0:0:0:0:0:0:0:1', true],
  ['::ffff:127.0.0.1', true],
  ['0.0.0.0', false],
  ['::', false],
  ['::2:1', false],
  ['10.0.0.1', false],
  ['127.0.0.1.example.com', false],
  ['db.example.com', false],
])('only this machine reaches %s: %p', (host, isIt) => {
  expect(isLoopback(host)).toBe(isIt);
});
