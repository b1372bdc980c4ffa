/**
 * `MirrorRead`: what a source answers its mirror. The caller checks permissions.
 *
 * Invariants
 *   1. A page is returned only if the store was the expected source both before and after it was read.
 *      So no mirror copies the deletions of a restore.
 *   2. Access rules come before the keys that were written under them. Definitions come only with a page
 *      that reaches the present, so they never apply to much older keys.
 */
import { createHash } from 'node:crypto';
import type { Draft, MirrorReadResponse, RequestOf } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { clusterOf, cursorAfter, decodeSink, encodeSink, type Sink } from '@kvstore/sinks';
import {
  decodeIndexState,
  definitionLevel,
  type FoundDefinition,
  INDEX_KIND,
  type MirrorItem,
  type MirrorState,
  SINK_KIND,
} from '@kvstore/state-machine';
import { revision, type Revision } from '@kvstore/std';
import { partsOf } from '../parts.ts';
import { parsePosition, positionText, START } from '../position.ts';
import { ask, type MirrorClient, must, refuse, sharedDefinitions, TIMEOUT_MS } from '../store.ts';
import { hold } from './hold.ts';
import { PageReader, type Range } from './page-reader.ts';

type Request = RequestOf<'MirrorRead'>;
type Page = Draft<MirrorReadResponse>;

const START_OVER =
  'The mirror keeps its keys. At a standby, `kvstore mirror promote --force` serves them. `kvstore mirror follow --discard` at the mirror deletes them, and copies this source.';

/** `owner`: of the hold on history. Throws `FailureException`. */
export async function readPage(
  client: MirrorClient,
  request: Request,
  range: Range,
  owner: Sink['owner'],
): Promise<Page> {
  const { result: state, revision: present } = must(
    await client.query({ kind: 'mirror' }, LINEARIZABLE, TIMEOUT_MS),
  );
  const source = { source: clusterOf(client), lineage: state.lineage, revision: present };
  expectSource(source.source, state, request);
  if (request.source === '') return { ...source, parts: [], next: '', more: false, drained: 0 };
  const reader = new PageReader(client, range);
  const isNew = request.position === START;
  const from = isNew ? reader.begin(present) : parsePosition(request.position);
  if (from.revision > present) {
    refuse(
      `The source is at revision ${present}, and the mirror has ${from.revision}: the source has lost writes. ${START_OVER}`,
    );
  }
  const isStandby = range.namespace === '';
  const held = isNew ? present : (request.acknowledged ?? undefined);
  if (isStandby && held !== undefined) {
    await hold(client, request.mirror, Math.min(held, present) as Revision, owner);
  }
  const next = await reader.read(from, present);
  const more = next.place !== '' || next.revision < present;
  const isDemoted = state.role === 'demoted';
  const hasSettings = isStandby && !more && (isDemoted || held !== undefined);
  const settings = hasSettings ? await settingsOf(client, request) : {};
  const after = await ask(client, { kind: 'mirror' });
  expectSource(clusterOf(client), after, request);
  const rules =
    isStandby && after.access !== request.access && (await ask(client, { kind: 'access' }));
  return {
    ...{ ...source, ...settings, next: positionText(next), more },
    parts: reader.parts.finish().map(base64),
    ...(rules && rules.revision > 0 && { access: rules.revision, rules: base64(rules.document) }),
    drained: isDemoted && hasSettings ? state.turn : 0,
  };
}

function expectSource(cluster: string, { role, lineage }: MirrorState, request: Request): void {
  if (request.mirror === cluster) {
    refuse('A store cannot follow itself: give it the address of the other one.');
  }
  if (request.source !== '' && request.source !== cluster) {
    refuse(
      `The mirror follows the cluster ${request.source}, and this is ${cluster}: the source was set up again, or the address is wrong. ${START_OVER}`,
    );
  }
  if (role === 'standby' || role === 'edge') {
    refuse(`The source is itself a mirror (${role}): follow the primary.`);
  }
  if (request.source !== '' && request.lineage !== lineage) {
    refuse(`The source was restored, or has followed another store. ${START_OVER}`);
  }
}

async function settingsOf(client: MirrorClient, request: Request): Promise<Page> {
  const definitions = (await sharedDefinitions(client)).filter(isInForce);
  const unknown = definitions.find(({ id }) => definitionLevel(id) > request.level);
  if (unknown !== undefined) {
    refuse(
      `The source has a definition of the kind ${unknown.id.kind}, which needs feature level ${definitionLevel(unknown.id)}, and the standby has ${request.level}: upgrade the standby.`,
    );
  }
  const { ageMs, revisions } = await ask(client, { kind: 'retention' });
  const parts = partsOf([
    { kind: 'retention', rule: { ageMs, revisions } },
    ...definitions.map(itemOf),
  ]);
  const settings = Buffer.concat(parts);
  const digest = createHash('sha256').update(settings).digest('base64url');
  return digest === request.digest ? {} : { digest, settings: base64(settings) };
}

/** A standby builds an index without checks, so it gets only those that the keys are known to fit. */
function isInForce({ id, state }: FoundDefinition): boolean {
  return id.kind !== INDEX_KIND || decodeIndexState(state).phase === 'ready';
}

/** A sink is copied paused and without its cursor, which means nothing in the other region. */
function itemOf(found: FoundDefinition): MirrorItem {
  const { id, body } = found;
  if (id.kind !== SINK_KIND) return { kind: 'definition', id, body };
  const { settings, owner } = decodeSink(found);
  const paused: Sink = { mode: 'restored', cursor: cursorAfter(revision(0)), settings, owner };
  return { kind: 'definition', id, body: encodeSink(paused) };
}

function base64({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('base64');
}
