/**
 * Some faults of the catalogue start a peer of their own, but a region has only one. These are the same
 * faults under the same names, aimed at the standby, the witness and an edge of a `GuardedPrimary`.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, TcpProxy } from '@kvstore/testing';
import type { Fault, Injector, Repair, Target } from '../../faults/fault.ts';
import { DAY_MS } from '../../faults/inject/clocks.ts';
import { portOf } from '../../faults/inject/dependencies.ts';
import { libfaketime, wrongClock } from '../../faults/inject/faketime.ts';
import { keepDown } from '../../faults/inject/processes.ts';
import type { Need, FaultSite } from '../../faults/site.ts';
import { everyProcess } from '../../faults/victims.ts';
import { fakeClock, setFakeClock } from '../../support/host/faketime.ts';
import { startInstalled } from '../../support/installed-package.ts';
import type { Member } from '../../support/member.ts';
import { otherSites, type Variables } from './guarded-primary.ts';

/** A proxy, and the port to which it leads when it is repaired. */
interface Route {
  readonly proxy: TcpProxy;
  readonly port: number;
}

/** How a standby or an edge reaches the primary, and the file that sets its clock. */
interface Follower {
  readonly proxy: TcpProxy;
  readonly clockFile: string;
}

const MONTH_MS = 30 * DAY_MS;

function follower(name: string): Need<Follower> {
  return async ({ folder, onStop }) => {
    const proxy = await TcpProxy.start(0);
    onStop(() => proxy.close());
    return { proxy, clockFile: join(folder, `clock-of-${name}`) };
  };
}

const standby = follower('standby');
const edge = follower('edge');

/** The variables of a standby at which `siteFaults` can be injected. */
export function standbyVariables(site: FaultSite): Variables {
  return followerVariables(site, standby, 'KVSTORE_MIRROR_PEER');
}

/** `standbyUrl` is called when a fault is injected. */
export function siteFaults(standbyUrl: () => string): readonly Fault[] {
  const toStandby = (site: FaultSite): Route => ({
    proxy: site.provided(otherSites).toStandby,
    port: portOf(standbyUrl()),
  });
  const betweenRegions = (site: FaultSite) => [toStandby(site), toPrimary(site, standby)];
  const injectors: Readonly<Record<string, Injector>> = {
    'source-hangs': async ({ site }) => hang(toPrimary(site, standby)),
    'source-missing': async ({ site }) => refuse(toPrimary(site, standby)),
    'source-replaced': ({ site }) => replaceRegion(site, toPrimary(site, standby), standbyUrl()),
    'source-clock': ({ site }) => setBack(site.provided(standby)),
    'standby-hangs': async ({ site }) => hang(...betweenRegions(site)),
    'standby-missing': async ({ site }) => refuse(...betweenRegions(site)),
    'standby-replaced': ({ site, cluster }) =>
      replaceRegion(site, toStandby(site), cluster.http.join()),
    'standby-clock': wrongClock(-MONTH_MS),
    'witness-hangs': async ({ site }) => hang(toWitness(site)),
    'witness-missing': async ({ site }) => refuse(toWitness(site)),
    'witness-replaced': replaceWitness,
    'edge-source-hangs': withEdge(async ({ site }) => hang(toPrimary(site, edge))),
    'edge-source-missing': withEdge(async ({ site }) => refuse(toPrimary(site, edge))),
    'edge-source-replaced': withEdge(async ({ site }) =>
      replace(toPrimary(site, edge), await startStore(site, {})),
    ),
    'edge-source-clock': withEdge(({ site }) => setBack(site.provided(edge))),
    'lost-witness': async ({ site }) => refuse(toWitness(site), ...betweenRegions(site)),
    'lost-source': keepDown,
    async 'forced-promotion'({ site }) {
      const repair = refuse(...betweenRegions(site));
      const request = { method: 'POST', body: '{"force":true}' };
      const promote = () => fetch(`${standbyUrl()}/api/v1/admin/mirror/promote`, request);
      await eventually('the standby is promoted', async () => (await promote()).ok);
      return repair;
    },
  };
  const needs = [standby, edge, libfaketime];
  return Object.entries(injectors).map(([name, inject]) => ({
    name,
    needs,
    victims: everyProcess,
    inject,
  }));
}

function followerVariables(
  site: FaultSite,
  need: Need<Follower>,
  sourceVariable: string,
): Variables {
  const { proxy, port } = toPrimary(site, need);
  proxy.redirect(port);
  return {
    ...fakeClock(site.provided(need).clockFile),
    [sourceVariable]: `http://127.0.0.1:${proxy.port}`,
  };
}

function toPrimary(site: FaultSite, from: Need<Follower>): Route {
  return { proxy: site.provided(from).proxy, port: portOf(site.cluster.http[0]) };
}

function toWitness(site: FaultSite): Route {
  const { proxy, server } = site.provided(otherSites);
  return { proxy, port: server.port };
}

function hang(...routes: readonly Route[]): Repair {
  for (const { proxy } of routes) proxy.blackHole();
  return async () => routes.forEach(restore);
}

function refuse(...routes: readonly Route[]): Repair {
  for (const { proxy } of routes) {
    proxy.refuse();
    proxy.cut();
  }
  return async () => routes.forEach(restore);
}

function replace(route: Route, store: Member): Repair {
  route.proxy.redirect(portOf(store.rest));
  route.proxy.cut();
  return () => {
    restore(route);
    return store.kill();
  };
}

function restore({ proxy, port }: Route): void {
  proxy.redirect(port);
  proxy.cut();
  proxy.heal();
}

/** The replacement is an empty store with the region's configuration. It must not take writes. */
async function replaceRegion(site: FaultSite, route: Route, peer: string): Promise<Repair> {
  const { variables } = site.provided(otherSites);
  const store = await startStore(site, { ...variables, KVSTORE_MIRROR_PEER: peer });
  const repair = replace(route, store);
  return async () => {
    const answer = await fetch(store.url('key'), { method: 'PUT', body: '{}' });
    expect(await answer.json()).toMatchObject({ code: 'NOT_PRIMARY' });
    await repair();
  };
}

/** The replacement needs a token, because the regions would adopt an open store as their new witness. */
async function replaceWitness({ site }: Target): Promise<Repair> {
  const tokenFile = join(site.folder, 'other-token');
  writeFileSync(tokenFile, 'token-of-another-store');
  return replace(toWitness(site), await startStore(site, { KVSTORE_AUTH_TOKEN_FILE: tokenFile }));
}

async function setBack({ clockFile }: Follower): Promise<Repair> {
  await setFakeClock(clockFile, -MONTH_MS);
  return () => setFakeClock(clockFile, 0);
}

function withEdge(inject: (target: Target) => Promise<Repair>): Injector {
  return async (target) => {
    const { site } = target;
    const store = await startStore(site, followerVariables(site, edge, 'KVSTORE_FOLLOW'));
    await eventually('the edge is ready', async () => (await fetch(`${store.rest}/readyz`)).ok);
    const repair = await inject(target);
    return () => repair().then(() => store.kill());
  };
}

async function startStore(site: FaultSite, variables: Variables): Promise<Member> {
  const dataDir = mkdtempSync(join(site.folder, 'store-'));
  const store = await startInstalled({ dataDir, env: variables });
  site.provided(otherSites).beforeStop(() => store.kill());
  return store;
}
