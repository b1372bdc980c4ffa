/** The options with which a command reads the past. */
import type { Arguments, Options } from '@kvstore/config';

export const READ_POINT_OPTIONS: Options = {
  revision: { value: 'N', text: 'as of this revision' },
  time: {
    value: 'TIME',
    text: 'as of this time, such as 2026-12-23T02:10:00Z',
    excludes: ['revision'],
  },
};

/** `--time` for a command that reads changes. `excludes` are its other ways to name a start. */
export function startTimeOption(...excludes: string[]): Options {
  const text = 'starts after this time, such as 2026-12-23T02:10:00Z';
  return { time: { value: 'TIME', text, excludes } };
}

export interface ReadPoint {
  readonly revision?: number;
  readonly time?: string;
}

/** Has no member for an option that was not given. The store checks the time. */
export function readPointOf(given: Arguments): ReadPoint {
  const [revision, time] = [given.number('revision', 1), given.text('time')];
  return { ...(revision !== undefined && { revision }), ...(time !== undefined && { time }) };
}
