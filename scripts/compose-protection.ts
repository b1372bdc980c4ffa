/**
 * Refuses a `docker compose up` that would protect the store less than its user believes. Compose
 * does not remember the files of an earlier command, so it drops an overlay without a warning.
 */
import type { Variables } from './compose-settings.ts';

/** Each overlay file gives the first service a variable with its own name. */
export function overlaysOf(variables: Variables): readonly string[] {
  return ['TLS', 'ENCRYPTION', 'AUDIT'].flatMap((name) => variables[`OVERLAY_${name}`] ?? []);
}

/** An overlay of the last start may be missing only if COMPOSE_FILE says so. Returns the faults. */
export function checkOverlays(variables: Variables, earlier: readonly string[]): readonly string[] {
  const present = overlaysOf(variables);
  const dropped = earlier.filter((overlay) => !present.includes(overlay));
  if (dropped.length === 0 || variables['COMPOSE_FILE'] !== undefined) return [];
  const setting = (overlays: readonly string[]): string =>
    `COMPOSE_FILE=${['docker-compose.yml', ...overlays].join(':')}`;
  return [
    `the cluster last ran with ${dropped.join(' and ')}, which this command lacks. ` +
      `Put ${setting([...present, ...dropped])} into .env, or ${setting(present)} to run without.`,
  ];
}
