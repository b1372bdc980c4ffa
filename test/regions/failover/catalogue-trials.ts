/**
 * Each fault of the catalogue, at a primary with a standby and a witness, with the installed package.
 * `FAILOVER_LOG=FILE` records which region has taken the writes, or the error.
 */
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { needsLinux, someInCi } from '@kvstore/testing';
import { faults } from '../../faults/catalogue.ts';
import { type Fault, targetOf, withFault } from '../../faults/fault.ts';
import { ONE_NODE, THREE_NODES } from '../../faults/flags.ts';
import { groupedBySetup, SharedSite } from '../../faults/shared-site.ts';
import type { Need, Setup } from '../../faults/site.ts';
import { subjects } from '../../signals/table.ts';
import { installedPackage } from '../../support/installed-package.ts';
import { GuardedPrimary, LEASE_MS, otherSites, TAKEOVER_MS_MAX } from './guarded-primary.ts';
import { siteFaults, standbyVariables } from './site-faults.ts';

type Group = 'members' | 'dependencies' | 'alerts' | 'sites';

/** A witness and active-active namespaces exclude each other, as `failover-remedies` shows. */
const IMPOSSIBLE = /^active-peer-/;
/** The primary reaches neither of the other sites, so no region may take writes. */
const FENCING = 'lost-witness';
/** The primary cannot write until the repair, or an operator replaces it. */
const FATAL = new Set([
  'stop-nats',
  'stop-gateway',
  'lost-majority',
  'full-disk',
  'missing-data-directory',
  'lost-source',
  'forced-promotion',
]);
/** The primary is down while processes restart, which may outlast the short lease of this suite. */
const INTERRUPTING = new Set([
  'kill-gateway',
  'kill-members',
  'kill-everything',
  'kill-leaders',
  'members-kill-leaders',
  'storm',
  'no-file-descriptors',
  'put-back-data',
]);
/** These leave another number of voters, so the next fault needs a new cluster. */
const LASTING = new Set(['add-member', 'remove-leader']);
/** Long enough for a takeover to begin. */
const FAULT_MS = LEASE_MS + 3_000;
const WRITE_PAUSE_MS = 250;
/** Of each group. */
const FAULTS_IN_CI = 2;

const shared = new SharedSite();
let regions: GuardedPrimary | undefined;
const atOtherSites = siteFaults(() => (regions as GuardedPrimary).standby.rest);
const tried = [
  ...faults.filter(
    ({ name }) => !IMPOSSIBLE.test(name) && !atOtherSites.some((each) => each.name === name),
  ),
  ...atOtherSites,
];

/** A standby refuses to be the open copy of a primary that requires certificates. */
const sharedToken: Need = ({ folder }) =>
  writeFileSync(join(folder, 'token'), 'token-of-the-regions');

/** Declares a test for each fault of the group. Each group has a file, so that they run side by side. */
export function testFaults(group: Group): void {
  const own = tried.filter((fault) => groupOf(fault) === group);
  afterAll(() => shared.stop());
  test.each(groupedBySetup(someInCi(own, FAULTS_IN_CI), setupOf))(
    'one region takes writes, or the status says why none can: $name',
    tryFault,
    900_000,
  );
}

function lineOf(fault: Fault) {
  if (atOtherSites.includes(fault)) return undefined;
  return subjects.flatMap(({ lines }) => lines).find((line) => line.fault === fault.name);
}

/** A cluster that the fault is written for. */
function flagsOf(fault: Fault): readonly string[] {
  const { symptom, alerts, chaos: [run] = [] } = fault;
  if (symptom !== undefined || run?.natsServers === 3) return ['--nats', '3'];
  if (run !== undefined) return [...THREE_NODES, '--nats', '1', '--no-restart'];
  return alerts?.flags ?? lineOf(fault)?.clusters[0] ?? ONE_NODE;
}

function setupOf(fault: Fault): Setup {
  const flags = flagsOf(fault);
  const credentials = flags.includes('--tls') ? [sharedToken] : [];
  return { flags, needs: [...(fault.needs ?? []), ...credentials, otherSites] };
}

function groupOf(fault: Fault): Group {
  if (atOtherSites.includes(fault)) return 'sites';
  if (fault.symptom !== undefined || fault.chaos !== undefined) return 'members';
  return fault.alerts === undefined ? 'dependencies' : 'alerts';
}

async function tryFault(fault: Fault): Promise<void> {
  needsLinux();
  const { name } = fault;
  const startedMs = performance.now();
  let outcome = '';
  try {
    const site = await shared.with({
      ...setupOf(fault),
      main: (await installedPackage()).supervisor,
    });
    if (regions?.site !== site) {
      const variables = atOtherSites.includes(fault) ? standbyVariables(site) : {};
      regions = await GuardedPrimary.start(site, WRITE_PAUSE_MS, variables);
    }
    outcome = await expectOneWriter(fault, regions);
  } catch (error) {
    outcome = String(error);
    throw error;
  } finally {
    const log = process.env['FAILOVER_LOG'];
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    if (log !== undefined) appendFileSync(log, `${name} (${seconds} s): ${outcome}\n`);
    // A fault that is only recorded for the alerts has no repair.
    const isRepaired =
      !LASTING.has(name) && (groupOf(fault) !== 'alerts' || lineOf(fault) !== undefined);
    if (outcome !== 'primary' || fault.spoilsCluster === true || !isRepaired) await shared.stop();
  }
}

/** Injects and repairs the fault. Returns the region that takes the writes afterwards. */
async function expectOneWriter(fault: Fault, pair: GuardedPrimary): Promise<string> {
  const { name } = fault;
  await pair.untilProtected();
  const target = await targetOf(fault, pair.site);
  await lineOf(fault)?.prepare?.(target);
  await withFault(fault.inject, target, async () => {
    await sleep(FAULT_MS);
    await (name === FENCING ? expectFenced(pair) : pair.nextWriter(TAKEOVER_MS_MAX - FAULT_MS));
  });
  const writer = await pair.nextWriter();
  const hasMoved = INTERRUPTING.has(name) ? writer === 'standby' : FATAL.has(name);
  // Give the repaired primary the time to take a write.
  if (hasMoved) await sleep(LEASE_MS);
  expect(pair.writers).toEqual(hasMoved ? ['primary', 'standby'] : ['primary']);
  expect(await pair.status('standby')).toMatchObject({ phase: hasMoved ? 'established' : 'new' });
  return writer;
}

async function expectFenced(pair: GuardedPrimary): Promise<void> {
  for (const region of ['primary', 'standby'] as const)
    expect(await pair.call(region, 'PUT', 'keys/key', '{}')).toMatchObject({ code: 'NOT_PRIMARY' });
  expect(await pair.call('primary', 'GET', 'admin/status')).toMatchObject({
    failover: expect.stringContaining('neither the other region nor the witness'),
  });
}
