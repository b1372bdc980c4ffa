import { Entry } from '@kvstore/client';
import { toStoredBytes, editableOf, needsTtl, replaceOptions, tagsOf } from './editable.ts';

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
    tagsOf([
      ['a', '1'],
      ['a', '2'],
    ]),
  ).toThrow('Two tags have the name a');
});

const json = { key: 'a', mod_revision: 7, tags: { team: 'blue' } };
const ending = { ...json, expires_at: '2030-01-01T00:00:00Z' };
const kept = { ifRevision: 7, tags: json.tags };
const unchanged = (of?: typeof json & { readonly lease?: number }) => {
  const entry = of && new Entry(of);
  return { opened: entry, base: entry };
};

test('a write names the revision that was read, and keeps tags, lease and expiry', () => {
  expect(replaceOptions(unchanged(), '')).toEqual({ ifRevision: 0 });
  expect(replaceOptions(unchanged(json), '')).toEqual(kept);
  expect(replaceOptions(unchanged(ending), '')).toEqual({ ...kept, ttl: 'keep' });
  expect(replaceOptions(unchanged({ ...ending, lease: 3 }), '')).toEqual({ ...kept, lease: 3 });
});

test.each([
  ['none', {}],
  ['30', { ttl: 30 }],
  ['30m', { ttl: '30m' }],
])('the time to live %s replaces the expiry', (ttl, options) => {
  expect(replaceOptions(unchanged(ending), ttl)).toEqual({ ...kept, ...options });
});

test('the editor asks for a time to live if the expiry cannot be kept', () => {
  const gone = { opened: new Entry(ending), base: undefined };
  expect(replaceOptions(gone, '1h')).toEqual({ ...kept, ifRevision: 0, ttl: '1h' });
  expect(needsTtl(gone)).toBe(true);
  expect(needsTtl({ opened: new Entry({ ...json, lease: 3 }), base: undefined })).toBe(true);
  expect(needsTtl(unchanged({ ...ending, key: '..' }))).toBe(true);
  expect([undefined, json, ending].map(unchanged).some(needsTtl)).toBe(false);
});
