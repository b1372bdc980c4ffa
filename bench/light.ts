/**
 * A light load from a fresh start: single calls with pauses, and short bursts after idle seconds.
 * Our layouts and etcd run all the time, and this process calls them in turn.
 */
import { type Contender, startContenders } from './light/contenders.ts';
import { figuresOf, type LightResult } from './light/figures.ts';
import { type LightOptions, readLightOptions } from './light/options.ts';
import { printResult, writeLightPage } from './light/page.ts';
import { measureIdle, runBursts, runSingleCalls, warmUp } from './light/rounds.ts';
import { openWindow } from './measure/measurement.ts';
import { machine } from './report/machine.ts';
import { describeCommit } from './report/pages.ts';
import { progress } from './report/table.ts';
import { machineWarnings, otherLoadWarnings } from './report/warnings.ts';
import { Teardown } from './teardown.ts';

export async function benchLight(args: readonly string[]): Promise<LightResult> {
  const options = readLightOptions(args);
  const commit = describeCommit();
  await using teardown = new Teardown();
  progress('starting the stores');
  const contenders = await startContenders(options, teardown);
  const host = machine(teardown.temporaryDirectory());
  const { works, idle, warnings } = await measure(contenders, options);
  const result = {
    commit,
    machine: host,
    peer: (contenders.at(-1) as Contender).system.title,
    sizes: options.sizes,
    works,
    idle,
    warnings: [...machineWarnings(host), ...warnings],
  };
  printResult(result);
  if (options.publish) writeLightPage(result);
  return result;
}

async function measure(contenders: readonly Contender[], { works, sizes }: LightOptions) {
  const ofLoad = (wanted: string) => works.filter(({ load }) => load === wanted);
  const window = openWindow(() => contenders.flatMap((contender) => contender.processes()));
  await warmUp(contenders, works, sizes);
  // Single calls come first, because a burst makes V8 optimize the code of the servers.
  const singles = await runSingleCalls(contenders, ofLoad('single'), sizes);
  const idle = await measureIdle(contenders, sizes);
  const bursts = await runBursts(contenders, ofLoad('burst'), sizes);
  const { otherPercent } = window.read();
  for (const contender of contenders) await contender.checkAllKeys();
  const moved = contenders.filter(({ hasLeaderMoved }) => hasLeaderMoved);
  return {
    works: [...singles, ...bursts].map(figuresOf),
    idle,
    warnings: [
      ...otherLoadWarnings(otherPercent),
      ...moved.map(({ name }) => `the leader of ${name} changed during the run`),
    ],
  };
}
