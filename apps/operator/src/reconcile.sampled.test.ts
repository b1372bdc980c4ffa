import { crash } from '@kvstore/std';
import { amount, Dice, forSeeds } from '@kvstore/testing';
import { Model, REPLICAS_MAX } from './model.test-support.ts';
import type { Step } from './next-step.ts';
import type { Spec } from './observation.ts';
import { reconcile, type Resources, type Store } from './reconcile.ts';

/** An operator that makes one request at a time, when the test lets it. A crash replaces it with a new one. */
class SteppedOperator {
  readonly #model: Model;
  #request: (() => void) | undefined;
  #onPause: (step?: Step) => void = () => undefined;

  constructor(model: Model) {
    this.#model = model;
  }

  /** Lets one request proceed. Resolves with the step if the request completes a round. */
  advance(): Promise<Step | undefined> {
    return new Promise((resolve) => {
      const request = this.#request;
      [this.#request, this.#onPause] = [undefined, resolve];
      if (request) request();
      else this.#round().catch(crash);
    });
  }

  async #round(): Promise<void> {
    const model = this.#model;
    const { faults } = model;
    const delayed =
      (method: string) =>
      async (...words: unknown[]) => {
        await new Promise<void>((resolve) => {
          this.#request = resolve;
          this.#onPause();
        });
        model.isOvertaken = model.faults !== faults;
        return Reflect.apply(Reflect.get(model, method), model, words);
      };
    const ports = new Proxy({} as Resources & Store, { get: (_, name: string) => delayed(name) });
    const round = await reconcile(model.spec, ports, ports);
    this.#onPause(round?.step);
  }
}

/** Runs one operator until it is done, `isOver`, or stuck. Returns its last step. */
async function settle(model: Model, isOver = () => false): Promise<Step | undefined> {
  const [dice, operator] = [new Dice(1), new SteppedOperator(model)];
  let last: Step | undefined;
  for (let i = 0; i < 3_000 && last?.kind !== 'done' && !isOver(); i++) {
    model.tick(dice);
    last = (await operator.advance()) ?? last;
  }
  expect(model.violations).toEqual([]);
  return last;
}

function change(model: Model, spec: Partial<Spec>): void {
  model.spec = { ...model.spec, ...spec };
}

async function clusterOf(replicas: number): Promise<Model> {
  const model = new Model();
  change(model, { replicas });
  await settle(model);
  model.effects.length = 0;
  return model;
}

function disturb(model: Model, dice: Dice): void {
  const node = dice.pick([...model.members.keys()]);
  const ordinal = dice.below(REPLICAS_MAX);
  const intact = model.voters.filter((each) =>
    model.claims.some((claim) => claim?.uid === model.members.get(each)!.disk && !claim.isDeleting),
  );
  const leaving = model.stored.roster.slots.filter(({ phase }) => phase === 'leaving').length;
  const survivesLoss = 2 * (intact.length - leaving - 1) > model.voters.length - leaving;
  dice.pick<() => unknown>([
    () => change(model, { replicas: 1 + ordinal }),
    () => change(model, { replace: dice.oneIn(3) ? [] : [node] }),
    () => model.image++,
    () => model.crash(ordinal),
    () => model.lag(node),
    () => survivesLoss && model.loseVolume(ordinal, dice.oneIn(2)),
  ])();
}

test('three operators that stall and crash keep the invariants under faults and spec changes, and converge', async () => {
  const kinds = new Set<string>();
  await forSeeds(amount(40, 1_500, 400), async (dice) => {
    const model = await clusterOf(3);
    const operators = [0, 1, 2].map(() => ({ process: new SteppedOperator(model), wakeAt: 0 }));
    const calm = dice.pick([10, 40, 150]);
    for (let time = 0; time < 2_000; time++) {
      if (dice.oneIn(calm)) disturb(model, dice);
      model.tick(dice);
      const operator = dice.pick(operators);
      if (time < operator.wakeAt) continue;
      await operator.process.advance();
      if (dice.oneIn(50)) operator.process = new SteppedOperator(model);
      if (dice.oneIn(50)) operator.wakeAt = time + dice.below(400);
    }
    const replicas = 2 + dice.below(4);
    change(model, { replicas });
    expect(await settle(model)).toEqual({ kind: 'done' });
    expect(model.voters.filter((node) => !model.spec.replace?.includes(node))).toHaveLength(
      replicas,
    );
    expect(model.members.size).toBe(replicas);
    for (const pod of model.pods.slice(0, replicas)) expect(pod?.image).toBe(model.image);
    for (const effect of model.effects) kinds.add(effect.split(' ')[0]!);
  });
  expect(kinds.size).toBe(7);
});

