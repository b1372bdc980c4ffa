/**
 * A restart of the Docker daemon, as at a reboot. The daemon starts the containers again in
 * arbitrary order.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../support/member.ts';
import { ENGINE_TEST_MS, until, usePrivateEngine } from './engine.ts';
import { Project } from './project.ts';
import { ComposeWriter } from './writer.ts';

const engine = usePrivateEngine();
const control = (verb: string) =>
  promisify(execFile)(join(root, '.ci/engine'), [verb, engine.folder!]);

test(
  'the cluster comes back by itself, with every acknowledged write',
  async () => {
    const project = await Project.isolated(engine);
    const writer = new ComposeWriter(engine, project);
    try {
      await project.up();
      await writer.untilWritten();
      await control('stop');
      await control('up');
      await writer.untilWritten();
      expect(await writer.lostKeys()).toEqual([]);
      await until('all services are healthy', async () => {
        const containers = Object.values(await project.containers());
        return containers.every(
          ({ Service, Health }) => Service === 'secrets' || Health === 'healthy',
        );
      });
    } finally {
      await writer.stop();
      await project.remove();
    }
  },
  ENGINE_TEST_MS,
);
