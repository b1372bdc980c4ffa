/** What the client can use of the runtime that it is loaded in. */

interface Engine {
  readonly process?: { readonly getBuiltinModule?: (name: string) => unknown };
}

/** The edge runtime of Next.js has functions of Node.js that throw when they are called. */
export const IS_EDGE_RUNTIME = 'EdgeRuntime' in globalThis;

/** Loads a module of Node.js without `import`, which a bundler would follow. Undefined where there is none. */
export function nodeModule(name: string): unknown {
  if (IS_EDGE_RUNTIME) return undefined;
  return (globalThis as Engine).process?.getBuiltinModule?.(`node:${name}`);
}
