/** Tests what the chart renders. `helm.verify.test.ts` installs and runs the chart. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { ConfigMap, Service } from 'kubernetes-types/core/v1.js';
import { type Config, loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { longTest, some } from '@kvstore/testing';
import { plainManifests } from '../../scripts/manifests.ts';
import { root } from '../support/member.ts';
import { hasHelm, render } from './chart.ts';
import { type Manifest, parseManifests } from './manifests.ts';
import { typeErrors } from './type-errors.ts';

const ISTIO = { mesh: 'istio', tls: { clients: false, nodes: false } };
const EVERYTHING = {
  imagePullSecrets: [{ name: 'registry' }],
  replicas: 5,
  founders: 5,
  existingSecret: '123',
  tls: { existingSecret: 'true' },
  encryption: { enabled: true },
  backup: { credentialsSecret: 'aws', encrypted: true },
  serviceMonitor: { enabled: true, labels: { release: 'prometheus' } },
  config: {
    backup: { storage: { bucket: 'backups' } },
    tls: { ca_file: '/run/kvstore/tls/ca.crt', client_auth: 'verify_client_cert_if_given' },
    capacity_planning: { requests_per_second: 2_000_000 },
    request_log: 'off',
    // Helm reads an unquoted `off` as false.
    tuning: false,
    etcd_port: 2379,
  },
  antiAffinity: 'preferred',
  serviceAccountName: 'store',
  priorityClassName: 'high',
  podAnnotations: { note: 'a: "b"\nc' },
  podLabels: { team: 'shop' },
  nodeSelector: { disk: 'ssd' },
  tolerations: [{ key: 'dedicated', operator: 'Exists' }],
  topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'a', whenUnsatisfiable: 'DoNotSchedule' }],
  extraEnv: [{ name: 'AWS_REGION', value: 'eu-central-1' }],
  extraVolumes: [{ name: 'more', emptyDir: {} }],
  extraVolumeMounts: [{ name: 'more', mountPath: '/more' }],
};

const VAULT = { vault: { address: 'https://vault.example.org', key: 'kvstore' } };

/** `source` is the source of a volume that is mounted at /more. */
function backupsIn(folder: string, source: object = {}): object {
  return {
    config: { backup: { storage: { folder } } },
    extraVolumes: [{ name: 'more', ...source }],
    extraVolumeMounts: [{ name: 'more', mountPath: '/more' }],
  };
}

function ofKind<Type>(manifests: readonly Manifest[], kind: string): Type[] {
  return manifests.filter((each) => each.kind === kind) as Type[];
}

/** Returns the configuration as the last pod reads it. Fails if it names a file outside the pod's mounts. */
async function configOf(manifests: readonly Manifest[]): Promise<Config> {
  const { metadata, spec } = ofKind<StatefulSet>(manifests, 'StatefulSet')[0]!;
  const { env, volumeMounts } = spec!.template.spec!.containers[0]!;
  const text = ofKind<ConfigMap>(manifests, 'ConfigMap')[0]!.data!['kvstore.yaml']!;
  const isMounted = (path: string) => volumeMounts!.some((each) => path.startsWith(each.mountPath));
  expect(text.match(/(?<= )\/\S+/g)!.filter((path) => !isMounted(path))).toEqual([]);
  const pod = `${metadata!.name}-${spec!.replicas! - 1}`;
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv: ['--config=kvstore.yaml'],
    env: {
      KVSTORE_GATEWAY_NAME: pod,
      KVSTORE_LINK_ADDRESS: env![1]!.value!.replace('$(KVSTORE_GATEWAY_NAME)', pod),
    },
    readFile: (path) => Buffer.from(path === 'kvstore.yaml' ? text : 'a'.repeat(44)),
    exists: () => false,
  });
  if (outcome.kind !== 'config') throw new Error(outcome.kind);
  expect(outcome.config.linkAddress).toBe(`${pod}.${spec!.serviceName}`);
  return outcome.config;
}

