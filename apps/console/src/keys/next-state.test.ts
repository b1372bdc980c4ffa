import { Entry } from '@kvstore/client';
import { changedAttributes, stateOf } from './key-state.ts';
import { type Edit, type Intent, needsTtl, nextState, putOptions } from './next-state.ts';

const SAVE = { kind: 'save' } as const;
const tags = { team: 'blue' };
const json = { key: 'a', value: 'x', mod_revision: 7, content_type: 'text/plain', tags };
const written = { ifRevision: 7, contentType: 'text/plain', tags };
const endingIn = (hours: number) => ({
  expires_at: new Date(Date.now() + hours * 3_600_000).toISOString(),
});
const entryOf = (more: object = {}) => new Entry({ ...json, ...more });
const restoreOf = (more: object) => ({ kind: 'restore', version: entryOf(more) }) as const;

function editOf(base: Entry | undefined, ttl = '', opened = base): Edit {
  const fields = { text: 'x', contentType: 'text/plain', tags: Object.entries(tags), message: '' };
  return { opened, base, fields: { ...fields, ttl } };
}

function optionsOf(intent: Intent, edit: Edit) {
  return putOptions(nextState(intent, edit)!, edit.base);
}

test.each([
  [{}, '', {}],
  [endingIn(1), '', { ttl: 'keep' }],
  [{ ...endingIn(1), key: '..' }, '', { ttl: expect.closeTo(3_600, -3) }],
  [{ ...endingIn(1), lease: 3 }, '', { lease: 3 }],
  [endingIn(1), 'none', {}],
  [endingIn(1), '30', { ttl: 30 }],
  [{ ...endingIn(1), lease: 3 }, '30m', { ttl: '30m' }],
])('a save of %j with the time to live %j has the options %j', (stored, ttl, options) => {
  expect(optionsOf(SAVE, editOf(entryOf(stored), ttl))).toEqual({ ...written, ...options });
});

test('a restore gives a deleted key its expiry, and a live key the later of the two', () => {
  const ttlOf = (version: object, base?: Entry) => optionsOf(restoreOf(version), editOf(base)).ttl;
  expect(ttlOf(endingIn(1))).toBeCloseTo(3_600, -3);
  expect(ttlOf(endingIn(2), entryOf(endingIn(1)))).toBeCloseTo(7_200, -3);
  expect(ttlOf(endingIn(-1), entryOf(endingIn(1)))).toBe('keep');
  expect(ttlOf({}, entryOf(endingIn(1)))).toBeUndefined();
});

test('a time to live must be entered only if the one to keep has run out, or was a lease', () => {
  for (const ended of [endingIn(-1), { lease: 3 }]) {
    expect(needsTtl(restoreOf(ended), editOf(undefined))).toBe(true);
    expect(needsTtl(SAVE, editOf(undefined, '', entryOf(ended)))).toBe(true);
  }
  expect(needsTtl(restoreOf({}), editOf(undefined))).toBe(false);
  expect(needsTtl(SAVE, editOf(undefined))).toBe(false);
});

const BINARY = { value: '/w==', encoding: 'base64' };

test.each([
  [{ content_type: 'application/json' }, '{"a": 1}', 'text/plain', 'application/json'],
  [{ content_type: 'application/json' }, 'prose', 'text/plain', 'text/plain'],
  [{ content_type: 'application/yaml' }, 'a: 1', '', 'application/yaml'],
  [{ content_type: 'text/plain' }, undefined, '', 'application/octet-stream'],
  [{ content_type: 'text/plain; charset=latin1' }, 'é', 'text/plain', 'text/plain'],
  [{ ...BINARY, content_type: 'image/png' }, undefined, '', 'image/png'],
  [{ ...BINARY, content_type: 'image/png' }, undefined, 'image/jpeg', 'image/jpeg'],
  [{ ...BINARY, content_type: 'image/png' }, 'prose', 'text/plain', 'text/plain'],
])('%j, replaced by the text %j in a file of type %j, becomes %s', (stored, text, type, next) => {
  const file = new File([text ?? Uint8Array.of(0xff)], 'name', { type });
  const options = optionsOf({ kind: 'upload', file, text }, editOf(entryOf(stored)));
  expect(options).toEqual({ ...written, contentType: next });
});

test.each([
  [{ mod_revision: 8 }, []],
  [{ value: 'x\r\n' }, ['value']],
  [{ content_type: 'text/csv' }, ['type']],
  [{ tags: {} }, ['tags']],
  [endingIn(1), ['expiry']],
])('a version with %j differs in %j', (other, attributes) => {
  expect(changedAttributes(stateOf(entryOf()), stateOf(entryOf(other)))).toEqual(attributes);
});
