/** How the store treats the definitions of sinks. */
import type { DefinitionId, DefinitionKind } from '@kvstore/state-machine';
import { decodeUtf8 } from '@kvstore/std';
import { isHoldName } from './hold-name.ts';
import {
  decodeSinkBody,
  whySinkIsInvalid,
  restoredSink,
  SINK_CLAIM_MS,
  SINK_KIND,
  SINKS_LEVEL,
} from './sink-body.ts';

/**
 * The settings that are compared to decide whether a sink in a backup equals one in the cluster.
 * The other `SinkSettings` only say where the sink began.
 */
const DELIVERY_SETTINGS = ['namespace', 'prefix', 'destination', 'reader', 'onGap'];

export const sinkKind: DefinitionKind = {
  name: SINK_KIND,
  requiredLevel: () => SINKS_LEVEL,
  invalidReason: whySinkIsInvalid,
  describe: ({ name }) => `the sink ${name}`,
  effects: undefined,
  restore: {
    pause: { pausedBody: restoredSink, claimMs: SINK_CLAIM_MS, warnings: pauseWarnings },
    reportField: undefined,
    isEquivalent: hasSameDeliverySettings,
    findObstacle: undefined,
    remedies: {},
  },
  mirror: {
    // Mirrors copy all sinks except holds. A hold is a sink that only retains history until a
    // standby has copied it.
    isCopied: ({ name }) => !isHoldName(name),
    // A demoted store (a former primary) refuses writes, but must still store cursors. Otherwise a
    // sink would send its last changes again and again.
    isWritableWhenDemoted: true,
    phase: undefined,
    unsupportedIfActive: undefined,
  },
  permissions: { read: 'read', change: 'write' },
  audit: { textFields: ['name', 'prefix', 'destination', 'after', 'on_gap', 'reader'] },
  encodeStatus: undefined,
};

function hasSameDeliverySettings(inBackup: Uint8Array, inCluster: Uint8Array): boolean {
  const backupSettings = settingsOf(inBackup);
  const clusterSettings = settingsOf(inCluster);
  return DELIVERY_SETTINGS.every((name) => backupSettings[name] === clusterSettings[name]);
}

/**
 * Reads the settings from `rest`, the JSON part of a sink's body, which gateways write (see
 * `encodeSink`).
 */
function settingsOf(body: Uint8Array): Readonly<Record<string, unknown>> {
  const json = decodeUtf8(decodeSinkBody(body).rest);
  return (JSON.parse(json) as { settings: Record<string, unknown> }).settings;
}

function pauseWarnings(sinks: readonly DefinitionId[]): readonly string[] {
  // Leave out the holds, which only retain history for a standby and have no receiver.
  const names = sinks.map(({ name }) => name).filter((name) => !isHoldName(name));
  if (names.length === 0) return [];
  return [
    `These sinks are paused: ${names.join(', ')}. To make a receiver follow the restored keys, run \`kvstore sink resume NAME --resync\`.`,
  ];
}
