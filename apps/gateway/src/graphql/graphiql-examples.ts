/**
 * The examples that GraphiQL opens with. They use a prefix and a namespace that the user can
 * access, and leave out what the user may not run. In the templates, `KEYS` is a placeholder for
 * the arguments that select those keys.
 */

const HINT = `# Ctrl+Enter runs the operation at the cursor.
# Ctrl+Space completes a name.
`;

const WRITE = `mutation Write {
  put(input: { KEYS, json: { message: "hello" } }) {
    revision
  }
}
`;

const READ = `query Read {
  keys(KEYS, first: 10) {
    nodes {
      key
      json
      text
      version
    }
  }
}
`;

const READ_KEY = `query Read {
  key(KEYS) {
    json
    text
    version
  }
}
`;

const WATCH = `subscription Watch {
  watch(KEYS) {
    revision
    events {
      type
      key
      json
      text
    }
  }
}
`;

/**
 * A script for the page. It defines `examplesFor`, which takes the answer of `/api/v1/whoami`, and
 * works in three steps:
 *   1. Parse each permission (`service:verb:pattern`) into a grant, whose `start` is a key or a key
 *      prefix.
 *   2. Narrow the grants to the prefix that the user is confined to. For a user confined to `app/`,
 *      the pattern `*` becomes the prefix `app/`, and the pattern `other*` is dropped.
 *   3. Pick a suitable grant for each example, and replace the placeholder `KEYS` with arguments
 *      that select the grant's keys.
 */
export const EXAMPLES_SCRIPT = `
  function examplesFor({ everything_allowed, permissions = [], namespace_prefix, namespaces = [] }) {
    const userPrefix = namespace_prefix ?? '';
    const grants = (everything_allowed ? ['kvstore:*'] : permissions).flatMap((permission) => {
      const [service, verb, ...rest] = permission.split(':');
      const pattern = rest.join(':') || '*';
      const isPrefix = pattern.endsWith('*');
      const patternStart = isPrefix ? pattern.slice(0, -1) : pattern;
      const coversUserPrefix = isPrefix && userPrefix.startsWith(patternStart);
      const start = coversUserPrefix ? userPrefix : patternStart;
      return service === 'kvstore' && start.startsWith(userPrefix) ? { verb, start, isPrefix } : [];
    });
    const covers = (grant, keys) =>
      grant.isPrefix ? keys.start.startsWith(grant.start) : !keys.isPrefix && keys.start === grant.start;
    const may = (verb, keys) => grants.some((it) => [verb, '*'].includes(it.verb) && covers(it, keys));
    const prefixFor = (...verbs) => grants.find((it) => it.isPrefix && verbs.every((verb) => may(verb, it)));
    // Only below a prefix: a write to an exact key would replace the user's own value.
    const writeGrant = prefixFor('write', 'read', 'list') ?? prefixFor('write');
    const listGrant = prefixFor('write', 'read', 'list') ?? prefixFor('read', 'list');
    const readGrant = grants.find((it) => may('read', it));

    const isDefault = namespaces.length === 0 || namespaces.includes('default');
    const namespace = isDefault ? '' : 'namespace: ' + JSON.stringify(namespaces[0]) + ', ';
    const fill = (example, name, value) =>
      example.replace('KEYS', () => namespace + name + ': ' + JSON.stringify(value));
    const keyOf = ({ start, isPrefix }) => (isPrefix ? start + 'greeting' : start);
    return [
      ${JSON.stringify(HINT)},
      writeGrant && fill(${JSON.stringify(WRITE)}, 'key', keyOf(writeGrant)),
      listGrant && fill(${JSON.stringify(READ)}, 'prefix', listGrant.start),
      listGrant && fill(${JSON.stringify(WATCH)}, 'prefix', listGrant.start),
      !listGrant && readGrant && fill(${JSON.stringify(READ_KEY)}, 'key', keyOf(readGrant)),
    ].filter(Boolean).join('\\n');
  }
`;
