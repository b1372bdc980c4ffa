import type { FoundDefinition, RestorePreview } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import {
  definitionsOf,
  folderQuota,
} from '../../../../../model/state-machine/src/features/definitions.test-support.ts';
import { TestMachine } from '../../../../../model/state-machine/src/machine.test-support.ts';
import { checkFitsFolderQuota } from './folder-restore-check.ts';

const machine = new TestMachine();
machine.raise();
machine.run([folderQuota('u/', { keys: 2, bytes: 30 })]);
const definition = definitionsOf(machine, []).definitions[0] as FoundDefinition;

async function* keysWith(prefix: Uint8Array, keys: readonly string[]) {
  for (const key of keys.filter((each) => each.startsWith(decodeUtf8(prefix))).toSorted()) {
    const tags = key.endsWith('tagged') ? [{ name: 'tag', value: 'x'.repeat(18) }] : [];
    yield { key: encodeUtf8(key), record: { value: new Uint8Array(0), tags } };
  }
}

function sizeOf(key: string) {
  return { valueBytes: 0, tagBytes: key.endsWith('tagged') ? 21 : 0 };
}

/** A restore of `range`. The present keys outside it stay. */
function previewOf(range: string, written: string[], present: string[]): RestorePreview {
  return {
    prefix: encodeUtf8(range),
    async *steps() {
      for (const key of present.filter((each) => each.startsWith(range) && !written.includes(each)))
        yield {
          isEarly: true,
          changes: [{ key: encodeUtf8(key), before: sizeOf(key), after: undefined }],
        };
      for (const key of written.filter((each) => !present.includes(each)))
        yield {
          isEarly: false,
          changes: [{ key: encodeUtf8(key), before: undefined, after: sizeOf(key) }],
        };
    },
    stepsMax: written.length + present.length,
    writtenKeys: (prefix) => keysWith(prefix, written),
    writtenKeysMax: () => written.length,
    async *presentKeys(prefix) {
      for await (const each of keysWith(prefix, present))
        yield { ...each, stays: !decodeUtf8(each.key).startsWith(range) };
    },
  };
}

test.each<[string, string, string[], string[], string | undefined]>([
  ['each folder on its own', '', ['u/a', 'u/a-/1', 'u/a/1', 'u/a/2', 'u/b/1'], [], undefined],
  ['no keys outside the prefix', '', ['v/a/1', 'v/a/2', 'v/a/3'], [], undefined],
  ['the last folder', 'u', ['u/a/1', 'u/b/1', 'u/b/2', 'u/b/3'], [], 'would have 3 keys'],
  ['tags', 'u/', ['u/a/tagged'], [], 'would have 31 bytes'],
  ['no keys that it replaces', 'u/a/', ['u/a/1', 'u/a/2'], ['u/a/3', 'u/b/1'], undefined],
  ['the rest of its folder', 'u/a/x', ['u/a/x'], ['u/a/1', 'u/a/z'], 'would have 3 keys'],
  ['no folder that it leaves alone', 'u/b', ['u/b/1'], ['u/a/1', 'u/a/2', 'u/a/3'], undefined],
])('the check of a restore counts %s', async (_what, range, written, present, cause) => {
  const obstacle = await checkFitsFolderQuota(definition, previewOf(range, written, present));
  expect(obstacle?.cause.match(/would have \d+ \w+/)?.[0]).toBe(cause);
});