test('an upgrade restarts the leader last, after a leadership transfer', async () => {
  const model = await clusterOf(3);
  Object.assign(model, { leader: 'node-3', image: 1 });
  await settle(model);
  expect(model.effects).toEqual([
    'evict-pod kv-1',
    'evict-pod kv-0',
    'transfer node-1',
    'evict-pod kv-2',
  ]);
});

test('an upgrade waits while a drain has used up the disruption budget', async () => {
  const model = await clusterOf(3);
  Object.assign(model, { isDraining: true, image: 1 });
  expect(await settle(model)).toMatchObject({ reason: 'Progressing' });
  expect(model.effects).toEqual([]);
  model.isDraining = false;
  expect(await settle(model)).toEqual({ kind: 'done' });
});

test('a removal in progress completes before a new spec applies', async () => {
  const model = await clusterOf(5);
  change(model, { replicas: 3 });
  await settle(model, () => model.stored.roster.slots[4]?.phase === 'leaving');
  change(model, { replicas: 5 });
  await settle(model);
  expect(model.effects).toEqual([
    'remove node-5',
    'delete-claim kv-4',
    'delete-pod kv-4',
    'add node-6',
  ]);
});

test('a bad image stops at one pod, and correcting it is enough', async () => {
  const model = await clusterOf(5);
  model.image = -1;
  expect(await settle(model)).toMatchObject({ reason: 'Degraded' });
  model.crash(3);
  model.machines = 3;
  await settle(model);
  expect(model.effects).toEqual(['evict-pod kv-4']);
  Object.assign(model, { image: 1, machines: 5 });
  expect(await settle(model)).toEqual({ kind: 'done' });
});

test('reverting the spec cancels a pod that cannot be scheduled', async () => {
  const model = await clusterOf(3);
  model.machines = 3;
  change(model, { replicas: 5 });
  expect(await settle(model)).toMatchObject({ message: 'Waiting for node-4 (pod kv-3) to start.' });
  change(model, { replicas: 3 });
  await settle(model);
  expect(model.effects).toEqual(['scale 4', 'scale 3', 'delete-claim kv-3']);
});

test('a name that was removed before the operator was installed is skipped', async () => {
  const model = await clusterOf(3);
  model.removed.add('node-4');
  change(model, { replicas: 4 });
  await settle(model);
  expect(model.voters.at(-1)).toBe('node-5');
});

test.each<[string, number, (model: Model) => unknown]>([
  ['NoMajority', 3, (model) => [0, 1].map((ordinal) => model.loseVolume(ordinal))],
  ['OtherCluster', 3, (model) => (model.clusterId = 'recovered')],
  ['UnknownMember', 3, (model) => model.members.set('extra', model.members.get('node-1')!)],
  ['InvalidSpec', 3, (model) => change(model, { replace: ['node-4'] })],
  ['InvalidSpec', 1, (model) => change(model, { replace: ['node-1'] })],
])('with %s, the operator only reports on a cluster of %d', async (reason, replicas, prepare) => {
  const model = await clusterOf(replicas);
  prepare(model);
  change(model, { replicas: 1 });
  expect(await settle(model)).toMatchObject({ reason });
  expect(model.effects).toEqual([]);
});

test('no pod is evicted while the store says that its node may not be stopped', async () => {
  const model = await clusterOf(3);
  model.objections = ['node-2: has a stalled disk.'];
  model.image++;
  expect(await settle(model)).toMatchObject({ message: expect.stringContaining('stalled disk') });
  expect(model.effects).toEqual([]);
  model.objections = [];
  expect(await settle(model)).toEqual({ kind: 'done' });
});

test('the upgrade of a store below the floor does not begin', async () => {
  const model = await clusterOf(2);
  model.tooOld = 'The store has feature level 26.';
  model.image++;
  expect(await settle(model)).toMatchObject({ reason: 'StoreTooOld' });
  expect(model.effects).toEqual([]);
});
