/** The result of a seed, as text and as files. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Circumstances, describeCircumstances } from './circumstances.ts';
import type { Call, History, Violation } from './history.ts';
import type { ChangeLog } from './rules/change-log.ts';
import { answerOf } from './rules/claims.ts';
import { hasFailed } from './rules/progress.ts';

export interface CheckedHistory {
  readonly history: History;
  /** Undefined if the store could not be read. */
  readonly log: ChangeLog | undefined;
  readonly violations: readonly Violation[];
}

export interface SeedReport extends CheckedHistory {
  readonly seed: number;
  readonly circumstances: Circumstances;
  readonly seconds: number;
}

const CALLS_MAX = 3;
const TEXT_LENGTH_MAX = 300;

/** Two lines for the seed, and its violations. */
export function describeSeed(report: SeedReport): string {
  const { seed, circumstances, history, log, violations, seconds } = report;
  const figures = [
    `${history.calls.length} calls and items`,
    `${history.calls.filter(hasFailed).length} failed`,
    `${history.claims.filter(answerOf).length} checked answers`,
    `${log?.byRevision.size ?? 0} revisions`,
    `${seconds.toFixed(0)} s`,
  ];
  return [
    `seed ${seed}: ${violations.length === 0 ? 'clean' : 'BROKEN'} (${figures.join(', ')})`,
    `  ${describeCircumstances(circumstances)}`,
    ...describeViolations(report),
  ].join('\n');
}

/** The first violation of each kind, with a short history. */
export function describeViolations({ violations, history }: CheckedHistory): string[] {
  const kinds = Map.groupBy(violations, ({ reason }) => reason.split(':')[0]);
  return Array.from(kinds.values(), (same) => describeViolation(same[0]!, same.length, history));
}

/** Returns the folder of the seed. */
export function keepEvidence(directory: string, report: SeedReport): string {
  const folder = join(directory, `seed-${report.seed}`);
  keepHistory(folder, report);
  writeFileSync(join(folder, 'report.txt'), `${describeSeed(report)}\n`);
  return folder;
}

export function keepHistory(folder: string, { history, log, violations }: CheckedHistory): void {
  const { calls, faults, suspensions, watches } = history;
  const lists = {
    calls,
    watches,
    periods: [faults, ...suspensions],
    changes: log?.changes ?? [],
    violations,
  };
  mkdirSync(folder, { recursive: true });
  for (const [name, list] of Object.entries(lists)) {
    writeFileSync(
      join(folder, `${name}.jsonl`),
      list.map((each) => `${JSON.stringify(each)}\n`).join(''),
    );
  }
}

/** Shows the calls of the violation with a `>`, after the last other calls on the same key. */
function describeViolation(
  { rule, reason, calls }: Violation,
  count: number,
  history: History,
): string {
  const shown = calls.slice(-CALLS_MAX);
  const [first] = shown;
  const earlier = history.calls.filter(
    (call) =>
      first && call.call < first.call && call.needs.some(({ key }) => key === first.needs[0]?.key),
  );
  return [
    `  [${rule}] ${count}× ${reason}`,
    ...earlier.slice(-CALLS_MAX).map((call) => `      ${describeCall(call)}`),
    ...shown.map((call) => `    > ${describeCall(call)}`),
  ].join('\n');
}

function describeCall({ caller, name, request, code, detail, call, return: end }: Call): string {
  const cut = (text: string) => text.slice(0, TEXT_LENGTH_MAX);
  return `${call.toFixed(0)}–${end.toFixed(0)} ms ${caller} ${name} ${cut(request)} → ${code} ${cut(detail)}`;
}
