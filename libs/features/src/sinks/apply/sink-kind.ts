/** How the store treats the definitions of sinks. */
import {
  type DefinitionKind,
  invalidSink,
  isHoldName,
  restoredSink,
  SINK_KIND,
  SINKS_LEVEL,
} from '@kvstore/state-machine';

export const sinkKind: DefinitionKind = {
  name: SINK_KIND,
  level: () => SINKS_LEVEL,
  invalidReason: invalidSink,
  describe: ({ name }) => `the sink ${name}`,
  effects: undefined,
  restore: { convert: restoredSink, report: undefined, check: undefined },
  mirror: {
    isCopied: ({ name }) => !isHoldName(name),
    // Why: a sink that cannot store its cursor would send its last changes again and again.
    isWritableWhenDemoted: true,
    unsupportedIfActive: undefined,
  },
  permissions: { read: 'read', change: 'write' },
  audit: { textFields: ['name', 'prefix', 'destination', 'after', 'on_gap', 'reader'] },
  status: undefined,
};
