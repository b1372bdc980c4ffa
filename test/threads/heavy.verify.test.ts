/** The known heavy requests with four gateway threads, in the least memory for which `auto` chooses four. */
import { Limits } from '@kvstore/contract';
import { someInCi } from '@kvstore/testing';
import { KNOWN_CASES } from '../heavy/known-cases.ts';
import { Stage } from '../heavy/stage.ts';

const LIMIT_MIB = 2_048;
/** The work of indexes is in the storage, whatever the number of gateway threads. */
const CASES = Object.entries(KNOWN_CASES).filter(([title]) => !title.startsWith('indexes:'));
const stage = new Stage();

afterEach(() => stage.clear());

test.each(someInCi(CASES, 4))('a node survives %s', async (_title, play) => {
  const trial = stage.trial(await stage.node(LIMIT_MIB, { env: { KVSTORE_GATEWAY_THREADS: '4' } }));
  await play(trial, Limits.valueBytesMax);
  await trial.killAndRestart();
  await trial.deleteAll();
});
