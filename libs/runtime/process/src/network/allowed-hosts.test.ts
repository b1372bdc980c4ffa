import { hostname } from 'node:os';
import { AllowedHosts } from './allowed-hosts.ts';

const byDefault = new AllowedHosts({ host: '127.0.0.1' });

test.each([
  '127.0.0.1:8080',
  '203.0.113.7',
  '[::1]:8080',
  '[fe80::1%25eth0]:8080',
  'localhost',
  'LOCALHOST.:8080',
  'gateway-1:8080',
  'kvstore-gateway-1-1.kvstore_default:8080',
  'app.localhost:8080',
  'host.docker.internal:8080',
  'kvstore-0.kvstore.shop.svc:8080',
  'kvstore-client.shop.svc.cluster.local.:8080',
  'raspberrypi.local',
  'shop.test:8080',
  'nas.home.arpa',
  hostname(),
])('%s passes by default', (host) => {
  expect(byDefault.allows(host)).toBe(true);
});

test.each([
  'example.com',
  'example.com.:8080',
  '127.0.0.1.example.com',
  'localhost.example.com',
  'a.svc.example.com',
  'a_b.example.com',
  'a.internal.example',
  'a.notlocalhost',
  'a.myhome.arpa',
  'a.local.example.com',
  'localhost:8080@example.com',
  'example.com/.localhost',
  '[example.com]',
  '',
])('%j is refused by default', (host) => {
  expect(byDefault.allows(host)).toBe(false);
});

test('listed, advertised and certified names pass, and their neighbours do not', () => {
  const config = {
    host: 'Bound.example.com',
    linkAddress: 'link.example.com',
    etcdClientUrls: ['http://etcd.example.com:2379'],
    allowedHosts: ['kv.example.com', '*.example.org'],
  };
  const hosts = new AllowedHosts(config, (name) => name === 'tls.example.com');
  const own = ['bound', 'link', 'etcd', 'KV', 'tls'].map((label) => `${label}.example.com:8080`);
  expect([...own, 'a.b.example.org'].filter((host) => !hosts.allows(host))).toEqual([]);
  const others = ['example.com', 'a.kv.example.com', 'example.org', 'myexample.org'];
  expect(others.filter((host) => hosts.allows(host))).toEqual([]);
});
