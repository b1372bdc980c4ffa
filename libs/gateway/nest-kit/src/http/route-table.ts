/** The routes of an application, to tell a wrong method (405) from a wrong path (404). */

interface Route {
  /** The path segments, without a trailing `*`. A segment that begins with a colon matches any text. */
  readonly segments: readonly string[];
  readonly wildcard: boolean;
  readonly methods: Set<string>;
}

export class RouteTable {
  readonly #routes = new Map<string, Route>();

  add(methods: string | readonly string[], pattern: string): void {
    const wildcard = pattern.endsWith('*');
    const route = this.#routes.get(pattern) ?? {
      segments: (wildcard ? pattern.slice(0, -1) : pattern).split('/'),
      wildcard,
      methods: new Set<string>(),
    };
    for (const method of typeof methods === 'string' ? [methods] : methods)
      route.methods.add(method);
    this.#routes.set(pattern, route);
  }

  /** The methods that `path` (without a query) has, sorted; empty when there is no such route. */
  methodsOf(path: string): readonly string[] {
    const methods = new Set<string>();
    const segments = path.split('/');
    for (const route of this.#routes.values()) {
      if (matches(route, segments)) for (const method of route.methods) methods.add(method);
    }
    return Array.from(methods).sort();
  }
}

function matches({ segments, wildcard }: Route, path: readonly string[]): boolean {
  const last = segments.length - 1;
  if (wildcard ? path.length < segments.length : path.length !== segments.length) return false;
  return segments.every((segment, at) => {
    const given = path[at] as string;
    if (wildcard && at === last) return given.startsWith(segment);
    return segment.startsWith(':') ? given !== '' : given === segment;
  });
}
