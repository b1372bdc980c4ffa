/** The command line of `kvstore operator`. */
import { checkPositionals, type Options, readArguments, UsageError } from '@kvstore/config';
import { parseHttpOrigin } from '@kvstore/std';
import type { StoreOptions } from './remote-store.ts';

export const HELP = `Usage: kvstore operator --name NAME --namespace NAME --endpoint URL --token-file FILE [options]

Grows, shrinks, repairs and upgrades one cluster in Kubernetes. The Helm chart runs it with operator.enabled.

  --name <name>            the KVStoreCluster
  --namespace <name>       its namespace in Kubernetes
  --kubeconfig <file>      else KUBECONFIG, else the service account of the pod
  --endpoint <url>         the store's client Service
  --token-file <file>      the store's token
  --user <name>            in place of the token: a user with cluster:read and cluster:write
  --password-file <file>   its password
  --ca-file <file>         certificate authority of the store
  --cert-file <file>       client certificate, if the store requires one
  --key-file <file>        its private key
`;

export interface OperatorOptions extends StoreOptions {
  readonly name: string;
  readonly namespace: string;
  readonly kubeconfig: string | undefined;
}

const TLS_FLAGS = ['ca-file', 'cert-file', 'key-file'];
const OPTIONS: Options = {
  name: { value: 'NAME' },
  namespace: { value: 'NAME' },
  endpoint: { value: 'URL' },
  user: { value: 'NAME' },
  'token-file': { value: 'FILE', excludes: ['user', 'password-file'] },
  ...Object.fromEntries(
    ['kubeconfig', 'password-file', ...TLS_FLAGS].map((flag) => [flag, { value: 'FILE' }]),
  ),
  help: { short: 'h' },
};

/** Throws `UsageError`. */
export function parseOptions(
  line: readonly string[],
  env: NodeJS.ProcessEnv,
): OperatorOptions | 'help' {
  const given = readArguments(line, OPTIONS);
  // The empty usage string allows no positional arguments.
  checkPositionals('', given.words);
  if (given.has('help')) return 'help';
  const required = (flag: string): string => given.text(flag) ?? refuse(`--${flag} is missing`);
  const objectName = (flag: string): string =>
    /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.exec(required(flag))?.[0] ??
    refuse(`--${flag} is not a valid name in Kubernetes`);
  const [name, namespace, endpoint] = [
    objectName('name'),
    objectName('namespace'),
    required('endpoint'),
  ];
  if (parseHttpOrigin(endpoint) === undefined)
    refuse('--endpoint is not a URL like https://kvstore-client:8080');
  const tlsFlag = TLS_FLAGS.find((flag) => given.has(flag));
  if (tlsFlag && !endpoint.startsWith('https:')) refuse(`--${tlsFlag} needs an https endpoint`);
  if (given.has('cert-file') !== given.has('key-file'))
    refuse('--cert-file and --key-file must be used together');
  return {
    name,
    namespace,
    endpoint,
    kubeconfig: given.text('kubeconfig') ?? (env['KUBECONFIG'] || undefined),
    user: given.text('user'),
    secretFile: required(given.has('user') ? 'password-file' : 'token-file'),
    caFile: given.text('ca-file'),
    certFile: given.text('cert-file'),
    keyFile: given.text('key-file'),
  };
}

function refuse(message: string): never {
  throw new UsageError(message);
}
