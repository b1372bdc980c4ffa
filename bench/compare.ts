/**
 * Measures two KVStore clusters alternately, `head` and `base`: two checkouts or commits, or one
 * checkout with two sets of variables. Both get the load of this checkout's benchmark.
 */
import { join } from 'node:path';
import { parseOptions } from './options.ts';
import { PAIR_OPTIONS, readPairOptions, variablesOf } from './pair-options.ts';
import { runPairs } from './pairs.ts';
import { pairsReport } from './report/pairs-report.ts';
import { builtCheckout, THIS_CHECKOUT } from './systems/checkout.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import { makeCertificate } from './systems/security.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

export async function benchCompare(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    ...PAIR_OPTIONS,
    head: { type: 'string', default: THIS_CHECKOUT },
    base: { type: 'string', default: THIS_CHECKOUT },
    'head-env': { type: 'string', multiple: true },
    'base-env': { type: 'string', multiple: true },
  });
  const options = { ...readPairOptions(given), callCounts: !given['no-counts'] };
  const { layout, atFollower, values } = options;
  await using teardown = new Teardown();
  const directory = teardown.temporaryDirectory();
  const certificate = options.tls ? makeCertificate(directory) : undefined;
  const sides = (['head', 'base'] as const).map((name) => ({
    name,
    variables: {
      ...variablesOf('env', given.env),
      ...variablesOf(`${name}-env`, given[`${name}-env`]),
    },
    checkout: builtCheckout(given[name], join(directory, name, 'checkout')),
  }));
  const systems = await Promise.all(
    sides.map(async ({ name, variables, checkout }): Promise<System> => {
      const own = { checkout, variables, certificate, layout, atFollower, values };
      const cluster = await startKvstoreCluster(join(directory, name), teardown, own);
      const settings = Object.entries(variables).map((pair) => pair.join('='));
      return { ...cluster, name, title: `${name} (${[given[name], ...settings].join(' ')})` };
    }),
  );
  const runs = await runPairs(systems, options, directory, teardown);
  return pairsReport({ benchmark: 'compare', runs, options, directory });
}
