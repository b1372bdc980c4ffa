/**
 * A client of `withToken` borrows its parent's connection. Its watches, leases and locks name their
 * borrower, so that its `close` ends only those. The connection keeps no list of borrowers, because
 * they need not be closed.
 */
import { PendingCalls } from '../../runtime/pending-calls.ts';

export class Borrower {
  readonly closing = new AbortController();
  readonly lockWaitsAndJobs = new PendingCalls();
}
