/**
 * Guests are requests without credentials. They are admitted if the configuration gives them roles.
 *
 * All guests share one principal, so the store cannot tell them apart. That affects everything that
 * belongs to a principal:
 *   - Guests get no leases (`own-leases.ts`).
 *   - Their idempotency keys are hashed with the command, so that different commands do not
 *     collide. The keys must also be long, so that equal commands of two guests do not collide
 *     either.
 *   - Uploads are safe, because an upload's id is known only to the request that started it.
 */
import { hash } from 'node:crypto';
import type { Config } from '@kvstore/config';
import { type Failure, failure } from '@kvstore/contract';
import { StartError } from '@kvstore/lifecycle';
import {
  GUEST_PRINCIPAL,
  commandBytesMax,
  decodeCommand,
  encodeCommand,
  idempotencyLife,
  type WriteRequest,
} from '@kvstore/state-machine';
import { ByteWriter } from '@kvstore/std';
import { checkNamespace } from '../../kv/kv-input.ts';
import { isRoleName } from '../access-document.ts';
import type { MappedUser } from './group-roles.ts';

export type GuestConfig = Partial<Pick<Config, Extract<keyof Config, `guest${string}`>>>;

const IDEMPOTENCY_KEY_LENGTH_MIN = 20;

/**
 * Returns the user that stands for all guests, or undefined if the configuration admits none. The
 * guest roles go into `bindings`, which restricts them to the configured namespaces. In `roles`,
 * they would apply everywhere. Throws `StartError`.
 */
export function readGuest(config: GuestConfig): MappedUser | undefined {
  const { guestRoles: roles, guestNamespaces: namespaces, guestWatches: watches } = config;
  const { guestRequestsPerSecond: requests, guestBytesPerSecond: bytes } = config;
  if ((roles ?? namespaces ?? requests ?? bytes ?? watches) === undefined) return undefined;
  if (roles === undefined || !roles.every(isRoleName)) throw missingOptionError('roles');
  if (namespaces === undefined || namespaces.some((each) => checkNamespace(each) !== undefined)) {
    throw missingOptionError('namespaces');
  }
  return {
    username: GUEST_PRINCIPAL,
    sourceName: GUEST_PRINCIPAL,
    auth_method: 'none',
    roles: [],
    bindings: [{ roles, namespaces }],
    ...(requests !== undefined && { requests_per_second: requests }),
    ...(bytes !== undefined && { bytes_per_second: bytes }),
    ...(watches !== undefined && { watches }),
  };
}

function missingOptionError(option: string): StartError {
  return new StartError(
    'CONFIGURATION',
    `guest needs ${option}, as a list of their names`,
    `Set guest.${option}, or remove the other guest settings.`,
  );
}

/**
 * Refuses an idempotency key that is so short that two guests could choose it by chance. A lifetime
 * suffix, such as `;ttl=5m`, does not count towards the length. An empty string means that no key
 * was sent.
 */
export function refusalOfGuestIdempotencyKey(key: string): Failure | undefined {
  const length = key.length - idempotencyLife(key).parameter.length;
  if (key === '' || length >= IDEMPOTENCY_KEY_LENGTH_MIN) return undefined;
  return failure(
    'INVALID_ARGUMENT',
    `Without credentials, an idempotency key needs at least ${IDEMPOTENCY_KEY_LENGTH_MIN} characters, because all guests share these keys. Send a random one, such as a UUID.`,
  );
}

/**
 * Replaces a guest's idempotency key with a hash of that key and the command. So another guest who
 * sends the same key with a different command causes no conflict. The key's lifetime suffix
 * (`parameter`) is kept.
 */
export function withGuestIdempotencyKey(request: WriteRequest): WriteRequest {
  if (request.idempotencyKey === undefined) return request;
  const { idempotencyKey: key } = request;
  // The digest is a hash of the command's content. It is computed during decoding, so encode and
  // decode the command here. A retry has the same digest, because the digest leaves out parts that
  // vary, such as the id of an upload.
  const writer = new ByteWriter(commandBytesMax(request));
  encodeCommand(writer, request);
  const command = decodeCommand(writer.finish());
  const hashedKey = hash(
    'sha256',
    `${'digest' in command ? command.digest : 0} ${key}`,
    'base64url',
  );
  return { ...request, idempotencyKey: hashedKey + idempotencyLife(key).parameter };
}
