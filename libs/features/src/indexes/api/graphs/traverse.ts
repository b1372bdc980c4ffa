/**
 * `Traverse`: finds the reachable nodes of a graph in which each indexed key is an edge. The
 * index's first field is the edge's source node, and the request's `follow` names the field with
 * its target. For example, with an index on `/from` and `follow` set to `/to`, the value `{"from":
 * "a", "to": "b"}` is an edge from a to b.
 *
 * A node's `id` is its name as text. Its `identity` decides whether two names mean the same node,
 * as "Ann" and "ann" do if the index ignores case.
 *
 * The handler runs index queries on behalf of the caller, who needs the permissions for those
 * queries. The first query is a probe, which fixes the revision for all others and returns the
 * index's definition. Then `search` reads the edges of each node that it reaches.
 */
import type { RequestOf } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import {
  type Handler,
  validatedNamespace,
  QueryRun,
  readOptionsOf,
  refuseField,
  revisionOf,
  decodeKey,
} from '@kvstore/service';
import type { IndexField, IndexQuery, ValueRecord } from '@kvstore/state-machine';
import { phrase, plural } from '@kvstore/std';
import { fieldText, whyIndexSpecIsInvalid, parseField } from '../../apply/index-definition.ts';
import {
  readIndexPage,
  type FoundResult,
  validatedIndexName,
  pageFootprint,
  prefixOf,
} from '../index-lookup.ts';
import { EdgeReader } from './edge-reader.ts';
import { type EdgePage, type NodeName, search } from './search.ts';

const DEPTH_MAX = 5;
const NODES_MAX = 10_000;
const CONCURRENT_READS_MAX = 32;
const START_NODES_MAX = 1_000;
/** An index has up to three fields. The first is the source node, which leaves two for `eq` to filter by. */
const FILTERS_MAX = 2;
/** First pages are small, because many are in memory at once and most nodes have few edges. */
const FIRST_PAGE = { limit: 1_000, bytesMax: 32 * 1024 } as const;
const NEXT_PAGE = { limit: 1_000, bytesMax: 256 * 1024 } as const;

interface EdgeTally {
  read: number;
  /** The edges that have no valid target. */
  skipped: number;
  skipWarning: string | undefined;
}

export const traverse: Handler<'Traverse'> = async (request, context) => {
  const { client, call, memory, timeoutMs } = context;
  const { depth, nodes: nodesMax } = limitsOf(request);
  const follow = followedField(request.follow);
  // Reject invalid start nodes before querying a storage. The result is dropped, because a node's
  // identity depends on the index's case sensitivity, which is not known yet.
  startNodes(request, new EdgeReader(follow));
  const query = baseQueryOf(request);
  const queryRun = new QueryRun(client, readOptionsOf(request), timeoutMs);
  // The probe reads at most one edge, which is ignored. It fails if the index cannot be used.
  const probeValues = [request.start[0] as string, ...request.eq];
  const probe = await readIndexPage(queryRun, { ...query, equal: probeValues }, memory);
  const { at: readPoint } = probe.page;
  const reader = new EdgeReader(withCaseSensitivityOf(probe, follow));
  const tally: EdgeTally = { read: 0, skipped: 0, skipWarning: undefined };

  /** Yields the targets of a page's edges, and then frees the page. */
  function* edgesIn(found: FoundResult): EdgePage['edges'] {
    for (const { key, record } of found.page.entries) {
      const targetsOrReason = reader.targetsOf(record as ValueRecord);
      tally.read += 1;
      if (typeof targetsOrReason === 'string') {
        recordSkippedEdge(tally, key, targetsOrReason);
        continue;
      }
      for (const { identity, id } of targetsOrReason)
        yield { identity, id, key: () => decodeKey(key) };
    }
    memory.release(pageFootprint(found));
    found.page.release();
  }

  const readEdgePage = async (pageQuery: IndexQuery): Promise<EdgePage | 'timed-out'> => {
    if (queryRun.isNearDeadline || call.hasDisconnected()) return 'timed-out';
    const found = await readIndexPage(queryRun, pageQuery, memory);
    const { resumeAt } = found.page;
    const next = resumeAt && (() => readEdgePage({ ...pageQuery, ...NEXT_PAGE, resumeAt }));
    return { edges: edgesIn(found), next };
  };

  const { nodes, truncatedBy } = await search(
    startNodes(request, reader),
    (id) => readEdgePage({ ...query, ...FIRST_PAGE, at: readPoint, equal: [id, ...request.eq] }),
    {
      depth,
      nodes: nodesMax,
      bytes: Limits.answerBytesMax,
      concurrentReads: memory.budget.maxConcurrentReads(Limits.entryBytesMax, CONCURRENT_READS_MAX),
    },
    (bytes) => memory.forceReserve(bytes),
  );
  const warnings = [tally.skipWarning, leftOutWarning(probe, request)].filter(
    (each) => each !== undefined,
  );
  return {
    nodes,
    truncated: truncatedBy !== undefined,
    truncated_by: truncatedBy,
    edges: tally.read,
    skipped_edges: tally.skipped,
    left_out_keys: probe.leftOut,
    warning: warnings.join(' ') || undefined,
    revision: readPoint.revision,
  };
};

