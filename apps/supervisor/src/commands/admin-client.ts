/** Calls the admin operations of a running cluster, at whichever gateway answers. */
import { KvError, type OperationName, type RequestOf } from '@kvstore/client';
import type { ClusterStatus, MembersDocument, StopVerdict } from '@kvstore/contract';
import type { GatewayEntry } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import { callGateway } from './call-gateway.ts';
import { takenGatewayPortReason } from './gateway-request.ts';

export type Members = MembersDocument;
export type Member = Members['members'][number];

type MemberOperation = `Member${'List' | 'Add' | 'Remove' | 'Priority'}` | 'LeaderTransfer';

/** A request that the cluster refused, or that no gateway answered. */
export class RefusedRequestError extends CommandError {
  readonly code: string;
  /** A machine-readable reason, where the code is not specific enough. */
  readonly reason: string | undefined;

  constructor(code: string, detail: string, reason?: string) {
    super(detail);
    this.code = code;
    this.reason = reason;
  }
}

/**
 * The hint for authentication errors. It names environment variables, because the cluster commands
 * have no credential flags. The hint mentions no token file, because the commands find that file
 * automatically.
 */
export const CREDENTIALS_HINT =
  'KVSTORE_USER and KVSTORE_PASSWORD_FILE set the user to log in as; KVSTORE_CERT_FILE and KVSTORE_KEY_FILE set a client certificate';
const TIMEOUTS = { gatewayMs: 15_000, answerMs: 20_000 };
const STATUS_TIMEOUTS = { gatewayMs: 2_000, answerMs: 7_000 };

/** A function is called before each request, because a port's holder changes when a gateway restarts. */
type Gateways = readonly GatewayEntry[] | (() => Promise<readonly GatewayEntry[]>);

export class AdminClient {
  readonly #gateways: Gateways;

  constructor(gateways: Gateways) {
    this.#gateways = gateways;
  }

  status(): Promise<ClusterStatus> {
    return this.#call('Status', {}, STATUS_TIMEOUTS) as Promise<ClusterStatus>;
  }

  canStop(node: string): Promise<StopVerdict> {
    return this.#call('MemberCanStop', { node }) as Promise<StopVerdict>;
  }

  /** Lists or changes the members, and returns them as they are afterwards. */
  async members<Name extends MemberOperation>(
    name: Name,
    request: RequestOf<Name>,
  ): Promise<Members> {
    return ((await this.#call(name, request)) as { readonly members: Members }).members;
  }

  /**
   * Tries the gateways in turn. Throws `RefusedRequestError`. If no gateway answers, the code is
   * the retryable UNAVAILABLE, because a gateway may be restarting.
   */
  async #call<Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
    timeouts = TIMEOUTS,
  ): Promise<unknown> {
    const gateways = typeof this.#gateways === 'function' ? await this.#gateways() : this.#gateways;
    for (const gateway of gateways) {
      const reply = await callGateway(gateway, name, request, timeouts).catch((error: unknown) => {
        throw error instanceof KvError ? commandErrorOf(error, gateway) : error;
      });
      if (reply !== undefined) return reply;
    }
    throw new RefusedRequestError(
      'UNAVAILABLE',
      takenGatewayPortReason(gateways) ?? 'no gateway of the cluster answers',
    );
  }
}

function commandErrorOf(
  { code, message, reason, details }: KvError,
  gateway: GatewayEntry,
): CommandError {
  const isFromStore = details.code !== undefined;
  if (!isFromStore && code === 'INVALID_ARGUMENT') return new CommandError(message);
  if (!isFromStore) {
    return new CommandError(
      `the answer of ${gateway.name} did not come from the store: check whether another program listens at ${gateway.http}`,
    );
  }
  const needsUser = code === 'UNAUTHENTICATED' && gateway.auth_token_file === undefined;
  const remedy = needsUser ? ` ${CREDENTIALS_HINT}` : '';
  return new RefusedRequestError(
    code,
    `the cluster refuses (${code}): ${message}${remedy}`,
    reason,
  );
}
