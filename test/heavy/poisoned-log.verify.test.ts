/**
 * Tests the recovery from a log with an entry that 0.3.0 accepted, and that no node can apply in
 * its memory.
 */
import { eventually } from '@kvstore/testing';
import { clockAt, releasesWith, unpackNamedStore } from '../releases/fixtures.ts';
import { type PoisonedStore, PUTS } from '../releases/records/poisoned-store.ts';
import { Stage } from './stage.ts';
import { report } from './trial.ts';

const LIMIT_MIB = 512;
const DEATH_MS = 300_000;

const stage = new Stage();
afterEach(() => stage.clear());

test.each(releasesWith('poisoned'))(
  '%s: a node that dies at an entry names the memory with which its whole log opens',
  async (release) => {
    const dataDir = stage.folder();
    const { timeMs, isRefused } = unpackNamedStore<PoisonedStore>(release, 'poisoned', dataDir);
    const options = { dataDir, env: clockAt(timeMs) };
    if (isRefused) {
      expect((await stage.node(LIMIT_MIB, options)).deaths).toEqual([]);
      return;
    }

    const outputs: string[] = [];
    while (outputs.length < 3) outputs.push(await outputUntilDeath(options));
    expect(outputs.map((output) => output.includes('has died 2 times at log entry'))).toEqual([
      false,
      false,
      true,
    ]);
    const memory = /start it once with (\d+) MiB/.exec(outputs.at(-1) ?? '');
    report(`advised ${memory?.[0]}`);
    const advisedMib = Number(memory?.[1]);
    expect(advisedMib).toBeGreaterThan(LIMIT_MIB);

    for (const limitMib of [advisedMib, LIMIT_MIB]) {
      const node = await stage.node(limitMib, options);
      const trial = stage.trial(node);
      const counted = await trial.step(`count in ${limitMib} MiB`, () =>
        trial.clients.require('IndexQuery', { name: 'tags-7', eq: ['t255'], count_only: true }),
      );
      expect(counted['count']).toBe(PUTS);
      if (limitMib === advisedMib) {
        const isDurable = () => node.output.includes('is applied and on disk now');
        await eventually('the entry is on disk', isDurable, DEATH_MS);
      }
      expect(await node.stop()).toBe(0);
    }
  },
  900_000,
);

/** The node may die before or after it has printed its addresses. */
function outputUntilDeath(options: Parameters<Stage['node']>[1]): Promise<string> {
  return stage.node(LIMIT_MIB, options).then(async ({ deaths }) => {
    await eventually('the node dies', () => deaths.length > 0, DEATH_MS);
    return deaths.join();
  }, String);
}
