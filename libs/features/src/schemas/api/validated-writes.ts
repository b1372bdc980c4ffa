/**
 * Validates and sends writes in namespaces that have schemas. Each write carries a digest of the
 * schemas that it was validated against. A gateway does not watch the schemas. When the cluster
 * refuses a write for an outdated digest, the caller of `write` calls `retry`, which reloads the
 * schemas and repeats the write.
 *
 * A write that fails validation is not rejected at once. The cached schemas may be outdated, or the
 * client may be repeating a write that succeeded under earlier schemas. To find out, the gateway
 * sends the write without a digest. In a namespace with schemas, the state machine never applies
 * such a write:
 *   - If the write has succeeded before, it returns the outcome stored under the idempotency key.
 *   - Otherwise it refuses the write, and reports the current digest in `actualVersion`.
 *
 * The client gets the violation only if the reported digest equals the cached one.
 *
 * Validation is asynchronous, so a queue keeps the writes of each sender (one user in one
 * namespace) in order. A validation resolves to a `NowOrLater`. A quick one has its result in
 * `now`. A slow one has a further promise in `later`. Writes of other keys may then overtake its
 * write, but those of the same key wait.
 *
 * A patch does not contain the value that it will store. So the gateway waits until the earlier
 * writes are sent (`deferPatch`), reads the key, and validates the merged value (`#tryPatch`). The
 * patch counts as slow, and is applied only if the key is unchanged since that read.
 *
 * Invariant: a write carries a digest only if its values are valid under the schemas that the
 * digest identifies.
 */
import {
  Definitions,
  type KvCluster,
  LINEARIZABLE,
  type RequestStep,
  type WriteResult,
} from '@kvstore/cluster-client';
import { type Failure, isFailure, Limits } from '@kvstore/contract';
import {
  type Content,
  firstFailed,
  type FoundDefinition,
  mergePatch,
  needsSchemaDigest,
  NO_SCHEMAS,
  flattenBranch,
  type UploadReference,
  type WriteRequest,
} from '@kvstore/state-machine';
import { decodeUtf8 } from '@kvstore/std';
import { SCHEMA_KIND, schemaDigest } from '../apply/schema-digests.ts';
import { PatchTurns } from './patch-turns.ts';
import { hasStaleSchemas, type StaleSchemas } from './stale-schemas.ts';
import { coversKey, type CurrentSchema, currentSchema } from './stored-schema.ts';
import { VALIDATION_TIMED_OUT, withDeadline, Validator, type Verdict } from './validator.ts';
import {
  ADDITION,
  COMPRESSED,
  TOO_LARGE,
  type Violation,
  violationFailure,
  violationOf,
} from './violation.ts';
import { type NowOrLater, WriteOrder } from './write-order.ts';

/** The schemas of one namespace. */
interface NamespaceSchemas {
  readonly digest: number;
  readonly schemas: readonly CurrentSchema[];
}

/** A write, or an operation of a transaction, that stores a value. */
type ValueWrite = { readonly key: Uint8Array } & (
  | ({ readonly kind: 'put' } & Pick<Content, 'value' | 'contentEncoding'>)
  | { readonly kind: 'add' | 'upload-begin' | 'put-upload' }
);

type Sender = Pick<WriteRequest, 'namespace' | 'principal'>;
type PatchRequest = Extract<WriteRequest, { readonly kind: 'patch' }>;
/** A schema violation, a failure that prevented validation, or undefined if no problem was found. */
type Finding = Violation | Failure | undefined;

interface ValidationResult {
  readonly digest: number;
  readonly finding: Finding;
  /** Set by `deferPatch`: the schemas against which the patch has yet to be validated. */
  readonly deferredSchemas?: NamespaceSchemas;
}

/** Limits the retries after a change of schemas. Such changes are rare. */
const SCHEMA_RETRIES_MAX = 10;

