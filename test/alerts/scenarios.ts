/** The runs that are recorded: each alert run of the catalogue of faults. */
import { faults } from '../faults/catalogue.ts';
import type { AlertRun, Fault } from '../faults/fault.ts';

export interface Scenario extends AlertRun {
  readonly name: string;
  readonly fault: Fault;
}

export const scenarios: readonly Scenario[] = faults.flatMap((fault) =>
  fault.alerts === undefined ? [] : { name: fault.name, ...fault.alerts, fault },
);
