/** How the store treats the definitions of sinks. */
import type { DefinitionId, DefinitionKind } from '@kvstore/state-machine';
import { isHoldName } from './hold-name.ts';
import { invalidSink, restoredSink, SINK_CLAIM_MS, SINK_KIND, SINKS_LEVEL } from './sink-body.ts';

export const sinkKind: DefinitionKind = {
  name: SINK_KIND,
  level: () => SINKS_LEVEL,
  invalidReason: invalidSink,
  describe: ({ name }) => `the sink ${name}`,
  effects: undefined,
  restore: {
    pause: { pausedBody: restoredSink, claimMs: SINK_CLAIM_MS, warnings: pauseWarnings },
    report: undefined,
    check: undefined,
    remedies: {},
  },
  mirror: {
    isCopied: ({ name }) => !isHoldName(name),
    // Why: a sink that cannot store its cursor would send its last changes again and again.
    isWritableWhenDemoted: true,
    phase: undefined,
    unsupportedIfActive: undefined,
  },
  permissions: { read: 'read', change: 'write' },
  audit: { textFields: ['name', 'prefix', 'destination', 'after', 'on_gap', 'reader'] },
  status: undefined,
};

function pauseWarnings(sinks: readonly DefinitionId[]): readonly string[] {
  // The hold of a standby has no receiver.
  const names = sinks.map(({ name }) => name).filter((name) => !isHoldName(name));
  if (names.length === 0) return [];
  return [
    `These sinks are paused: ${names.join(', ')}. To make a receiver follow the restored keys, run \`kvstore sink resume NAME --resync\`.`,
  ];
}
