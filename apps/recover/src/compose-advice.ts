/**
 * The instructions that `recover` prints for a node of docker-compose.yml. Such a node must be
 * recovered with `--member`. Otherwise its data goes to the folder `standalone`, which the Compose
 * services ignore, and they would create an empty store.
 */
import { STANDALONE_FOLDER } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import { COMPOSE_CLUSTER } from '@kvstore/std';
import type { Survivor } from './survivor.ts';

export function isComposeMember({
  cluster,
  folder,
}: Pick<Survivor, 'cluster' | 'folder'>): boolean {
  return cluster === COMPOSE_CLUSTER && folder !== STANDALONE_FOLDER;
}

/** `flags` are the flags of `recover`, without `--member` and `--yes`. */
export function composeCommand(node: string, flags: readonly string[]): string {
  const service = `consensus-${/\d+/.exec(node)?.[0] ?? 'N'}`;
  return ['docker compose run --rm --no-deps', service, 'recover', ...flags, '--member --yes'].join(
    ' ',
  );
}

export function memberFlagRequiredError(command: string): StartError {
  return new StartError(
    'CONFIGURATION',
    'the services of Docker Compose cannot start on data that is recovered without --member. Nothing was changed',
    `Run docker compose down, and then ${command}`,
  );
}

export const COMPOSE_START_LINES = [
  '  start it        docker compose up --detach, once the volumes of the other two nodes are removed',
  '  add members     docker compose exec init kvstore member add NODE, for each of the other two nodes',
];
