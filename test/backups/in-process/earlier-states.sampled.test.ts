/** A revert and a restore take two equal folders back to one revision, and must agree on every key. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { commitPlan, planRevert } from '@kvstore/client/folders';
import { revision as revisionOf } from '@kvstore/std';
import { amount, forSeeds } from '@kvstore/testing';
import { GatewayHarness } from '../../../apps/gateway/test-support/gateway-harness.ts';
import { TestMachine } from '../../../libs/model/state-machine/src/machine.test-support.ts';
import {
  readState,
  SHORT_SECONDS,
  writeTwoStates,
} from '../../support/workloads/earlier-states.ts';
import { restoreMachine } from './machine-restore.ts';

let gateway: GatewayHarness;
let kv: KvClient;

beforeAll(async () => {
  gateway = await new GatewayHarness().start();
  gateway.client.readGatewayClock = () => gateway.client.nowMs;
  kv = gateway.connect();
});
afterAll(async () => {
  await kv.close();
  await gateway.close();
});

test('a revert and a restore give the same state, in which no live key of both states is lost', async () => {
  let round = 0;
  await forSeeds(amount(6, 150), async (dice) => {
    round += 1;
    const [reverted, restored] = [`${round}/reverted/`, `${round}/restored/`];
    const startMs = gateway.client.nowMs;
    const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 86_400 });
    const { revision, expected } = await writeTwoStates(kv, dice, [reverted, restored], lease);
    gateway.client.nowMs += SHORT_SECONDS * 1_000;

    const plan = await planRevert(kv, { prefix: reverted }, { revision });
    await commitPlan(kv, plan);
    const store = Object.assign(new TestMachine(), { machine: gateway.client.machine });
    const restore = () =>
      restoreMachine(store, revisionOf(revision), { prefix: restored, keepsCreation: false });
    const { writtenKeys = 0, deletedKeys = 0 } = await restore();

    expect(await readState(kv, reverted, startMs)).toEqual(expected);
    expect(await readState(kv, restored, startMs)).toEqual(expected);
    expect(writtenKeys + deletedKeys).toBe(plan.changes.length);
    expect((await planRevert(kv, { prefix: reverted }, { revision })).changes).toEqual([]);
    expect(await restore()).toMatchObject({ writtenKeys: 0, deletedKeys: 0 });
  });
});
