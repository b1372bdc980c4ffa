/**
 * Turns calls, watches and refusals of every protocol into entries of the audit log. Each entry
 * belongs to an event, such as `data_access` or `authentication_failure`. Only the events that the
 * configuration enables are recorded.
 *
 * Invariants
 *   1. A recorded request has one entry, with its result. An administrative change gets another
 *      entry before it runs. A stream is recorded when it opens, and again if it loses its access.
 *   2. An entry contains no credentials, no URL query string, and only the request fields that
 *      `subject.ts` selects.
 */
import { operationNames, operationOf } from '@kvstore/api';
import type { AuditEvent, AuditRecorder } from '@kvstore/audit';
import { type Failure, failure } from '@kvstore/contract';
import type { DefinitionKinds } from '@kvstore/state-machine';
import type { Access } from '../access/access.ts';
import type { Caller, Credentials } from '../auth/authenticator.ts';
import { parseCredentials } from '../auth/credentials.ts';
import { clientAddressOf, type RequestFacts } from '../monitoring/request-log.ts';
import type { AuditTraits } from '../operations/traits.ts';
import type { WatchOutput } from '../watch/watch-output.ts';
import {
  deniedKeysOf,
  KEYS_MAX,
  administrativeSubjectOf,
  type Subject,
  subjectOf,
} from './subject.ts';

export interface Sender extends RequestFacts {
  readonly credentials: Credentials;
}

/** Audits one operation of one protocol. */
export interface OperationAudit {
  begin(sender: Sender): AuditedRequest;
}

interface Operation {
  readonly protocol: string;
  readonly name: string;
  /**
   * The event under which the operation is recorded. Undefined if it is recorded only when access
   * is refused.
   */
  readonly event: AuditEvent | undefined;
  readonly isAdministrative: boolean;
  readonly isAuditedAdminChange: boolean;
  /**
   * Selects the request fields to record, such as namespace and keys. Default: `subjectOf` of
   * `subject.ts`. Not used for administrative operations.
   */
  readonly subjectOf?: ((input: object, output?: object) => Subject) | undefined;
}

interface HandlerOutput {
  readonly revision?: number;
  readonly succeeded?: boolean;
  /** etcd's API returns the revision in this header. */
  readonly header?: { readonly revision?: number };
}

const NOT_RECORDED = failure(
  'UNAVAILABLE',
  'Nothing was changed, because no destination of the audit log accepts records. The log of the gateway says why.',
  { retryAfterMs: 1_000 },
);

export class RequestAudit {
  readonly log: AuditRecorder;
  readonly #access: Access;
  readonly #definitionKinds: DefinitionKinds;

  constructor(log: AuditRecorder, access: Access, definitionKinds: DefinitionKinds) {
    this.log = log;
    this.#access = access;
    this.#definitionKinds = definitionKinds;
  }

