/** A store with a schema that releases have enforced differently, and an index that leaves a key out. */
import { Member } from '../../support/member.ts';
import { call, senderTo } from './every-record.ts';

export const DAY_MS = 86_400_000;

export interface SchemaStore {
  readonly timeMs: number;
  /** Whether the release has stored `days/inexact`, which violates the schema. 0.2.0 did. */
  readonly hasInexact: boolean;
}

export async function recordSchemaStore(build: string, dataDir: string): Promise<SchemaStore> {
  const node = await Member.start({ dataDir, build });
  const put = (path: string, json: unknown) =>
    senderTo(node.rest)('PUT', path, { json, login: null });
  const schema = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    $ref: '#/definitions/day',
    minimum: 0,
    definitions: { day: { multipleOf: DAY_MS } },
  };
  await put('admin/schema?timeout=60s', { prefix: 'days/', schema: JSON.stringify(schema) });
  const inexact = await call(node.rest, 'keys/days/inexact', {
    method: 'PUT',
    json: 1,
    login: null,
  });

  for (const key of ['u/a/1', 'u/b/1']) await put(`keys/${key}`, { team: 'red' });
  await put('keys/u/c/1', {});
  await put('admin/indexes/team', { prefix: 'u/', fields: ['/team'] });
  await node.stop();
  return { timeMs: Date.now(), hasInexact: inexact.ok };
}
