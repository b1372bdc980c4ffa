import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { certificates } from './certificates.ts';

const folder = directoryForEachTest();

const make = (...words: readonly string[]): string => certificates(['--to', folder.path, ...words]);
const read = (name: string) => new X509Certificate(readFileSync(join(folder.path, `${name}.crt`)));

test('servers and clients get certificates of one authority', () => {
  const printed = make('node-1=10.0.0.1,kv.example', 'ann');
  expect(printed).toBe(
    ['ca', 'node-1', 'ann'].map((name) => `${folder.path}/${name}.crt\n`).join(''),
  );
  expect(read('node-1').subjectAltName).toBe('IP Address:10.0.0.1, DNS:kv.example');
  expect([read('ann').subject, read('ann').subjectAltName]).toEqual(['CN=ann', undefined]);
  for (const name of ['node-1', 'ann']) expect(read(name).verify(read('ca').publicKey)).toBe(true);
});

test('a later run reissues only the certificates that lack a host', () => {
  const serials = () => ['ca', 'node-1'].map((name) => read(name).serialNumber);
  make('node-1=::1', 'node-2=a');
  const before = serials();
  make('node-1=::1', 'node-2=a,b');
  expect(serials()).toEqual(before);
  expect(read('node-2').subjectAltName).toBe('DNS:a, DNS:b');
});

test.each([
  [[], 'name a certificate'],
  [['ann', 'CA'], 'ca is the authority'],
  [['../ann'], 'is not a valid name'],
  [['a=one', 'A=two'], 'named twice'],
  [['a='], 'is not a valid host'],
  [['a=b=c'], 'is not a valid host'],
  [['a=10.0.0.1:8080'], 'without a port'],
  [['a=fe80::1%eth0'], 'is not a valid host'],
])('%j is refused, and nothing is written', (words, message) => {
  expect(() => make(...words)).toThrow(message);
  expect(readdirSync(folder.path)).toEqual([]);
});

test('an authority without its key is not replaced', () => {
  make('ann');
  rmSync(join(folder.path, 'ca.key'));
  expect(() => make('bob')).toThrow(/ca\.key is missing\. Restore it/);
});

test('the error names a folder that cannot be created', () => {
  const file = join(folder.path, 'file');
  writeFileSync(file, '');
  expect(() => certificates(['--to', file, 'ann'])).toThrow(`cannot use ${file} (EEXIST)`);
});
