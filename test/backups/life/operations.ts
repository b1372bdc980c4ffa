/** Operator actions that several steps share. */
import { eventually } from '@kvstore/testing';
import type { Life } from './life.ts';
import { metric } from './site.ts';

export async function backUp(life: Life): Promise<void> {
  const made = (await metric(life.nodes, 'made_total')) ?? 0;
  await life.api.json('POST', 'admin/backup', {});
  await eventually('it is made', async () => (await metric(life.nodes, 'made_total')) === made + 1);
}

export async function restart(life: Life): Promise<void> {
  await life.node.process.stop();
  life.nodes = [await life.site.start(life.node.folder)];
}
