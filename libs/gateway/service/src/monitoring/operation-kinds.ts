/** The metric labels of operations whose durations do not reflect the speed of the store. */
import { operationNames, operationOf } from '@kvstore/api';

/** A GET with `?wait=`. */
export const WAIT = 'wait';

/** Operations on the cluster, which may wait for members that do not answer. */
export const ADMINISTRATIVE: ReadonlySet<string> = new Set(
  operationNames
    .filter((name) => operationOf(name).routes[0]?.path.startsWith('/api/v1/admin/') === true)
    .map((name) => name.toLowerCase()),
);
