/** Other regions, witnesses and receivers of sinks that do not answer, or do not agree. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, freePort } from '@kvstore/testing';
import { Member } from '../../support/member.ts';
import type { Fault, Target } from '../fault.ts';
import { ONE_NODE } from '../flags.ts';
import { DAY_MS, HOUR_MS, settableClocks, shiftClocks } from '../inject/clocks.ts';
import { send } from '../inject/requests.ts';
import type { Need } from '../site.ts';

const absentPeerAndWitness: Need = async ({ setVariables }) =>
  setVariables({
    KVSTORE_MIRROR_PEER: `http://127.0.0.1:${await freePort()}`,
    KVSTORE_FAILOVER_WITNESS: `http://localhost:${await freePort()}`,
  });

/** A destination of sinks, named `gone`, at which nothing listens. */
const absentReceiver: Need = async ({ setVariables }) => {
  const secret = `whsec_${randomBytes(32).toString('base64')}`;
  const url = `http://127.0.0.1:${await freePort()}`;
  const destinations = [{ name: 'gone', type: 'webhook', url, secret }];
  setVariables({ KVSTORE_SINK_DESTINATIONS: JSON.stringify(destinations) });
};

/** The cluster's peer: a single node, which has no peer of its own. */
const otherRegion: Need<Member> = async ({ folder, setVariables, onStop }) => {
  const dataDir = join(folder, 'other-region');
  const region = await Member.start({ dataDir });
  onStop(() => region.kill());
  setVariables({ KVSTORE_MIRROR_PEER: region.rest });
  return region;
};

async function becomeMirror(target: Target): Promise<void> {
  await send(target, 'POST', 'admin/mirror/demote', '{}');
  await send(target, 'POST', 'admin/mirror/follow', '{"discard":true}');
}

export const peers: readonly Fault[] = [
  {
    name: 'lost-witness',
    needs: [absentPeerAndWitness],
    alerts: { fires: ['WitnessLost', 'PrimaryFenced'], flags: ONE_NODE, minutes: 1.5 },
  },
  {
    name: 'lost-receiver',
    needs: [absentReceiver, settableClocks],
    async inject(target) {
      await send(target, 'PUT', 'admin/sinks/search', '{"destination":"gone"}');
      await sleep(2_000);
      shiftClocks(target.site.folder, HOUR_MS);
      await sleep(95_000);
      shiftClocks(target.site.folder, 2 * DAY_MS - HOUR_MS);
    },
    alerts: { fires: ['SinkFails', 'SinkLags', 'SinkLost'], flags: ONE_NODE, minutes: 2.5 },
  },
  {
    name: 'lost-source',
    needs: [otherRegion],
    async inject(target) {
      await becomeMirror(target);
      await target.site.provided(otherRegion).kill();
    },
    alerts: { fires: ['MirrorLags'], flags: ONE_NODE, minutes: 2.5 },
  },
  {
    // The old primary never learns of the promotion.
    name: 'forced-promotion',
    needs: [otherRegion],
    async inject(target) {
      const sink = `${target.site.provided(otherRegion).rest}/api/v1/admin/sinks/search`;
      await fetch(sink, { method: 'PUT', body: '{"destination":"pull"}' });
      await becomeMirror(target);
      const promote = () => send(target, 'POST', 'admin/mirror/promote', '{"force":true}');
      // A primary that answers would be demoted first.
      const { pid } = target.site.provided(otherRegion);
      process.kill(pid, 'SIGSTOP');
      await eventually('the mirror is promoted', async () => (await promote()).ok).finally(() =>
        process.kill(pid, 'SIGCONT'),
      );
    },
    alerts: { fires: ['SinkNeedsResync', 'TwoPrimaries'], flags: ONE_NODE, minutes: 2 },
  },
];
