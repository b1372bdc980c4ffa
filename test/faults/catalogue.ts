/** Every fault that tests inject into a real cluster. To add one, write an entry in the file of its topic: see `fault.ts`. */
import { backupDestinations } from './catalogue/backup-destinations.ts';
import { backups } from './catalogue/backups.ts';
import { certificates } from './catalogue/certificates.ts';
import { clocks } from './catalogue/clocks.ts';
import { data } from './catalogue/data.ts';
import { disks } from './catalogue/disks.ts';
import { hangs } from './catalogue/hangs.ts';
import { kills } from './catalogue/kills.ts';
import { masterKeys } from './catalogue/master-keys.ts';
import { members } from './catalogue/members.ts';
import { mixtures } from './catalogue/mixtures.ts';
import { names } from './catalogue/names.ts';
import { natsServers } from './catalogue/nats-servers.ts';
import { network } from './catalogue/network.ts';
import { peers } from './catalogue/peers.ts';
import { receivers } from './catalogue/receivers.ts';
import { regions } from './catalogue/regions.ts';
import { resources } from './catalogue/resources.ts';
import { secrets } from './catalogue/secrets.ts';
import type { Fault } from './fault.ts';

/** In the order of docs/reference/faults.md. */
export const faults: readonly Fault[] = [
  ...kills,
  ...hangs,
  ...members,
  ...data,
  ...secrets,
  ...resources,
  ...disks,
  ...clocks,
  ...network,
  ...names,
  ...backups,
  ...backupDestinations,
  ...peers,
  ...natsServers,
  ...receivers,
  ...regions,
  ...masterKeys,
  ...certificates,
  ...mixtures,
];
