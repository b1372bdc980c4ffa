import { ESCAPED_INPUT_BYTES_MAX, escapeForJson } from './json-escape.ts';

function escaped(text: string): string | undefined {
  const bytes = escapeForJson(Buffer.from(text));
  return bytes && Buffer.from(bytes).toString();
}

test('every character is written as JSON.stringify does, at every place of a step', () => {
  const characters = Array.from({ length: 0x100 }, (_, code) => String.fromCharCode(code));
  for (const character of [...characters, '€', '😀', '\u2028']) {
    for (let before = 0; before < 6; before++) {
      const text = `${'a'.repeat(before)}${character}"`;
      const expected = JSON.stringify(text).slice(1, -1);
      expect(escaped(text)).toBe(expected.includes('\\u') ? undefined : expected);
    }
  }
});

test('the longest input fits even if every byte is escaped', () => {
  expect(escaped('"'.repeat(ESCAPED_INPUT_BYTES_MAX))).toBe('\\"'.repeat(ESCAPED_INPUT_BYTES_MAX));
  expect(escaped('')).toBe('');
});
