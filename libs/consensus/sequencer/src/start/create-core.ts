/** Creates the Raft core from what the stores have recovered. */
import { encodeEntryBody } from '@kvstore/contract';
import { type Configuration, configurationOf, RaftNode } from '@kvstore/raft';
import { LOG_START, type NodeId } from '@kvstore/std';
import type { ClusterClock } from '../clock/cluster-clock.ts';
import {
  configurationsOf,
  decodeConfigurationEntry,
  encodeConfigurationEntry,
} from '../wire/configuration-codec.ts';
import type { EntryHeaders } from '../proposals/entry-headers.ts';
import type { RecoveredLog } from '../log/log-store.ts';
import type { SequencerConfig, SequencerOptions } from '../sequencer-options.ts';
import { TICK_EARLY_MS } from '../ticker.ts';

/** Returns the last configuration in the log, committed or not. */
export function lastConfigurationOf(
  { base, configurations }: RecoveredLog,
  founders: readonly NodeId[],
): Configuration {
  const last = configurationsOf(configurations).at(-1);
  return last?.configuration ?? base?.configuration ?? configurationOf(founders);
}

export function createCore(
  { node, voters, random, log, hardStates }: SequencerOptions,
  config: SequencerConfig,
  headers: EntryHeaders,
  clusterClock: ClusterClock,
): RaftNode {
  return new RaftNode(
    {
      id: node,
      electionTicks: config.electionTicks,
      heartbeatTicks: config.heartbeatTicks,
      // The shortest possible tick: the timer may fire up to `TICK_EARLY_MS` early.
      tickMs: config.tickMs - TICK_EARLY_MS,
      yieldTicks: config.yieldTicks,
      random,
      // Called when this node becomes leader. Log time is set first, because the opening entry is
      // stamped with it.
      openingBody: () => {
        clusterClock.startLeading();
        return encodeEntryBody(headers.nextHeader(), []);
      },
      configurationCodec: {
        encode: (configuration) => encodeConfigurationEntry(headers.nextHeader(), configuration),
        decode: decodeConfigurationEntry,
      },
      appendBytesMax: config.appendBytesMax,
      inflightAppendsMax: config.inflightAppendsMax,
      inflightBytesMax: config.inflightBytesMax,
      uncommittedBytesMax: config.uncommittedBytesMax,
      tailBytesMax: config.tailBytesMax,
    },
    {
      hardState: hardStates.recovered,
      repairTerm: hardStates.repairTerm,
      tornTail: hardStates.tornTail,
      // Without a stored base, the log begins at the very start, with the initial `voters`. The
      // `note` is data that the sequencer attaches to a base, and there is none yet.
      base: log.recovered.base ?? {
        position: LOG_START,
        configuration: configurationOf(voters),
        note: new Uint8Array(0),
      },
      last: log.recovered.last,
      spans: log.recovered.spans,
      configurations: configurationsOf(log.recovered.configurations),
    },
  );
}
