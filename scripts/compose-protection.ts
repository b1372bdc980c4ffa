/**
 * Refuses a `docker compose up` that would protect the store less than its user believes. Compose
 * remembers neither the files nor the profiles of an earlier command, so it drops an overlay, or
 * leaves a gateway with its old settings, without a warning.
 */
import { Resolver } from 'node:dns/promises';
import type { Variables } from './compose-settings.ts';

const LOOKUP_MS = 2_000;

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

/**
 * Checks the first start with a token. Compose has stopped every container that it is about to
 * replace, so an optional gateway whose name still resolves would keep serving without the token.
 * Returns the faults.
 */
export async function checkOpenGateways(variables: Variables): Promise<readonly string[]> {
  const resolver = new Resolver({ timeout: LOOKUP_MS, tries: 1 });
  const faults = (variables['OPTIONAL_GATEWAYS']?.split(',') ?? []).map(async (gateway) => {
    const addresses = await resolver.resolve4(gateway).catch(() => []);
    if (addresses.length === 0) return [];
    return [
      `${gateway} is running, and would not get KVSTORE_AUTH_TOKEN. Add gateways to COMPOSE_PROFILES in .env, ` +
        `or remove it with \`docker compose rm --stop --force ${gateway}\`.`,
    ];
  });
  return (await Promise.all(faults)).flat();
}
