/**
 * For automatic failover, each region needs to know the state of the other (its `Report`). A region
 * asks for it with the API operation `FailoverStatus`, which operators use too. This file converts
 * a report to and from that operation's reply.
 */
import type { ReplyOf } from '@kvstore/api';
import type { Phase, Report, Role } from './facts.ts';

export type FailoverReply = ReplyOf<'FailoverStatus'>;

const ROLES: readonly Role[] = ['primary', 'standby', 'copying', 'demoted'];
const PHASES: readonly Phase[] = ['new', 'taking-over', 'established', 'yielded'];

export function encodeReport({
  cluster,
  source,
  generation,
  role,
  state,
  isServing,
  revision,
  writeProblem,
}: Report): FailoverReply {
  // `pair` is the random id of this pair of regions. `binding` names the failover lock that both
  // regions have agreed to use at the witness (a third store). `binding.serial` counts such
  // agreements.
  const { phase, pair, times, binding } = state;
  return {
    enabled: true,
    serving: isServing,
    role,
    phase,
    cluster,
    source,
    generation,
    pair,
    promise_ms: times?.promiseMs,
    wait_ms: times?.waitMs,
    lock: binding?.lock,
    lock_serial: binding?.serial,
    writes: writeProblem ?? 'ok',
    revision,
  };
}

/**
 * Decodes the other region's reply. If the reply is unusable, throws an error whose message is for
 * the operator.
 */
export function decodeReport(answer: unknown): Report {
  const reply = answer as FailoverReply;
  if (reply.enabled !== true) throw new Error('a gateway there has no failover options');
  const role = ROLES.find((each) => each === reply.role);
  const phase = PHASES.find((each) => each === reply.phase);
  const {
    generation,
    pair,
    promise_ms: promiseMs,
    wait_ms: waitMs,
    lock,
    lock_serial: serial,
  } = reply;
  if (role === undefined || phase === undefined || typeof generation !== 'number') {
    throw new Error('its response has an unknown format: run the same version in both regions');
  }
  const state = {
    phase,
    pair: pair || undefined,
    times: promiseMs && waitMs ? { promiseMs, waitMs } : undefined,
    binding: lock && serial ? { lock, serial } : undefined,
  };
  const cluster = reply.cluster ?? '';
  const source = reply.source ?? '';
  const writes = reply.writes ?? 'ok';
  const revision = reply.revision ?? 0;
  return {
    cluster,
    source,
    generation,
    role,
    state,
    isServing: reply.serving === true,
    revision,
    writeProblem: writes === 'ok' ? undefined : writes,
  };
}
