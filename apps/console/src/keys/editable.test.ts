import { Entry } from '@kvstore/client';
import { bytesOf, editableOf, replacing } from './editable.ts';

test.each(['', 'a\nb\n', 'a\r\nb\r\n', 'a\rb', '\ufeff{"é": "🙂"}\r\n', 'a\0b'])(
  '%j comes back from the editor byte for byte',
  (value) => {
    const editable = editableOf(new Entry({ key: 'a', value }));
    if (editable.kind !== 'text') throw new Error(editable.why);
    expect(editable.text).not.toContain('\r');
    expect(Buffer.from(bytesOf(editable.text, editable))).toEqual(Buffer.from(value));
  },
);

test.each([
  { value: 'a\r\nb\n' },
  { value: '/w==', encoding: 'base64' as const },
  { value: 'a', content_encoding: 'br' },
  { omitted_bytes: 1_000_000 },
])('%j is not editable', (json) => {
  expect(editableOf(new Entry({ key: 'a', ...json })).kind).toBe('fixed');
});

test('a write names the revision that was read, and keeps tags, lease and end', () => {
  const json = { key: 'a', mod_revision: 7, tags: { team: 'blue' } };
  const ending = { ...json, expires_at: new Date(Date.now() + 1e9).toISOString() };
  const kept = { ifRevision: 7, tags: json.tags };
  expect(replacing(undefined)).toEqual({ ifRevision: 0 });
  expect(replacing(new Entry(json))).toEqual(kept);
  expect(replacing(new Entry(ending))).toEqual({ ...kept, ttl: 'keep' });
  expect(replacing(new Entry({ ...ending, lease: 3 }))).toEqual({ ...kept, lease: 3 });
  expect(replacing(new Entry({ ...ending, key: '..' })).ttl).toBeGreaterThan(990_000);
});
