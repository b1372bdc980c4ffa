/** Commands and calls that can cover all namespaces stay in the one that the user has chosen. */
import { spawnSync } from 'node:child_process';
import { CLI_MAIN } from '../../support/command-line.ts';
import type { Session } from './session.ts';

export function testChosenNamespace({ kv, kvstore, env }: Session): void {
  const inShop = (line: string): string =>
    spawnSync(process.execPath, [CLI_MAIN, ...line.split(' ')], {
      env: { ...env(), KVSTORE_NAMESPACE: 'shop' },
    }).stdout.toString();
  const sink = (name: string) => ({ name, destination: 'pull' });

  test('a sink has the namespace of the variable or the client, and otherwise all', async () => {
    inShop('sink add a pull');
    inShop(`call SinkAdd ${JSON.stringify(sink('b'))}`);
    await kv.namespace('shop').call('SinkAdd', { ...sink('c'), prefix: 'p/' });
    await kv.namespace('shop').call('SinkAdd', { ...sink('d'), only_namespace: '*' });
    await kv.call('SinkAdd', sink('e'));
    kvstore('sink add f pull');
    const { sinks = [] } = await kv.call('SinkList', {});
    // A sink is read with its own range.
    await kv.namespace('shop').call('Changes', { sink: 'e' });
    for (const { name = '' } of sinks) await kv.call('SinkRemove', { name });
    const ranges = sinks.map(({ only_namespace: namespace }) => namespace || 'all');
    expect(ranges).toEqual(['shop', 'shop', 'shop', 'all', 'all', 'all']);
  });

  test('changes and top leave out the other namespaces', async () => {
    const { revision } = await kv.put('elsewhere', '');
    await kv.namespace('shop').put('inside', '');
    for (const line of [`changes --after ${revision - 1}`, 'top']) {
      const out = inShop(line);
      expect([out.includes('inside'), out.includes('elsewhere')]).toEqual([true, false]);
    }
    await kv.namespace('shop').delete('inside');
  });
}