function recordSkippedEdge(tally: EdgeTally, key: Uint8Array, reason: string): void {
  tally.skipped += 1;
  tally.skipWarning ??= `Some edges have no valid target and were skipped. The first is ${JSON.stringify(decodeKey(key))}: ${reason}.`;
}

function startNodes({ start }: RequestOf<'Traverse'>, reader: EdgeReader): NodeName[] {
  return start.map((id) => {
    const nodeOrReason = reader.nodeNamed(id);
    return typeof nodeOrReason === 'string'
      ? refuseField('start', `does not match the type of follow: ${nodeOrReason}`)
      : nodeOrReason;
  });
}

/**
 * Gives `follow` the case sensitivity of the index's first field. So two spellings count as one
 * node exactly when the index treats them as equal.
 */
function withCaseSensitivityOf({ spec }: FoundResult, follow: IndexField): IndexField {
  const ignoresCase = spec.fields[0]?.ignoresCase === true;
  if (follow.ignoresCase && !ignoresCase) {
    refuseField(
      'follow',
      'has nocase:, but the first field of the index does not: remove it, or use an index that has it',
    );
  }
  return { ...follow, ignoresCase };
}

/** An index leaves out keys that lack one of its fields, so the traversal may have missed edges. */
function leftOutWarning(
  { spec, leftOut }: FoundResult,
  { eq }: RequestOf<'Traverse'>,
): string | undefined {
  if (leftOut === 0) return undefined;
  const fields = spec.fields.map(fieldText);
  if (leftOut !== undefined) {
    return `Nodes may be missing: the index leaves out ${plural(leftOut, 'key')} without ${fields.join(' or ')}.`;
  }
  // This index has no count of left-out keys, so warn in general terms. Fields that `eq` filters by
  // need no warning, because an edge without them would not be followed anyway.
  const unfilteredFields = fields.slice(1 + eq.length);
  if (unfilteredFields.length === 0) return undefined;
  return `If there are edges without ${unfilteredFields.join(' or ')}, the index leaves them out, and they were not followed.`;
}

function limitsOf({ depth, limit, start }: RequestOf<'Traverse'>) {
  if (depth > DEPTH_MAX) refuseField('depth', `is ${depth}, the limit is ${DEPTH_MAX}`);
  if (limit > NODES_MAX) refuseField('limit', `is ${limit}, but must be at most ${NODES_MAX}`);
  const nodes = limit || NODES_MAX;
  if (start.length === 0 || start.length > Math.min(nodes, START_NODES_MAX)) {
    refuseField(
      'start',
      phrase`has ${plural(start.length, 'node')}, but must have 1 to ${START_NODES_MAX}, and no more than {limit}`,
    );
  }
  return { depth: depth || DEPTH_MAX, nodes };
}

function followedField(follow: string): IndexField {
  const field = parseField(follow);
  if (field === undefined || field.type === 'create_revision') {
    refuseField(
      'follow',
      'must be a JSON pointer to a string such as /to, or number:/to, or tag:to, or each:/to',
    );
  }
  // Validate the field as if it were the only field of an index.
  const invalidReason = whyIndexSpecIsInvalid({
    prefix: new Uint8Array(0),
    fields: [field],
    isUnique: false,
  });
  return invalidReason === undefined
    ? field
    : refuseField('follow', `is invalid: ${invalidReason}`);
}

/**
 * Builds the base query, with a limit of one edge. `traverse` fills in `equal`, the values that the
 * index's fields must have: the source node, and then the request's `eq`.
 */
function baseQueryOf(request: RequestOf<'Traverse'>): IndexQuery {
  const { eq } = request;
  if (eq.length > FILTERS_MAX) {
    refuseField('eq', 'has more values than an index has fields after the first');
  }
  // This is only a coarse bound. The message names the exact limit, that of an indexed value.
  if (eq.some((text) => text.length > Limits.keyBytesMax)) {
    refuseField('eq', 'is longer than 256 bytes');
  }
  const revision = revisionOf(request.revision, 'revision');
  return {
    kind: 'index',
    namespace: validatedNamespace(request),
    name: validatedIndexName(request.index),
    prefix: prefixOf(request),
    equal: [],
    from: undefined,
    to: undefined,
    reverse: false,
    keysOnly: false,
    limit: 1,
    // A page includes its first entry even if that exceeds the byte limit.
    bytesMax: 0,
    resumeAt: undefined,
    at: revision && { revision, logTime: undefined },
  };
}
