import type { LookupOptions } from 'node:dns';
import { checkedAddresses, checkedDialOptions } from './judged-lookup.ts';
import { refusedAddress, refusedIp } from './refused-address.ts';

const LINK_LOCAL = expect.stringContaining('link-local or metadata');
const MANY = expect.stringContaining('multicast or broadcast');
const NONE = expect.stringContaining('unspecified address');
const READABLE = expect.stringContaining('not encrypted');

test.each([
  ['https://login.example.org/keys', undefined],
  ['https://login.example.org:8443/keys?tenant=1', undefined],
  ['HTTPS://LOGIN.EXAMPLE.ORG', undefined],
  ['https://10.1.2.3', undefined],
  ['https://192.168.0.4:8080', undefined],
  ['https://[fd12::7]', undefined],
  ['https://127.0.0.1', undefined],
  ['http://127.0.0.1:8080/keys', undefined],
  ['http://localhost:8080', undefined],
  ['http://[::1]:8080', undefined],
  ['http://2130706433', undefined],
  ['http://[::ffff:127.0.0.1]', undefined],
  ['ldap://0x7f.1', undefined],
  ['ldaps://directory.example.org', undefined],
  ['http://login.example.org', READABLE],
  ['http://localhost.example.org', READABLE],
  ['http://10.1.2.3', READABLE],
  ['ldap://directory.example.org:389', READABLE],
  ['', 'is not a URL with a host'],
  ['login.example.org', 'is not a URL with a host'],
  ['ldap://', 'is not a URL with a host'],
  ['https://ann:secret@login.example.org', 'has a user name or a password in it'],
  ['ldaps://ann@login.example.org', 'has a user name or a password in it'],
  ['ftp://login.example.org', expect.stringContaining('does not begin with https:// or http://')],
  ['file://host/etc/passwd', expect.stringContaining('does not begin with')],
  ['https://169.254.169.254/latest/meta-data', LINK_LOCAL],
  ['http://169.254.169.254', LINK_LOCAL],
  ['https://2852039166', LINK_LOCAL],
  ['https://0xa9fea9fe', LINK_LOCAL],
  ['https://0251.0376.0251.0376', LINK_LOCAL],
  ['https://169.254.43518', LINK_LOCAL],
  ['https://１６９.254.169.254', LINK_LOCAL],
  ['https://[::ffff:169.254.169.254]', LINK_LOCAL],
  ['https://[::ffff:a9fe:a9fe]', LINK_LOCAL],
  ['https://[64:ff9b::169.254.169.254]', LINK_LOCAL],
  ['https://[fe80::1]', LINK_LOCAL],
  ['https://[fd00:ec2::254]', LINK_LOCAL],
  ['https://[fd00:0ec2:0:0::0254]', LINK_LOCAL],
  ['https://100.100.100.200', LINK_LOCAL],
  ['ldaps://2852039166', LINK_LOCAL],
  ['ldap://0xa9fea9fe:389', LINK_LOCAL],
  ['https://0.0.0.0', NONE],
  ['https://0', NONE],
  ['https://[::]', NONE],
  ['https://224.0.0.1', MANY],
  ['https://[ff02::1]', MANY],
  ['https://255.255.255.255', MANY],
])('the address %j: %j', (url, expected) => {
  expect(refusedAddress(url, ['https', 'http', 'ldap', 'ldaps'])).toEqual(expected);
});

test('a scheme that is not asked for is refused, and plain text only where it is allowed', () => {
  expect(refusedAddress('ldap://127.0.0.1', ['https'])).toBe('does not begin with https://');
  expect(refusedAddress('ldap://directory.example.org', ['ldap'], true)).toBeUndefined();
  expect(refusedAddress('ldap://169.254.169.254', ['ldap'], true)).toEqual(LINK_LOCAL);
});

test.each([
  ['10.0.0.1', undefined],
  ['127.0.0.1', undefined],
  ['2001:db8::1', undefined],
  ['::1', undefined],
  ['169.254.0.1', LINK_LOCAL],
  ['169.253.255.255', undefined],
  ['169.255.0.0', undefined],
  ['::ffff:169.254.169.254', LINK_LOCAL],
  ['fe80::1%eth0', LINK_LOCAL],
  ['febf::1', LINK_LOCAL],
  ['fec0::1', undefined],
  ['0.0.0.0', NONE],
  ['239.1.1.1', MANY],
  ['login.example.org', 'is not an IP address'],
])('the address %s that a name resolves to: %j', (ip, expected) => {
  expect(refusedIp(ip)).toEqual(expected);
});

test('all addresses of a name are checked each time it is resolved', async () => {
  const judge = (isLocal: boolean, ...addresses: readonly string[]) =>
    checkedAddresses('login.example.org', {
      isLoopbackOnly: isLocal,
      resolve: async () => addresses.map((address) => ({ address, family: 4 })),
    });
  await expect(judge(false, '10.0.0.1', '10.0.0.2')).resolves.toHaveLength(2);
  await expect(judge(false, '10.0.0.1', '169.254.169.254')).rejects.toThrow('link-local');
  await expect(judge(true, '127.0.0.1')).resolves.toHaveLength(1);
  await expect(judge(true, '127.0.0.1', '10.0.0.1')).rejects.toThrow('may not leave this machine');
  await expect(judge(false)).rejects.toThrow('has no address');
});

test('connections are given the addresses that were checked, and none if one is refused', async () => {
  const answerOf = (options: LookupOptions, ...addresses: readonly string[]) => {
    const { lookup } = checkedDialOptions({
      isLoopbackOnly: false,
      resolve: async () => addresses.map((address) => ({ address, family: 4 })),
    });
    return new Promise((resolve) => lookup('name', options, (...answer) => resolve(answer)));
  };
  expect(await answerOf({}, '10.0.0.1', '10.0.0.2')).toEqual([null, '10.0.0.1', 4]);
  const all = [{ address: '10.0.0.1', family: 4 }];
  expect(await answerOf({ all: true }, '10.0.0.1')).toEqual([null, all]);
  expect(await answerOf({ all: true }, '10.0.0.1', '169.254.169.254')).toEqual([
    expect.objectContaining({ name: 'AddressRefused' }),
    '',
  ]);
});
