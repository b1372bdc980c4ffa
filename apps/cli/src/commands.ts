/** The commands of `kvstore`. */
import { callByKvstore } from '@kvstore/std';
import type { Command } from './dispatch.ts';
import { exitWithShell } from './exit-with-shell.ts';
import { ignoreOutputErrors } from './output-errors.ts';

export const commands: readonly Command[] = [
  service('start', 'standalone', 'one durable node in this process, with its data in ./data'),
  service(
    'cluster',
    'supervisor',
    'several nodes on this machine, each a process; also add, remove, status …',
  ),
  service('node', 'node', 'of a cluster: all of a node in one process, with its gateway'),
  service('consensus', 'consensus', 'of a node of a cluster: orders writes'),
  service('storage', 'storage', 'of a node of a cluster: keeps the data, and answers reads'),
  service('gateway', 'gateway', 'of a cluster: REST, gRPC and GraphQL'),
  service('backup-service', 'backup', 'of a cluster: makes backups, and verifies them'),
  service('restore', 'restore', 'makes the data directory of a new node from a backup'),
  service('recover', 'recover', 'when most nodes are lost: one that is left becomes a new cluster'),
  service('operator', 'operator', 'in Kubernetes: grows, shrinks, repairs and upgrades a cluster'),
  {
    name: 'configure',
    summary: 'writes the configuration of a cluster on several machines',
    async run(words) {
      const { configure } = await import('./configure/configure.ts');
      process.stdout.write(configure(words));
    },
  },
  {
    name: 'certificates',
    summary: 'creates a certificate authority, and certificates for TLS',
    async run(words) {
      const { certificates } = await import('./certificates/certificates.ts');
      process.stdout.write(certificates(words));
    },
  },
  {
    name: 'docs',
    summary: 'prints a page of the manual, or lists the pages',
    async run(words) {
      const { docs } = await import('./docs/docs.ts');
      process.stdout.write(docs(words));
    },
  },
];

/** Each has a bundle of its own. */
function service(name: string, app: string, summary: string): Command {
  return {
    name,
    summary,
    async run(words) {
      // It reads its own command line, and takes the name of the program for its help.
      process.argv.splice(1, Infinity, `kvstore ${name}`, ...words);
      callByKvstore(process.env);
      exitWithShell(process);
      ignoreOutputErrors();
      const program = new URL(`../../../dist/${app}/main.js`, import.meta.url);
      await import(program.href);
    },
  };
}
