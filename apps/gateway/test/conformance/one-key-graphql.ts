/** `put`, `key` and `delete` in GraphQL, for the cases of one key. */
import { ask } from '../../test-support/graphql-client.ts';
import type { GatewayHarness } from '../../test-support/gateway-harness.ts';
import type { Driver, Operation, Result } from './one-key.ts';

type Fields = Readonly<Record<string, unknown>>;

const PUT = `mutation ($input: PutInput!) {
  put(input: $input) { key namespace version revision createdAt updatedAt expiresAt }
}`;
const DELETE = 'mutation ($input: DeleteInput!) { delete(input: $input) { revision } }';
const KEY = `query ($key: String!, $namespace: String, $revision: BigInt, $consistency: Consistency, $minRevision: BigInt) {
  key(
    key: $key, namespace: $namespace, revision: $revision, consistency: $consistency, minRevision: $minRevision
  ) {
    key namespace text contentType tags { name value } version createRevision modRevision createdAt updatedAt expiresAt checksum
  }
  keys(first: 1) { revision }
}`;

export class OneKeyInGraphql implements Driver {
  readonly #gateway: GatewayHarness;

  constructor(gateway: GatewayHarness) {
    this.#gateway = gateway;
  }

  async run({ op, ...fields }: Operation): Promise<Result> {
    if (op === 'get') return this.#get(fields);
    const { value, tags, ...rest } = fields as {
      readonly value?: string;
      readonly tags?: Readonly<Record<string, string>>;
    };
    const input = {
      ...rest,
      ...(op === 'put' && { text: value ?? 'v' }),
      ...(tags && { tags: Object.entries(tags).map(([name, each]) => ({ name, value: each })) }),
    };
    const answer = await ask(this.#gateway, op === 'put' ? PUT : DELETE, { input });
    const { code, errors, data } = answer;
    return code === 'OK'
      ? { code, ...named(data?.[op] as Fields) }
      : { code, detail: errors[0]?.message };
  }

  async #get(variables: Fields): Promise<Result> {
    const { code, errors, data } = await ask(this.#gateway, KEY, variables);
    if (code !== 'OK') return { code, detail: errors[0]?.message };
    const { key, keys } = data as { readonly key: Fields | null; readonly keys: Fields };
    // Why: in GraphQL a missing key is an answer, not an error.
    if (key === null) return { code: 'KEY_NOT_FOUND' };
    const { text, tags, ...entry } = key;
    const pairs = (tags as readonly { readonly name: string; readonly value: string }[]).map(
      ({ name, value }) => [name, value] as const,
    );
    const more = { value: text, tags: Object.fromEntries(pairs), revision: keys['revision'] };
    return { code, ...named(entry), ...more };
  }

  close(): void {
    // Nothing is kept open.
  }
}

/** Uses the declared names, and removes null fields, which other protocols leave out. */
function named(fields: Fields): Fields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
      value ?? undefined,
    ]),
  );
}
