/** Runs the chart procedures of the manual on a real control plane, while a client writes. */
import { randomBytes } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { Writers } from '../support/workloads/writers.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { CHART } from './chart.ts';
import { hasControlPlane, NEEDS } from './control-plane.ts';
import { rollingUpdateOf, TestKubernetes } from './test-kubernetes.ts';

const [RELEASE, NAMESPACE, NAME] = ['orders', '2024', 'orders-kvstore'];
const VALUES = {
  minReadySeconds: 1,
  encryption: { enabled: true },
  backup: { existingClaim: 'backups', encrypted: true },
  serviceMonitor: { enabled: true },
};

(hasControlPlane ? describe : describe.skip)(`a release of the chart (${NEEDS})`, () => {
  const directory = temporaryDirectory();
  let kube: TestKubernetes;
  let kv: KvClient;
  let writers: Writers;

  beforeAll(() => (kube = new TestKubernetes()).start());
  beforeEach(() => void (kube.kubelet.events.length = 0));
  afterAll(async () => {
    await kube.stop();
    directory.remove();
  });

  const kubectl = (...words: readonly string[]) =>
    kube.plane.run('kubectl', [`--namespace=${NAMESPACE}`, ...words]);
  const helm = (command: string, values: object, chart = CHART) =>
    kube.plane.run(
      'helm',
      [command, RELEASE, chart, `--namespace=${NAMESPACE}`, '--values=-'],
      JSON.stringify({ ...VALUES, ...values }),
    );

  async function voters(): Promise<string> {
    const { members = [] } = (await kv.call('MemberList', {})).members!;
    const names = members.flatMap(({ node, role }) => (role === 'voter' ? [node] : []));
    return names.toSorted().join();
  }

  test('is installed with encryption and backups, and starts once its Secret exists', async () => {
    await kube.plane.define('monitoring.coreos.com', 'ServiceMonitor');
    await kubectl('create', 'namespace', NAMESPACE);
    await kube.plane.call('POST', `/api/v1/namespaces/${NAMESPACE}/persistentvolumeclaims`, {
      metadata: { name: 'backups' },
      spec: { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } },
    });
    const notes = await helm('install', {});
    const keys = ['encryption-key', 'backup-key'];
    for (const key of keys) expect(notes).toContain(`--from-literal=${key}=`);
    const secrets = keys.map((key) => [key, randomBytes(32).toString('base64')] as const);
    await kube.createSecrets(NAMESPACE, NAME, Object.fromEntries(secrets));
    await kube.untilRolledOut(NAMESPACE, NAME);
    const http = await kube.expose(NAMESPACE, `${NAME}-client`);
    const options = { token: kube.token, timeout: '60s' } as const;
    kv = new KvClient(http, options);
    writers = new Writers(http, { count: 1, client: options });
    expect(await voters()).toBe('node-1,node-2,node-3');
    await kube.until('there is a backup', async () => {
      const list = await kv.call('BackupList', {}).catch(() => undefined);
      return (list?.backups?.backups?.length ?? 0) > 0;
    });
  });

  test('takes a new version of the chart without restarting a pod', async () => {
    const chart = join(directory.path, 'kvstore');
    cpSync(CHART, chart, { recursive: true });
    const file = join(chart, 'Chart.yaml');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^version: .*/m, 'version: 99.0.0'));
    await helm('upgrade', {}, chart);
    await kube.untilRolledOut(NAMESPACE, NAME);
    expect(kube.kubelet.events).toEqual([]);
  });

  test.each([
    [
      { replicas: 5, founders: 5 },
      'founders cannot change once the cluster runs. Set it back to 3.',
    ],
    [{ cluster: 'other' }, 'Set it back to production.'],
    [{ tls: { nodes: false } }, 'Set it back to true.'],
    [{ replicas: 2, nodeNames: ['node-1', 'node-2'] }, 'Run `kvstore member remove node-3`'],
    [{ nodeNames: ['node-2', 'node-1', 'node-3'] }, 'Keep each name in its place'],
    [{ recovered: 'node-2' }, 'this cluster serves'],
  ])('refuses the upgrade %j', async (values, message) => {
    await expect(helm('upgrade', values)).rejects.toThrow(message);
  });

  const config = { request_log: 'off' };

  test('restarts one pod at a time for a changed option', async () => {
    await helm('upgrade', { config });
    await kube.untilRolledOut(NAMESPACE, NAME);
    expect(kube.kubelet.events).toEqual(rollingUpdateOf(NAME));
  });

  test('replaces a node under a new name, and restarts no other', async () => {
    await kv.call('MemberRemove', { node: 'node-2' });
    const notes = await helm('upgrade', { config, nodeNames: ['node-1', 'node-4', 'node-3'] });
    expect(notes).toContain('kvstore member add node-4');
    await kubectl('delete', `pvc/data-${NAME}-1`, `pod/${NAME}-1`);
    await addMember('node-4');
    await kube.until('it votes', async () => (await voters()) === 'node-1,node-3,node-4');
    await kube.untilRolledOut(NAMESPACE, NAME);
    expect(kube.kubelet.events.filter((event) => !event.endsWith('-1'))).toEqual([]);
  });

  test('keeps each pod on the member of its volume after a rollback to before the replacement', async () => {
    await kube.plane.run('helm', ['rollback', RELEASE, '1', `--namespace=${NAMESPACE}`]);
    await kube.untilRolledOut(NAMESPACE, NAME);
    expect(kube.kubelet.events).toEqual(rollingUpdateOf(NAME));
    const claim = await kubectl('get', `pvc/data-${NAME}-1`, '-o=jsonpath={.metadata.uid}');
    expect(readdirSync(kube.pods.folderOf(claim)).join()).not.toContain('node-2');
    expect(await voters()).toBe('node-1,node-3,node-4');
  });

  test('grows, and restarts no pod', async () => {
    const nodeNames = ['node-1', 'node-4', 'node-3', 'node-5'];
    await helm('upgrade', { replicas: 4, nodeNames });
    await addMember('node-5');
    await kube.until('it votes', async () => (await voters()) === 'node-1,node-3,node-4,node-5');
    await kube.untilRolledOut(NAMESPACE, NAME);
    expect(kube.kubelet.events).toEqual([`start ${NAME}-3`, `ready ${NAME}-3`]);
  });

  const nodeNames = ['node-1', 'node-4', 'node-3'];

  test('shrinks once the last member is removed', async () => {
    await kv.call('MemberRemove', { node: 'node-5' });
    await kubectl('wait', `pod/${NAME}-3`, '--for=condition=Ready=false', '--timeout=120s');
    await helm('upgrade', { nodeNames });
    await kube.untilRolledOut(NAMESPACE, NAME);
    expect(kube.kubelet.events).toEqual([`stop ${NAME}-3`]);
  });

  const encryption = { enabled: true, secretKey: 'encryption-key-2' };

  test('takes a new master key', async () => {
    const patch = (body: object) => kubectl('patch', `secret/${NAME}`, '-p', JSON.stringify(body));
    await patch({ stringData: { 'encryption-key-2': randomBytes(32).toString('base64') } });
    const previous = ['/run/kvstore/secrets/encryption-key'];
    await helm('upgrade', { nodeNames, encryption, config: { encryption: { previous } } });
    await kube.untilRolledOut(NAMESPACE, NAME);
    await kube.exec(
      `${NAME}-0`,
      'encryption',
      'reseal',
      `--endpoints=https://${NAME}-0.${NAME}.${NAMESPACE}.svc:8080`,
      '--ca-file=/run/kvstore/tls/ca.crt',
      '--token-file=/run/kvstore/secrets/token',
    );
    await helm('upgrade', { nodeNames, encryption });
    await patch({ data: { 'encryption-key': null } });
    await kube.untilRolledOut(NAMESPACE, NAME);
  });

  test('has lost no write', async () => {
    await writers.stop();
  });

  test('is recovered from the volume of a node that was not a founder', async () => {
    const restartPods = () => kubectl('delete', 'pod', `-l=app.kubernetes.io/name=${NAME}`);
    await kv.put('greeting', 'hello');
    await helm('upgrade', { nodeNames, encryption, maintenance: true });
    await restartPods();
    expect(await kube.exec(`${NAME}-1`, 'recover', '--member')).toContain('Nothing was changed');
    expect(await kube.exec(`${NAME}-1`, 'recover', '--member', '--yes')).toContain('is now node-4');
    await kubectl('delete', `pvc/data-${NAME}-0`, `pvc/data-${NAME}-2`, '--wait=false');
    await helm('upgrade', { nodeNames, encryption, recovered: 'node-4' });
    await restartPods();
    for (const node of ['node-1', 'node-3']) await addMember(node);
    await kube.untilRolledOut(NAMESPACE, NAME);
    await kube.until('all vote', async () => (await voters()) === 'node-1,node-3,node-4');
    expect((await kv.get('greeting'))?.text()).toBe('hello');
    await expect(helm('upgrade', { nodeNames, encryption })).rejects.toThrow('back to node-4');
  });

  /** Retries, because the request is refused until the node's process runs. */
  function addMember(node: string): Promise<void> {
    const add = () => kv.call('MemberAdd', { node }).then(Boolean, () => false);
    return kube.until(`${node} is added`, add);
  }
});
