/**
 * Detects whether audit records were changed, removed or moved. The files may come in any order.
 *
 *   chain    the records that a gateway sends to one destination between its start and its stop.
 *            They are numbered from 1, and each has the HMAC of the one before it.
 *   anchor   the number and HMAC of a chain's latest record, saved in the store
 *   run      records of one chain that follow each other in one file, with consecutive numbers
 *   series   all chains of one gateway and destination
 *
 * A file that a gateway wrote itself must be exact, except that a crash may cut a line short. The
 * log of a receiving server, such as syslog, may also have the server's own text in front of each
 * record. And it may have duplicates, because a batch is sent again if its answer was lost. A
 * duplicate within the current run is skipped at once. Any other begins a new run, and is judged
 * when the runs are joined.
 *
 * Each record is checked as it is read. Then the runs of each chain must fit together, and reach
 * the chain's anchor. Finally, no chain of a series, and no gateway, may be missing. Memory is
 * needed for each run, not for each record.
 *
 * Two kinds of removal are not reported as faults: removing the oldest whole files, as rotation
 * does, and removing records after the last anchor. The verdict says where each chain begins, and
 * up to where it is anchored.
 */
import { plural } from '@kvstore/std';
import type { Anchor } from './anchors.ts';
import { type AuditKey, type ChainName, KEY_ID_LENGTH, RECORD_START } from './record.ts';

export interface AuditFile {
  readonly name: string;
  /** The file's lines without line feeds, decoded as one character per byte. */
  readonly lines: AsyncIterable<string> | Iterable<string>;
}

export interface ChainSummary extends ChainName {
  /** `from` and `to` are the times of the first and the last record found. */
  readonly from: string;
  readonly to: string;
  /** `first` and `last` are the sequence numbers of the first and the last record found. */
  readonly first: number;
  readonly last: number;
  /**
   * The sequence number in the chain's anchor, up to which the store vouches for the records.
   * Undefined if the chain has no anchor.
   */
  readonly anchored: number | undefined;
  /** The number of entries that the gateway reported as dropped. */
  readonly dropped: number;
}

export interface Verdict {
  readonly records: number;
  readonly chains: readonly ChainSummary[];
  /** Evidence of tampering, at most `FINDINGS_MAX` items. Empty if nothing was changed. */
  readonly faults: readonly string[];
  /** Irregularities that a crash, a retry or rotation explains. At most `FINDINGS_MAX`. */
  readonly notes: readonly string[];
}

interface SignedRecord extends ChainName {
  readonly time: string;
  readonly event: string;
  readonly operation: string;
  readonly seq: number;
  /** The `mac` of the chain's preceding record. */
  readonly prev: string;
  readonly mac: string;
  /**
   * Set only on `open` records, which a gateway writes whenever it opens a file: the size of the
   * file before this record.
   */
  readonly offset?: number;
  /**
   * The fate of the previous file: a text that says whether another program deleted or truncated
   * it. Set only on the `open` record after such an event.
   */
  readonly previous?: string;
  /** Set on `dropped` records: how many entries the gateway has dropped. */
  readonly count?: number;
}

/** 'incomplete' is a record that was cut short, and 'invalid' is any other unusable line. */
type ParsedLine = SignedRecord | 'incomplete' | 'invalid';

interface Run {
  /** `file:line` */
  readonly place: string;
  readonly first: SignedRecord;
  last: SignedRecord;
  /**
   * Set if the numbers fail to rise where this run begins. In a file with the records 8, 9, 5, 6,
   * the run 5, 6 steps back from 9.
   */
  readonly stepsBackFrom: number | undefined;
}

const FINDINGS_MAX = 1_000;
/**
 * Matches the last fields of a record. Captures the chain's id, the tail that the HMAC does not
 * cover, and the HMAC in that tail.
 */
const RECORD_END = /,"chain":"([\da-f-]+)","seq":\d+,"prev":"[\da-f]*"(,"mac":"([\da-f]+)"\})$/;

/**
 * `gateways` names the gateways that must have records in the files. By default, a gateway is
 * expected if it has an anchor for one of the files' destinations.
 */
export async function verifyFiles(
  files: readonly AuditFile[],
  keys: readonly AuditKey[],
  anchors: readonly Anchor[],
  gateways?: readonly string[],
): Promise<Verdict> {
  const verifier = new Verifier(keys, anchors);
  for (const file of files) await verifier.read(file);
  return verifier.finish(gateways);
}

