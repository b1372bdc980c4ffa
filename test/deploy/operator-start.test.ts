/** How the bundled `kvstore operator` starts. Its token file is missing, so it never sends a request. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLI_MAIN } from '../support/command-line.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const LINE =
  'operator --name=a --namespace=b --endpoint=http://store.invalid:1 --token-file=missing';
const KUBECONFIG = JSON.stringify({
  'current-context': 'a',
  clusters: [{ name: 'a', cluster: { server: 'https://kubernetes.invalid' } }],
  contexts: [{ name: 'a', context: { cluster: 'a' } }],
});
const home = directoryForAllTests();

test.each([
  [[], /no Kubernetes cluster is configured .* --kubeconfig/],
  [['--kubeconfig=missing'], /cannot load the kubeconfig: ENOENT/],
  [['--kubeconfig=.kube/config'], /cannot use missing: .* Specify a file with the token/],
])('the operator uses only an explicitly named kubeconfig: %j', (flags, message) => {
  mkdirSync(join(home.path, '.kube'), { recursive: true });
  writeFileSync(join(home.path, '.kube/config'), KUBECONFIG);
  const words = [CLI_MAIN, ...LINE.split(' '), ...flags];
  const { status, stderr } = spawnSync(process.execPath, words, {
    cwd: home.path,
    env: { HOME: home.path },
    encoding: 'utf8',
  });
  expect(stderr).toMatch(message);
  expect(status).toBe(1);
});
