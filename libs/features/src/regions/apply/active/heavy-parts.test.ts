import {
  BY_TAG,
  heavyPuts,
} from '../../../../../model/state-machine/src/work/heavy.test-support.ts';
import { Side } from './regions.test-support.ts';

test.each(['first copy', 'backlog'])(
  'a heavy part of the %s is cut short, and loses no write',
  (kind) => {
    const [source, target] = [new Side(true), new Side(false)];
    target.do(BY_TAG);
    target.add();
    if (kind === 'first copy') source.run(heavyPuts(10));
    source.add();
    if (kind === 'backlog') {
      target.pull(source);
      source.run(heavyPuts(10));
    }
    const { step } = target.state;
    target.run(target.fetch(source).commands);
    expect(target.state).toMatchObject({ step: step + 2, isBehind: true });
    expect(target.machine.statistics.keys).toBe(6);
    expect(target.pull(source)).toHaveLength(4);
    expect(target.machine.statistics.keys).toBe(10);
  },
);
