import { DecodeError } from './bytes.ts';
import { decodeLine, decodeText } from './text.ts';

const TEXT = 'data_dir: /tmp/café\r\nhost: ü€𝄞\n';

const utf16le = (text: string): Buffer => Buffer.from(text, 'utf16le');
const utf16be = (text: string): Buffer => utf16le(text).swap16();

test.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16LE', utf16le(`\uFEFF${TEXT}`)],
  ['UTF-16BE', utf16be(`\uFEFF${TEXT}`)],
])('%s is read as it was written', (_name, bytes) => {
  expect(decodeText(bytes)).toBe(TEXT);
});

test.each<[string, Buffer, string]>([
  ['Windows-1252', Buffer.from('a: 1\r\nb: caf\xe9\r\n', 'latin1'), 'line 2 is not UTF-8'],
  ['a character cut in two', Buffer.from('a\n\nb: é').subarray(0, -1), 'line 3 is not UTF-8'],
  ['half a surrogate pair', utf16le('\uFEFFa\nb\ud834c'), 'line 2 is not UTF-16'],
  ['half a unit of UTF-16', utf16le('\uFEFFab').subarray(0, -1), 'line 1 is not UTF-16'],
  ['UTF-16 without its mark', utf16le('a: 1'), 'line 1 has a NUL'],
])('%s is refused with its line', (_name, bytes, message) => {
  expect(() => decodeText(bytes)).toThrow(DecodeError);
  expect(() => decodeText(bytes)).toThrow(message);
  expect(() => decodeText(bytes)).toThrow('save the file as UTF-8');
});

test('a file of one value ends before its last line break', () => {
  expect(decodeLine(Buffer.from('\uFEFFsecret \r\n'))).toBe('secret ');
  expect(decodeLine(utf16le('\uFEFFsecret\r\n'))).toBe('secret');
  expect(decodeLine(Buffer.from('a\n\n'))).toBe('a\n');
  expect(decodeLine(Buffer.from(''))).toBe('');
});
