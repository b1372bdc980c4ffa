import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { reloadingTlsFiles, type TlsFiles } from '../tls-files.ts';
import { CertificatesInUse } from './certificates-in-use.ts';
import { lostNames } from './lost-names.ts';
import { refusedReplacement } from './validity.ts';

const DAY_MS = 86_400_000;
const folder = directoryForAllTests();

/** A certificate lasts one year, and its authority ten. */
function madeDaysAgo(days: number, name = String(days)) {
  const authority = Authority.open(`${folder.path}/${days}`, name, Date.now() - days * DAY_MS);
  return { ...authority.issue({ name: 'own', hosts: [] }), ca: authority.cert };
}

const [fresh, expired, future] = [madeDaysAgo(0), madeDaysAgo(400), madeDaysAgo(-9)];
const [ending, retired] = [madeDaysAgo(3_645), madeDaysAgo(4_000)];

test.each<[string, TlsFiles, readonly string[]]>([
  ['valid files', fresh, []],
  ['an expired certificate', expired, ['certificate of x expired on']],
  ['a certificate of the future', { cert: future.cert }, ['is not valid before']],
  [
    'an authority that ends beside another',
    { ca: fresh.ca + ending.ca },
    ['authority of x expires'],
  ],
  ['a renewed authority', { ca: madeDaysAgo(1, '3645').ca + ending.ca }, []],
  ['a retired authority beside a valid one', { ca: retired.ca + fresh.ca }, []],
  ['an expired authority alone', { ca: retired.ca }, ['authority of x expired']],
  ['an expired issuer', { ...retired, ca: retired.ca + fresh.ca }, ['certificate', 'authority']],
])('the warnings for %s', (_, files, warnings) => {
  const list = new CertificatesInUse();
  list.add('x', { current: () => files });
  expect(list.reports()[0]?.warnings).toEqual(
    warnings.map((each): unknown => expect.stringContaining(each)),
  );
});

test('an invalid certificate replaces only an invalid one', () => {
  const refusal = (current: TlsFiles, next: TlsFiles) =>
    refusedReplacement(current, next, Date.now());
  expect(refusal(fresh, future)).toContain('new certificate is not valid before');
  expect(refusal(fresh, { ...fresh, ca: retired.ca })).toContain('new authority expired');
  expect(refusal(expired, fresh)).toBeUndefined();
  expect(refusal(retired, expired)).toBeUndefined();
});

test('an outgoing connection keeps its valid certificate, and the warning ends with the repair', async () => {
  const log = { event: () => undefined };
  const list = CertificatesInUse.forLogger(log);
  const path = join(folder.path, 'in-use');
  writeFileSync(path, 'fresh');
  const inUse = reloadingTlsFiles(
    (read) => (String(read(path)) === 'fresh' ? fresh : expired),
    'x',
    log,
  );
  const untilFailing = (isFailing: boolean) =>
    eventually(
      'the files are read',
      () => inUse() === fresh && list.reports()[0]?.isFailing === isFailing,
    );
  writeFileSync(path, 'expired');
  await untilFailing(true);
  writeFileSync(path, 'fresh');
  await untilFailing(false);
  expect(list.reports()).toMatchObject([{ warnings: [] }]);
});

test.each([
  ['a.test b.test', 'a.test', ''],
  ['a.test localhost ::1', 'b.test localhost ::1', 'a.test'],
  ['10.0.0.1 all.test', '10.0.0.2 all.test', '10.0.0.1'],
  ['a.kv.test', '*.kv.test', ''],
])(
  'at 10.0.0.1, replacing the names "%s" by "%s" is reported as the loss of "%s"',
  (before, next, lost) => {
    const authority = Authority.open(join(folder.path, 'names'), 'names');
    const naming = (hosts: string) =>
      authority.issue({ name: 'own', hosts: hosts.split(' ') }).cert;
    expect(lostNames(naming(before), naming(next), '10.0.0.1').join(' ')).toBe(lost);
  },
);
