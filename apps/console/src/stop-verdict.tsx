/** Says whether a member may be stopped, and keeps that answer current. */
import type { KvClient } from '@kvstore/client';
import { ErrorNotice, Notice } from './parts/controls.tsx';
import { useLoaded } from './parts/hooks.ts';

/** Each check appends an entry to the log, so it is repeated less often than other requests. */
const POLL_MS = 10_000;

export function StopVerdict({ kv, node }: { kv: KvClient; node: string }) {
  const { value, error } = useLoaded(() => kv.call('MemberCanStop', { node }), [kv], POLL_MS);
  if (error !== undefined) return <ErrorNotice of={error} />;
  if (value === undefined) return <Notice level="hint" text={`Checking ${node}.`} />;
  const { can_stop: isSafe, reasons = [], warnings = [] } = value;
  const verdict = isSafe ? `${node} may be stopped.` : `Do not stop ${node}.`;
  const text = [verdict, ...reasons, ...warnings].join(' ');
  return <Notice level={isSafe ? 'ok' : 'critical'} text={text} />;
}
