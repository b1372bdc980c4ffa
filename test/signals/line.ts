/** A line of the table of signals: a dependency, one of its four faults, and the signals that report that fault in time. */
import type { Target } from '../faults/fault.ts';
import { ONE_NODE } from '../faults/flags.ts';

/** The faults that every dependency is tried with, in the words of the manual. */
export const FAULT_KINDS = {
  hangs: 'hangs',
  missing: 'is missing',
  replaced: 'is another one',
  clock: 'wrong clock',
} as const;

export interface Subject {
  /** The heading in docs/reference/signals.md. */
  readonly title: string;
  /** Markdown below the table, such as why a fault cannot happen to a dependency. */
  readonly remarks?: string;
  readonly lines: readonly Line[];
}

export interface Line {
  readonly dependency: string;
  readonly kind: keyof typeof FAULT_KINDS;
  /** The injected fault in a few words, for the manual. */
  readonly example: string;
  /** The name of an entry of the catalogue of faults. Its injector has to return a repair. */
  readonly fault: string;
  /** The flags of each cluster that the line runs in. */
  readonly clusters: readonly (readonly string[])[];
  /**
   * Sets up the running cluster, for example by adding a sink. Lines share clusters, so this may
   * run more than once.
   */
  readonly prepare?: (target: Target) => Promise<unknown>;
  readonly signals: readonly Signal[];
  /** Every signal turns red within this time after the injection. */
  readonly withinSeconds: number;
  /** The fault does no harm, so the signals have to stay green for `withinSeconds`. */
  readonly isHarmless?: boolean;
  /** The processes whose `/readyz` may stop answering 200. Default: none. */
  readonly mayBeUnready?: 'victims' | 'all';
}

export interface Signal {
  /** Markdown for the manual. */
  readonly title: string;
  /** A rejection counts as neither green nor red. */
  readonly read: (target: Target) => Promise<Reading>;
}

export interface Reading {
  readonly isRed: boolean;
  /** The evidence, for the message of a failed test. */
  readonly seen: string;
}

/** The lines of one dependency on a single node. The fault of each is `NAME-KIND`. */
export function linesOf(
  name: string,
  shared: Pick<Line, 'dependency' | 'prepare' | 'signals' | 'withinSeconds'>,
  lines: readonly (Pick<Line, 'kind' | 'example'> & Partial<Line>)[],
): readonly Line[] {
  return lines.map((line) => ({
    fault: `${name}-${line.kind}`,
    clusters: [ONE_NODE],
    ...shared,
    ...line,
  }));
}
