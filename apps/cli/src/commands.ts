/** The commands of `kvstore` that need no running store. `overview.ts` describes them. */
import { markCalledByKvstore } from '@kvstore/std';
import type { Command } from './dispatch.ts';
import { exitWithShell } from './exit-with-shell.ts';
import { ignoreOutputErrors } from './output-errors.ts';

export const commands: readonly Command[] = [
  service('start', 'standalone'),
  service('cluster', 'supervisor'),
  service('node', 'node'),
  service('consensus', 'consensus'),
  service('storage', 'storage'),
  service('gateway', 'gateway'),
  service('backup-service', 'backup'),
  service('restore', 'restore'),
  service('recover', 'recover'),
  service('operator', 'operator'),
  {
    name: 'configure',
    async run(words) {
      const { configure } = await import('./configure/configure.ts');
      process.stdout.write(configure(words));
    },
  },
  {
    name: 'certificates',
    async run(words) {
      const { certificates } = await import('./certificates/certificates.ts');
      process.stdout.write(certificates(words));
    },
  },
  {
    name: 'docs',
    async run(words) {
      const { docs } = await import('./docs/docs.ts');
      process.stdout.write(docs(words));
    },
  },
];

/** A command that runs a service in this process, by importing the bundle `dist/<app>`. */
function service(name: string, app: string): Command {
  return {
    name,
    async run(words) {
      // The service parses `process.argv` itself, and shows the program name in its help.
      process.argv.splice(1, Infinity, `kvstore ${name}`, ...words);
      markCalledByKvstore(process.env);
      // npm and npx run the program under a shell that forwards no signals, so shut down when that
      // shell exits.
      exitWithShell(process);
      ignoreOutputErrors();
      const program = new URL(`../../../dist/${app}/main.js`, import.meta.url);
      await import(program.href);
    },
  };
}
