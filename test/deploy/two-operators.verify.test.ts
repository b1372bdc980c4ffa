/** Two operators at once take over a running release that has users, client certificates, backups and a single founder. */
import { httpFetch } from '../../apps/cli/src/client/http-fetch.ts';
import { hasControlPlane, NEEDS } from './control-plane.ts';
import { OperatedRelease } from './operated-release.ts';

const PASSWORD = 'a password of the operator';
const operator = { enabled: true, replicas: 2, user: 'operator' };
const VALUES = {
  replicas: 1,
  founders: 1,
  backup: { existingClaim: 'backups' },
  config: {
    backup: { node: 'node-1' },
    tls: { ca_file: '/run/kvstore/tls/ca.crt', client_auth: 'require_and_verify_client_cert' },
  },
};

(hasControlPlane ? describe : describe.skip)(`two operators (${NEEDS})`, () => {
  let release: OperatedRelease;

  beforeAll(async () => {
    release = new OperatedRelease();
    const { kube } = release;
    await release.install(VALUES, { 'operator-password': PASSWORD });
    await kube.plane.call('POST', '/api/v1/namespaces/default/persistentvolumeclaims', {
      metadata: { name: 'backups' },
      spec: { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } },
    });
    const files = kube.pods.issue({ commonName: 'writer', dnsNames: [], secretName: '' });
    await release.startWriters({
      fetch: httpFetch({ cert: files['tls.crt']!, key: files['tls.key']! }),
    });
    await release.upgrade({ replicas: 2 });
    const add = () => release.kv.call('MemberAdd', { node: 'node-2' }).then(Boolean, () => false);
    await kube.until('node-2 is added', add);
    await kube.untilRolledOut('default', 'kvstore');
  });
  beforeEach(() => void (release.kube.kubelet.events.length = 0));
  afterAll(() => release.kube.stop());

  test('change nothing while their user does not exist', async () => {
    await expect(release.upgrade({ operator, nodeNames: ['a', 'b'] })).rejects.toThrow(
      'The pods run the nodes node-1,node-2',
    );
    const refusal = await release.upgrade({ operator }).then(String, String);
    await release.kubectl(/upgrade again: kubectl (.*)/.exec(refusal)![1]!.replaceAll("'", ''));
    await release.upgrade({ operator, replicas: 3 });
    expect(await release.untilState('AccessDenied')).toContain('cluster:write');
    expect(release.events).toEqual([]);
  });

  test('grow the cluster, and restart each old pod once', async () => {
    const roles = { admin: ['cluster:*'], operator: ['cluster:read', 'cluster:write'] };
    for (const [role, permissions] of Object.entries(roles)) {
      await release.kv.call('RoleSet', { role, permissions });
      await release.kv.call('UserSet', { username: role, roles: [role], password: PASSWORD });
    }
    await release.untilVoters(1, 2, 3);
    expect(release.events.join(' ')).toMatch(
      /^start kvstore-2 ready kvstore-2(?: stop (\S+) start \1 ready \1){2}$/,
    );
  });

  test('replace the founder when its volume is lost, and another node makes the backups', async () => {
    await release.kubectl('delete pvc/data-kvstore-0 pod/kvstore-0 --wait=false');
    await release.untilVoters(2, 3, 4);
    await release.kube.until(
      'backups are made',
      async () => (await release.kv.call('Status', {})).backups?.running === true,
    );
  });

  test('replace the leader on request', async () => {
    await release.kv.call('LeaderTransfer', { node: 'node-2' });
    await release.setSpec({ replace: ['node-2'] });
    await release.untilVoters(3, 4, 5);
    expect(release.events).toEqual(['stop kvstore-1', 'start kvstore-1', 'ready kvstore-1']);
  });

  test('stop at one pod for an image that does not exist, and repair it when the value is corrected', async () => {
    await release.upgrade({ image: { tag: 'typo' } });
    await release.untilState('Degraded');
    await release.upgrade({ image: { tag: 'latest' } });
    await release.untilVoters(3, 4, 5);
    expect(release.events.join(' ')).toMatch(/^stop (\S+) start \1 ready \1$/);
  });

  test('the nodes keep their names and every write through an uninstall', async () => {
    await expect(release.upgrade({ operator: {} })).rejects.toThrow('node-4,node-5,node-3');
    await release.kube.plane.run('helm', ['uninstall', 'kvstore']);
    await release.kube.until('the pods are gone', () => release.kube.kubelet.running.length === 0);
    await release.upgrade({});
    await release.untilVoters(3, 4, 5);
    await release.writers.stop();
  });

  test('only report when two of three volumes are lost', async () => {
    await release.kubectl(
      'delete pvc/data-kvstore-0 pvc/data-kvstore-1 pod/kvstore-0 pod/kvstore-1',
    );
    await release.setSpec({ replicas: 1 });
    expect(await release.untilState('NoMajority')).toContain('docs/operate/recovery.md');
    expect(release.events).not.toContain('stop kvstore-2');
  });

  test('rebuild the cluster once a recovery is accepted', async () => {
    const restartPods = () => release.kubectl('delete pod -l app.kubernetes.io/name=kvstore');
    await release.setSpec({ replicas: 3 });
    await release.upgrade({ maintenance: true });
    await restartPods();
    await release.kube.exec('kvstore-2', 'recover', '--member', '--yes');
    await release.kubectl('delete pvc/data-kvstore-0 pvc/data-kvstore-1 --wait=false');
    await release.upgrade({ maintenance: false });
    await restartPods();
    await release.untilState('OtherCluster');
    await release.kubectl('patch configmap/kvstore-members -p {"data":{"cluster-id":null}}');
    await release.untilVoters(3, 6, 7);
  });
});
