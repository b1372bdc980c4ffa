/** Every scenario of `npm run chaos` that takes less than a few seconds, except those of `short.verify.test.ts`. */
import { testScenarios } from './scenario-tests.ts';
import { scenariosOf } from './scenarios.ts';

const STOP_MS_MAX = 1_000;
const KINDS: readonly string[] = ['kill', 'transfer', 'membership', 'replace', 'silence'];

const brief = scenariosOf('services').filter(
  ({ fault, natsServers }) =>
    natsServers === undefined &&
    (KINDS.includes(fault.kind) || (fault.kind === 'stop' && fault.forMs <= STOP_MS_MAX)),
);

testScenarios(
  'services',
  brief.map(({ name }) => name),
);

// The same parts run in this layout. These scenarios hit a node as a whole, or what only a node has.
testScenarios('nodes', [
  'kill-leaders',
  'transfer',
  'replace',
  'silent-links-leader',
  'busy-leader-500ms',
]);
