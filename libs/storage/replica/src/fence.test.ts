/** Tests the states of a fence: what each allows, and its transitions. */
import { Fence } from './fence.ts';

const [why, more] = [new Error('a block has a wrong checksum'), new Error('another one')];

const STEPS: Readonly<Record<string, (fence: Fence) => unknown>> = {
  'fence, keeping': (fence) => fence.fence(why, true),
  'fence, empty': (fence) => fence.fence(why, false),
  startRecovery: (fence) => fence.state.kind === 'found' && fence.startRecovery(),
  'let pull': (fence) => !fence.hasUntrustedData && fence.startPulling(),
  'caught up': (fence) => fence.onCaughtUp(),
  'begin replacing': (fence) => fence.beginReplacing(),
  'end replacing': (fence) => fence.endReplacing(),
  'replaced by a snapshot': (fence) => fence.onReplaced('snapshot'),
  'replaced by nothing': (fence) => fence.onReplaced('nothing'),
};

const may = ({ allowsAccess, allowsPulling, allowsServing }: Fence): string =>
  [
    allowsAccess && 'allowsAccess',
    allowsPulling && 'allowsPulling',
    allowsServing && 'allowsServing',
  ]
    .filter(Boolean)
    .join(' ');

test('on every path of five steps: serving implies pulling, pulling implies taking, and kept data is not touched', () => {
  const names = Object.keys(STEPS);
  const allowed = new Set([
    '',
    'allowsAccess',
    'allowsAccess allowsPulling',
    'allowsAccess allowsPulling allowsServing',
  ]);
  for (let way = 0; way < names.length ** 5; way++) {
    const fence = new Fence();
    for (let rest = way, step = 0; step < 5; step++, rest = Math.floor(rest / names.length)) {
      const name = names[rest % names.length]!;
      const before = fence.state.kind;
      const tells = STEPS[name]!(fence) === true;
      const after: string = fence.state.kind;
      const rights = may(fence);
      if (!allowed.has(rights)) throw new Error(`${after} may only: ${rights}`);
      if (fence.hasUntrustedData && rights !== '') throw new Error('what is kept is touched');
      if (before === 'found' && after !== 'found' && name !== 'startRecovery') {
        throw new Error(`${name} leaves damage unattended`);
      }
      const became = before !== 'sound' && after === 'sound';
      if (tells !== became) throw new Error(`${name}: from ${before} to ${after}`);
    }
  }
});

test('a snapshot makes a fenced replica sound', () => {
  const fence = new Fence();
  fence.fence(why, true);
  expect(may(fence)).toBe('');
  expect(fence.startRecovery()).toBe(why);
  fence.beginReplacing();
  fence.endReplacing();
  expect(fence.onReplaced('snapshot')).toBe(true);
  expect(may(fence)).toBe('allowsAccess allowsPulling allowsServing');
});

test('without a snapshot the replica is emptied, pulls, and is sound when it has caught up', () => {
  const fence = new Fence();
  fence.fence(why, true);
  fence.startRecovery();
  expect(fence.onCaughtUp()).toBe(false);
  expect(fence.onReplaced('nothing')).toBe(false);
  expect(may(fence)).toBe('allowsAccess');
  fence.startPulling();
  expect(may(fence)).toBe('allowsAccess allowsPulling');
  expect(fence.reason).toBe(why);
  expect(fence.onCaughtUp()).toBe(true);
  expect(may(fence)).toBe('allowsAccess allowsPulling allowsServing');
});

test('the log is never applied to kept data', () => {
  const fence = new Fence();
  fence.fence(why, true);
  fence.startRecovery();
  expect(() => fence.startPulling()).toThrow(
    'the damaged data must be removed before the log is pulled',
  );
});

test('a replica that pulls becomes sound also by a snapshot that arrives first', () => {
  const fence = new Fence();
  fence.fence(why, false);
  fence.startRecovery();
  fence.startPulling();
  expect(fence.onReplaced('snapshot')).toBe(true);
});

test('damage found during a replacement is attributed to the old data, and is still handled', () => {
  const fence = new Fence();
  fence.fence(why, true);
  fence.startRecovery();
  fence.beginReplacing();
  fence.fence(more, true);
  fence.endReplacing();
  expect(fence.onReplaced('snapshot')).toBe(false);
  expect(fence.state).toEqual({ kind: 'found', why: more, hasUntrustedData: false });
  expect(may(fence)).toBe('allowsAccess');
  expect(fence.startRecovery()).toBe(more);
});

test('while a sound store is replaced nothing may be done with it', () => {
  const fence = new Fence();
  fence.beginReplacing();
  expect(may(fence)).toBe('');
  fence.endReplacing();
  expect(may(fence)).toBe('allowsAccess allowsPulling allowsServing');
});
