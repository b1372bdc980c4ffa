import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

test.each(['SIGUSR1', 'SIGUSR2'])(
  '%s neither opens the debugger of a program, nor ends it',
  async (signal) => {
    // SIGWINCH shows that the signal before it has been delivered.
    const program = `
    import { url } from 'node:inspector';
    import { once } from 'node:events';
    import { runMain } from ${JSON.stringify(new URL('start-error.ts', import.meta.url).href)};
    await runMain(async () => {
      const alive = setInterval(() => undefined, 1_000);
      const handled = once(process, 'SIGWINCH');
      for (const each of ['${signal}', 'SIGWINCH']) process.kill(process.pid, each);
      await handled;
      process.stdout.write(url() ?? 'no debugger');
      clearInterval(alive);
    });`;
    const flags = ['--conditions=kvstore-source', '--inspect-port=0', '--input-type=module', '-e'];
    const { stdout } = await promisify(execFile)(process.execPath, [...flags, program]);
    expect(stdout).toBe('no debugger');
  },
);