  /**
   * Decides once how an operation is audited. Unless `traits` says otherwise, its HTTP route tells
   * whether it is administrative and whether it only reads. A routine operation is recorded only if
   * access is refused.
   */
  forOperation(protocol: string, handlerName: string, traits: AuditTraits = {}): OperationAudit {
    const { name = handlerName } = traits;
    const declared = operationNames.find((each) => each === name);
    const route = declared && operationOf(declared).routes[0];
    const isAdministrative =
      traits.isAdministrative ?? route?.path.startsWith('/api/v1/admin/') === true;
    const eventType = isAdministrative ? 'admin_operations' : 'data_access';
    const isAlwaysRecorded = this.log.events.has(eventType) && traits.isRoutine !== true;
    const event = isAlwaysRecorded ? eventType : undefined;
    const isRead = traits.isRead ?? route?.method === 'GET';
    const isAuditedAdminChange = event === 'admin_operations' && !isRead;
    const operation = {
      protocol,
      name,
      event,
      isAdministrative,
      isAuditedAdminChange,
      subjectOf: traits.subjectOf,
    } as const;
    return {
      begin: (sender) =>
        new AuditedRequest(this.log, this.#access, this.#definitionKinds, operation, sender),
    };
  }

  /**
   * Records a request that is refused before it becomes a call. `caller` is the result of its
   * authentication.
   */
  recordRefusal(
    protocol: string,
    name: string,
    sender: Sender,
    error: Failure,
    caller: Caller | Failure = error,
  ): void {
    const operation = {
      protocol,
      name,
      event: undefined,
      isAdministrative: false,
      isAuditedAdminChange: false,
    };
    const request = new AuditedRequest(
      this.log,
      this.#access,
      this.#definitionKinds,
      operation,
      sender,
    );
    request.setAuthentication(caller);
    request.end(error);
  }

  /** Records a connection whose client certificate is missing or not accepted. */
  recordRefusedHandshake(address: string | undefined, cause: string): void {
    const event = 'authentication_failure';
    if (!this.log.events.has(event)) return;
    const auth_method = cause === 'certificate' ? 'certificate' : 'none';
    const peer = { address, auth_method, protocol: 'tls' };
    this.log.record({ event, operation: 'Connect', result: 'UNAUTHENTICATED', ...peer });
  }
}

/**
 * Collects the audit entry of one request. Callers report its steps in this order:
 * `setAuthentication`, `setInput`, `recordBeforeRun`, `setOutput`, `end`. Every step except `end`
 * is optional.
 */
class AuditedRequest {
  readonly #log: AuditRecorder;
  readonly #access: Access;
  readonly #definitionKinds: DefinitionKinds;
  readonly #operation: Operation;
  readonly #sender: Sender;
  readonly #address: string | undefined;
  #isAuthenticationRefused = false;
  #caller: { readonly principal: string } | undefined;
  #input: object | undefined;
  #output: HandlerOutput | undefined;

  constructor(
    log: AuditRecorder,
    access: Access,
    definitionKinds: DefinitionKinds,
    operation: Operation,
    sender: Sender,
  ) {
    this.#log = log;
    this.#access = access;
    this.#definitionKinds = definitionKinds;
    this.#operation = operation;
    this.#sender = sender;
    // Read the address now, because a closed socket has none.
    this.#address = clientAddressOf(sender);
  }

  /** An audited administrative change may run only after `recordBeforeRun` has succeeded. */
  get isAuditedAdminChange(): boolean {
    return this.#operation.isAuditedAdminChange;
  }

  setAuthentication(caller: Caller | Failure): void {
    if (caller.kind === 'caller') this.#caller = caller;
    else this.#isAuthenticationRefused = true;
  }

  /**
   * Keeps the decoded request. `client` is kept instead of a copy of its principal, because the
   * principal can still change. That happens if the cached access rules had no users, so the caller
   * began as anonymous, and newer rules then require authentication.
   */
  setInput(input: object, client: { readonly principal: string }): void {
    this.#input = input;
    this.#caller = client;
  }

  /**
   * Records that the change was requested. Returns a failure if no destination has accepted the
   * record in time.
   */
  async recordBeforeRun(): Promise<Failure | undefined> {
    const isRecorded = await this.#log.recordAndWait(
      this.#buildEntry('admin_operations', 'REQUESTED'),
    );
    return isRecorded ? undefined : NOT_RECORDED;
  }

  setOutput(output: object): void {
    this.#output = output;
  }

  /**
   * Records the request: as a refusal if access was refused, and otherwise under the operation's
   * event, if it has one.
   */
  end(error: Failure | undefined): void {
    // A batch can succeed although some of its keys were denied. It then counts as an authorization
    // failure, with those keys listed first.
    const deniedKeys = this.#output && deniedKeysOf(this.#output);
    const refusalEvent = this.#refusalEventOf(
      deniedKeys === undefined ? error?.code : 'PERMISSION_DENIED',
    );
    const event = refusalEvent ?? this.#operation.event;
    if (event === undefined) return;
    const entry = this.#buildEntry(event, error?.code ?? 'OK');
    // A full queue of the log still has reserve space for administrative changes.
    const mayUseReserve = this.isAuditedAdminChange;
    if (event === 'authentication_failure') {
      const unverifiedEntry = { ...entry, principal: undefined, ...this.#claimedIdentity() };
      this.#log.record(unverifiedEntry, mayUseReserve);
    } else if (deniedKeys === undefined) {
      this.#log.record(entry, mayUseReserve);
    } else {
      const others = entry.keys?.filter((key) => !deniedKeys.includes(key)) ?? [];
      const keys = [...deniedKeys, ...others].slice(0, KEYS_MAX);
      this.#log.record({ ...entry, keys, denied_count: deniedKeys.length });
    }
  }

