/** The services of one Compose file as they are written, for tests that run without Compose. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

interface Service {
  readonly image: string;
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string | number>>;
  readonly volumes: readonly string[];
  readonly ports?: readonly string[];
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
  readonly healthcheck?: { readonly test: readonly string[] };
  readonly profiles?: readonly string[];
}

type Services = Readonly<Record<string, Service>>;

export function servicesOf(root: string, file: string): Services {
  const { parse } = createRequire(join(root, 'libs/runtime/config/package.json'))('yaml') as {
    parse(
      text: string,
      options: { readonly merge: boolean; readonly maxAliasCount: number },
    ): { readonly services: Services };
  };
  return parse(readFileSync(join(root, file), 'utf8'), { merge: true, maxAliasCount: -1 }).services;
}
