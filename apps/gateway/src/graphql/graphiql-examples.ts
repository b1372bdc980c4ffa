/**
 * The examples that GraphiQL opens with. They use a prefix and a namespace that the user can
 * access, and leave out what the user may not run.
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
 * A script for the page. It defines `examplesFor`, which takes the answer of `/api/v1/whoami`.
 *
 * The script parses each permission (`service:verb:pattern`) into a grant, whose `start` is a key
 * or a key prefix. Grants are narrowed to `own`, the prefix that the user is confined to. For
 * example, if `own` is `app/`, the pattern `*` becomes the prefix `app/`, and the pattern `other*`
 * is dropped. The script then picks a suitable grant for each example, and replaces the placeholder
 * `KEYS` with arguments that select its keys.
 */
export const EXAMPLES_SCRIPT = `
  function examplesFor({ everything_allowed, permissions = [], namespace_prefix, namespaces = [] }) {
    const own = namespace_prefix ?? '';
    const grants = (everything_allowed ? ['kvstore:*'] : permissions).flatMap((permission) => {
      const [service, verb, ...rest] = permission.split(':');
      const pattern = rest.join(':') || '*';
      const isPrefix = pattern.endsWith('*');
      const named = isPrefix ? pattern.slice(0, -1) : pattern;
      const start = isPrefix && own.startsWith(named) ? own : named;
      return service === 'kvstore' && start.startsWith(own) ? { verb, start, isPrefix } : [];
    });
    const covers = (grant, keys) =>
      grant.isPrefix ? keys.start.startsWith(grant.start) : !keys.isPrefix && keys.start === grant.start;
    const may = (verb, keys) => grants.some((it) => [verb, '*'].includes(it.verb) && covers(it, keys));
    const prefixFor = (...verbs) => grants.find((it) => it.isPrefix && verbs.every((verb) => may(verb, it)));
    // Only below a prefix: a write to an exact key would replace the user's own value.
    const written = prefixFor('write', 'read', 'list') ?? prefixFor('write');
    const listed = prefixFor('write', 'read', 'list') ?? prefixFor('read', 'list');
    const read = grants.find((it) => may('read', it));

    const isDefault = namespaces.length === 0 || namespaces.includes('default');
    const namespace = isDefault ? '' : 'namespace: ' + JSON.stringify(namespaces[0]) + ', ';
    const fill = (example, name, value) =>
      example.replace('KEYS', () => namespace + name + ': ' + JSON.stringify(value));
    const keyOf = ({ start, isPrefix }) => (isPrefix ? start + 'greeting' : start);
    return [
      ${JSON.stringify(HINT)},
      written && fill(${JSON.stringify(WRITE)}, 'key', keyOf(written)),
      listed && fill(${JSON.stringify(READ)}, 'prefix', listed.start),
      listed && fill(${JSON.stringify(WATCH)}, 'prefix', listed.start),
      !listed && read && fill(${JSON.stringify(READ_KEY)}, 'key', keyOf(read)),
    ].filter(Boolean).join('\\n');
  }
`;
