/** A node receives from the others, but everything that it sends to them is lost. */
import { FAILOVER_MS_MAX, UNNOTICED } from '../bounds.ts';
import type { ChaosRun, Fault } from '../fault.ts';
import { relayedNetwork, silence } from '../inject/network.ts';
import { follower, leader } from '../victims.ts';

/** The silence lasts longer than it takes to give up links and connections to NATS. */
const SILENT: Omit<ChaosRun, 'bounds'> = { lasts: 6_000, trials: 6, verifiedIn: ['services'] };

export const network: readonly Fault[] = [
  {
    name: 'silent-links-leader',
    needs: [relayedNetwork],
    victims: leader,
    inject: silence('links'),
    chaos: [{ ...SILENT, bounds: UNNOTICED, keepsTerm: true, verifiedIn: ['services', 'nodes'] }],
  },
  {
    name: 'silent-links-follower',
    needs: [relayedNetwork],
    victims: follower,
    inject: silence('links'),
    chaos: [{ ...SILENT, bounds: UNNOTICED, keepsTerm: true }],
  },
  {
    name: 'silent-leader',
    needs: [relayedNetwork],
    victims: leader,
    inject: silence('links and NATS'),
    chaos: [
      { ...SILENT, bounds: { gapMsMax: FAILOVER_MS_MAX }, verifiedIn: ['services', 'nodes'] },
    ],
  },
  {
    name: 'silent-follower',
    needs: [relayedNetwork],
    victims: follower,
    inject: silence('links and NATS'),
    chaos: [{ ...SILENT, bounds: { gapMsMax: UNNOTICED.gapMsMax }, keepsTerm: true }],
  },
];
