/** A process that uploads an endless object until it is killed. `SETTINGS` holds the target's settings. */
import { openTarget, type TargetSettings } from './open-target.ts';

async function* endless(): AsyncGenerator<Uint8Array> {
  for (;;) yield new Uint8Array(1024 * 1024);
}

const target = await openTarget(JSON.parse(process.env['SETTINGS'] ?? '') as TargetSettings);
await target.put('killed/a', endless());
