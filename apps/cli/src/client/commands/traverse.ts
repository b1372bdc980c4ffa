/** `kvstore traverse` lists the graph nodes that are reachable over the edges of an index. */
import { UsageError } from '@kvstore/config';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { READ_POINT_OPTIONS, readPointOf } from '../read-point.ts';
import { CONSISTENCY_OPTION } from '../session.ts';

const TRUNCATIONS = {
  depth: 'more nodes lie beyond this depth',
  limit: 'there are more nodes than the limit',
  size: 'the answer has reached its size limit',
  time: 'the time ran out: raise --timeout',
};

export const traverse: ClientCommand = {
  name: 'traverse',
  usage: 'INDEX START…',
  operations: ['Traverse'],
  summary: 'Lists the nodes that can be reached over the edges of an index, breadth first',
  details:
    'Each key is an edge. The first field of INDEX holds its source node, and --follow names the field with its target node.',
  options: {
    follow: {
      value: 'FIELD',
      text: 'a JSON pointer to a string such as /to, or number:/to, tag:to or each:/to',
    },
    depth: { value: 'N', text: 'maximum number of edges from a start node: 1 to 5; default: 5' },
    limit: { value: 'N', text: 'maximum number of nodes: 1 to 10000; default: 10000' },
    eq: {
      value: 'VALUE',
      text: 'only edges with this value in the second field of the index; repeat it for the third',
      isRepeatable: true,
      mayBeEmpty: true,
    },
    prefix: { value: 'PREFIX', text: 'only edges whose keys have this prefix' },
    ...READ_POINT_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  async run({ kv, output }, given) {
    const [index = '', ...start] = given.words;
    const follow = given.text('follow');
    if (follow === undefined) throw new UsageError('--follow is missing, as in --follow /to');
    const [depth, limit] = [given.number('depth', 1), given.number('limit', 1)];
    const prefix = given.text('prefix');
    const eq = given.all('eq');
    const { nodes, truncatedBy, warning } = await kv.traverse(index, start, {
      follow,
      ...(eq.length > 0 && { eq }),
      ...(prefix !== undefined && { prefix }),
      ...(depth !== undefined && { depth }),
      ...(limit !== undefined && { limit }),
      ...readPointOf(given),
    });
    await output.printRows(
      nodes.map((node) => ({ ...node })),
      ['id', 'depth', 'parent', 'edge'],
    );
    if (warning !== undefined) notice(`warning: ${warning}`);
    if (truncatedBy !== undefined) notice(`truncated: ${TRUNCATIONS[truncatedBy]}`);
  },
};
