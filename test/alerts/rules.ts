/** The alert rules of `deploy/prometheus`, and `promtool`, which is found through `PROMTOOL` or `PATH`. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { root } from '../support/member.ts';

interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly annotations: { readonly runbook: string };
}

export const PROMTOOL = process.env['PROMTOOL'] ?? 'promtool';
export const RULES_FILE = join(root, 'deploy/prometheus/alerts.yaml');

export const rules = (
  parse(readFileSync(RULES_FILE, 'utf8')) as { groups: { rules: Rule[] }[] }
).groups.flatMap((group) => group.rules);

/** The store's metrics that an expression reads. */
export function metricsIn(expression: string): readonly string[] {
  return expression.match(/\b(kvstore|process|nodejs)_\w+/g) ?? [];
}

/** Undefined if there is no promtool. */
export function promtool(
  ...words: readonly string[]
): { code: number | null; output: string } | undefined {
  const run = spawnSync(PROMTOOL, words, { encoding: 'utf8' });
  return run.error === undefined
    ? { code: run.status, output: run.stdout + run.stderr }
    : undefined;
}
