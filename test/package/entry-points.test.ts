import { execFile } from 'node:child_process';
import { globSync } from 'node:fs';
import { promisify } from 'node:util';
import { root } from '../support/member.ts';

const PROGRAMS = globSync('apps/*/src/**/main.ts', { cwd: root }).filter(
  (path) => !path.startsWith('apps/console/'),
);

/** Prints how many files were loaded before SIGUSR1 had a listener, and exits. */
const PROBE = `
  import { writeSync } from 'node:fs';
  import { registerHooks } from 'node:module';
  let files = 0;
  registerHooks({
    load(url, context, next) {
      if (process.listenerCount('SIGUSR1') > 0) {
        writeSync(1, String(files));
        process.exit();
      }
      if (url.startsWith('file:')) files += 1;
      return next(url, context);
    },
  });`;

test.each(PROGRAMS)(
  '%s keeps SIGUSR1 from the debugger before it loads its modules',
  async (path) => {
    const probe = `--import=data:text/javascript,${encodeURIComponent(PROBE)}`;
    const words = ['--conditions=kvstore-source', probe, path, '--help'];
    const { stdout } = await promisify(execFile)(process.execPath, words, { cwd: root });
    // The entry point, and `lifecycle/entry`.
    expect(stdout).toBe('2');
  },
);
