/**
 * Tests the alert rules against the metrics that `npm run alerts` has recorded from real clusters,
 * and checks the dashboard.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { typeErrors } from '../deploy/type-errors.ts';
import { root } from '../support/member.ts';
import { directoryForAllTests } from '../support/test-directory.ts';
import { firedAlerts } from './evaluation.ts';
import { fileOf, type Recording, SCRAPE_SECONDS } from './recording.ts';
import { metricsIn, promtool, rules, RULES_FILE } from './rules.ts';
import { scenarios } from './scenarios.ts';

const PASSED = { code: 0, output: expect.stringContaining('SUCCESS') };
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const dashboard = JSON.parse(read('deploy/grafana/kvstore.json')) as {
  readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[];
};
const queries = dashboard.panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
const directory = directoryForAllTests();

/** Writes the document as JSON, which is also valid YAML. */
function fileWith(document: object): string {
  const path = join(directory.path, 'document.yaml');
  writeFileSync(path, JSON.stringify(document));
  return path;
}

test('every alert has a run that causes it, and its section of the runbook', () => {
  const alerts = rules.map(({ alert }) => alert);
  const caused = scenarios.flatMap(({ fires }) => fires);
  expect(caused.map((name) => `KVStore${name}`).toSorted()).toEqual(alerts.toSorted());
  expect(read('docs/reference/runbook.md').match(/(?<=^## )KVStore\w+$/gm)).toEqual(alerts);
  for (const { alert, annotations } of rules) {
    expect(annotations.runbook).toBe(`docs/reference/runbook.md#${alert.toLowerCase()}`);
  }
});

test('rules and dashboard read metrics that are served', () => {
  const served = read('docs/reference/metrics.md').match(/(?<=^\| `)\w+/gm) as string[];
  const names = [...rules.map(({ expr }) => expr), ...queries].flatMap(metricsIn);
  const families = names.map((name) => name.replace(/_(bucket|sum|count)$/, ''));
  expect(families.filter((name) => !served.includes(name))).toEqual([]);
});

test("the dashboard matches Grafana's types, and an unknown field is detected", () => {
  const type = "import('@grafana/schema').Dashboard";
  const documents = [dashboard, { ...dashboard, titel: '' }].map((value) => ({ type, value }));
  expect(typeErrors(documents)).toEqual([expect.stringMatching(/^1: .*titel/)]);
});

(promtool('--version') ? describe : describe.skip)('by promtool (in PATH, or PROMTOOL)', () => {
  test('the rules and the queries of the dashboard are valid', () => {
    const asRules = queries.map((query, i) => ({
      record: `query:${i}`,
      expr: query.replaceAll('$__rate_interval', '1m'),
    }));
    const file = fileWith({ groups: [{ name: 'dashboard', rules: asRules }] });
    expect(promtool('check', 'rules', RULES_FILE, file)).toEqual(PASSED);
  });

  test.each(scenarios)('$name fires its alerts', async ({ name, fires, minutes }) => {
    const { scrapes, metrics, series } = JSON.parse(
      readFileSync(fileOf(name), 'utf8'),
    ) as Recording;
    const seconds = (scrapes - 1) * SCRAPE_SECONDS;
    expect(seconds).toBe(minutes * 60);
    const alerts = fires.map((each) => `KVStore${each}`);
    const judged = rules.filter(({ alert }) => alerts.length === 0 || alerts.includes(alert));
    const needed = judged.flatMap(({ expr }) => metricsIn(expr));
    expect(metrics).toEqual(expect.arrayContaining(needed));
    // A fault may fire more alerts than those listed.
    expect(await firedAlerts({ scrapes, metrics, series })).toEqual(
      alerts.length === 0 ? [] : expect.arrayContaining(alerts),
    );
  });
});