export class ValidatedWrites {
  readonly validator: Validator;
  readonly #client: KvCluster;
  /**
   * Has an entry for each namespace that is known to have schemas. The entry is a promise while
   * they are being loaded.
   */
  readonly #cachedSchemas = new Map<
    string,
    NamespaceSchemas | Promise<NamespaceSchemas | Failure>
  >();
  /**
   * Keyed by `senderKeyOf`. An entry exists only while a write is waiting.
   */
  readonly #queuesBySender = new Map<string, WriteOrder>();
  /**
   * Runs the patches of one key one at a time, and repeats a patch if its key has changed since it
   * was validated.
   */
  readonly #patchTurns = new PatchTurns();

  constructor(client: KvCluster, memoryBytes?: number) {
    this.validator = new Validator(memoryBytes);
    this.#client = client;
  }

  /**
   * Makes one attempt, with the cached schemas. `allowedBy` is the revision of the access rules
   * that authorized the write. If no schemas are cached, the write goes without a digest. A
   * namespace that does have schemas refuses it, and `retry` then loads them.
   */
  write(request: WriteRequest, timeoutMs: number, allowedBy: number): Promise<WriteResult> {
    const namespaceSchemas = this.#cachedSchemas.get(request.namespace);
    const hasEarlierWrite =
      this.#queuesBySender.size > 0 && this.#queuesBySender.has(senderKeyOf(request));
    const hasNothingToAwait = namespaceSchemas === undefined && !hasEarlierWrite;
    if (hasNothingToAwait || !needsSchemaDigest(request.kind)) {
      return this.#client.write(request, timeoutMs, allowedBy);
    }
    const maySkipQueue = !hasEarlierWrite && request.kind !== 'patch';
    if (maySkipQueue && isLoaded(namespaceSchemas)) {
      // If no schema covers the write's keys, the write needs only the digest.
      if (pairsToValidate(namespaceSchemas, valueWritesOf(request)).length === 0) {
        const requestWithDigest = { ...request, schemas: namespaceSchemas.digest };
        return this.#client.write(requestWithDigest, timeoutMs, allowedBy);
      }
    }
    return this.#validateAndWrite(request, performance.now() + timeoutMs, allowedBy);
  }

  /**
   * Repeats a write that the cluster refused for an outdated or missing digest. Reloads the schemas
   * first, unless the cache already has the current ones.
   */
  async retry(
    request: WriteRequest,
    refusal: StaleSchemas,
    deadlineMs: number,
    allowedBy: number,
  ): Promise<WriteResult> {
    let result: WriteResult = refusal;
    for (let retries = 0; retries < SCHEMA_RETRIES_MAX && hasStaleSchemas(result); retries++) {
      const namespaceSchemas = this.#cachedSchemas.get(request.namespace) ?? EMPTY_SCHEMAS;
      if (isLoaded(namespaceSchemas) && namespaceSchemas.digest !== result.outcome.actualVersion) {
        this.#reload(request.namespace);
      }
      result = await this.#validateAndWrite(request, deadlineMs, allowedBy);
    }
    return result;
  }