  /** Called at the end of a stream that was recorded when it opened. Only a loss of access is recorded. */
  recordIfAccessLost(error: Failure): void {
    if (this.#refusalEventOf(error.code) !== undefined) this.end(error);
  }

  /** A watch is recorded when it opens or fails to open, and again if it loses its access. */
  wrapWatchOutput(output: WatchOutput): WatchOutput {
    return {
      connection: output.connection,
      format: output.format,
      open: (revision, store) => {
        this.setOutput({ revision });
        // This writes the audit entry, as a success. The watch itself continues.
        this.end(undefined);
        output.open(revision, store);
      },
      changes: (revision) => output.changes(revision),
      progress: (revision) => output.progress(revision),
      end: (error, delivered) => {
        // Only `open` sets `#output`. If it is unset, the watch has failed to open.
        if (this.#output === undefined) this.end(error);
        else this.recordIfAccessLost(error);
        output.end(error, delivered);
      },
    };
  }

  /** Returns undefined if access was not refused, or such refusals are not recorded. */
  #refusalEventOf(code: Failure['code'] | undefined): AuditEvent | undefined {
    if (code === undefined) return undefined;
    if (this.#isAuthenticationRefused || code === 'UNAUTHENTICATED') {
      return this.#ifEnabled('authentication_failure');
    }
    return code === 'PERMISSION_DENIED' ? this.#ifEnabled('authorization_failure') : undefined;
  }

  #ifEnabled(event: AuditEvent): AuditEvent | undefined {
    return this.#log.events.has(event) ? event : undefined;
  }

  #subject(): Subject {
    const input = this.#input;
    if (input === undefined) return {};
    const operation = this.#operation;
    if (operation.isAdministrative) return administrativeSubjectOf(input, this.#definitionKinds);
    return operation.subjectOf?.(input, this.#output) ?? subjectOf(operation.name, input);
  }

  #buildEntry(event: AuditEvent, result: string) {
    const { protocol, name } = this.#operation;
    const input = this.#input;
    const { namespace, keys, count, parameters } = this.#subject();
    const output = this.#output;
    return {
      event,
      operation: name,
      result,
      principal: this.#caller?.principal,
      address: this.#address,
      protocol,
      request_id: this.#sender.requestId,
      // The URL's path stands in for a request that was never decoded.
      path: input === undefined ? this.#sender.target?.replace(/[?#].*$/s, '') : undefined,
      namespace,
      keys,
      key_count: count,
      parameters,
      succeeded: output?.succeeded,
      revision: output?.revision ?? output?.header?.revision,
    };
  }

  /**
   * Who the sender claimed to be. A username from a password login is recorded only if that user
   * exists, because people sometimes type a password or token into the name field.
   */
  #claimedIdentity(): { readonly auth_method: string; readonly user?: string } {
    const { credentials } = this.#sender;
    if (credentials === undefined) return { auth_method: 'none' };
    const parsed = parseCredentials(credentials);
    if (parsed === undefined) return { auth_method: 'unknown' };
    if (parsed.kind === 'jwt') return { auth_method: 'bearer' };
    // These kinds come from the token of an earlier successful login, so the name is safe to
    // record.
    if (parsed.kind === 'login' || parsed.kind === 'ldap-session') {
      return { auth_method: 'password', user: parsed.username };
    }
    const isSafeToRecord =
      parsed.kind === 'certificate' || this.#access.rules.userOf(parsed.username) !== undefined;
    return { auth_method: parsed.kind, ...(isSafeToRecord && { user: parsed.username }) };
  }
}
