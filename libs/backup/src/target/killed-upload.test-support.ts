/** Starts a separate process that uploads an endless object, and kills it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { TargetSettings } from './open-target.ts';

const PROGRAM = join(import.meta.dirname, 'endless-upload.test-support.ts');

/** The object is `killed/a`. The process is killed once `hasBegun` returns true. */
export async function killedWhileItPuts(
  settings: TargetSettings,
  hasBegun: () => boolean | Promise<boolean>,
): Promise<void> {
  const uploader = spawn(process.execPath, ['--conditions=kvstore-source', PROGRAM], {
    env: { ...process.env, SETTINGS: JSON.stringify(settings) },
    stdio: 'inherit',
  });
  const exited = once(uploader, 'exit');
  try {
    while (!(await hasBegun())) {
      if (uploader.exitCode !== null) throw new Error('the process has ended by itself');
      await pause(20);
    }
  } finally {
    uploader.kill('SIGKILL');
    await exited;
  }
}