class Verifier {
  readonly #keys: ReadonlyMap<string, AuditKey>;
  readonly #anchors: ReadonlyMap<string, Anchor>;
  readonly #allRuns: Run[] = [];
  readonly #droppedByChain = new Map<string, number>();
  readonly #unknownKeyIds = new Set<string>();
  readonly #faults: string[] = [];
  readonly #notes: string[] = [];
  #recordCount = 0;

  constructor(keys: readonly AuditKey[], anchors: readonly Anchor[]) {
    this.#keys = new Map(keys.map((key) => [key.id, key]));
    this.#anchors = new Map(anchors.map((anchor) => [anchor.chain, anchor]));
  }

  async read({ name, lines }: AuditFile): Promise<void> {
    // The latest run of each chain in this file, by chain id.
    const runs = new Map<string, Run>();
    let previousRecord: SignedRecord | undefined;
    /**
     * The place of the previous line, if it was cut short. A crash explains such a line only if the
     * gateway stopped writing there, so the next line decides how it is reported.
     */
    let incompletePlace: string | undefined;
    let lineNumber = 0;
    let nextOffset = 0;
    for await (const raw of lines) {
      lineNumber += 1;
      const place = `${name}:${lineNumber}`;
      const offset = nextOffset;
      nextOffset += raw.length + 1;
      // Strip a UTF-8 byte-order mark and a trailing carriage return.
      const line = raw.replace(/^\xef\xbb\xbf|\r$/g, '');
      if (line.trim() === '') continue;
      const record = this.#parse(line, place);
      if (incompletePlace !== undefined) this.#reportIncomplete(incompletePlace, record);
      incompletePlace = record === 'incomplete' ? place : undefined;
      if (record === 'invalid' || record === 'incomplete') continue;
      if (isFileDestination(record))
        this.#checkNothingRemovedBefore(record, previousRecord, offset, place);
      this.#addRecord(record, runs, place);
      previousRecord = record;
    }
    if (incompletePlace !== undefined) this.#reportIncomplete(incompletePlace, 'end-of-file');
  }

