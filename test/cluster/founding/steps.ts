/**
 * The steps that can happen to one machine. A step says when it can happen, and waits until the
 * node has decided what it is.
 */
import { eventually } from '@kvstore/testing';
import { type ClusterModel, type Place, SETTLE_MS } from './cluster-model.ts';
import type { Command } from './machine.ts';
import { joinCommand } from './ways.ts';

interface Step {
  readonly isPossible: (place: Place, model: ClusterModel) => boolean;
  readonly run: (place: Place, model: ClusterModel) => Promise<void>;
}

/** The log of a node that has found out that it must not serve. */
const REFUSES = /has no store, and serves nothing|does not take part|waiting for kvstore init/;

async function start(place: Place, model: ClusterModel, command: Command): Promise<void> {
  const { machine } = place;
  const isEmpty = place.disk === 'empty';
  const mustDecide = isEmpty && (model.runningMembers.length > 0 || isSoleFounder(place, model));
  place.isJoining = isEmpty && 'KVSTORE_JOIN' in command.env;
  machine.start(command);
  const hasStarted = async (): Promise<boolean> => {
    if (!mustDecide || place.isJoining) return machine.answers('livez');
    return REFUSES.test(machine.output) || (await machine.answers('readyz'));
  };
  await eventually(`machine ${machine.number} has started`, hasStarted, SETTLE_MS);
}

function isSoleFounder({ machine }: Place, { way }: ClusterModel): boolean {
  return machine.number === 1 && !way.waitsForInit;
}

/** Without `wait_for_init`, `join` names the first machine only, and gives up if that does not let it in. */
function canStart(place: Place, model: ClusterModel): boolean {
  const needsFirst =
    place.disk === 'empty' &&
    !model.way.waitsForInit &&
    'KVSTORE_JOIN' in model.commandOf(place).env;
  if (!needsFirst) return true;
  return model.hasMajority && model.runningMembers.some(({ machine }) => machine.number === 1);
}

export const STEPS = {
  kill: {
    isPossible: ({ machine }) => machine.isRunning,
    run: ({ machine }) => machine.kill(),
  },
  start: {
    isPossible: (place, model) => !place.machine.isRunning && canStart(place, model),
    run: (place, model) => start(place, model, model.commandOf(place)),
  },
  loseDisk: {
    // One disk always stays, so that no kvstore init may found another store.
    isPossible: (place, { places }) =>
      place.disk === 'member' && places.some((other) => other !== place && other.disk === 'member'),
    async run(place) {
      await place.machine.loseDisk();
      place.disk = 'empty';
    },
  },
  putDiskBack: {
    isPossible: ({ disk, isRemoved }) => disk !== 'member' && !isRemoved,
    async run(place, model) {
      await place.machine.putDiskBack();
      if (place.disk === 'second') model.forgetSecondStore();
      Object.assign(place, { disk: 'member', mayFound: false, isJoining: false });
    },
  },
  remove: {
    // Members do not call a removed node, so a first node that has no addresses of them is on its own.
    isPossible: (place, model) =>
      place.disk === 'empty' &&
      !place.isRemoved &&
      model.hasMajority &&
      !(isSoleFounder(place, model) && model.commandOf(place).app === 'standalone'),
    async run(place, model) {
      const { machine } = model.runningMembers[0]!;
      await eventually(`${place.name} is removed`, async () => {
        const { status } = await machine.ask('DELETE', `admin/members/${place.name}`);
        return status === 200;
      });
      place.isRemoved = true;
    },
  },
  /** The one command that the log of a refused first node names. */
  rejoin: {
    isPossible: (place, model) =>
      place.disk === 'empty' && model.hasMajority && model.commandOf(place).app === 'standalone',
    async run(place, model) {
      await place.machine.kill();
      const members = model.runningMembers.map(({ machine }) => machine);
      await start(place, model, joinCommand(members, { KVSTORE_REPLACE_MEMBER: place.name }));
    },
  },
  init: {
    isPossible: ({ machine }, { way }) => way.waitsForInit && machine.isRunning,
    async run({ machine }) {
      const { text } = await machine.ask('POST', 'admin/init', {});
      expect(text).not.toContain('"founded":true');
    },
  },
} as const satisfies Record<string, Step>;

export type StepName = keyof typeof STEPS;
