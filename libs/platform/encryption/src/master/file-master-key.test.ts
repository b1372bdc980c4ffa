import { createHash } from 'node:crypto';
import { FileMasterKey } from './file-master-key.ts';

const key = createHash('sha256').update('a key').digest();
const [hex, base64] = [key.toString('hex'), key.toString('base64')];
const nameOf = (content: string | Buffer): string => new FileMasterKey(Buffer.from(content)).prefix;

test.each([
  ['raw with a line break', Buffer.concat([key, Buffer.from('\r\n')])],
  ['hex', `${hex}\n`],
  [
    'hex in capitals and two lines, as xxd -p -u writes it',
    `${hex.slice(0, 60)}\n${hex.slice(60)}\n`.toUpperCase(),
  ],
  ['base64 with a byte-order mark', `\uFEFF${base64}\r\n`],
  ['base64url', key.toString('base64url')],
  ['UTF-16, as PowerShell writes it', Buffer.from(`\uFEFF${base64}\r\n`, 'utf16le')],
])('%s is the same key', (_, content) => {
  expect(nameOf(content)).toBe(nameOf(key));
});

test('a raw key may end with the byte of a line break', () => {
  const raw = Buffer.concat([key.subarray(1), Buffer.from('\n')]);
  expect(nameOf(raw)).toBe(nameOf(raw.toString('hex')));
});

test.each([
  ['', 'is empty'],
  ['\uFEFF\n', 'is empty'],
  [key.subarray(1), '31 bytes'],
  [hex.slice(32), '16 bytes'],
  [Buffer.concat([key, key]).toString('base64'), '64 bytes'],
  ['a password, of just 32 letters!!', 'neither hexadecimal nor base64'],
])('%j is refused', (content, why) => {
  expect(() => nameOf(content)).toThrow(why);
});
