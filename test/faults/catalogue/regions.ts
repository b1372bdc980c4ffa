/** The other region, the witness or the source of an edge fails. All are single nodes of the installed package. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, TcpProxy } from '@kvstore/testing';
import { startInstalled } from '../../support/installed-package.ts';
import type { Fault, Target } from '../fault.ts';
import {
  clockFault,
  portOf,
  type Proxied,
  proxied,
  type Server,
  serverFaults,
} from '../inject/dependencies.ts';
import { libfaketime } from '../inject/faketime.ts';
import type { Need, Preparation } from '../site.ts';

interface OtherRegion extends Proxied {
  /** The other region reaches the cluster through this proxy. */
  readonly back: TcpProxy;
}

type Variables = Readonly<Record<string, string>>;

async function startNode(dataDir: string, env: Variables = {}): Promise<Server> {
  const node = await startInstalled({ dataDir, env });
  return { port: portOf(node.rest), stop: () => node.kill() };
}

async function startRegion(preparation: Preparation, shared: Variables = {}): Promise<OtherRegion> {
  const back = await TcpProxy.start(0);
  back.refuse();
  preparation.onStop(() => back.close());
  const env = { ...shared, KVSTORE_MIRROR_PEER: `http://127.0.0.1:${back.port}` };
  const place = await proxied(preparation, (folder) => startNode(folder, env));
  preparation.setVariables({ ...shared, KVSTORE_MIRROR_PEER: place.url });
  return { ...place, back };
}

// A need for each role, because faults with the same needs share a cluster.
const source: Need<OtherRegion> = (preparation) => startRegion(preparation);
const standby: Need<OtherRegion> = (preparation) => startRegion(preparation);
const activePeer: Need<OtherRegion> = (preparation) => startRegion(preparation);
const witness: Need<Proxied & { readonly region: OtherRegion }> = async (preparation) => {
  const tokenFile = join(preparation.folder, 'other-token');
  writeFileSync(tokenFile, 'token-of-another-store');
  let starts = 0;
  // The replacement needs a token, because the regions would adopt an open store as their new witness.
  const place = await proxied(preparation, (folder) =>
    startNode(folder, starts++ === 0 ? {} : { KVSTORE_AUTH_TOKEN_FILE: tokenFile }),
  );
  const url = place.url.replace('127.0.0.1', 'localhost');
  return { ...place, region: await startRegion(preparation, { KVSTORE_FAILOVER_WITNESS: url }) };
};

const edgeSource: Need<Proxied> = async (preparation) => {
  const place = await proxied(preparation, startNode);
  preparation.setVariables({ KVSTORE_FOLLOW: place.url });
  return place;
};

/** Each of these gives the regions their roles, once the cluster runs. */
export const pairWith = {
  source: (target: Target) => follow(connect(target, target.site.provided(source)).own),
  standby: (target: Target) => follow(connect(target, target.site.provided(standby)).other),
  witness: (target: Target) => follow(connect(target, target.site.provided(witness).region).other),
  activePeer: async (target: Target): Promise<void> => {
    const { own, other } = connect(target, target.site.provided(activePeer));
    for (const url of [own, other]) await untilAccepted('PUT', `${url}/api/v1/admin/active/carts`);
  },
};

function connect({ cluster }: Target, { back, url }: OtherRegion) {
  const own = cluster.http[0] as string;
  back.redirect(portOf(own));
  back.heal();
  return { own, other: url };
}

async function follow(url: string): Promise<void> {
  const mirror = `${url}/api/v1/admin/mirror`;
  await untilAccepted('POST', `${mirror}/follow`);
  await eventually('the standby follows', async () =>
    (await (await fetch(mirror)).text()).includes('"following"'),
  );
}

function untilAccepted(method: 'PUT' | 'POST', url: string): Promise<void> {
  return eventually(
    `${url} is accepted`,
    async () => (await fetch(url, { method, body: '{}' })).ok,
  );
}

/** A standby pulls, so the primary reports it missing when the standby's route to the primary fails. */
function silentStandby(kind: string, fail: (back: TcpProxy) => void): Fault {
  return {
    name: `standby-${kind}`,
    needs: [standby, libfaketime],
    async inject({ site }) {
      const { back, proxy } = site.provided(standby);
      for (const each of [back, proxy]) fail(each);
      return async () => {
        for (const each of [back, proxy]) each.heal();
      };
    },
  };
}

const [, , standbyReplaced] = serverFaults('standby', [standby, libfaketime]);

export const regions: readonly Fault[] = [
  ...serverFaults('source', [source, libfaketime]),
  clockFault('source', [source, libfaketime], -30),
  silentStandby('hangs', (proxy) => proxy.blackHole()),
  silentStandby('missing', (proxy) => {
    proxy.refuse();
    proxy.cut();
  }),
  standbyReplaced,
  clockFault('standby', [standby, libfaketime], -30),
  ...serverFaults('active-peer', [activePeer]),
  clockFault('active-peer', [activePeer, libfaketime], 30),
  ...serverFaults('witness', [witness]),
  ...serverFaults('edge-source', [edgeSource, libfaketime]),
  clockFault('edge-source', [edgeSource, libfaketime], -30),
];
