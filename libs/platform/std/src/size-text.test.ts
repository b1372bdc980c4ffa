import { sizeText } from './size-text.ts';

test.each([
  [0, '0 B'],
  [1_023, '1023 B'],
  [1_536, '1.5 KB'],
  [-10 * 1024 ** 3, '-10 GB'],
  [1024 ** 5, '1024 TB'],
])('%i bytes are %s', (bytes, text) => {
  expect(sizeText(bytes)).toBe(text);
  expect(sizeText(bytes, '')).toBe(text.replace(' ', ''));
});
