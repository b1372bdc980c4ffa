/** Keeps the operations that can cover all namespaces within the namespace chosen for a client. */
import type { OperationName, RequestOf } from '../http/operation-call.ts';

const NARROWED: ReadonlySet<OperationName> = new Set(['SinkAdd', 'Changes', 'HotKeys']);

/**
 * Fills in `only_namespace`, unless the request has that field: there, '*' means all namespaces. A
 * request that reads a sink is left alone, because the sink has its own range.
 */
export function withOnlyNamespace<Name extends OperationName>(
  name: Name,
  request: RequestOf<Name>,
  namespace: string | undefined,
): RequestOf<Name> {
  if (!NARROWED.has(name)) return request;
  // Anything but an object is refused later.
  if (typeof request !== 'object' || request === null) return request;
  const { only_namespace: given, ...others } = request as RequestOf<'Changes'>;
  if (given === '*') return others;
  const isNarrowed = namespace !== undefined && !others.sink && given === undefined;
  return isNarrowed ? { ...request, only_namespace: namespace } : request;
}
