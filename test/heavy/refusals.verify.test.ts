/** A batch of refused puts that took all members of 0.4.0 down. `visited-rows` bounds its work. */
import { join } from 'node:path';
import { root } from '../support/member.ts';
import { PREFIX, times } from './contents.ts';
import { Stage } from './stage.ts';

const SUPERVISOR = join(root, 'dist/supervisor/main.js');
const ALL_SEATS = JSON.stringify({ seats: times(100, (n) => n) });

const stage = new Stage();
afterEach(() => stage.clear());

test('three capped nodes refuse 260 puts of values with 2,200 former holders, and serve another client', async () => {
  const trial = stage.trial(await stage.cluster(512, 'nodes', SUPERVISOR));
  const put = (name: string, value: string) =>
    trial.clients.require('Put', { key: PREFIX + name, value });
  await trial.clients.require('IndexAdd', {
    name: 'seats',
    prefix: PREFIX,
    fields: ['each:number:/seats'],
    unique: true,
  });
  await trial.step('former holders', async () => {
    for (let n = 0; n < 2_200; n++) {
      await put(`former-${n}`, ALL_SEATS);
      await put(`former-${n}`, '{}');
    }
  });
  await put('holder', '{"seats":[99]}');

  const entries = times(260, (n) => ({ key: `${PREFIX}new-${n}`, value: ALL_SEATS }));
  const refuseAll = async (): Promise<void> => {
    expect(await trial.clients.require('BatchPut', { entries })).toMatchObject({
      results: entries.map(() => ({ detail: expect.stringContaining('unique index seats') })),
    });
  };
  await trial.step('refused puts', refuseAll);
  await trial.killAndRestart();
  await trial.step('refused puts after a kill', refuseAll);
}, 900_000);