  /** The current schemas of a namespace, without an access check. */
  listSchemas(namespace: string, timeoutMs: number): Promise<readonly FoundDefinition[] | Failure> {
    // The principal is empty, because nothing is written.
    return new Definitions(this.#client, '').listIn(SCHEMA_KIND, namespace, timeoutMs);
  }

  /** Validates values without writing them. Returns a result for each value that a schema covers. */
  async validateWithoutWriting(
    sender: Sender,
    puts: readonly ValueWrite[],
    timeoutMs: number,
  ): Promise<readonly (Violation | undefined)[] | Failure> {
    const deadlineMs = performance.now() + timeoutMs;
    const namespaceSchemas = await this.#readSchemas(sender.namespace, timeoutMs);
    if (isFailure(namespaceSchemas)) return namespaceSchemas;
    const findingOf = async (put: ValueWrite): Promise<Finding> => {
      const check = await this.#validateValues(sender, [put], namespaceSchemas, deadlineMs);
      return ('now' in check ? check.now : await check.later).finding;
    };
    const covered = puts.filter(({ key }) =>
      namespaceSchemas.schemas.some((schema) => coversKey(schema, key)),
    );
    const findings = await Promise.all(covered.map(findingOf));
    return findings.find(isFailure) ?? (findings as readonly (Violation | undefined)[]);
  }

  /**
   * Starts the validation at once, and sends the write when its turn comes among its sender's
   * writes. A deferred patch is validated only at its turn. For such a patch `send` returns a
   * promise, which makes later writes of the same key wait.
   */
  #validateAndWrite(
    request: WriteRequest,
    deadlineMs: number,
    allowedBy: number,
  ): Promise<WriteResult> {
    const senderKey = senderKeyOf(request);
    const senderQueue = this.#queuesBySender.get(senderKey) ?? new WriteOrder();
    this.#queuesBySender.set(senderKey, senderQueue);
    const namespaceSchemas = this.#cachedSchemas.get(request.namespace) ?? EMPTY_SCHEMAS;
    const validation =
      request.kind === 'patch'
        ? deferPatch(request, namespaceSchemas, deadlineMs)
        : this.#validateValues(request, valueWritesOf(request), namespaceSchemas, deadlineMs);
    return new Promise((resolve, reject) => {
      const send = (validationResult: ValidationResult): Promise<void> | void => {
        if (request.kind === 'patch' && validationResult.deferredSchemas !== undefined) {
          return this.#patchInTurn(
            request,
            validationResult.deferredSchemas,
            deadlineMs,
            allowedBy,
          ).then(resolve, reject);
        }
        return resolve(this.#send(request, validationResult, deadlineMs, allowedBy));
      };
      // Queue the write, and afterwards drop the sender's queue if it is empty.
      senderQueue
        .sendInOrder(request, validation, send)
        .catch(reject)
        .finally(() => {
          if (senderQueue.isEmpty && this.#queuesBySender.get(senderKey) === senderQueue)
            this.#queuesBySender.delete(senderKey);
        });
    });
  }

  #patchInTurn(
    request: PatchRequest,
    namespaceSchemas: NamespaceSchemas,
    deadlineMs: number,
    allowedBy: number,
  ): Promise<WriteResult> {
    const attempt = () => this.#tryPatch(request, namespaceSchemas, deadlineMs, allowedBy);
    return this.#patchTurns.run(
      `${request.namespace} ${decodeUtf8(request.key)}`,
      deadlineMs,
      async () => {
        const result = await attempt();
        // Try once more after a violation. The earlier writes were only sent, so the first attempt
        // may have read the key before one of them was applied, and so have merged the patch into
        // an outdated value.
        return isFailure(result) && result.code === 'SCHEMA_VIOLATION' ? attempt() : result;
      },
    );
  }

  /** Validates the patched value, and sends the patch on the condition that the key has not changed. */
  async #tryPatch(
    request: PatchRequest,
    namespaceSchemas: NamespaceSchemas,
    deadlineMs: number,
    allowedBy: number,
  ): Promise<WriteResult> {
    const { namespace, key, conditions, patch } = request;
    const read = { ...LINEARIZABLE, namespace, key, atRevision: undefined };
    const found = await this.#client.get(
      read,
      Math.max(1, Math.floor(deadlineMs - performance.now())),
    );
    if (isFailure(found)) return found;
    const entry = found.kind === 'found' ? found.entry : undefined;
    const conditionsHold = entry !== undefined && firstFailed(conditions, entry) === undefined;
    const merged = conditionsHold ? mergePatch(entry, patch) : undefined;
    // If the patch cannot be merged, there is nothing to validate: the state machine refuses it for
    // the same reason.
    const patchedValues: ValueWrite[] =
      merged?.kind === 'merged' ? [{ kind: 'put', key, value: merged.value }] : [];
    const check = await this.#validateValues(request, patchedValues, namespaceSchemas, deadlineMs);
    const validationResult = 'now' in check ? check.now : await check.later;
    // The state machine rejects the patch if the key no longer has this revision. 0 means that the
    // key did not exist.
    const validatedFor = entry?.modRevision ?? 0;
    return this.#send({ ...request, validatedFor }, validationResult, deadlineMs, allowedBy);
  }

  /**
   * Validates each value against each schema that covers its key, and reports the first problem.
   * Each pair of value and schema gets a verdict, which is undefined if the value is valid. The
   * result is in `now` if all verdicts are ready, and otherwise in `later`.
   */
  async #validateValues(
    sender: Sender,
    values: readonly ValueWrite[],
    schemasOrPromise: NamespaceSchemas | Promise<NamespaceSchemas | Failure>,
    deadlineMs: number,
  ): Promise<NowOrLater<ValidationResult>> {
    const namespaceSchemas = isLoaded(schemasOrPromise)
      ? schemasOrPromise
      : await withDeadline(deadlineMs, schemasOrPromise);
    if (isFailure(namespaceSchemas))
      return { now: { digest: NO_SCHEMAS, finding: namespaceSchemas } };
    const pairs = pairsToValidate(namespaceSchemas, values);
    const toResult = (verdicts: readonly Verdict[]): ValidationResult => ({
      ...namespaceSchemas,
      finding: firstFinding(pairs, verdicts),
    });
    const checks = await Promise.all(
      pairs.map(([write, schema]) => this.#validateValue(sender, write, schema, deadlineMs)),
    );
    if (checks.every((check) => 'now' in check))
      return { now: toResult(checks.map(({ now }) => now)) };
    const verdicts = checks.map(async (check) => ('now' in check ? check.now : check.later));
    const later = withDeadline(deadlineMs, Promise.all(verdicts)).then((verdictsOrTimeout) =>
      toResult(isFailure(verdictsOrTimeout) ? [verdictsOrTimeout] : verdictsOrTimeout),
    );
    return { later };
  }

  async #validateValue(
    sender: Sender,
    write: ValueWrite,
    schema: CurrentSchema,
    deadlineMs: number,
  ): Promise<NowOrLater<Verdict>> {
    // Increments, large uploads and compressed values cannot be validated. Each gets a fixed
    // violation.
    if (write.kind !== 'put') return { now: write.kind === 'add' ? ADDITION : TOO_LARGE };
    if (write.contentEncoding !== undefined) return { now: COMPRESSED };
    const { value } = write;
    return this.validator.validate({ schema, value, deadlineMs, flow: senderKeyOf(sender) });
  }

  async #send(
    request: WriteRequest,
    { digest, finding }: ValidationResult,
    deadlineMs: number,
    allowedBy: number,
  ): Promise<WriteResult> {
    const leftMs = Math.floor(deadlineMs - performance.now());
    if (isFailure(finding)) return finding;
    if (leftMs < 1) return VALIDATION_TIMED_OUT;
    if (finding === undefined) {
      const requestWithDigest = digest === NO_SCHEMAS ? request : { ...request, schemas: digest };
      return this.#client.write(requestWithDigest, leftMs, allowedBy);
    }
    // The value violates a cached schema. Send the write without a digest, as the top of this file
    // explains.
    const result = await this.#client.write(request, leftMs, allowedBy);
    if (hasStaleSchemas(result)) {
      // Equal digests confirm the violation. Otherwise return the refusal, so that `retry`
      // validates the write against the current schemas.
      return result.outcome.actualVersion === digest ? violationFailure(finding) : result;
    }
    // The invalid write was not refused for its missing digest, so the namespace may have no
    // schemas any more.
    const namespaceSchemas = this.#cachedSchemas.get(request.namespace);
    if (result.kind === 'decided' && isLoaded(namespaceSchemas)) this.#reload(request.namespace);
    return result;
  }

  #reload(namespace: string): void {
    // Writes share this read, and each waits for it until its own deadline.
    const schemasOrPromise = this.#readSchemas(namespace, Limits.timeoutMsMax).then(
      (namespaceSchemas) => {
        if (isFailure(namespaceSchemas) || namespaceSchemas.digest === NO_SCHEMAS)
          this.#cachedSchemas.delete(namespace);
        else this.#cachedSchemas.set(namespace, namespaceSchemas);
        return namespaceSchemas;
      },
    );
    // An exception is reported by the writes that await this read.
    schemasOrPromise.catch(() => this.#cachedSchemas.delete(namespace));
    this.#cachedSchemas.set(namespace, schemasOrPromise);
  }

  async #readSchemas(namespace: string, timeoutMs: number): Promise<NamespaceSchemas | Failure> {
    const found = await this.listSchemas(namespace, timeoutMs);
    return isFailure(found)
      ? found
      : { digest: schemaDigest(found), schemas: found.map(currentSchema) };
  }
}

