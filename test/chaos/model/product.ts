/** The server and the client that the model runs against. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { KvClient } from '@kvstore/client';
import { NEWEST_VERSION, releasedPackage } from '../../releases/fixtures.ts';
import { root } from '../../support/member.ts';

export interface Product {
  /** The folder with the programs of the server. */
  readonly build: string;
  readonly Client: typeof KvClient;
  /** Callers use only what this version has. */
  readonly version: string;
  /** Whether the servers roll to the checkout, back and forward under load, in place of the seed's outage. */
  readonly isUpgraded?: boolean;
}

export const CHECKOUT: Product = {
  build: join(root, 'dist/package'),
  Client: KvClient,
  version: versionOf(root),
};

/** The servers of the last release, with the client of the checkout. */
export function upgradedProduct(): Product {
  return { build: releasedPackage(), Client: KvClient, version: NEWEST_VERSION, isUpgraded: true };
}

export const CLIENT_ENTRY = 'dist/library/src/index.mjs';

/** `folder` is the `node_modules/kvstore` of a project. */
export async function installedProduct(folder: string): Promise<Product> {
  const library = pathToFileURL(join(folder, CLIENT_ENTRY)).href;
  const { KvClient: Client } = (await import(library)) as { KvClient: typeof KvClient };
  return { build: join(folder, 'dist/package'), Client, version: versionOf(folder) };
}

function versionOf(folder: string): string {
  const manifest = readFileSync(join(folder, 'package.json'), 'utf8');
  return (JSON.parse(manifest) as { version: string }).version;
}
