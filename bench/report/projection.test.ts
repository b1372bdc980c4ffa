import type { Breakdown } from '../measure/threads.ts';
import { project } from './projection.ts';

function costs(micros: Readonly<Record<string, number>>): Breakdown {
  return Object.entries(micros).map(([label, perRequest]) => {
    const [role = '', thread = ''] = label.split(': ');
    return { role, thread, processes: role.startsWith('follower') ? 2 : 1, perRequest };
  });
}

test('every node applies each write, and the nodes share the work of the gateway', () => {
  const put = costs({ 'leader: main': 40, 'follower: main': 10, 'leader: consensus': 4 });
  expect(project(put, 3)).toEqual({ perSecond: 50_000, limit: 'main thread' });
  expect(project(put, 5)).toEqual({ perSecond: 62_500, limit: 'main thread' });
});

test('the work of the leader grows with its followers', () => {
  const put = costs({ 'leader: main': 10, 'leader: consensus': 10, 'follower: consensus': 5 });
  expect(project(put, 5)).toEqual({ perSecond: 50_000, limit: 'consensus thread' });
});

test('the supervisor does not count, and helper threads share all cores', () => {
  const micros = { 'leader: main': 30, 'follower: main': 0, 'supervisor: main': 900 };
  expect(project(costs(micros), 3)).toEqual({ perSecond: 100_000, limit: 'main thread' });
  const helped = costs({ ...micros, 'leader: V8 helpers': 450 });
  expect(project(helped, 3)).toEqual({ perSecond: 50_000, limit: 'all 8 cores' });
});

test('in the layout services a node has several gateways, and one storage', () => {
  const micros = { 'gateway: main': 60, 'leader storage: main': 0, 'follower storage: main': 3 };
  expect(project(costs(micros), 3)).toEqual({ perSecond: 200_000, limit: 'gateway threads' });
  const put = costs({ ...micros, 'leader storage: main': 10, 'follower storage: main': 10 });
  expect(project(put, 7)).toEqual({ perSecond: 100_000, limit: 'storage thread' });
});
