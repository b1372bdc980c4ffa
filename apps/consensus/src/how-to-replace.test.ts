import { nodeId } from '@kvstore/std';
import { howToReplace, howToReturn } from './how-to-replace.ts';

const COMPOSE = { KVSTORE_CLUSTER: 'compose' };

test.each([
  ['node-2', 'KVSTORE_NODE_2=node-2b'],
  ['node-3c', 'KVSTORE_NODE_3=node-3d'],
])('under Compose, the remedies for %s name the setting %s', (node, setting) => {
  expect(howToReplace(nodeId(node), COMPOSE)).toContain(setting);
  expect(howToReturn(nodeId(node), COMPOSE)).toContain(setting);
});

test('outside Compose, or when its node names are used up, the general remedy is given', () => {
  expect(howToReplace(nodeId('node-2'), {})).toContain('--replace-member node-2');
  expect(howToReplace(nodeId('node-2d'), COMPOSE)).not.toContain('.env');
});
