import * as fc from 'fast-check';
import { TrustedProxies } from './trusted-proxies.ts';

const NETWORKS = ['10.0.0.0/8', '192.0.2.7', 'fd00::/8'];
const proxies = new TrustedProxies(NETWORKS, ['x-forwarded-for', 'x-forwarded-client-cert']);
const ANN = 'spiffe://example.org/ns/shop/sa/ann';
const ROOT = 'spiffe://example.org/root';
const OF_SIDECAR = `By=spiffe://example.org/kvstore;Hash=0a1b;Subject="";URI=${ANN}`;

test.each([
  ['203.0.113.1', '203.0.113.1'],
  ['198.51.100.9, 203.0.113.1', '203.0.113.1'],
  ['198.51.100.9, 203.0.113.1, 10.1.2.3,192.0.2.7', '203.0.113.1'],
  ['203.0.113.1, 192.0.2.8', '192.0.2.8'],
  ['203.0.113.1, ::ffff:10.1.2.3, fd00::1', '203.0.113.1'],
  ['10.0.0.1, 10.0.0.2', '10.0.0.1'],
  ['203.0.113.1:4711', '203.0.113.1'],
  ['[2001:db8::1]:4711', '2001:db8::1'],
  ['2001:db8::1', '2001:db8::1'],
  ['203.0.113.1, unknown, 10.0.0.1', '10.0.0.1'],
  ['203.0.113.1, unknown', undefined],
  ['203.0.113.1,', undefined],
  ['203.0.113.256', undefined],
  ['fe80::1%text', undefined],
  ['', undefined],
])('x-forwarded-for %j names %s', (header, address) => {
  expect(proxies.read(header, undefined).address).toBe(address);
});

test.each([
  [OF_SIDECAR, ANN],
  [`uri="${ANN}"`, ANN],
  [`URI=${ROOT}, ${OF_SIDECAR}`, ANN],
  [`Subject="CN=a\\",URI=${ROOT};O=b";URI=${ANN};DNS=a;DNS=b`, ANN],
  [`Subject="URI=${ROOT}";URI=`, ''],
  [`URI=${ROOT},Hash=0a1b`, ''],
  [`URI=${ROOT};Subject=",${OF_SIDECAR}`, ''],
  [`URI=${ROOT};URI=${ANN}`, ''],
  [`URI=${ROOT},`, ''],
  ['URI=https://example.org/ann', ''],
  ['URI=ann', ''],
  ['', ''],
])('x-forwarded-client-cert %j names %j', (header, id) => {
  expect(proxies.read(undefined, header).spiffeId).toBe(id);
});

test('nothing that a client sends before the entry of the proxy is mistaken for that entry', async () => {
  const pieces = ['"', '\\', ',', ';', ' ', 'Subject=', 'URI=', ROOT, '10.0.0.1', '198.51.100.9'];
  const sent = fc.array(fc.constantFrom(...pieces)).map((each) => each.join(''));
  const appended = fc.constantFrom(OF_SIDECAR, `Hash=0a1b;URI=${ANN}`);
  await fc.assert(
    fc.property(sent, appended, (before, element) => {
      const { address, spiffeId } = proxies.read(`${before}, 203.0.113.1`, `${before},${element}`);
      expect(address).toBe('203.0.113.1');
      expect([ANN, '']).toContain(spiffeId);
    }),
    { numRuns: 2_000 },
  );
});

test('a header that is not listed is not read', () => {
  const read = (header: 'x-forwarded-for' | 'x-forwarded-client-cert') =>
    new TrustedProxies(NETWORKS, [header]).read('203.0.113.1', OF_SIDECAR);
  expect(read('x-forwarded-for')).toEqual({ address: '203.0.113.1', replacesCertificate: false });
  expect(read('x-forwarded-client-cert')).toEqual({ spiffeId: ANN, replacesCertificate: true });
});
