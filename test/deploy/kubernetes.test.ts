import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { Service } from 'kubernetes-types/core/v1.js';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import { type Manifest, manifest, manifests } from './manifests.ts';
import { typeErrors } from './type-errors.ts';

interface OfCertManager extends Manifest {
  readonly spec: { secretName?: string; issuerRef?: { name: string }; ca?: { secretName: string } };
}

const isOfCertManager = (each: Manifest): each is OfCertManager =>
  each.apiVersion === 'cert-manager.io/v1';
const nodes = manifest<StatefulSet>('StatefulSet').spec!;
const pod = nodes.template.spec!;
const [container] = pod.containers;

test('the manifests match the Kubernetes types, and an unknown field is detected', () => {
  const misspelt = { ...manifest<Manifest>('StatefulSet'), spec: { ...nodes, replica: 3 } };
  const own = manifests.filter((each) => !isOfCertManager(each));
  const documents = [...own, misspelt].map((value) => {
    const { apiVersion, kind } = value;
    const group = apiVersion.includes('/') ? apiVersion : `core/${apiVersion}`;
    return { type: `import('kubernetes-types/${group}').${kind}`, value };
  });
  expect(typeErrors(documents)).toEqual([expect.stringMatching(`^${own.length}: .*replica`)]);
});

test('selectors find the pods, and names of ports and volumes resolve', () => {
  const { labels } = nodes.template.metadata!;
  const services = ['kvstore', 'kvstore-client'].map(
    (name) => manifest<Service>('Service', name).spec!,
  );
  const budget = manifest<PodDisruptionBudget>('PodDisruptionBudget').spec!;
  const selectors = [nodes.selector.matchLabels, budget.selector?.matchLabels];
  for (const each of [...selectors, ...services.map(({ selector }) => selector)]) {
    expect(each).toEqual(labels);
  }
  const { startupProbe, livenessProbe, readinessProbe, ports, volumeMounts } = container!;
  expect(ports!.map(({ name }) => name)).toEqual(
    expect.arrayContaining([
      ...services.flatMap((service) => service.ports!.map(({ targetPort }) => targetPort)),
      ...[startupProbe, livenessProbe, readinessProbe].map((probe) => probe!.httpGet!.port),
    ]),
  );
  expect(volumeMounts!.map(({ name }) => name)).toEqual([
    ...nodes.volumeClaimTemplates!.map(({ metadata }) => metadata!.name),
    ...pod.volumes!.map(({ name }) => name),
  ]);
});

test('the certificate of the pods chains to a self-signed authority', () => {
  const { secretName } = pod.volumes!.find(({ name }) => name === 'tls')!.secret!;
  const issuerOf = (secret: string | undefined): OfCertManager => {
    const certificate = manifests
      .filter(isOfCertManager)
      .find(({ spec }) => spec.secretName === secret);
    return manifest('Issuer', certificate!.spec.issuerRef!.name);
  };
  expect(issuerOf(issuerOf(secretName).spec.ca!.secretName).spec).toEqual({ selfSigned: {} });
});

test('the certificate has the names of the service and of the pods, up to the full domain', () => {
  const { dnsNames } = manifest<{ spec: { dnsNames: string[] } }>('Certificate').spec;
  const subjectaltname = dnsNames.map((name) => `DNS:${name}`).join(', ');
  const names = ['kvstore-client', `kvstore-0.${nodes.serviceName}`].flatMap((name) =>
    ['', '.svc', '.svc.cluster.local'].map((domain) => `${name}.kvstore${domain}`),
  );
  const isRefused = (name: string): boolean =>
    checkServerIdentity(name, { subjectaltname } as PeerCertificate) !== undefined;
  expect([...names, 'other.kvstore.svc'].filter(isRefused)).toEqual(['other.kvstore.svc']);
});
