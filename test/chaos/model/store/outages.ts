/** The faults of the store's processes, of which a seed has one or none. */
import type { Dice } from '@kvstore/testing';
import type { Layout } from '../../../support/cluster.ts';
import { type Scenario, scenariosOf } from '../../scenarios.ts';

export const NO_OUTAGE = 'none';
/** The processes of the last release roll to the checkout, back and forward. No seed draws this. */
export const UPGRADE = 'upgrade';
export const OUTAGES_OF_ONE_NODE = ['kill', 'restart', 'freeze'] as const;

/** Under the model's load, new members may need minutes to join between the kills of this one. */
const isModelled = ({ name }: Scenario) => name !== 'members-kill-leaders';
const SCENARIOS: Readonly<Record<Layout, readonly Scenario[]>> = {
  nodes: scenariosOf('nodes').filter(isModelled),
  services: scenariosOf('services').filter(isModelled),
};

export function outagesOf(layout: Layout | 'standalone'): readonly string[] {
  return layout === 'standalone' ? OUTAGES_OF_ONE_NODE : namesOf(SCENARIOS[layout]);
}

export function drawOutage(layout: Layout | 'standalone', dice: Dice): string {
  if (dice.oneIn(6)) return NO_OUTAGE;
  if (layout === 'standalone' || dice.oneIn(2)) return dice.pick(outagesOf(layout));
  // Prefer the scenarios that take only a few seconds.
  return dice.pick(namesOf(SCENARIOS[layout].filter((it) => it.verifiedIn?.length)));
}

/** Undefined for `NO_OUTAGE` and `UPGRADE`. */
export function scenarioOf(layout: Layout, outage: string): Scenario | undefined {
  return SCENARIOS[layout].find(({ name }) => name === outage);
}

function namesOf(scenarios: readonly Scenario[]): string[] {
  return scenarios.map(({ name }) => name);
}
