/** A client for the admin routes of a running cluster, using whichever gateway answers. */
import { type ClusterStatus, type MembersDocument, type StopVerdict } from '@kvstore/contract';
import type { GatewayEntry } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import { askGateway, type GatewayAnswer, takenGatewayPortReason } from './gateway-request.ts';

export type Members = MembersDocument;
export type Member = Members['members'][number];

interface Problem {
  readonly code: string;
  readonly detail: string;
  readonly reason?: string;
}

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
const TIMEOUT_S = 15;
/** How long a status request waits for an unresponsive process. */
const STATUS_TIMEOUT_S = 2;

/** A function is called before each request, because a port's holder changes when a gateway restarts. */
type Gateways = readonly GatewayEntry[] | (() => Promise<readonly GatewayEntry[]>);

export class AdminClient {
  readonly #gateways: Gateways;

  constructor(gateways: Gateways) {
    this.#gateways = gateways;
  }

  list(): Promise<Members> {
    return this.#request('GET', 'members');
  }

  status(): Promise<ClusterStatus> {
    return this.#request('GET', 'status', undefined, STATUS_TIMEOUT_S);
  }

  canStop(node: string): Promise<StopVerdict> {
    return this.#request('GET', `members/${node}/can-stop`);
  }

  add(node: string): Promise<Members> {
    return this.#request('POST', 'members', { node });
  }

  remove(node: string): Promise<Members> {
    return this.#request('DELETE', `members/${node}`);
  }

  transfer(node: string): Promise<Members> {
    return this.#request('POST', 'leader', { node });
  }

  setPriority(node: string, priority: number): Promise<Members> {
    return this.#request('PUT', `members/${node}/priority`, { priority });
  }

  /**
   * Tries the gateways in turn. `timeoutS` is the gateway's time limit, and this client waits 5 s
   * longer, so that the gateway's own error can arrive.
   *
   * Throws `RefusedRequestError`. If no gateway answers, the code is the retryable UNAVAILABLE, because a
   * gateway may be restarting.
   */
  async #request<Answer = Members>(
    method: string,
    path: string,
    body?: unknown,
    timeoutS = TIMEOUT_S,
  ): Promise<Answer> {
    const gateways = typeof this.#gateways === 'function' ? await this.#gateways() : this.#gateways;
    for (const gateway of gateways) {
      const answer = await askGateway(gateway, {
        method,
        path: `/api/v1/admin/${path}?timeout=${timeoutS}s`,
        ...(body !== undefined && { body: JSON.stringify(body) }),
        timeoutMs: (timeoutS + 5) * 1_000,
      });
      if (answer !== undefined) return answerOf<Answer>(answer, gateway);
    }
    throw new RefusedRequestError(
      'UNAVAILABLE',
      takenGatewayPortReason(gateways) ?? 'no gateway of the cluster answers',
    );
  }
}

function answerOf<Answer>({ status, body }: GatewayAnswer, gateway: GatewayEntry): Answer {
  let answer: unknown;
  try {
    answer = JSON.parse(body);
  } catch {
    throw new CommandError(
      `${gateway.name} answered with status ${status} and no JSON: check whether another program listens at ${gateway.http}`,
    );
  }
  if (status >= 200 && status < 300) return answer as Answer;
  const { code, detail, reason } = answer as Problem;
  const needsUser = code === 'UNAUTHENTICATED' && gateway.auth_token_file === undefined;
  const remedy = needsUser ? ` ${CREDENTIALS_HINT}` : '';
  throw new RefusedRequestError(code, `the cluster refuses (${code}): ${detail}${remedy}`, reason);
}
