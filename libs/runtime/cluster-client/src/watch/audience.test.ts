import type { Change } from '@kvstore/state-machine';
import { encodeUtf8, revision } from '@kvstore/std';
import { Audience } from './audience.ts';

test('watchers of ranges are dismissed if a revision has too many matches, and watchers of single keys still receive it', () => {
  const namespace = 'default';
  const keys = Array.from({ length: 1_000 }, (_, n) => encodeUtf8(`k${n}`));
  const audience = new Audience();
  const ofKey = { onLiveRevision: jest.fn(), returnToCatchUp: jest.fn() };
  const ofRanges = { onLiveRevision: jest.fn(), returnToCatchUp: jest.fn() };
  audience.add({ kind: 'key', namespace, key: encodeUtf8('k7') }, ofKey);
  for (let n = 0; n < 600; n++)
    audience.add({ kind: 'range', namespace, from: encodeUtf8(`a${n}`), to: undefined }, ofRanges);
  audience.deliver(
    revision(1),
    keys.map((key) => ({ namespace, key }) as Change),
  );
  expect(ofKey.onLiveRevision).toHaveBeenCalledTimes(1);
  expect(ofRanges.onLiveRevision).not.toHaveBeenCalled();
  expect(ofRanges.returnToCatchUp).toHaveBeenCalledTimes(600);
  expect(audience.size).toBe(1);
});