  /**
   * Runs the checks that need all files: of each run, of each chain, of each series of chains, and
   * for missing gateways.
   */
  finish(gateways: readonly string[] | undefined): Verdict {
    for (const run of this.#allRuns) this.#checkStepBack(run);
    const byChain = Map.groupBy(this.#allRuns, ({ first }) => first.chain);
    const chains = [...byChain.values()]
      .map((runs) => this.#joinRuns(runs))
      .sort((a, b) => a.from.localeCompare(b.from));
    for (const series of Map.groupBy(chains, seriesOf).values()) this.#checkSeries(series);
    this.#checkGateways(chains, gateways);
    if (this.#recordCount === 0) this.#addFault('there is no valid record');
    return { records: this.#recordCount, chains, faults: this.#faults, notes: this.#notes };
  }

  /** Parses a line, and verifies its HMAC. Reports an invalid line, but not an incomplete one. */
  #parse(line: string, place: string): ParsedLine {
    // A syslog server writes a header of its own in front.
    const headerLength = Math.max(line.indexOf(RECORD_START), 0);
    const text = line.slice(headerLength);
    const [, chain = '', unsignedTail = '', mac] = RECORD_END.exec(text) ?? [];
    if (mac === undefined) {
      // The second test covers a line that was cut within `RECORD_START` itself.
      const startsLikeRecord = line.startsWith(RECORD_START) || RECORD_START.startsWith(line);
      if (startsLikeRecord && !isJson(line)) return 'incomplete';
      this.#addFault(`${place}: this is not an audit record`);
      return 'invalid';
    }
    // A chain's id begins with the id of its HMAC key.
    const keyId = chain.slice(0, KEY_ID_LENGTH);
    const key = this.#keys.get(keyId);
    if (key === undefined) {
      this.#reportUnknownKeyOnce(keyId, place);
      return 'invalid';
    }
    if (key.mac(text.slice(0, -unsignedTail.length)) === mac) {
      const record = JSON.parse(text) as SignedRecord;
      const mayHaveHeader = !isFileDestination(record);
      // In a gateway's own file, text in front of a record counts as a change.
      if (headerLength === 0 || mayHaveHeader) return record;
    }
    this.#addFault(`${place}: the record was changed`);
    return 'invalid';
  }

  #reportUnknownKeyOnce(keyId: string, place: string): void {
    if (this.#unknownKeyIds.has(keyId) || this.#faults.length >= FINDINGS_MAX) return;
    this.#unknownKeyIds.add(keyId);
    const given = [...this.#keys.keys()].join(', ');
    this.#addFault(`${place}: records need the key with the id ${keyId}; given: ${given}`);
  }

  #reportIncomplete(place: string, next: ParsedLine | 'end-of-file'): void {
    const isFollowedByOpenRecord = typeof next === 'object' && isOpenRecord(next);
    const gatewayStoppedHere =
      next === 'end-of-file' || next === 'incomplete' || isFollowedByOpenRecord;
    if (gatewayStoppedHere)
      this.#addNote(`${place}: an incomplete record, probably left by a crash`);
    else this.#addFault(`${place}: the record was changed`);
  }

  /**
   * Detects records that were removed before this one. Within a file, a chain must begin with an
   * `open` record, whose `offset` says how many bytes preceded it.
   */
  #checkNothingRemovedBefore(
    record: SignedRecord,
    previousRecord: SignedRecord | undefined,
    offset: number,
    place: string,
  ): void {
    if (record.offset === undefined) {
      // This is not an `open` record, so it must continue the chain of the record before it.
      if (record.chain === previousRecord?.chain) return;
      this.#addFault(`${place}: records before this one were removed or moved`);
    } else if (offset < record.offset) {
      this.#addFault(
        `${place}: ${plural(record.offset - offset, 'byte before this record was', 'bytes before this record were')} removed or moved`,
      );
    }
  }

  /**
   * Counts the record, and compares it with its anchor. `runs` has the latest run of each chain in
   * the current file. The record extends that run if it has the next sequence number, and otherwise
   * begins a new run.
   */
  #addRecord(record: SignedRecord, runs: Map<string, Run>, place: string): void {
    const { chain, seq, prev, mac } = record;
    const run = runs.get(chain);
    const isAlreadyInRun = run !== undefined && seq <= run.last.seq && seq >= run.first.seq;
    if (isAlreadyInRun && !isFileDestination(record)) {
      // A gateway signs only one record for each number, so this one is a copy.
      return this.#addNote(`${place}: record ${seq} has arrived twice`);
    }
    this.#recordCount++;
    if (record.event === 'audit' && record.operation === 'dropped') {
      this.#droppedByChain.set(chain, (this.#droppedByChain.get(chain) ?? 0) + (record.count ?? 0));
    }
    const anchor = this.#anchors.get(chain);
    if (anchor?.seq === seq && anchor.mac !== mac) {
      this.#addFault(`${place}: the record differs from its anchor in the store`);
    }
    if (run !== undefined && seq === run.last.seq + 1) {
      if (prev !== run.last.mac) this.#addFault(`${place}: the record does not continue its chain`);
      run.last = record;
      return;
    }
    const stepsBackFrom = run !== undefined && seq <= run.last.seq ? run.last.seq : undefined;
    const next = { place, first: record, last: record, stepsBackFrom };
    runs.set(chain, next);
    this.#allRuns.push(next);
  }

  /**
   * Checks a run that begins with a step back in the sequence numbers. In a file that a gateway
   * wrote, this is always a fault. In the log of a receiving server, the run may be a resent batch.
   * The run must then catch up: if the numbers go back from 9 to 5, the run must reach at least 9.
   */
  #checkStepBack({ place, first, last, stepsBackFrom }: Run): void {
    if (stepsBackFrom === undefined) return;
    const isResentBatch = !isFileDestination(first) && last.seq >= stepsBackFrom;
    if (isResentBatch) return;
    this.#addFault(
      `${place}: record ${first.seq} is out of order: it follows record ${stepsBackFrom}`,
    );
  }

  /** Checks that the runs of one chain fit together and reach its anchor. */
  #joinRuns(runs: readonly Run[]): ChainSummary {
    const [oldest, ...others] = runs.toSorted((a, b) => a.first.seq - b.first.seq) as [
      Run,
      ...Run[],
    ];
    let end = oldest.last;
    for (const run of others) {
      this.#checkRunFollows(run, end);
      if (run.last.seq > end.seq) end = run.last;
    }
    const {
      gateway,
      destination,
      chain,
      time: from,
      seq: firstSeq,
      previous: previousFileFate,
    } = oldest.first;
    // A missing beginning is normally put down to rotation, but not if the gateway saw another
    // program delete or truncate the file.
    if (previousFileFate !== undefined && firstSeq > 1) {
      this.#addFault(
        `${oldest.place}: the file before this one was ${previousFileFate} while ${gateway} wrote it. Missing: ${recordsText(1, firstSeq - 1)}`,
      );
    }
    const anchoredSeq = this.#anchors.get(chain)?.seq;
    if (anchoredSeq !== undefined && anchoredSeq > end.seq) {
      const missing = recordsText(end.seq + 1, anchoredSeq);
      this.#addFault(`chain ${chain} of ${gateway}: its end was cut off. Missing: ${missing}`);
    }
    const dropped = this.#droppedByChain.get(chain) ?? 0;
    return {
      gateway,
      destination,
      chain,
      from,
      // Keep `to` from preceding `from`. That could happen because an `open` record has a later
      // timestamp than the queued records that follow it.
      to: end.time < from ? from : end.time,
      first: firstSeq,
      last: end.seq,
      anchored: anchoredSeq,
      dropped,
    };
  }

  /** Checks that a run begins right after `end`, the highest record of the earlier runs. */
  #checkRunFollows({ place, first }: Run, end: SignedRecord): void {
    if (first.seq > end.seq + 1) {
      const missing = recordsText(end.seq + 1, first.seq - 1);
      this.#addFault(`${place}: missing before this one: ${missing}`);
    } else if (first.seq <= end.seq) {
      const duplicateText = `${place}: record ${first.seq} appears twice`;
      if (isFileDestination(first)) this.#addFault(duplicateText);
      else this.#addNote(duplicateText);
    } else if (isFileDestination(first) && !isOpenRecord(first)) {
      // The numbers fit, but a chain may continue in another file only with an `open` record.
      this.#addFault(`${place}: record ${first.seq} was moved here`);
    } else if (first.prev !== end.mac) {
      this.#addFault(`${place}: the record does not continue its chain`);
    }
  }

  /**
   * Checks a series: the chains of one gateway and destination, sorted by time. Only the oldest may
   * have lost its beginning to rotation. An anchored chain that is absent altogether is a fault,
   * unless it began before the oldest.
   */
  #checkSeries(series: readonly ChainSummary[]): void {
    const [oldest, ...later] = series as [ChainSummary, ...ChainSummary[]];
    for (const { chain, gateway, first } of later.filter((each) => each.first > 1)) {
      this.#addFault(
        `chain ${chain} of ${gateway}: its beginning is missing: ${recordsText(1, first - 1)}`,
      );
    }
    const present = new Set(series.map(({ chain }) => chain));
    const absent = [...this.#anchors.values()].filter(
      (anchor) => seriesOf(anchor) === seriesOf(oldest) && !present.has(anchor.chain),
    );
    let rotatedAwayCount = oldest.first - 1;
    for (const { chain, gateway, started, seq } of absent) {
      if (started < Date.parse(oldest.from)) {
        rotatedAwayCount += seq;
        continue;
      }
      const since = new Date(started).toISOString();
      this.#addFault(
        `chain ${chain} of ${gateway}, begun at ${since}, is missing: ${recordsText(1, seq)}`,
      );
    }
    if (rotatedAwayCount === 0) return;
    this.#addNote(
      `these files lack the records of ${oldest.gateway} before ${oldest.from}, at least ${rotatedAwayCount}`,
    );
  }

  #checkGateways(
    chains: readonly ChainSummary[],
    expectedGateways: readonly string[] | undefined,
  ): void {
    const destinations = new Set(chains.map(({ destination }) => destination));
    const anchors = [...this.#anchors.values()].filter((each) =>
      destinations.has(each.destination),
    );
    const missing = new Set(expectedGateways ?? anchors.map(({ gateway }) => gateway));
    for (const { gateway } of chains) missing.delete(gateway);
    for (const gateway of missing) {
      this.#addFault(
        `these files have no records of ${gateway}: add its files, or name the gateways to expect with --gateway`,
      );
    }
  }

  #addFault(text: string): void {
    if (this.#faults.length < FINDINGS_MAX) this.#faults.push(text);
  }

  #addNote(text: string): void {
    if (this.#notes.length < FINDINGS_MAX) this.#notes.push(text);
  }
}

/**
 * Whether the gateway wrote the chain to a file itself, instead of sending it to a server such as
 * syslog.
 */
function isFileDestination({ destination }: ChainName): boolean {
  return destination.startsWith('file');
}

function isOpenRecord({ offset }: SignedRecord): boolean {
  return offset !== undefined;
}

/** The key that groups the chains of one gateway and destination. */
function seriesOf({ gateway, destination }: ChainName): string {
  return `${gateway} ${destination}`;
}

function recordsText(first: number, last: number): string {
  return first === last ? `record ${first}` : `records ${first} to ${last}`;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
