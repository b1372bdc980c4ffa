/** The services of Compose files, as far as the tests use them. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

export interface Service {
  readonly image: string;
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string | number>>;
  readonly volumes: readonly string[];
  readonly ports?: readonly string[];
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
  readonly healthcheck?: { readonly test: readonly string[] };
  readonly profiles?: readonly string[];
}

export type Services = Readonly<Record<string, Service>>;

/** A later file adds variables, volumes and dependencies, and replaces the rest. */
export function servicesOf(root: string, ...files: readonly string[]): Services {
  const { parse } = createRequire(join(root, 'libs/config/package.json'))('yaml') as {
    parse(text: string, options: { readonly merge: boolean }): { readonly services: Services };
  };
  const all: Record<string, Service> = {};
  for (const file of files) {
    const { services } = parse(readFileSync(join(root, file), 'utf8'), { merge: true });
    for (const [name, service] of Object.entries(services)) {
      all[name] = all[name] === undefined ? service : merged(all[name], service);
    }
  }
  return all;
}

function merged(base: Service, more: Partial<Service>): Service {
  return {
    ...base,
    ...more,
    environment: { ...base.environment, ...more.environment },
    depends_on: { ...base.depends_on, ...more.depends_on },
    volumes: [...base.volumes, ...(more.volumes ?? [])],
  };
}
