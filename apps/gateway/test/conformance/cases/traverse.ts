import type { OperationCases } from '../case.ts';

const edge = (from: string, to: string, kind = 'knows') => ({
  put: `e/${from}${to}`,
  value: JSON.stringify({ from, to, kind }),
});
const GRAPH = [
  { index: 'out', prefix: 'e/', fields: ['/from', '/kind'] },
  edge('a', 'b'),
  edge('a', 'c', 'owes'),
  edge('b', 'd'),
  edge('c', 'd'),
  edge('d', 'a'),
];
const ask = { index: 'out', start: ['a'], follow: '/to' };
const ids = (names: string) => Array.from(names, (id) => ({ id }));

export const traverse: OperationCases = {
  method: 'Traverse',
  route: 'POST /api/v1/traverse',
  cases: {
    'each node comes once, with a shortest path, also in a cycle': [
      ...GRAPH,
      {
        ask,
        reply: {
          nodes: [...ids('abc'), { id: 'd', depth: 2, parent: 'b', edge: 'e/bd' }],
          edges: 5,
        },
      },
      { ask: { ...ask, eq: ['knows'] }, reply: { nodes: ids('abd') } },
      { ask: { ...ask, start: ['z', 'd', 'z'] }, reply: { nodes: ids('zdabc') } },
    ],
    'it says what has cut it short': [
      ...GRAPH,
      {
        ask: { ...ask, depth: 1 },
        reply: { nodes: ids('abc'), truncated: true, truncated_by: 'depth' },
      },
      {
        ask: { ...ask, limit: 2 },
        reply: { nodes: ids('ab'), truncated: true, truncated_by: 'limit' },
      },
    ],
    'numbers are not rounded, and have one node however they are written': [
      { index: 'out', prefix: 'e/', fields: ['number:/from'] },
      { put: 'e/1', value: '{"from":1,"to":9007199254740993}' },
      { put: 'e/2', value: '{"from":9007199254740993,"to":1.0}' },
      { put: 'e/3', value: '{"from":9007199254740992,"to":3}' },
      {
        ask: { ...ask, start: ['1'], follow: 'number:/to' },
        reply: { nodes: [{ id: '1' }, { id: '9007199254740993' }], edges: 2 },
      },
      { ask: { ...ask, follow: 'number:/to' }, reply: 'INVALID_ARGUMENT', says: /not a number/ },
    ],
    'an edge may be made of tags': [
      { index: 'out', prefix: 'e/', fields: ['tag:from'] },
      { put: 'e/1', tags: { from: 'a', to: 'b' } },
      { ask: { ...ask, follow: 'tag:to' }, reply: { nodes: ids('ab') } },
    ],
    'edges that lead nowhere are reported': [
      ...GRAPH,
      {
        ask: { ...ask, follow: '/too' },
        reply: {
          nodes: ids('a'),
          skipped_edges: 2,
          warning: expect.stringContaining('"e/ab": /too is missing') as string,
        },
      },
    ],
    'edges that the index leaves out are reported': [
      ...GRAPH,
      { put: 'e/ax', value: '{"from":"a","to":"x"}' },
      {
        ask,
        reply: {
          nodes: ids('abcd'),
          left_out_keys: 1,
          warning: expect.stringContaining('1 key without /from or /kind') as string,
        },
      },
      {
        ask: { ...ask, prefix: 'e/a' },
        reply: {
          nodes: ids('abc'),
          warning: expect.stringContaining('edges without /kind') as string,
        },
      },
    ],
    'it follows arrays, and compares nodes as the index does': [
      { index: 'out', prefix: 'e/', fields: ['nocase:/from'] },
      { put: 'e/a', value: '{"from":"A","to":["c",null,"B"]}' },
      { put: 'e/b', value: '{"from":"b","to":["A","C","d"]}' },
      { put: 'e/c', value: '{"from":"c","to":[]}' },
      { put: 'e/d', value: '{"from":"d"}' },
      {
        ask: { ...ask, follow: 'each:/to' },
        reply: { nodes: ids('acBd'), edges: 4, skipped_edges: 1 },
      },
    ],
    'what cannot be done is refused': [
      { ask, reply: 'KEY_NOT_FOUND', says: /no index out/ },
      ...GRAPH,
      { ask: { ...ask, follow: 'create_revision' }, reply: 'INVALID_ARGUMENT', says: /pointer/ },
      { ask: { ...ask, follow: 'nocase:/to' }, reply: 'INVALID_ARGUMENT', says: /nocase/ },
      { ask: { ...ask, depth: 6 }, reply: 'INVALID_ARGUMENT', says: /limit is 5/ },
      { ask: { ...ask, limit: 10_001 }, reply: 'INVALID_ARGUMENT' },
      { ask: { ...ask, start: [] }, reply: 'INVALID_ARGUMENT', says: /start has 0/ },
      { ask: { ...ask, start: ['a'.repeat(257)] }, reply: 'INVALID_ARGUMENT', says: /256 bytes/ },
      { ask: { ...ask, follow: 'to' }, reply: 'INVALID_ARGUMENT', says: /JSON pointer/ },
      { ask: { ...ask, eq: ['knows', 'x'] }, reply: 'INVALID_ARGUMENT', says: /index has 2/ },
    ],
  },
};
