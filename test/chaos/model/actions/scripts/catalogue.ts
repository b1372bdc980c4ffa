import type { Caller } from '../../callers/caller.ts';
import { configuration } from './configuration.ts';
import { election, heldLock } from './holders.ts';
import { livesOfJobs } from './jobs.ts';
import { runScript } from './script.ts';
import { collection, counter, timeSeries } from './values.ts';

const SCRIPTS = [collection, counter, timeSeries, configuration, election, heldLock, livesOfJobs];

export function script(caller: Caller): Promise<void> {
  return runScript(caller, caller.dice.pick(SCRIPTS));
}
