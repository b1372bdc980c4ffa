/** Tries lines of docs/reference/signals.md, with the installed package. `SIGNALS_LOG=FILE` records the seconds until red. */
import { appendFileSync } from 'node:fs';
import { needs, needsLinux, someInCi } from '@kvstore/testing';
import { promtool } from '../alerts/rules.ts';
import { faults } from '../faults/catalogue.ts';
import { type Fault, targetOf } from '../faults/fault.ts';
import { groupedBySetup, SharedSite } from '../faults/shared-site.ts';
import { installedPackage } from '../support/installed-package.ts';
import type { Subject } from './line.ts';
import { clocks } from './lines/clocks.ts';
import { disks } from './lines/disks.ts';
import { members } from './lines/members.ts';
import { names } from './lines/names.ts';
import { subjects } from './table.ts';
import { tryLine } from './trial.ts';

const OF_MACHINES: ReadonlySet<Subject> = new Set([members, disks, clocks, names]);

/** Declares the tests of one part of the table. Each part has a file, so that they run side by side. */
export function testTable(part: 'machines' | 'dependencies'): void {
  const shared = new SharedSite();
  afterAll(() => shared.stop());
  for (const subject of subjects) {
    if (part === (OF_MACHINES.has(subject) ? 'machines' : 'dependencies'))
      testSubject(subject, shared);
  }
}

function testSubject({ title, lines }: Subject, shared: SharedSite): void {
  const runs = lines.flatMap((line) => {
    const fault = faults.find(({ name }) => name === line.fault) as Fault;
    return line.clusters.map((flags) => ({ line, fault, setup: { flags, needs: fault.needs } }));
  });
  for (const { line, fault, setup } of groupedBySetup(someInCi(runs, 2), (run) => run.setup)) {
    const name = `${title}: ${fault.name} (${setup.flags.join(' ')})`;
    test(`${name} shows as the table says`, async () => {
      needsLinux();
      needs(promtool('--version') !== undefined, 'promtool');
      let isReusable = false;
      try {
        const site = await shared.with({ ...setup, main: (await installedPackage()).supervisor });
        const seconds = await tryLine(line, fault, await targetOf(fault, site));
        const log = process.env['SIGNALS_LOG'];
        if (log !== undefined) appendFileSync(log, `${name}: ${seconds.toFixed(1)} s\n`);
        isReusable = fault.spoilsCluster !== true;
      } finally {
        if (!isReusable) await shared.stop();
      }
    });
  }
}
