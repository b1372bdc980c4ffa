/** `npm run manifests` renders `deploy/kubernetes` from the chart. `helm` must be in `PATH`. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const DEPLOY = join(import.meta.dirname, '../deploy');
const TEMPLATES = ['config', 'certificates', 'services', 'nodes'];
const HEADER =
  '# Rendered from deploy/helm by `npm run manifests`. docs/operate/kubernetes.md has the steps.\n';
const FOUNDING =
  '# Pods on empty volumes wait until you run `kvstore init`: see "Plain manifests" there.\n';
const NAMESPACE = 'apiVersion: v1\nkind: Namespace\nmetadata:\n  name: kvstore\n---\n';

/** The text of each file, by its name. */
export function plainManifests(): Readonly<Record<string, string>> {
  const release = ['kvstore', 'kvstore', '--namespace=kvstore', '--values=plain-values.yaml'];
  const cwd = join(DEPLOY, 'helm');
  const output = execFileSync('helm', ['template', ...release], { cwd, encoding: 'utf8' });
  const documents = [...output.matchAll(/^# Source: \S+\/(\w+)\.yaml\n(.*?)(?=^---$|(?!.))/gms)];
  return Object.fromEntries(
    TEMPLATES.map((template, i) => {
      const own = documents.flatMap(([, source, text = '']) =>
        source === template ? [`${text.trim()}\n`] : [],
      );
      return [
        `${i + 1}-${template}.yaml`,
        HEADER + (i === 0 ? FOUNDING + NAMESPACE : '') + own.join('---\n'),
      ];
    }),
  );
}

if (import.meta.main) {
  for (const [file, text] of Object.entries(plainManifests())) {
    writeFileSync(join(DEPLOY, 'kubernetes', file), text);
  }
}
