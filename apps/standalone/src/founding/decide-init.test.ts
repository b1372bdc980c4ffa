import { SeededRandom } from '@kvstore/std';
import { decideInit } from './decide-init.ts';
import type { NodeSurvey } from './survey.ts';

type State = 'down' | 'waiting' | 'founding' | 'store';

const ALONE = {
  processId: 'self',
  nodes: [],
  isExpectedByCluster: false,
  isListeningForCluster: false,
};

test('a node without join founds a cluster after listening, unless an existing cluster contacts it', () => {
  expect(decideInit(ALONE)).toBe('found');
  expect(decideInit({ ...ALONE, isListeningForCluster: true })).toMatchObject({
    code: 'UNAVAILABLE',
  });
  expect(decideInit({ ...ALONE, isListeningForCluster: true, isExpectedByCluster: true })).toBe(
    'exists',
  );
});

test('no node founds a cluster once data has appeared on it or on another node', () => {
  const lateData = { cause: 'it has data', remedy: 'restart it' };
  const node = { process: 'other', founding: false, has_data: true };
  const nodes = [{ address: 'b', kind: 'waiting', node }] as const;
  expect(decideInit({ ...ALONE, lateData })).toMatchObject({ code: 'CONDITION_FAILED' });
  expect(decideInit({ ...ALONE, nodes })).toMatchObject({ code: 'CONDITION_FAILED' });
});

function answerOf(state: State, address: string): NodeSurvey {
  if (state === 'store') return { address, kind: 'store' };
  if (state === 'down') return { address, kind: 'silent', problem: 'refused' };
  return { address, kind: 'waiting', node: { process: address, founding: state === 'founding' } };
}

/**
 * Three nodes get `kvstore init` at any time, and receive each other's answers one by one. Returns
 * how many have founded a cluster.
 */
function foundersOfRun(seed: number): number {
  const random = new SeededRandom(seed);
  const nodes = ['a', 'b', 'c'].map((address) => ({
    address,
    state: 'waiting' as State,
    hasFounded: false,
    answers: [] as NodeSurvey[],
  }));
  for (let step = 0; step < 200; step++) {
    const node = nodes[random.below(nodes.length)]!;
    const next = nodes[node.answers.length];
    if (random.below(20) === 0) {
      node.state = 'down';
    } else if (node.state === 'down') {
      node.state = node.hasFounded ? 'store' : 'waiting';
    } else if (node.state === 'waiting') {
      if (random.below(4) === 0) node.state = 'founding';
      node.answers = [];
    } else if (node.state === 'founding' && next !== undefined) {
      node.answers.push(answerOf(next.state, next.address));
    } else if (node.state === 'founding') {
      const decision = decideInit({ ...ALONE, processId: node.address, nodes: node.answers });
      node.hasFounded = decision === 'found';
      node.state = node.hasFounded ? 'store' : 'waiting';
    }
  }
  return nodes.filter(({ hasFounded }) => hasFounded).length;
}

test('at most one of three nodes founds a cluster, despite concurrent kvstore init and random crashes', () => {
  const founders = Array.from({ length: 1_000 }, (_, seed) => foundersOfRun(seed));
  expect(new Set(founders)).toEqual(new Set([0, 1]));
});
