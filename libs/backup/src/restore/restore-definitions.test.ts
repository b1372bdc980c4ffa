import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { SINK_KIND } from '@kvstore/features/feed/apply';
import type { FoundDefinition } from '@kvstore/state-machine';
import { pauseWarnings } from './restore-definitions.ts';

function storeWithSinks(...names: readonly string[]) {
  const sinks = names.map((name) => ({ id: { kind: SINK_KIND, namespace: '', name } }));
  return {
    definitions: async (kind: string) => (kind === SINK_KIND ? (sinks as FoundDefinition[]) : []),
  };
}

test('a restore advises no resync for the hold of a standby', async () => {
  const hold = 'mirror-0cf9aef97a0da';
  expect(await pauseWarnings(storeWithSinks(hold), DEFINITION_KINDS)).toEqual([]);
  expect(await pauseWarnings(storeWithSinks(hold, 'out'), DEFINITION_KINDS)).toEqual([
    expect.stringContaining('paused: out.'),
  ]);
});
