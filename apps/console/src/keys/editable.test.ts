import { Entry } from '@kvstore/client';
import { checkTags, editableOf, toStoredBytes } from './editable.ts';

test.each(['', 'a\nb\n', 'a\r\nb\r\n', 'a\rb', '\ufeff{"é": "🙂"}\r\n', 'a\0b', '{"a": 1.0} \r\n'])(
  '%j comes back from the editor byte for byte',
  (value) => {
    const editable = editableOf(new Entry({ key: 'a', value }));
    if (editable.kind !== 'text') throw new Error(editable.why);
    expect(editable.text).not.toContain('\r');
    expect(Buffer.from(toStoredBytes(editable.text, editable))).toEqual(Buffer.from(value));
  },
);

test.each([
  { value: 'a\r\nb\n' },
  { value: '/w==', encoding: 'base64' as const },
  { value: 'a', content_encoding: 'br' },
  { value: 'a', content_type: 'text/plain; charset=ISO-8859-1' },
  { omitted_bytes: 1_000_000 },
])('%j is not editable', (json) => {
  expect(editableOf(new Entry({ key: 'a', ...json })).kind).toBe('fixed');
});

test.each([
  ['{"a":1,"id":12345678901234567890}\n', '{"a":2,"id":12345678901234567890}\n'],
  ['{\r\n\t"a": 1\r\n}', '{\r\n\t"a": 2\r\n}'],
])('the JSON %j is edited on several lines, and keeps its layout', (value, saved) => {
  const editable = editableOf(new Entry({ key: 'a', value }));
  if (editable.kind !== 'text') throw new Error(editable.why);
  const text = editable.text.replace('"a": 1', '"a": 2');
  expect(Buffer.from(toStoredBytes(text, editable)).toString()).toBe(saved);
});

test('two tags with one name are refused', () => {
  expect(() =>
    checkTags([
      ['a', '1'],
      ['a', '2'],
    ]),
  ).toThrow('Two tags have the name a');
});
