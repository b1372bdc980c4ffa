import { gatewayNameOf, withGatewayOfNode } from './node-names.ts';

test.each([
  ['node-1', 'gateway-1'],
  ['node-12', 'gateway-12'],
  ['east', 'gateway-east'],
  ['a-name-that-leaves-no-room-1', 'a-name-that-leaves-no-room-1'],
])('the gateway of %s is %s', (node, gateway) => {
  expect(gatewayNameOf(node)).toBe(gateway);
});

test('a node with a NATS account keeps the name that the account was made for', () => {
  const node = { nodeId: 'node-2', gatewayName: 'gateway-1', peers: undefined, natsUser: 'node-2' };
  expect(withGatewayOfNode(node).gatewayName).toBe('gateway-1');
  expect(withGatewayOfNode({ ...node, natsUser: undefined }).gatewayName).toBe('gateway-2');
  expect(withGatewayOfNode({ ...node, peers: ['node-2=a:1'] }).gatewayName).toBe('gateway-2');
});
