/** The manifests of `deploy/kubernetes`. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { root } from '../support/member.ts';

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

const FOLDER = join(root, 'deploy/kubernetes');

export const manifests = readdirSync(FOLDER).flatMap((file) =>
  parseManifests(readFileSync(join(FOLDER, file), 'utf8')),
);

export function parseManifests(text: string): readonly Manifest[] {
  return parseAllDocuments(text).map((each) => each.toJS() as Manifest);
}

export function manifest<Type>(kind: string, name = 'kvstore'): Type {
  const found = manifests.find((each) => each.kind === kind && each.metadata.name === name);
  if (found === undefined) throw new Error(`there is no ${kind} ${name}`);
  return found as Type;
}
