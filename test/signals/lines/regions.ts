import { pairWith } from '../../faults/catalogue/regions.ts';
import { linesOf, type Subject } from '../line.ts';
import { alert, check, commandPrints, problem } from '../signals.ts';

const HANGS = { kind: 'hangs', example: 'no answer' } as const;
const MISSING = { kind: 'missing', example: 'connections are closed' } as const;
const WIPED = { kind: 'replaced', example: 'an empty store' } as const;
const BEHIND = {
  kind: 'clock',
  example: 'this region is 30 days behind',
  isHarmless: true,
} as const;
const STRANGER = 'is not the store that this one was paired with';

const source = {
  dependency: 'the source of a standby',
  prepare: pairWith.source,
  signals: [
    commandPrints('status', 'standby, failing'),
    check('mirror'),
    problem('mirror', 'Role standby'),
    alert('MirrorLags'),
  ],
  withinSeconds: 40,
};
const standby = {
  dependency: 'the standby of a primary',
  prepare: pairWith.standby,
  signals: [commandPrints('sink list', 'failing'), problem('mirror', 'has not asked for changes')],
  withinSeconds: 40,
};
const activePeer = {
  dependency: 'an active-active peer',
  prepare: pairWith.activePeer,
  signals: [commandPrints('active list', 'failing'), problem('active-active'), alert('MirrorLags')],
  withinSeconds: 40,
};
const witness = {
  dependency: 'the witness',
  prepare: pairWith.witness,
  signals: [problem('failover', 'witness: http…'), alert('WitnessLost')],
  withinSeconds: 15,
};
const edgeSource = {
  dependency: 'the source of an edge',
  signals: [
    commandPrints('status', 'edge, failing'),
    check('source'),
    problem('mirror', 'Role edge'),
    alert('MirrorLags'),
  ],
  withinSeconds: 40,
};

export const regions: Subject = {
  title: 'Regions',
  remarks:
    'An empty witness is [accepted in the place of a lost one](region-rules.md#when-a-site-is-lost), and failover does not compare clocks.',
  lines: [
    ...linesOf('source', source, [HANGS, MISSING, WIPED, BEHIND]),
    ...linesOf('standby', standby, [
      HANGS,
      MISSING,
      {
        ...WIPED,
        signals: [check('mirror'), problem('mirror', STRANGER), alert('TwoPrimaries')],
        withinSeconds: 10,
      },
      BEHIND,
    ]),
    ...linesOf('active-peer', activePeer, [
      HANGS,
      MISSING,
      WIPED,
      {
        kind: 'clock',
        example: 'this region is 30 days ahead',
        signals: [
          commandPrints('active list', 'clock'),
          problem('active-active', 'clock of the other region'),
        ],
        withinSeconds: 10,
      },
    ]),
    ...linesOf('witness', witness, [
      HANGS,
      MISSING,
      { kind: 'replaced', example: 'a store with other credentials' },
    ]),
    ...linesOf('edge-source', edgeSource, [
      HANGS,
      MISSING,
      WIPED,
      { ...BEHIND, example: 'the edge is 30 days behind' },
    ]),
  ],
};
