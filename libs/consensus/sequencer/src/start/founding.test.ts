import { clusterIdOf, type MemberHello } from '@kvstore/contract';
import { type NodeId, nodeId } from '@kvstore/std';
import { decideFounding, decideRejoin } from './founding.ts';

const [a, b, c] = ['node-1', 'node-2', 'node-3'].map(nodeId) as [NodeId, NodeId, NodeId];
const voters = [a, b, c];
const empty = (disk: string): MemberHello => ({ disk, clusterId: undefined, founders: undefined });
const begun = (founders: Record<string, string>): MemberHello => ({
  disk: 'x',
  clusterId: 'id',
  founders,
});
const answers = (...of: [NodeId, MemberHello][]) => new Map(of);

describe('founding a cluster', () => {
  test('three empty disks that all heard each other found it, each with the same list', () => {
    const seen = [
      decideFounding(a, 'A', voters, answers([b, empty('B')], [c, empty('C')])),
      decideFounding(b, 'B', voters, answers([c, empty('C')], [a, empty('A')])),
      decideFounding(c, 'C', voters, answers([a, empty('A')], [b, empty('B')])),
    ];
    const ids = seen.map((each) => {
      expect(each.kind).toBe('found');
      return each.kind === 'found' ? clusterIdOf(each.founders) : '';
    });
    expect(new Set(ids).size).toBe(1);
    expect(ids[0]).toMatch(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
  });

  test('an empty disk waits for every initial member, a majority is not enough', () => {
    expect(decideFounding(a, 'A', voters, answers([b, empty('B')]))).toEqual({
      kind: 'wait',
      missing: [c],
    });
  });

  test('a node that was asked while empty joins the others later', () => {
    const founders = { [a]: 'A', [b]: 'B', [c]: 'C' };
    const late = decideFounding(c, 'C', voters, answers([a, begun(founders)]));
    expect(late).toEqual({ kind: 'found', founders });
  });

  test('a new disk under a known name does not vote', () => {
    const founders = { [a]: 'A', [b]: 'B', [c]: 'C' };
    expect(decideFounding(c, 'other', voters, answers([a, begun(founders)]))).toEqual({
      kind: 'name-is-taken',
      reporter: a,
    });
    expect(
      decideFounding(c, 'other', voters, answers([b, empty('B')], [a, begun(founders)])).kind,
    ).toBe('name-is-taken');
  });

  describe('a node that is not a founder', () => {
    const d = nodeId('node-4');
    const founders = { [a]: 'A', [b]: 'B', [c]: 'C' };
    const decide = (...of: [NodeId, MemberHello][]) =>
      decideFounding(d, 'D', voters, answers(...of));

    test('waits for a cluster, which it never founds', () => {
      expect(decide()).toEqual({ kind: 'wait', missing: voters });
      expect(decide([a, empty('A')], [b, empty('B')], [c, empty('C')])).toEqual({
        kind: 'wait',
        missing: [],
      });
    });

    test('waits until it is added, and begins when any member knows its disk', () => {
      expect(decide([a, begun(founders)])).toEqual({ kind: 'not-a-member', reporter: a });
      const admitting = { ...begun(founders), admitted: { [d]: 'D' } };
      expect(decide([a, begun(founders)], [b, admitting])).toEqual({ kind: 'admitted', founders });
    });

    test('may be named like a property of every object', () => {
      const hellos = answers([a, begun(founders)]);
      expect(decideFounding('constructor' as NodeId, 'D', voters, hellos).kind).toBe(
        'not-a-member',
      );
    });

    test('does not begin under a name that another disk had, or that was removed', () => {
      for (const more of [{ admitted: { [d]: 'other' } }, { removed: [d] }]) {
        const member = { ...begun(founders), ...more };
        expect(decide([a, begun(founders)], [b, member])).toEqual({
          kind: 'name-is-taken',
          reporter: b,
          ...('removed' in more && { isRemoved: true }),
        });
      }
    });
  });

  test('one node alone founds at once', () => {
    const founding = decideFounding(a, 'A', [a], new Map());
    expect(founding).toEqual({ kind: 'found', founders: { [a]: 'A' } });
  });
});

describe('a disk that has taken part comes back', () => {
  const of = (clusterId: string, ...founders: NodeId[]): MemberHello => ({
    disk: 'A',
    clusterId,
    founders: Object.fromEntries(founders.map((node) => [node, node === a ? 'A' : 'other'])),
  });

  test('without asking, to the founders that are configured', () => {
    expect(decideRejoin(a, of('ours', a, b, c), voters, answers())).toEqual({ kind: 'ours' });
    expect(decideRejoin(a, of('ours', a), [a], answers())).toEqual({ kind: 'ours' });
  });

  test('without asking, when the log has admitted it', () => {
    expect(decideRejoin(a, of('ours', b), [b, c], answers())).toEqual({ kind: 'ours' });
  });

  test('with other founders than the configured ones, once a configured node confirms its cluster', () => {
    const back = (...reporter: [NodeId, MemberHello][]) =>
      decideRejoin(a, of('ours', a), voters, answers(...reporter));
    expect(back()).toEqual({ kind: 'wait', missing: [b, c] });
    expect(back([b, empty('B')])).toEqual({ kind: 'wait', missing: [c] });
    expect(back([b, of('theirs', a, b, c)])).toEqual({ kind: 'foreign', reporter: b });
    expect(back([b, of('theirs', b)], [c, of('ours', a)])).toEqual({ kind: 'ours' });
    expect(back([b, empty('B')], [c, empty('C')])).toEqual({ kind: 'ours' });
  });
});
