/** Which options of failover go together. */
import { manualPage } from '@kvstore/std';
import type { Config } from './config-table.ts';

/** Clocks may differ in rate by less than this. */
const WAIT_PER_PROMISE_MIN = 1.25;

/** Why they cannot be used. Undefined: they can. */
export function failoverFault(config: Config): { message: string; remedy: string } | undefined {
  const {
    failoverWitness: witness,
    mirrorPeer: peer,
    failoverCertFile: cert,
    failoverKeyFile: key,
  } = config;
  const fault = (message: string, remedy = `See ${manualPage('operate/regions')}.`) => ({
    message,
    remedy,
  });
  if (witness === undefined) {
    const isUnused =
      (config.failoverTokenFile ?? config.failoverCaFile ?? cert ?? key) !== undefined;
    return isUnused
      ? fault('the options under failover have no effect without failover.witness')
      : undefined;
  }
  if (peer === undefined) return fault('failover.witness needs mirror.peer, the other region');
  if (witness.some((url) => peer.includes(url))) {
    return fault('failover.witness names the other region', 'Name a third store, at a third site.');
  }
  if ((cert === undefined) !== (key === undefined)) {
    return fault('failover.cert_file and failover.key_file are needed together');
  }
  const waitMs = Math.ceil(config.failoverPromise * WAIT_PER_PROMISE_MIN);
  if (config.failoverWait >= waitMs) return undefined;
  return fault(
    'failover.wait is too short: both regions could serve at once',
    `Set at least ${waitMs}ms, a quarter more than failover.promise.`,
  );
}
