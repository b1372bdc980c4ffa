/** The installed package behind a resolver that drops queries, with the timeouts of glibc. */
import { eventually } from '@kvstore/testing';
import { droppedName } from '../faults/catalogue/names.ts';
import { type Target, targetOf, withFault } from '../faults/fault.ts';
import { breakName, machine } from '../faults/inject/names.ts';
import { keepDown, kill } from '../faults/inject/processes.ts';
import { FaultSite } from '../faults/site.ts';
import { sumOf } from '../faults/symptoms.ts';
import { aimedAt } from '../faults/victims.ts';
import { installedPackage } from '../support/installed-package.ts';

const WAIT_MS = 60_000;
let site: FaultSite | undefined;

afterEach(() => site?.stop());

async function untilWritten({ cluster }: Target, when: string): Promise<void> {
  const url = `${cluster.http[0]}/api/v1/keys/name?timeout=1s`;
  const isWritten = async () => (await fetch(url, { method: 'PUT', body: when })).ok;
  await eventually(`a write succeeds ${when}`, isWritten, WAIT_MS);
}

test.each([
  ['nodes', ['--layout', 'nodes']],
  ['services', ['--nats', '3']],
])(
  'in the layout %s, two members serve while names get no answer',
  async (_, flags) => {
    const { supervisor: main } = await installedPackage();
    site = await FaultSite.launch({
      flags: [...flags, '--no-restart'],
      needs: droppedName.needs,
      main,
    });
    const { cluster } = site;
    await cluster.untilReady();
    await cluster.untilEqual();
    const target = await targetOf(droppedName, site);
    const second = aimedAt(target, ...(await machine(2)(cluster, 0)));
    await withFault(droppedName.inject, target, async () => {
      await untilWritten(target, 'without the third machine');
      await withFault(kill, second);
      await untilWritten(target, 'after a restart of the second machine');
      // A storage that is still starting exits if it loses every nats-server.
      const { metrics } = cluster.member(cluster.processWith('storage-2'));
      const isReady = () =>
        fetch(new URL('/readyz', metrics!)).then(
          ({ ok }) => ok,
          () => false,
        );
      await eventually('the second storage serves', isReady, WAIT_MS);

      // The first machine is now reachable only by its last known address. With NATS, no other
      // server is left.
      const hasNats = cluster.names('nats').length > 0;
      await withFault(hasNats ? keepDown : undefined, aimedAt(target, 'nats-2'), async () => {
        await untilWritten(target, 'through the first machine');
        const first = aimedAt(target, hasNats ? 'nats-1' : 'node-1');
        await withFault(breakName(1, 'dropped'), first, async () => {
          await untilWritten(target, 'by the last address');
          const observer = cluster.processWith('consensus-2');
          const isCounted = async () =>
            (await sumOf(cluster, [observer], 'kvstore_unanswered_names')) > 0;
          await eventually('the metric counts a name', isCounted, WAIT_MS);
          expect(cluster.log(observer)).toContain('the resolver does not answer for machine-');
        });
      });
    });
    await cluster.untilEqual();
  },
  300_000,
);