const EMPTY_SCHEMAS: NamespaceSchemas = { digest: NO_SCHEMAS, schemas: [] };

/**
 * If a schema covers the patch's key, defers validation until the earlier writes have had their
 * turn, because the patched value depends on them.
 */
async function deferPatch(
  { key }: PatchRequest,
  schemasOrPromise: NamespaceSchemas | Promise<NamespaceSchemas | Failure>,
  deadlineMs: number,
): Promise<NowOrLater<ValidationResult>> {
  const namespaceSchemas = isLoaded(schemasOrPromise)
    ? schemasOrPromise
    : await withDeadline(deadlineMs, schemasOrPromise);
  if (isFailure(namespaceSchemas))
    return { now: { digest: NO_SCHEMAS, finding: namespaceSchemas } };
  const validationResult = { digest: namespaceSchemas.digest, finding: undefined };
  if (!namespaceSchemas.schemas.some((schema) => coversKey(schema, key)))
    return { now: validationResult };
  // The result is ready, but is returned in `later`. That makes `WriteOrder` hold back further
  // writes of the key until the patch has finished.
  return { later: Promise.resolve({ ...validationResult, deferredSchemas: namespaceSchemas }) };
}

function isLoaded(
  cached: NamespaceSchemas | Promise<NamespaceSchemas | Failure> | undefined,
): cached is NamespaceSchemas {
  return cached !== undefined && 'digest' in cached;
}

