/** A cluster of three members, with at most one scenario of the catalogue of faults. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Dice } from '@kvstore/testing';
import { targetOf, withFault } from '../../../faults/fault.ts';
import { settableClocks } from '../../../faults/inject/clocks.ts';
import { relayedNetwork } from '../../../faults/inject/network.ts';
import { type Need, FaultSite } from '../../../faults/site.ts';
import type { Layout } from '../../../support/cluster.ts';
import { type Scenario, setupOf } from '../../scenarios.ts';
import { stateViolations, untilWhole } from '../../trial.ts';
import type { Circumstances } from '../circumstances.ts';
import { configure, type Deployment, FAULT_MS, holdLevel, needsClocks } from './deployment.ts';
import { authorizationOf, type Logins } from './logins.ts';
import { scenarioOf } from './outages.ts';

export async function startCluster(
  layout: Layout,
  circumstances: Circumstances,
  build: string,
  dice: Dice,
): Promise<Deployment> {
  const scenario = scenarioOf(layout, circumstances.outage);
  const { flags, needs = [] } = setupOf(withoutNeedlessNats(scenario, layout), layout);
  // Relays cannot tell links with certificates apart, so such a cluster must not find the authority.
  const configured: Need<Logins> = (preparation) =>
    configure(
      circumstances,
      needs.includes(relayedNetwork)
        ? { ...preparation, dataDir: preparation.folder }
        : preparation,
    );
  const site = await FaultSite.launch({
    flags: layout === 'services' ? [...flags, '--gateways', String(circumstances.threads)] : flags,
    needs: [
      ...new Set([...needs, configured, ...(needsClocks(circumstances) ? [settableClocks] : [])]),
    ],
    main: supervisorOf(build),
  });
  const logins = site.provided(configured);
  const authorization = authorizationOf(logins.admin);
  const choice = { turn: dice.below(6), seed: dice.below(1_000) };
  return {
    folder: site.folder,
    logins,
    get gateways() {
      return site.cluster.file.gateways;
    },
    restart: (next) => site.relaunch(supervisorOf(next)),
    async roll(next, heldLevel) {
      holdLevel(site.folder, heldLevel);
      const { code, output } = await site.cluster.upgradeTo(supervisorOf(next));
      if (code !== 0) throw new Error(`the upgrade has failed: ${output}`);
    },
    async disturb() {
      if (scenario === undefined) return;
      const { fault, lasts = 0 } = scenario;
      const target = await targetOf(fault, site, choice);
      await withFault(fault.inject, target, () =>
        sleep(lasts === 'until-served' ? FAULT_MS : lasts),
      );
    },
    async untilWhole() {
      if (authorization) site.cluster.statusHeaders = { authorization };
      await site.cluster.untilReady();
      await untilWhole(site.cluster);
      const violations = await stateViolations(site.cluster);
      if (violations.length > 0) throw new Error(violations.join('\n'));
    },
    saveLogs: (directory) =>
      cpSync(join(site.cluster.dataDir, 'logs'), directory, { recursive: true }),
    stop: () => site.stop(),
  };
}

/** Nodes run without NATS, as recommended, unless the fault involves it. */
function withoutNeedlessNats(scenario: Scenario | undefined, layout: Layout): Partial<Scenario> {
  const needsNats = layout === 'services' || /nats|silent/.test(scenario?.name ?? '');
  return needsNats ? { ...scenario } : { ...scenario, natsServers: 0 };
}

function supervisorOf(build: string): string {
  return join(build, 'dist/supervisor/main.js');
}