(hasHelm ? describe : describe.skip)('the chart (helm in PATH)', () => {
  test('deploy/kubernetes is what `npm run manifests` renders', () => {
    const folder = join(root, 'deploy/kubernetes');
    const files = readdirSync(folder).map((name) => [
      name,
      readFileSync(join(folder, name), 'utf8'),
    ]);
    expect(Object.fromEntries(files)).toEqual(plainManifests());
  });

  test('rendering twice gives equal output, without a Secret', async () => {
    const [first, second] = await Promise.all([render(EVERYTHING), render(EVERYTHING)]);
    expect(second).toBe(first);
    expect(ofKind(parseManifests(first), 'Secret')).toEqual([]);
    expect(await configOf(parseManifests(first))).toMatchObject({
      nodeId: 'node-5',
      initialCluster: ['node-1', 'node-2', 'node-3', 'node-4', 'node-5'],
      encryptionKeyFile: '/run/kvstore/secrets/encryption-key',
      backupBucket: 'backups',
      backupKey: expect.any(String),
      tlsCertFile: '/run/kvstore/tls/tls.crt',
      tlsClientAuth: 'verify_client_cert_if_given',
      capacityRequests: 2_000_000,
      requestLog: 'off',
    });
    const { ports } = ofKind<Service>(parseManifests(first), 'Service')[1]!.spec!;
    expect(ports).toContainEqual({ name: 'etcd', port: 2379, targetPort: 'etcd' });
  });

  test.each([[['kv.example.com']], ['kv.example.com']])(
    'guests are served under the names of the Services, and under allowed_hosts: %j',
    async (allowed_hosts) => {
      const guest = { roles: ['visitor'], namespaces: ['default'] };
      const values = { tls: { clusterDomain: 'example.net' }, config: { guest, allowed_hosts } };
      const manifests = parseManifests(await render(values));
      const { metadata, spec } = ofKind<StatefulSet>(manifests, 'StatefulSet')[0]!;
      const { env } = spec!.template.spec!.containers[0]!;
      const { name, namespace } = metadata!;
      expect(env!.find((each) => each.name === 'KV_ALLOWED_HOSTS')?.value?.split(',')).toEqual([
        'kv.example.com',
        `${name}-client.${namespace}`,
        `*.${name}.${namespace}`,
        `${name}-client.${namespace}.svc.example.net`,
        `*.${name}.${namespace}.svc.example.net`,
      ]);
    },
  );

  test.each([false, true])(
    'the level limit is a part of the pod template, which an earlier image never gets (operator: %s)',
    async (enabled) => {
      const values = { featureLevelLimit: 30, operator: { enabled } };
      const manifests = parseManifests(await render(values));
      const { template } = ofKind<StatefulSet>(manifests, 'StatefulSet')[0]!.spec!;
      const variable = { name: 'KVSTORE_FEATURE_LEVEL_LIMIT', value: '30' };
      expect(template.spec!.containers[0]!.env).toContainEqual(variable);
      expect(JSON.stringify(ofKind(manifests, 'ConfigMap'))).not.toContain('feature_level_limit');
      await expect(render({ config: { feature_level_limit: 30 } })).rejects.toThrow(
        'Set featureLevelLimit',
      );
    },
  );

  longTest()('what it renders has the types of Kubernetes', async () => {
    const manifests = parseManifests(
      `${await render(EVERYTHING)}\n${await render({ ...ISTIO, operator: { enabled: true } })}`,
    );
    const documents = manifests.flatMap((value) => {
      const { apiVersion, kind } = value;
      const group = apiVersion.includes('/') ? apiVersion : `core/${apiVersion}`;
      return group.includes('.')
        ? []
        : { type: `import('kubernetes-types/${group}').${kind}`, value };
    });
    expect(typeErrors(documents)).toEqual([]);
    const { spec } = ofKind<StatefulSet>(manifests, 'StatefulSet')[0]!.spec!.template;
    const { serviceAccountName, priorityClassName, nodeSelector, tolerations } = EVERYTHING;
    expect(spec).toMatchObject({
      serviceAccountName,
      priorityClassName,
      nodeSelector,
      tolerations,
    });
  });

  test('releases of any name share a namespace, and each selects only its own pods', async () => {
    const long = 'a-release-with-the-longest-name-that-helm-accepts-no';
    const releases = some(['1.x', 'kvstore', `${long}1`, `${long}2`, 'true', 'a'.repeat(21)], 2);
    const [names, labels] = [[] as string[], [] as string[]];
    for (const release of releases) {
      const manifests = parseManifests(await render({ replicas: 11 }, release, '123'));
      for (const { kind, metadata } of manifests) {
        expect(metadata).toMatchObject({ namespace: '123' });
        expect(metadata.name).toMatch(/^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$/);
        names.push(`${kind} ${metadata.name}`);
      }
      const { selector, template } = ofKind<StatefulSet>(manifests, 'StatefulSet')[0]!.spec!;
      const services = ofKind<Service>(manifests, 'Service').map(({ spec }) => spec!.selector);
      for (const each of [selector.matchLabels, ...services]) {
        expect(each).toEqual(template.metadata!.labels);
      }
      labels.push(JSON.stringify(selector));
      expect(await configOf(manifests)).toMatchObject({
        nodeId: 'node-11',
        initialCluster: ['node-1', 'node-2', 'node-3'],
      });
    }
    for (const list of [names, labels]) expect([...new Set(list)]).toEqual(list);
  });

  test.each(
    some(
      [
        { founding: 'job', flags: [], jobs: 1, waits: true },
        { founding: null, flags: ['--is-upgrade'], jobs: 0, waits: true },
        { founding: 'manual', flags: [], jobs: 0, waits: true },
        { founding: 'automatic', flags: [], jobs: 0, waits: false },
      ],
      2,
    ),
  )('only an install founds a store: %j', async ({ founding, flags, jobs, waits }) => {
    const manifests = parseManifests(await render({ founding }, 'kvstore', 'default', ...flags));
    const { template } = ofKind<StatefulSet>(manifests, 'StatefulSet')[0]!.spec!;
    const { env = [] } = template.spec!.containers[0]!;
    expect(env.some(({ name }) => name === 'KVSTORE_WAIT_FOR_INIT')).toBe(waits);
    expect(ofKind(manifests, 'Job')).toHaveLength(jobs);
  });

  test('with Istio, links bypass the sidecar, and only its identity header is trusted', async () => {
    const manifests = parseManifests(await render(ISTIO));
    expect(await configOf(manifests)).toMatchObject({
      tlsCertFile: undefined,
      trustedProxies: ['127.0.0.6', '::6'],
      trustedProxyHeaders: ['x-forwarded-client-cert'],
    });
    const { template } = ofKind<StatefulSet>(manifests, 'StatefulSet')[0]!.spec!;
    expect(template.metadata!.annotations).toMatchObject({
      'traffic.sidecar.istio.io/excludeInboundPorts': '4300,2112',
      'traffic.sidecar.istio.io/excludeOutboundPorts': '4300',
    });
    const ports = ofKind<Service>(manifests, 'Service').flatMap(({ spec }) => spec!.ports!);
    expect(ports.map(({ appProtocol }) => appProtocol)).toEqual([
      'tcp',
      'http',
      'http',
      'http',
      'grpc',
    ]);
    expect(ofKind(manifests, 'PeerAuthentication')).toMatchObject([
      { spec: { mtls: { mode: 'STRICT' } } },
    ]);
    expect(ofKind(manifests, 'Certificate')).toEqual([]);
  });

  longTest()(
    'backups on a persistent volume, and a key file after Vault, are accepted',
    async () => {
      await render(backupsIn('/more/a', { nfs: { server: 'files', path: '/' } }));
      const encryption = { vault: { address: VAULT.vault.address }, previous: ['vault:kvstore'] };
      await render({ encryption: { enabled: true }, config: { encryption } });
    },
  );

  const REFUSED: readonly (readonly [object, RegExp])[] = [
    [{ replica: 5 }, /replica.* not allowed/i],
    [{ replicas: 1 }, /set founders to 1/],
    [{ replicas: 0 }, /replicas/],
    [{ replicas: 'three' }, /replicas.*integer/],
    [{ cluster: 'My Cluster' }, /cluster.*pattern/],
    [{ image: { tag: 1.1 } }, /tag.*string/],
    [{ storage: { size: '100GB' } }, /size.*pattern/],
    [{ mesh: 'linkerd' }, /mesh.*istio/],
    [{ nodeNames: ['a', 'b', 'a'] }, /nodeNames/],
    [{ nodeNames: ['a', 'b'] }, /List one name for each pod/],
    [{ config: { backup_folder: '/tmp' } }, /config.backup_folder has a flat name/],
    [{ config: { peers: [] } }, /config.peers .* Set replicas and nodeNames/],
    [{ config: { tls: { enabled: false } } }, /Set tls.clients/],
    [{ config: { backup: { node: 'node-4' } } }, /Name one of node-1 node-2 node-3/],
    [{ backup: { encrypted: true } }, /Set backup.existingClaim/],
    [{ backup: { existingClaim: 'a' }, encryption: { enabled: true } }, /set backup.encrypted/],
    [{ ...EVERYTHING, backup: { existingClaim: 'a' } }, /either it or backup.existingClaim/],
    [{ tls: { ...ISTIO.tls, existingSecret: 'a' } }, /tls.existingSecret is not used/],
    [{ ...EVERYTHING, tls: { clients: false } }, /config.tls is not used/],
    [{ operator: { enabled: true }, config: { replace_member: 'auto' } }, /operator replaces/],
    [{ operator: { user: 'a' } }, /Set operator.enabled/],
    [{ ...ISTIO, operator: { enabled: true, tlsSecret: 'a' } }, /operator.tlsSecret is not used/],
    [{ config: { etcd_port: 0 } }, /etcd_port/],
    [{ config: { etcd_port: 9090 } }, /such as 2379/],
    [{ mesh: 'istio' }, /Set tls.clients to false/],
    [{ ...ISTIO, config: { trusted_proxies: '10.0.0.1' } }, /Leave it out with mesh/],
    [{ encryption: { enabled: true }, config: { encryption: VAULT } }, /one master key/],
    [{ config: { encryption: { ...VAULT, kms: { key: 'a' } } } }, /one master key/],
    [
      {
        encryption: { enabled: true },
        extraEnv: [{ name: 'KVSTORE_ENCRYPTION_KMS_KEY', value: 'a' }],
      },
      /one master key/,
    ],
    [{ config: { encryption: { previous: ['/run/kvstore/secrets/a'] } } }, /no master key/],
    [{ encryption: { secretKey: 'a' } }, /secretKey is not used/],
    [backupsIn('/tmp/backups'), /outlives the pod/],
    [backupsIn('/data/backups'), /outlives the pod and its data/],
    [backupsIn('/backups'), /outlives the pod/],
    [backupsIn('/more/a', { emptyDir: {} }), /outlives the pod/],
    [backupsIn('/more', { ephemeral: {} }), /outlives the pod/],
    [backupsIn('/more-a', { nfs: {} }), /outlives the pod/],
    [
      { backup: { existingClaim: 'a' }, config: { backup: { copy_to: { folder: '/tmp' } } } },
      /copy_to.folder is/,
    ],
    [{ podLabels: { 'app.kubernetes.io/name': 'a' } }, /Use another label/],
  ];

  test.each(some(REFUSED, 3))('%j is refused', async (values, message) => {
    await expect(render(values)).rejects.toThrow(message);
  });
});