function senderKeyOf({ namespace, principal }: Sender): string {
  return `${namespace} ${principal}`;
}

/** Includes both branches of a transaction, because only the state machine knows which one runs. */
function valueWritesOf(request: WriteRequest & RequestStep): readonly ValueWrite[] {
  if (request.kind === 'transaction') {
    const operations = [...request.success, ...request.failure];
    return operations.flatMap((each) => {
      if (each.kind === 'put') return valueWriteOfPut(each);
      return each.kind === 'add' ? each : [];
    });
  }
  if (request.kind === 'nested-transaction') {
    return flattenBranch(request).leaves.flatMap((each) =>
      each.kind === 'put' && !each.keepsValue ? valueWriteOfPut(each) : [],
    );
  }
  const { kind } = request;
  // A small value is uploaded only as part of a transaction, and is validated with that
  // transaction. A `bytes` of 0 means that the size is not known in advance.
  if (kind === 'upload-begin' && (request.isPack || (request.bytes > 0 && isSmall(request.bytes))))
    return [];
  return kind === 'put' || kind === 'put-upload' || kind === 'upload-begin' ? [request] : [];
}

/**
 * Returns what to validate for a put in a transaction. A value that was uploaded beforehand can be
 * validated only if it is small and the gateway still holds it (`whole`).
 */
function valueWriteOfPut(
  put: Extract<ValueWrite, { kind: 'put' }> & { readonly uploaded?: UploadReference },
): ValueWrite {
  if (put.uploaded === undefined) return put;
  const { whole: value } = put.uploaded;
  return value && isSmall(value.length) ? { ...put, value } : { kind: 'put-upload', key: put.key };
}

function isSmall(bytes: number): boolean {
  return bytes <= Limits.inlineBytesMax;
}

function pairsToValidate(
  { schemas }: NamespaceSchemas,
  toStore: readonly ValueWrite[],
): readonly (readonly [ValueWrite, CurrentSchema])[] {
  const pairs: [ValueWrite, CurrentSchema][] = [];
  for (const each of toStore) {
    for (const schema of schemas) if (coversKey(schema, each.key)) pairs.push([each, schema]);
  }
  return pairs;
}

/** `verdicts[i]` is the verdict on `pairs[i]`. */
function firstFinding(
  pairs: readonly (readonly [ValueWrite, CurrentSchema])[],
  verdicts: readonly Verdict[],
): Finding {
  const index = verdicts.findIndex((each) => each !== undefined);
  const verdict = verdicts[index];
  const pair = pairs[index];
  if (verdict === undefined || pair === undefined) return undefined;
  const [{ key }, schema] = pair;
  return isFailure(verdict) ? verdict : violationOf(key, schema, verdict);
}
