/**
 * A client needs a gateway of its own release or a later one. An older gateway refuses every route,
 * field and parameter that it does not know, so a call that needs more fails, and changes nothing.
 * This file adds the remedy to such a refusal.
 */
import type { Problem } from '../model/errors.ts';
import type { Answer } from './fetch.ts';

export const RELEASE = '0.8.0';

/** Returns the problem, with the remedy in its detail if the gateway's age may be the cause. */
export function withUpgradeHint(problem: Problem, { headers }: Answer): Problem {
  const release = headers.get('kv-release') ?? '';
  const isOlder = release.localeCompare(RELEASE, 'en', { numeric: true }) < 0;
  if (!isOlder || !mayNeedUpgrade(problem)) return problem;
  const hint = `The gateway is older than this client (${RELEASE}). If the call is valid, upgrade the gateway.`;
  return { ...problem, detail: `${hint} It answered: ${String(problem.detail)}` };
}

function mayNeedUpgrade({ code, reason }: Problem): boolean {
  // Without a reason, the client cannot tell a lost race from a final refusal, and does not retry.
  if (code === 'CONDITION_FAILED') return reason === undefined;
  return code === 'INVALID_ARGUMENT' || code === 'ROUTE_NOT_FOUND' || code === 'METHOD_NOT_ALLOWED';
}
